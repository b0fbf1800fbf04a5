/**
 * Measures `trib keys` on three idle masters of Redis 8.8, beside its redis-cli on one master after the other. Throws if
 * a result is wrong.
 */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import type { KeyReport } from '../src/plan/key-reports.ts';
import type { TestCluster } from '../src/testing/index.ts';
import { outputOf } from '../test/helpers/programs/run.ts';
import { programOf } from '../test/helpers/servers/engines.ts';
import { callEach, plantLargeKeys } from '../test/operations/keys/data.ts';
import { clusterOn } from '../test/sync/scene.ts';
import { belowRow, fasterRow, medianRows, type Row, rounds, timeAlternately } from './measure.ts';

const million = 1_000_000;
const batch = 20_000;
const prefixes = ['user', 'session', 'page'];
const nameOf = (index: number): string => `${prefixes[index % 3]}:${index}`;
/** maxRSS would include the peak of the parent before the fork. */
const printPeak = `data:text/javascript,import fs from 'node:fs'; process.on('exit', () => console.error(fs.readFileSync('/proc/self/status', 'utf8').split('VmHWM:')[1]))`;

export async function keysRows(): Promise<Row[]> {
  await using cluster = await clusterOn('redis-8.8', { config: { save: '', appendonly: 'no' } });
  const words = ['bin/run.js', 'keys', cluster.masters[0]?.address ?? ''];
  const cli = join(programOf('redis-8.8'), '../redis-cli');
  const beside = (flags: string[], ofPeer: string, goal: number): Row => {
    const [oursMs = 0, peerMs = 0] = timeAlternately(rounds, [
      [process.execPath, [...words, ...flags]],
      ['sh', ['-ec', cluster.masters.map(({ port }) => `"$0" -p ${port} ${ofPeer}`).join('\n'), cli]],
    ]);
    return fasterRow(
      `${['keys', ...flags].join(' ')} of a million keys; redis-cli ${ofPeer}`,
      oursMs,
      peerMs,
      goal,
    );
  };
  await fill(cluster);
  return [
    await accuracyRow(cluster, words),
    beside([], '--scan --count 1000', 1),
    beside(['--biggest', '20'], '--memkeys', 2),
    ...(await medianRows(() => memoryRows(words))),
  ];
}

export async function fill(cluster: TestCluster): Promise<void> {
  for (let first = 0; first < million; first += batch)
    await callEach(cluster, namesFrom(first), (key) => ['SET', key, key.repeat(3)]);
}

function namesFrom(first: number): string[] {
  return Array.from({ length: batch }, (_, index) => nameOf(first + index));
}

async function accuracyRow(cluster: TestCluster, words: readonly string[]): Promise<Row> {
  const planted = (await plantLargeKeys(cluster)).map(({ key }) => key);
  const flags = ['--biggest', String(planted.length), '--by-prefix', '--json'];
  const report: KeyReport = JSON.parse(await outputOf(process.execPath, [...words, ...flags]));
  const found = report.biggest?.map(({ key }) => key).sort();
  if (String(found) !== String(planted.sort())) throw new Error(`--biggest found ${found}`);
  const sums = prefixes.map(() => 0);
  for (let first = 0; first < million; first += batch) {
    const sizes = await callEach(cluster, namesFrom(first), (key) => ['MEMORY', 'USAGE', key]);
    for (const [index, size] of sizes.entries()) {
      const at = (first + index) % prefixes.length;
      sums[at] = (sums[at] ?? 0) + Number(size);
    }
  }
  const errors = sums.map((sum, index) => {
    const row = report.prefixes?.find(({ prefix }) => prefix === `${prefixes[index]}:*`);
    return (100 * Math.abs((row?.bytes ?? 0) - sum)) / sum;
  });
  return belowRow(
    'largest error of --by-prefix against the sums of MEMORY USAGE',
    Math.max(...errors),
    10,
    '%',
  );
}

function memoryRows(words: readonly string[]): Row[] {
  return [[], ['--json'], ['--biggest', '20'], ['--by-prefix']].map((flags) => {
    const args = ['--import', printPeak, ...words, ...flags];
    const { status, stderr } = spawnSync(process.execPath, args, { stdio: ['ignore', 'ignore', 'pipe'] });
    if (status !== 0) throw new Error(String(stderr));
    const name = `peak memory of ${['keys', ...flags].join(' ')} with a million keys`;
    return belowRow(name, (Number.parseInt(String(stderr), 10) * 1024) / million, 200, 'MB');
  });
}
