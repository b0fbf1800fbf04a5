import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { savedSelection } from '../../src/core/selection.ts';
import { Scope } from '../../src/transfer/live/scope.ts';
import { expectFailure, trib } from '../helpers/programs/run.ts';
import { simulated } from '../sim/world/vitest.ts';
import { fromServer } from './scene.ts';
import { inDatabase, keysOn } from './selection.shared.ts';

simulated();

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
  await expect(scene.sync({ onlyDb0: true })).rejects.toMatchObject({ code: 'unsafe' });

  await scene.from.call('SAVE');
  const [, folder] = (await scene.from.call('CONFIG', 'GET', 'dir')) as unknown[];
  const file = join(String(folder), 'dump.rdb');
  for (const key of await keysOn(scene)) await scene.to.call('DEL', key);
  expectFailure(
    await trib(['restore', file, target, '--from-db', '5', '--yes']),
    2,
    'Database 5 of the backup is empty; database 0 has 1 key; database 2 has 4',
  );
  const planned = await trib(['restore', file, target, ...choice.split(' '), '--dry-run', '--json']);
  const { plan } = JSON.parse(planned.stdout);
  expect(plan.steps).toMatchObject([{ allDatabases: 'selection', files: [{ keys: 2 }] }]);
  const saved = join(scene.dir, 'restore.plan');
  await trib(['restore', file, target, ...choice.split(' '), '--dry-run', '--plan', saved]);
  expect(await trib(['apply', saved, '--yes'])).toMatchObject({ code: 0 });
  expect(await keysOn(scene)).toEqual(['a:1', 'b:1']);
  expect(await trib(['verify', target, '--from', file, ...choice.split(' ')])).toMatchObject({ code: 0 });
});
