/** `trib restore --range`. The keys b, c and a are in slots 3300, 7365 and 15495, one on each master; f is in 3168. */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { listFiles } from '../../src/backup/list-files.ts';
import { restore } from '../../src/index.ts';
import { SlotSet } from '../../src/protocol/slots/slot-set.ts';
import { startCluster, type TestCluster } from '../../src/testing/index.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { expectFailure, trib } from '../helpers/programs/run.ts';

let cluster: TestCluster;
let backup: string;
let dump: string;

const onMasters = (...command: [string, ...string[]]) =>
  Promise.all(cluster.masters.map((node) => node.call(...command)));
const keys = async () => (await onMasters('KEYS', '*')).flat().map(String).sort();
const loadLibrary = (result: number) =>
  onMasters(
    'FUNCTION',
    'LOAD',
    'REPLACE',
    `#!lua name=lib\nredis.register_function('f', function() return ${result} end)`,
  );
const run = (path: string, range: string, ...flags: string[]) =>
  trib(['restore', path, cluster.masterOf('a').address, '--yes', '--range', range, ...flags]);
const fileOf = async (dir: string, slot: number) =>
  `${(await listFiles(dir, false, new SlotSet([slot]))).files[0]?.file}`;

beforeAll(async () => {
  cluster = await startCluster({ config: { 'cluster-node-timeout': '15000' } });
  for (const key of ['a', 'b', '{b}2', 'c', 'f']) await cluster.masterOf(key).call('SET', key, 'old');
  await loadLibrary(1);
  [backup, dump] = [join(tempDir(), 'backup'), join(tempDir(), 'dump.rdb')];
  await trib(['backup', cluster.masterOf('a').address, backup]);
  cpSync(await fileOf(backup, 3300), dump);
});
afterAll(() => cluster?.stop());
beforeEach(() => cluster.flush());

it.each([[[]], [['--replace']]])(
  'leaves other keys and functions alone, with the flags %j',
  async (flags) => {
    await loadLibrary(2);
    await cluster.masterOf('f').call('SET', 'f', 'new');
    const { code, stdout } = await run(dump, '3200-3400,9', ...flags);
    expect(code).toBe(0);
    expect(stdout).toContain('[OK] 2 keys restored.');
    expect(await keys()).toEqual(['b', 'f', '{b}2']);
    expect(await cluster.masterOf('f').call('GET', 'f')).toBe('new');
    expect(await onMasters('FCALL', 'f', '0')).toEqual([2, 2, 2]);
  },
);

it('needs only the files of the wanted slots', async () => {
  const dir = tempDir();
  cpSync(backup, dir, { recursive: true });
  writeFileSync(await fileOf(dir, 7365), 'damaged');
  rmSync(await fileOf(dir, 15495));
  expectFailure(await run(dir, '3300,15495'), 1, '--partial');
  expect(await run(dir, '3300')).toMatchObject({ code: 0 });
  expect(await keys()).toEqual(['b', '{b}2']);
});

it('accepts other slots that were open during the backup', async () => {
  const dir = join(tempDir(), 'open');
  await run(backup, '0-16383');
  const held = await cluster.openSlot('f', cluster.masterOf('a'));
  await trib(['backup', cluster.masterOf('a').address, dir, '--partial']);
  await held.finish();
  expectFailure(await run(dir, '3168'), 5, 'were moving');
  expect(await run(dir, '3300')).toMatchObject({ code: 0 });
});

it('says that the files have no such key', async () => {
  for (const path of [dump, backup, await fileOf(backup, 15495)])
    expectFailure(await run(path, '0-99,500'), 2, 'has no keys in slots 0-99,500.');
  expectFailure(await run(dump, '3300', '--match', 'f'), 2, 'has no keys that match f in slots 3300.');
});

it('rejects invalid ranges', async () => {
  expectFailure(await run(dump, '9-1'), 2, 'neither a slot');
  for (const ranges of [[], [{ first: 0, last: 16384 }]])
    await expect(restore({ seeds: cluster.addresses, dir: dump, ranges }).next()).rejects.toMatchObject({
      code: 'usage',
    });
});

it('keeps slots and patterns in a plan that earlier versions reject', async () => {
  const saved = join(tempDir(), 'plan.json');
  await run(backup, '3300', '--range', '15495', '--match', '?', '--dry-run', '--plan', saved);
  expect(JSON.parse(readFileSync(saved, 'utf8')).steps).toMatchObject([
    { allDatabases: 'ranges', files: [{ keys: 1 }, { keys: 1 }] },
  ]);
  expect(await trib(['apply', saved, '--yes'])).toMatchObject({ code: 0 });
  expect(await keys()).toEqual(['a', 'b']);
});
