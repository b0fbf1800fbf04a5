import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { savedSelection } from '../../src/core/selection.ts';
import { Scope } from '../../src/transfer/live/scope.ts';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { trib } from '../helpers/programs/run.ts';
import { describeOn } from '../helpers/servers/engines.ts';
import { startStandalone } from '../helpers/servers/standalone.ts';
import type { Words } from './client.ts';
import { fromServer, type Scene } from './scene.ts';

type AnyScene = Scene<{ stop(): Promise<void> }>;

async function inDatabase({ sourceNodes }: AnyScene, db: number, ...commands: Words[]): Promise<void> {
  const connection = await RawConnection.open(sourceNodes[0]?.port ?? 0);
  const replies = await connection.pipeline([['SELECT', db], ...commands]);
  connection.close();
  expect(replies.filter((reply) => reply instanceof Error)).toEqual([]);
}

async function keysOn({ target }: AnyScene): Promise<string[]> {
  const lists = await Promise.all(target.masters.map((master) => master.call('KEYS', '*')));
  return lists.flat().map(String).sort();
}

function sets(count: number, value: string): Words[] {
  return Array.from({ length: count }, (_, index) => ['SET', `key:${index}`, value]);
}

describe('a scope', () => {
  it('has prefixes that cover its keys', () => {
    expect(new Scope({ match: ['ab*', 'a?', 'b\\*[cd]'] }).prefixes).toEqual(['a', 'b*']);
    expect(new Scope({ match: ['a*', '*b'] }).prefixes).toEqual([]);
  });

  it('is saved as earlier versions did, or in a form that they reject', () => {
    const saved = (scope: Scope) => JSON.parse(JSON.stringify(savedSelection(scope.selection)));
    expect(saved(new Scope({ match: ['a*'], fromDb: 0 }))).toEqual({ match: 'a*', onlyDb0: true });
    expect(saved(new Scope({ match: ['a*', '*'] }))).toEqual({ onlyDb0: false });
    for (const selection of [{ fromDb: 2 }, { exclude: 'a' }, { match: ['b', 'a'] }]) {
      const scope = new Scope(selection);
      expect(saved(scope).match).toBeInstanceOf(Array);
      expect(scope.isSameAs(saved(scope))).toBe(true);
      expect(scope.isSameAs({})).toBe(false);
    }
  });
});

describeOn(['bundled', 'valkey-9'], (engine) => {
  it('follows one database into database 0', async () => {
    await using scene = await fromServer([engine, engine]);
    const expectEqual = async (keys: number): Promise<void> => {
      await scene.caughtUp();
      expect(await scene.verify({ fromDb: 2 })).toMatchObject({ keys, differences: [] });
    };
    const large = ['RPUSH', 'list', ...Array.from({ length: 100 }, () => 'x'.repeat(1000))];
    await inDatabase(scene, 0, ...sets(5, 'zero'), ['SET', 'moved', 1], ['SET', 'copied', 1], large);
    await inDatabase(scene, 2, ...sets(1000, 'two'), large);
    await scene.follow({ fromDb: 2 });
    await inDatabase(scene, 0, ['RPUSH', 'list', 'zero'], ['DEL', 'key:1'], ['MOVE', 'moved', 2]);
    await inDatabase(scene, 0, ['COPY', 'copied', 'copy', 'DB', 2], ['FLUSHDB']);
    await inDatabase(scene, 2, ['RPUSH', 'list', 'two'], ['MOVE', 'key:2', 0]);
    await expectEqual(1002);
    expect(String(await scene.to.call('GET', 'key:1'))).toBe('two');
    expect(await scene.to.call('LLEN', 'list')).toBe(101);

    await scene.stopFollowing();
    await inDatabase(scene, 2, ['DEL', 'key:3']);
    await scene.follow({ fromDb: 2 });
    await expectEqual(1001);
    await inDatabase(scene, 3, ...sets(900, 'three'), ['SWAPDB', 2, 3]);
    await expectEqual(900);
    expect(String(await scene.to.call('GET', 'key:1'))).toBe('three');
  });

  it('imports one database into database 0, and refuses a read-only replica', async () => {
    await using scene = await fromServer([engine, engine]);
    const [target = '', , source = ''] = scene.words;
    const run = (from: string, ...words: string[]) => trib(['import', target, '--from', from, ...words]);
    await inDatabase(scene, 0, ['SET', 'zero', 1]);
    await inDatabase(scene, 2, ...sets(300, 'two'));
    expect(await run(source, '--from-db', '99')).toMatchObject({ code: 2 });
    const copied = await run(`redis://${source}/2`, '--copy', '--yes');
    expect(copied).toMatchObject({ code: 0, stdout: expect.stringContaining('[OK] 300 keys imported') });
    const moved = await run(source, '--from-db', '2', '--yes');
    expect(moved).toMatchObject({ code: 0, stdout: expect.stringContaining('300 already existed') });
    const empty = await run(source, '--from-db', '2', '--yes');
    expect(empty.stdout + empty.stderr).toContain('Database 2 of the source is empty; database 0 has 1 key.');
    expect(await keysOn(scene)).toHaveLength(300);

    const replica = await startStandalone(engine, ['--replicaof', ...source.split(':')]);
    const refused = await run(`127.0.0.1:${replica.port}`, '--copy', '--dry-run').finally(() =>
      replica.stop(),
    );
    expect(refused).toMatchObject({ code: 2, stderr: expect.stringContaining(`--from ${source}`) });
  });
});

