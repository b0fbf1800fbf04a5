/** Counts the failed and redirected requests of an application while its slots move, beside trib and beside redis-cli. */

import { setTimeout } from 'node:timers/promises';
import { seededRandom } from '../src/core/random.ts';
import { RawConnection } from '../test/helpers/clients/raw-connection.ts';
import { slotTags } from '../test/helpers/data/slot-tags.ts';
import { type RunningProgram, startProgram, startTrib } from '../test/helpers/programs/running-program.ts';
import { startCluster } from '../test/helpers/servers/clusters.ts';
import { expectFilled, fillSlots, untilAgreed } from './clusters.ts';
import { median, type Row, rounds, timeCommand } from './measure.ts';

const fillings = [
  { firstSlot: 0, slots: 200, keysEach: 10, bytesEach: 100 },
  { firstSlot: 0, slots: 1000, keysEach: 61, bytesEach: 100 },
];

interface Counts {
  /** From the first sign of the move. */
  requests: number;
  failed: number;
  /** By ASK. MOVED is not counted: each client gets one for each slot, whatever the tool. */
  redirected: number;
}

export async function openSlotRows(): Promise<Row[]> {
  const rows: Row[] = [];
  for (const filling of fillings) {
    const cluster = await startCluster(3, { engine: 'redis-server', nodeTimeoutMs: 15_000 });
    try {
      const { slots, keysEach } = filling;
      const [seed = ''] = cluster.addresses;
      const [from, to] = [cluster.idOf(0), cluster.idOf(1)];
      await fillSlots(cluster.ports[0] ?? 0, filling);
      const tools = [
        () => startTrib(['reshard', seed, '--from', from, '--to', to, '--slots', String(slots), '--yes']),
        () =>
          startProgram('redis-cli', [
            ...['--cluster', 'reshard', seed, '--cluster-from', from, '--cluster-to', to],
            ...['--cluster-slots', String(slots), '--cluster-yes'],
          ]),
      ];
      for (const perSecond of [200, 5000]) {
        const runs: [Run[], Run[]] = [[], []];
        for (let round = 0; round < rounds; round++) {
          for (const [index, tool] of tools.entries()) {
            runs[index]?.push(await runBeside(tool, cluster.ports, slots, perSecond));
            await untilAgreed(cluster.ports);
            const back = ['--range', `0-${slots - 1}`, '--to', from, '--yes'];
            timeCommand(process.execPath, ['bin/run.js', 'reshard', seed, ...back]);
            await untilAgreed(cluster.ports);
          }
        }
        rows.push(rowOf(`${slots} slots of ${keysEach} keys, ${perSecond} MGETs a second`, runs));
      }
      await expectFilled(cluster, [filling]);
    } finally {
      await cluster.stop();
    }
  }
  return rows;
}

interface Run extends Counts {
  readonly seconds: number;
}

function rowOf(scene: string, runs: readonly Run[][]): Row {
  const [ours, peer] = runs.map((own): Run => {
    const sum = (name: keyof Counts): number => own.reduce((total, run) => total + run[name], 0);
    const seconds = median(own.map((run) => run.seconds));
    return { requests: sum('requests'), failed: sum('failed'), redirected: sum('redirected'), seconds };
  }) as [Run, Run];
  const text = ({ failed, redirected, requests, seconds }: Run): string =>
    `${failed}, ${redirected} of ${requests}; ${seconds.toFixed(1)} s`;
  return {
    name: `failed and redirected requests in all runs; time: reshard of ${scene}`,
    ours: text(ours),
    peer: text(peer),
    figure: `${((100 * ours.failed) / ours.requests).toFixed(2)} %`,
    goal: '< 0.5 %, or <= 2 x failed',
    met: ours.failed < ours.requests * 0.005 || ours.failed <= 2 * peer.failed,
  };
}

/** The application reads two keys of a random moving slot with MGET, of which one is missing. It does not wait for replies. */
async function runBeside(
  start: () => RunningProgram,
  ports: readonly number[],
  slots: number,
  perSecond: number,
): Promise<Run> {
  const links = new Map<number, RawConnection>();
  for (const port of ports) links.set(port, await RawConnection.open(port));
  const counts: Counts = { requests: 0, failed: 0, redirected: 0 };
  const owners = new Map<number, number>();
  const tags = slotTags();
  const read = async (slot: number): Promise<void> => {
    const command = ['MGET', `{${tags[slot]}}:0`, `{${tags[slot]}}:absent`];
    let [port, commands] = [owners.get(slot) ?? ports[0] ?? 0, [command]];
    for (;;) {
      const reply = (await links.get(port)?.pipeline(commands))?.at(-1);
      const [code, , address = ''] = reply instanceof Error ? reply.message.split(' ') : [];
      if (code !== 'ASK' && code !== 'MOVED') {
        if (code !== undefined) counts.failed++;
        break;
      }
      port = Number(address.split(':')[1]);
      commands = code === 'ASK' ? [['ASKING'], command] : [command];
      if (code === 'ASK') counts.redirected++;
      else owners.set(slot, port);
    }
    if (owners.size + counts.failed + counts.redirected > 0) counts.requests++;
  };
  const random = seededRandom(1);
  const reads: Promise<void>[] = [];
  const startMs = performance.now();
  const job = start();
  while (!job.hasEnded) {
    while (reads.length < ((performance.now() - startMs) * perSecond) / 1000)
      reads.push(read(random.below(slots)));
    await setTimeout(1);
  }
  const seconds = (performance.now() - startMs) / 1000;
  await Promise.all(reads);
  for (const link of links.values()) link.close();
  const { code, stderr } = await job.ended;
  if (code !== 0) throw new Error(stderr);
  return { ...counts, seconds };
}
