/** Measures what an application on the source keeps during a reshard with MIGRATE, beside trib and beside redis-cli. */

import { slotTags } from '../test/helpers/data/slot-tags.ts';
import { startProgram, startTrib } from '../test/helpers/programs/running-program.ts';
import { type LiveCluster, startCluster } from '../test/helpers/servers/clusters.ts';
import {
  type Application,
  aloneText,
  type Beside,
  besideText,
  medianOf,
  serve,
  serveBeside,
} from './application.ts';
import { expectFilled, fillSlots, untilAgreed } from './clusters.ts';
import { type Row, rounds, timeCommand } from './measure.ts';

const filling = { firstSlot: 0, slots: 5000, keysEach: 61, bytesEach: 100 };

export async function shareRows(): Promise<Row[]> {
  const cluster = await startCluster(3, { engine: 'redis-server', nodeTimeoutMs: 15_000 });
  try {
    const [port = 0] = cluster.ports;
    await fillSlots(port, filling);
    const application = { port, key: `{${slotTags()[filling.slots]}}` };
    const half = Math.round((await serve(application)).requestsPerSecond / 2);
    const rows = [
      await shareRow('a saturated source', cluster, application),
      await shareRow('a half-loaded source', cluster, { ...application, words: ['--rps', String(half)] }),
      await shareRow('a source whose clients pipeline', cluster, { ...application, words: ['-P', '16'] }),
    ];
    await expectFilled(cluster, [filling]);
    return rows;
  } finally {
    await cluster.stop();
  }
}

async function shareRow(name: string, cluster: LiveCluster, application: Application): Promise<Row> {
  const [seed = ''] = cluster.addresses;
  const [from, to] = [cluster.idOf(0), cluster.idOf(1)];
  const moved = async (): Promise<number> => Number(await cluster.call(1, 'DBSIZE'));
  const tools = [
    () => startTrib(['reshard', seed, '--from', from, '--to', to, '--slots', '1000', '--yes']),
    () =>
      startProgram('redis-cli', [
        ...['--cluster', 'reshard', seed, '--cluster-from', from, '--cluster-to', to],
        ...['--cluster-slots', '1000', '--cluster-yes'],
      ]),
  ];
  const runs: [Beside[], Beside[], Beside[]] = [[], [], []];
  for (let round = 0; round < rounds; round++) {
    runs[2].push({ ...(await serve(application)), keysPerSecond: 0 });
    for (const [index, tool] of tools.entries()) {
      const { job, ...beside } = await serveBeside(application, tool, moved);
      runs[index]?.push(beside);
      const { code, stderr } = await job.ended;
      if (code !== 0) throw new Error(stderr);
      await untilAgreed(cluster.ports);
      const back = ['--range', `0-${filling.slots - 1}`, '--to', from, '--yes'];
      timeCommand(process.execPath, ['bin/run.js', 'reshard', seed, ...back]);
      await untilAgreed(cluster.ports);
    }
  }
  const [ours, peer, alone] = runs.map(medianOf) as [Beside, Beside, Beside];
  const ratio = ours.requestsPerSecond / peer.requestsPerSecond;
  return {
    name: `requests kept, p99, keys moved: reshard of ${name} (${aloneText(alone)})`,
    ours: besideText(ours, alone),
    peer: besideText(peer, alone),
    figure: `${ratio.toFixed(2)} x`,
    goal: '>= 1 x, half the keys',
    // A load with a fixed rate may be served completely beside both.
    met: ratio >= 0.99 && ours.keysPerSecond >= peer.keysPerSecond / 2,
  };
}
