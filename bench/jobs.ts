/**
 * Measures backup, verify against its files, and delete-keys on three idle masters of Redis 8.8 with a million keys. The
 * peer is redis-cli, on one master after the other.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sumOf } from '../src/core/collections.ts';
import type { TestCluster } from '../src/testing/index.ts';
import { programOf } from '../test/helpers/servers/engines.ts';
import { clusterOn } from '../test/sync/scene.ts';
import { fill } from './keys.ts';
import { fasterRow, medianRows, type Row, timeCommand } from './measure.ts';

const trib = (...words: string[]): number => timeCommand(process.execPath, ['bin/run.js', ...words]);
/** These jobs may take a quarter longer than their peer. */
const goal = 0.8;
const keysAfterDeletion = 666_666;

export async function jobRows(): Promise<Row[]> {
  const config = { save: '', appendonly: 'no', 'repl-diskless-sync-delay': '0' };
  await using cluster = await clusterOn('redis-8.8', { config });
  await fill(cluster);
  return await medianRows(async () => {
    const dir = mkdtempSync(join(tmpdir(), 'trib-bench-'));
    try {
      return await measure(cluster, dir);
    } finally {
      rmSync(dir, { recursive: true });
    }
  });
}

async function measure(cluster: TestCluster, dir: string): Promise<Row[]> {
  const seed = cluster.masters[0]?.address ?? '';
  const cli = join(programOf('redis-8.8'), '../redis-cli');
  const [ours, theirs] = [join(dir, 'ours'), join(dir, 'theirs')];
  mkdirSync(theirs);
  const backupMs = trib('backup', seed, ours);
  const peerBackupMs = timeCommand(cli, ['--cluster', 'backup', seed, theirs]);
  const verifyMs = trib('verify', seed, '--from', ours);
  const restoreAfter = async (deletionMs: number): Promise<[number, number]> => {
    const left = sumOf(await Promise.all(cluster.masters.map((node) => node.call('DBSIZE'))), Number);
    if (left !== keysAfterDeletion) throw new Error(`The deletion has left ${left} keys.`);
    await cluster.flush();
    return [deletionMs, trib('restore', ours, seed, '--yes')];
  };
  const pipes = cluster.masters.map(
    ({ port }) =>
      `"$0" -p ${port} --scan --count 1000 --pattern 'user:*' | sed 's/^/UNLINK /' | "$0" -p ${port} --pipe`,
  );
  const [deleteMs, restoreMs] = await restoreAfter(trib('delete-keys', seed, '--match', 'user:*', '--yes'));
  const [peerDeleteMs] = await restoreAfter(timeCommand('sh', ['-ec', pipes.join('\n'), cli]));
  return [
    fasterRow('backup of a million keys; redis-cli --cluster backup', backupMs, peerBackupMs, goal),
    fasterRow('verify against that backup; its restore', verifyMs, restoreMs, 1),
    fasterRow('delete-keys of a third of them; redis-cli --scan and --pipe', deleteMs, peerDeleteMs, goal),
  ];
}
