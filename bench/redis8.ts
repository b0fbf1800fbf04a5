/**
 * Compares trib with redis-cli 8.8 on Redis 8.8, with 3 million keys or TRIB_BENCH_KEYS: a reshard, and a rebalance
 * from three to six masters. redis-cli runs once, with a pipeline of 100 instead of 10, because it takes so long.
 */
import { dirname, join } from 'node:path';
import { SLOT_COUNT } from '../src/protocol/slots/key-slot.ts';
import { slotTags } from '../test/helpers/data/slot-tags.ts';
import { programOf } from '../test/helpers/servers/engines.ts';
import { expectFilled, idsOf, untilAgreed } from './clusters.ts';
import { fasterRow, median, milliseconds, type Row, timeCommand } from './measure.ts';
import { watchReplies } from './pause-watch.ts';
import { fullSpeed, sixMasters } from './rebalance.ts';

const redisCli = join(dirname(programOf('redis-8.8')), 'redis-cli');
const keysEach = Math.ceil(Number(process.env['TRIB_BENCH_KEYS'] ?? 3_000_000) / SLOT_COUNT);
const bytesEach = 100;
const fillings = [
  { master: 0, firstSlot: 0, slots: 5461, keysEach, bytesEach },
  { master: 1, firstSlot: 5461, slots: 5462, keysEach, bytesEach },
  { master: 2, firstSlot: 10923, slots: 5461, keysEach, bytesEach },
];
const reshardedSlots = '4000';
const ourRounds = 3;
const goal = 20;

/** Each operation returns its duration in ms. */
interface Tool {
  reshard(seed: string, from: string, to: string): number;
  rebalance(seed: string): number;
}

const trib = (...words: string[]): number =>
  timeCommand(process.execPath, ['bin/run.js', ...words, '--yes', ...fullSpeed]);
const peer = (...words: string[]): number =>
  timeCommand(redisCli, ['--cluster', ...words, '--cluster-pipeline', '100', '--cluster-yes']);

const ourTool: Tool = {
  reshard: (seed, from, to) => trib('reshard', seed, '--from', from, '--to', to, '--slots', reshardedSlots),
  rebalance: (seed) => trib('rebalance', seed, '--use-empty-masters'),
};
const peerTool: Tool = {
  reshard: (seed, from, to) =>
    peer('reshard', seed, '--cluster-from', from, '--cluster-to', to, '--cluster-slots', reshardedSlots),
  rebalance: (seed) => peer('rebalance', seed, '--cluster-use-empty-masters'),
};

export async function redis8Rows(): Promise<Row[]> {
  const ours: Record<keyof Tool, Run>[] = [];
  for (let round = 0; round < ourRounds; round++) ours.push(await runOnNewCluster(ourTool));
  const theirs = await runOnNewCluster(peerTool);
  return [
    ...rowsOf(
      `reshard of ${reshardedSlots} slots, six masters`,
      ours.map((runs) => runs.reshard),
      theirs.reshard,
    ),
    ...rowsOf(
      'rebalance from three to six masters',
      ours.map((runs) => runs.rebalance),
      theirs.rebalance,
    ),
  ];
}

function rowsOf(name: string, ours: readonly Run[], theirs: Run): Row[] {
  const waitMs = median(ours.map((run) => run.waitMs));
  const keys = (keysEach * SLOT_COUNT).toLocaleString('en');
  return [
    fasterRow(
      `Redis 8.8, ${keys} keys of ${bytesEach} B: ${name}, --max-load 100; redis-cli, pipeline 100`,
      median(ours.map(({ tookMs }) => tookMs)),
      theirs.tookMs,
      goal,
    ),
    {
      name: 'longest wait of a client that writes meanwhile',
      ours: milliseconds(waitMs),
      peer: milliseconds(theirs.waitMs),
      figure: `${(waitMs / theirs.waitMs).toFixed(2)} x`,
      goal: '-',
      met: true,
    },
  ];
}

interface Run {
  readonly tookMs: number;
  readonly waitMs: number;
}

/** Throws unless every key is right afterwards. */
async function runOnNewCluster(tool: Tool): Promise<Record<keyof Tool, Run>> {
  const servers = await sixMasters('redis-8.8', fillings);
  try {
    const ports = servers.nodes.map(({ port }) => port);
    const [seed = ''] = servers.addresses;
    const [first = '', second = ''] = await idsOf(servers);
    const reshard = await withClients(ports, () => tool.reshard(seed, first, second));
    ourTool.reshard(seed, second, first);
    await untilAgreed(ports);
    const rebalance = await withClients(ports, () => tool.rebalance(seed));
    await expectFilled(servers, fillings);
    return { reshard, rebalance };
  } finally {
    await servers.stop();
  }
}

async function withClients(ports: readonly number[], operation: () => number): Promise<Run> {
  const tags = slotTags();
  // A client on each master with keys. It writes, because the handover of slots pauses only writes.
  const watches = await Promise.all(
    fillings.map(({ master, firstSlot, slots }) => {
      const writes = [firstSlot, firstSlot + slots - 1].map(
        (slot) => `SET {${tags[slot]}}:0 ${'x'.repeat(bytesEach)}`,
      );
      return watchReplies(ports[master] ?? 0, writes, 2);
    }),
  );
  const tookMs = operation();
  const waitMs = Math.max(...(await Promise.all(watches.map((watch) => watch.end()))));
  await untilAgreed(ports);
  return { tookMs, waitMs };
}
