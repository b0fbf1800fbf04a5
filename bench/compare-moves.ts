import { startCluster } from '../test/helpers/servers/clusters.ts';
import { expectFilled, fillSlots, untilAgreed } from './clusters.ts';
import { median, milliseconds, type Row, timeWithUsage } from './measure.ts';

interface Move {
  readonly name: string;
  readonly fullSlots: number;
  readonly keysEach: number;
  readonly replicas: number;
  /** Even, so that each revision moves the slots in both directions equally often. */
  readonly rounds: number;
}

const moves: readonly Move[] = [
  { name: '122,000 keys', fullSlots: 2000, keysEach: 61, replicas: 0, rounds: 10 },
  { name: '122,000 keys, with replicas', fullSlots: 2000, keysEach: 61, replicas: 1, rounds: 10 },
  { name: 'a million keys', fullSlots: 2000, keysEach: 500, replicas: 0, rounds: 2 },
];

/** `programs`: bin/run.js of this revision and of the earlier one. */
export async function moveRows(programs: readonly string[]): Promise<Row[]> {
  const rows: Row[] = [];
  for (const move of moves) rows.push(...(await rowsOf(move, programs)));
  return rows;
}

async function rowsOf(
  { name, fullSlots, keysEach, replicas, rounds }: Move,
  programs: readonly string[],
): Promise<Row[]> {
  const cluster = await startCluster(3 * (1 + replicas), {
    engine: 'redis-server',
    replicas,
    nodeTimeoutMs: 5000,
  });
  try {
    const filling = { firstSlot: 0, slots: fullSlots, keysEach, bytesEach: 100 };
    await fillSlots(cluster.ports[0] ?? 0, filling);
    const results = programs.map((program) => ({
      program,
      times: [] as number[],
      cpuTimes: [] as number[],
      kilobytes: 0,
    }));
    let [from = '', to = ''] = cluster.addresses;
    for (let round = 0; round < rounds; round++) {
      for (const result of round % 2 === 0 ? results : results.toReversed()) {
        const words = ['reshard', from, '--from', from, '--to', to, '--slots', '2000', '--yes'];
        const { tookMs, used } = timeWithUsage(cluster.dir, [result.program, ...words]);
        result.times.push(tookMs);
        result.kilobytes = Math.max(result.kilobytes, used.maxRSS);
        result.cpuTimes.push((used.userCPUTime + used.systemCPUTime) / 1000);
        [from, to] = [to, from];
        await untilAgreed(cluster.ports.slice(0, 3));
      }
    }
    await expectFilled({ nodes: cluster.nodes.slice(0, 3) }, [filling]);
    const [ours = '', peer = ''] = results.map(
      ({ times, kilobytes }) => `${milliseconds(median(times))}, ${Math.round(kilobytes / 1000)} MB`,
    );
    const [oursMs = 0, peerMs = 0] = results.map(({ times }) => median(times));
    const [oursCpuMs = 0, peerCpuMs = 0] = results.map(({ cpuTimes }) => median(cpuTimes));
    const title = `reshard of 2000 slots with ${name}`;
    return [
      { name: `${title}; time, and peak memory of trib`, ours, peer, ...atMost(oursMs / peerMs, 1.1) },
      {
        name: `${title}; processor time of trib`,
        ours: milliseconds(oursCpuMs),
        peer: milliseconds(peerCpuMs),
        ...atMost(oursCpuMs / peerCpuMs, Number.POSITIVE_INFINITY),
        goal: '-',
      },
    ];
  } finally {
    await cluster.stop();
  }
}

function atMost(ratio: number, goal: number): Pick<Row, 'figure' | 'goal' | 'met'> {
  return { figure: `${ratio.toFixed(2)} x`, goal: `<= ${goal} x`, met: ratio <= goal };
}
