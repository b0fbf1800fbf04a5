/** Compares a scale-out from three masters to four with redis-cli: values of mixed types and sizes, beside a client of all slots. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Command } from '../src/client/command.ts';
import { groupBy, sumOf } from '../src/core/collections.ts';
import { type Random, seededRandom } from '../src/core/random.ts';
import { startCluster, type TestCluster, type TestNode } from '../src/testing/index.ts';
import { startMixedLoad } from './application.ts';
import { fasterRow, median, milliseconds, type Row, rounds, timeCommand, timeWithUsage } from './measure.ts';

const keyCount = 1_000_000;
const keysAtOnce = 5000;
const text = seededRandom(2).hex(20_000);
const waitsGoal = 2;
const memoryGoal = 200;
const trib = (...words: string[]): number => timeCommand(process.execPath, ['bin/run.js', ...words]);

interface Result {
  readonly tookMs: number;
  readonly p99Ms: number;
}

export async function mixedScaleOutRows(): Promise<Row[]> {
  const [ours, theirs]: [Result[], Result[]] = [[], []];
  const used: NodeJS.ResourceUsage[] = [];
  const withTrib = (seed: string): number => {
    const dir = mkdtempSync(join(tmpdir(), 'trib-bench-'));
    try {
      const run = timeWithUsage(dir, ['bin/run.js', 'rebalance', seed, '--use-empty-masters', '--yes']);
      used.push(run.used);
      return run.tookMs;
    } finally {
      rmSync(dir, { recursive: true });
    }
  };
  for (let round = 0; round < rounds; round++) {
    ours.push(await measure(withTrib));
    theirs.push(
      await measure((seed) =>
        timeCommand('redis-cli', ['--cluster', 'rebalance', seed, '--cluster-use-empty-masters']),
      ),
    );
  }
  const both = (field: keyof Result) =>
    [ours, theirs].map((all) => median(all.map((one) => one[field]))) as [number, number];
  const [ourWait, theirWait] = both('p99Ms');
  const megabytes = Math.max(...used.map(({ maxRSS }) => maxRSS)) / 1000;
  return [
    fasterRow(
      `a fourth master gets its share of ${keyCount} mixed keys, beside GET; redis-cli`,
      ...both('tookMs'),
      2.2,
    ),
    {
      name: '  99th percentile of the application',
      ours: milliseconds(ourWait),
      peer: milliseconds(theirWait),
      figure: `${(ourWait / theirWait).toFixed(1)} x as long`,
      goal: `<= ${waitsGoal}`,
      met: ourWait <= waitsGoal * theirWait,
    },
    {
      name: '  processor time and peak memory of trib',
      ours: milliseconds(median(used.map((one) => (one.userCPUTime + one.systemCPUTime) / 1000))),
      peer: '-',
      figure: `${Math.round(megabytes)} MB`,
      goal: `< ${memoryGoal} MB`,
      met: megabytes < memoryGoal,
    },
  ];
}

async function measure(rebalance: (seed: string) => number): Promise<Result> {
  const config = { 'cluster-node-timeout': '15000', save: '' };
  await using cluster = await startCluster({
    engine: 'redis-server',
    masters: 3,
    replicas: 1,
    spares: 2,
    config,
  });
  const [seed, masters] = [cluster.masters[0] as TestNode, [...cluster.masters]];
  const [master, replica] = cluster.spares as [TestNode, TestNode];
  await fill(cluster);
  trib('add-node', master.address, seed.address, '--yes');
  trib('add-node', replica.address, seed.address, '--replica', '--master-id', master.address, '--yes');
  trib('wait', seed.address, '--for', 'replicas');
  const end = await startMixedLoad(seed.port, keyCount);
  const tookMs = rebalance(seed.address);
  const p99Ms = await end();
  const found = sumOf(await Promise.all([...masters, master].map((node) => node.call('DBSIZE'))), Number);
  if (found !== keyCount) throw new Error(`${found} of ${keyCount} keys are left.`);
  return { tookMs, p99Ms };
}

async function fill(cluster: TestCluster): Promise<void> {
  const random = seededRandom(1);
  for (let first = 0; first < keyCount; first += keysAtOnce) {
    const commands = Array.from({ length: keysAtOnce }, (_, index) =>
      commandsOf(first + index, random),
    ).flat();
    const byMaster = groupBy(commands, ([, key]) => cluster.masterOf(String(key)));
    await Promise.all(Array.from(byMaster, ([master, own]) => master.send(own)));
  }
}

/** Mostly strings of 50 bytes to 20 kB, of which few are large. A third of the keys expire. */
function commandsOf(index: number, random: Random): Command[] {
  const key = `key:${index}`;
  const pairs = (count: number, pair: (at: number) => (string | number)[]) =>
    Array.from({ length: count }, (_, at) => pair(at)).flat();
  const write = (): Command => {
    if (index % 500 === 1) return ['ZADD', key, ...pairs(300, (at) => [at, `member:${at}`])];
    if (index % 10 === 1) return ['HSET', key, ...pairs(20, (at) => [`field${at}`, random.hex(30)])];
    return ['SET', key, text.slice(0, Math.max(50, Math.floor(20_000 / (1 + random.below(200)))))];
  };
  return index % 3 === 0 ? [write(), ['EXPIRE', key, 86_400]] : [write()];
}