it('chooses the keys of sync, verify and restore on the command line', async () => {
  await using scene = await fromServer(['bundled', 'bundled']);
  const [target = '', , source = ''] = scene.words;
  await inDatabase(scene, 0, ['SET', 'a:0', 1]);
  await inDatabase(scene, 2, ['MSET', 'a:1', 1, 'a:tmp', 1, 'b:1', 1, 'c:1', 1]);
  const sync = (from: string, words: string) =>
    trib(['sync', target, '--from', from, '--once', '--yes', '--state-dir', scene.dir, ...words.split(' ')]);
  const choice = '--match a:* --match b:* --exclude *tmp --from-db 2';
  for (const [from, words, message] of [
    [`redis://${source}/3`, '--from-db 2', 'names database 3, but --from-db 2'],
    [`redis://${source}?db=3`, '--only-db0', '--only-db0 contradicts'],
    [source, '--from-db 99', 'has no database 99'],
    [source, '--exclude=', '--exclude'],
  ] as const)
    expect(await sync(from, words)).toMatchObject({ code: 2, stderr: expect.stringContaining(message) });

  expect(await sync(source, choice)).toMatchObject({ code: 0 });
  expect(await keysOn(scene)).toEqual(['a:1', 'b:1']);
  const again = await sync(`redis://${source}/2`, '--exclude *tmp --match b:* --match a:* --json');
  expect(JSON.parse(again.stdout)).toMatchObject({ ok: true, written: 0 });
  expect(readdirSync(scene.dir).filter((name) => name.endsWith('.json'))).toHaveLength(1);
  expect(await trib(['verify', ...scene.words, ...choice.split(' ')])).toMatchObject({ code: 0 });
  await expect(scene.sync({ fromDb: 2 })).rejects.toMatchObject({ code: 'unsafe' });

  await scene.from.call('SAVE');
  const [, folder] = (await scene.from.call('CONFIG', 'GET', 'dir')) as unknown[];
  const file = join(String(folder), 'dump.rdb');
  for (const key of await keysOn(scene)) await scene.to.call('DEL', key);
  expect(await trib(['restore', file, target, '--from-db', '5', '--yes'])).toMatchObject({
    code: 2,
    stderr: expect.stringContaining(
      'Database 5 of the backup is empty; database 0 has 1 key; database 2 has 4',
    ),
  });
  const planned = await trib(['restore', file, target, ...choice.split(' '), '--dry-run', '--json']);
  const { plan } = JSON.parse(planned.stdout);
  expect(plan.steps).toMatchObject([{ allDatabases: 'selection', files: [{ keys: 2 }] }]);
  const saved = join(scene.dir, 'restore.plan');
  await trib(['restore', file, target, ...choice.split(' '), '--dry-run', '--plan', saved]);
  expect(await trib(['apply', saved, '--yes'])).toMatchObject({ code: 0 });
  expect(await keysOn(scene)).toEqual(['a:1', 'b:1']);
  expect(await trib(['verify', target, '--from', file, ...choice.split(' ')])).toMatchObject({ code: 0 });
});
