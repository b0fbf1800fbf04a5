/** Copies between servers whose databases belong to several services, with the URLs of these services. */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { SOURCE_PASSWORD } from '../../src/core/password-variables.ts';
import { sync as runSync } from '../../src/operations/sync/run.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { trib } from '../helpers/programs/run.ts';
import { startTrib } from '../helpers/programs/running-program.ts';
import { until } from '../helpers/servers/servers.ts';
import { atStep, endOfSteps, strike } from '../sim/moves/strikes.ts';
import { simulated } from '../sim/world/vitest.ts';
import {
  type Contents,
  contentsOf,
  inDatabase,
  runIn,
  startSingle,
  startTarget,
  write,
} from './databases.shared.ts';

simulated();

async function start(onOld: Contents, onNew: Contents = {}, kind = 'a server') {
  const dir = tempDir();
  const [old, next, run] = [await startSingle(onOld), await startTarget(kind), runIn(dir)];
  await write(next, onNew, 'other');
  const urls = (db: number) => [`redis://${next.address}/${db}`, '--from', `redis://${old.address}/${db}`];
  const lineOf = (db: number) => ['sync', ...urls(db), '--standalone', '--yes'];
  const begin = (...words: string[]) => {
    const running = startTrib(words, { env: { XDG_CONFIG_HOME: dir, XDG_STATE_HOME: dir } });
    onTestFinished(() => running.signal('SIGKILL'));
    const prints = (text: string) => until(() => (running.stdout + running.stderr).includes(text), text);
    return { running, prints };
  };
  /** Makes the files of a folder look like those of a release that lacks a field. */
  const removeField = (folder: string, field: string): void => {
    const path = join(dir, 'trib', folder);
    for (const name of readdirSync(path).filter((one) => one.endsWith('.json'))) {
      const data = JSON.parse(readFileSync(join(path, name), 'utf8'));
      writeFileSync(
        join(path, name),
        JSON.stringify(data, (key, value) => (key === field ? undefined : value)),
      );
    }
  };
  return {
    ...{ old, next, run, urls, lineOf, begin, removeField },
    sync: (db: number, ...flags: string[]) => run(...lineOf(db), ...flags),
    release: () => run('sync', '--from', old.address, '--release'),
  };
}

const numbered = (count: number): string[] => Array.from({ length: count }, (_, index) => `key:${index}`);

describe('Two services that migrate one after the other', () => {
  it.each([
    [1, 0],
    [0, 1],
  ])('lose no write if database %i goes before %i', async (first, second) => {
    const { old, next, run, lineOf, release } = await start({ 0: ['a', 'b', 'c'], 1: ['a', 'b', 'c'] });
    const migrate = async (db: number): Promise<void> => {
      const line = [...lineOf(db), '--cutover'];
      const { code, advised, hint } = await run(...line);
      if (code === 0) return;
      // A line that deletes keys has no --yes, so the operator approves it.
      const followed = await run(...advised, ...(advised.includes('--yes') ? [] : ['--yes']));
      expect(followed.code, `${hint}\n${followed.message}`).toBe(0);
    };
    const work = [
      ['SET', 'a', 'new'],
      ['DEL', 'b'],
      ['SET', 'd', 'new'],
    ];
    await migrate(first);
    await release();
    await inDatabase(next, first, ...work);
    await inDatabase(old, second, ...work);
    await migrate(second);
    expect(await contentsOf(next)).toEqual({ 0: ['a', 'c', 'd'], 1: ['a', 'c', 'd'] });
    for (const db of [0, 1]) expect(String(await inDatabase(next, db, ['GET', 'a']))).toBe('new');
  });
});

describe('A sync that has taken /0 for database 0 alone', () => {
  const choices = [[[]], [['--match', 'key:*']]] as string[][][];

  it.each(choices)('follows beside a service with the same names of keys, with %j', async (flags) => {
    const { old, next, lineOf, begin, sync } = await start({ 0: ['key:0'] }, { 1: ['key:0'] });
    if (flags.length > 0) await write(old, { 2: ['unmatched'] });
    const { running, prints } = begin(...lineOf(0), ...flags);
    await prints('Following');
    await inDatabase(next, 1, ['SET', 'key:0', 'new'], ['SET', 'key:1', 'new']);
    await write(old, { 0: ['key:0', 'key:1'] }, '2');
    await until(async () => String(await inDatabase(next, 0, ['GET', 'key:1'])) === '2', 'the copy');
    running.signal('SIGINT');
    const { code, stdout, stderr } = await running.ended;
    expect([code, stdout + stderr]).toEqual([130, expect.not.stringContaining('now has keys')]);
    expect([
      (await sync(0, '--cutover', ...flags)).code,
      (await sync(0, '--cutover', ...flags)).code,
    ]).toEqual([0, 0]);
    expect(String(await inDatabase(next, 1, ['MGET', 'key:0', 'key:1']))).toBe('new,new');
  });

  it.each(choices)(
    'warns of another database that gets keys, and then needs --from-db 0, with %j',
    async (flags) => {
      const { old, next, run, lineOf, begin, sync } = await start({ 0: ['key:0'] }, { 1: ['stays'] });
      const { running, prints } = begin(...lineOf(0), ...flags);
      await prints('Following');
      await write(old, { 2: ['key:2'] });
      await prints('now has keys in database 2');
      running.signal('SIGINT');
      await running.ended;
      // The sync keeps its meaning when the other service has left the target.
      await inDatabase(next, 1, ['DEL', 'stays']);
      const refused = await sync(0, '--cutover', ...flags);
      expect([refused.code, (await run(...refused.advised)).code]).toEqual([2, 0]);
      expect(await contentsOf(next)).toEqual({ 0: ['key:0'] });
    },
  );

  it.each(choices)('refuses the cutover of the run during which that happens, with %j', async (flags) => {
    const { old, next, lineOf, begin } = await start({ 0: numbered(100) }, { 1: ['stays'] });
    const { running } = begin(...lineOf(0), '--cutover', '--rate=50', ...flags);
    await until(async () => 0 in (await contentsOf(next)), 'the first copy');
    await write(old, { 2: ['key:2'] });
    const { code, stderr } = await running.ended;
    expect([code, stderr]).toEqual([
      5,
      expect.stringMatching(/Next: For database 0 alone: trib sync .*--from-db 0/),
    ]);
    expect(String(await inDatabase(old, 2, ['SET', 'key:2', 2]))).toBe('OK');
  });
});

describe('A sync that has taken /0 for all databases', () => {
  it('knows its copies after both sides have changed, and repeats its cutover', async () => {
    const { old, next, sync } = await start({ 0: ['a'], 1: ['b', 'c'] });
    await sync(0, '--once');
    await inDatabase(old, 1, ['DEL', 'b'], ['SET', 'c', 2]);
    await inDatabase(next, 3, ['SET', 'passing', 1], ['DEL', 'passing']);
    expect([(await sync(0, '--cutover')).code, await contentsOf(next)]).toEqual([0, { 0: ['a'], 1: ['c'] }]);
    await write(next, { 1: ['new'] });
    expect((await sync(0, '--cutover')).code).toBe(0);
  });

  it.each([
    ['SET', 'b', 'new'],
    ['SET', 'd', 'new'],
    ['DEL', 'b'],
  ])('is refused after a service has run %s %s among its copies', async (...command) => {
    const { next, sync } = await start({ 0: ['a'], 1: ['b', 'c'] });
    await sync(0, '--once');
    await inDatabase(next, 1, command);
    expect((await sync(0, '--once', '--replace-target')).code).toBe(2);
  });

  it('leaves its copies to a sync of one database, unless a service has changed them', async () => {
    const { old, next, sync, release } = await start({ 0: ['a'], 1: ['a'], 2: ['a'] });
    await sync(0, '--cutover');
    await release();
    await write(old, { 1: ['a', 'b'], 2: ['a'] }, '2');
    await write(next, { 0: ['a'], 2: ['a'] }, 'new');
    expect([(await sync(1, '--once')).code, (await sync(2, '--once')).code]).toEqual([0, 5]);
    const values = [0, 1, 2].map((db) => inDatabase(next, db, ['GET', 'a']));
    expect(String(await Promise.all(values))).toBe('new,2,new');
  });

  it('does not take the copies of another sync for its own', async () => {
    const { old, sync } = await start({ 0: ['a'] });
    await sync(0, '--once');
    await write(old, { 1: ['b'] });
    expect([(await sync(1, '--once')).code, (await sync(0, '--once')).code]).toEqual([0, 2]);
  });

  it('stops when another service arrives, and goes on with database 0 alone', async () => {
    const { next, lineOf, begin, sync } = await start({ 0: ['a'] });
    const { running, prints } = begin(...lineOf(0));
    await prints('Following');
    await write(next, { 1: ['stays'] });
    const { code, stderr } = await running.ended;
    expect([code, stderr]).toEqual([5, expect.stringMatching(/Next: [^\n]*--from-db 0/)]);
    expect([(await sync(0, '--once')).code, await contentsOf(next)]).toEqual([0, { 0: ['a'], 1: ['stays'] }]);
  });

  it('goes on as an earlier release has begun it, but gives up no keys of others', async () => {
    const { old, next, sync, removeField } = await start({ 0: ['key:0'], 1: ['key:1'] });
    const once = (...flags: string[]) => sync(0, '--once', '--match=key:*', ...flags);
    await once();
    removeField('sync', 'isNarrowed');
    await write(next, { 1: ['unmatched'] });
    await write(old, { 1: ['key:2'] });
    expect([(await once()).code, (await once('--replace-target')).code]).toEqual([0, 0]);
    await write(next, { 3: ['key:3'] });
    expect([(await once()).code, (await once('--replace-target')).code]).toEqual([5, 2]);
    expect(await contentsOf(next)).toEqual({
      0: ['key:0'],
      1: ['key:1', 'key:2', 'unmatched'],
      3: ['key:3'],
    });
  });

  it('does not replace a database that gets keys while the operator reads the plan', async () => {
    const { old, next } = await start({ 0: ['a'] });
    const approve = () => write(next, { 1: ['stays'] }).then(() => true);
    const sides = { seeds: [next], source: [old], standalone: true, namesZero: true };
    const running = async () => {
      for await (const _ of runSync({ ...sides, approve, replaceTarget: true, until: 'caught-up' }));
    };
    await expect(running()).rejects.toMatchObject({ reason: 'plan-outdated' });
    expect(await contentsOf(next)).toEqual({ 1: ['stays'] });
  });

  it('keeps its refusal if the target lacks a database', async () => {
    const { run, urls } = await start({ 0: ['a'], 1: ['b'] }, {}, 'a cluster without databases');
    expect(await run('sync', ...urls(0), '--once', '--yes')).toMatchObject({
      code: 5,
      reason: 'incompatible',
    });
    expect((await run('import', ...urls(0), '--yes')).code).toBe(5);
  });
});

it.each([0, 2])(
  'A sync of all databases advises database %i first, if the source uses no other',
  async (db) => {
    const { old, next, run } = await start({ [db]: ['a'] }, { 1: ['stays'] });
    const refused = await run('sync', next.address, '--from', old.address, '--standalone', '--once', '--yes');
    expect([refused.code, refused.reason, (await run(...refused.advised)).code]).toEqual([
      5,
      'data-at-risk',
      0,
    ]);
    expect(await contentsOf(next)).toEqual({ [db]: ['a'], 1: ['stays'] });
  },
);

describe('The way back from database 2 to the keys of database 1', () => {
  async function startMigrated() {
    const scene = await start({ 1: ['a'] });
    const { old, next, run } = scene;
    const sync = (to: string, from: string, ...flags: string[]) =>
      run(
        'sync',
        `redis://${to}`,
        '--from',
        `redis://${from}`,
        '--standalone',
        '--cutover',
        '--yes',
        ...flags,
      );
    await sync(`${next.address}/2`, old.address);
    await write(next, { 2: ['b'] });
    await scene.release();
    const back = (to: string, from: string, ...flags: string[]) =>
      sync(old.address + to, next.address + from, ...flags);
    return { ...scene, back };
  }

  it.each([
    ['', '/2'],
    ['', ''],
    ['', '/1'],
    ['/0', ''],
    ['/0', '/0'],
    ['/0', '/2'],
  ])(
    'is refused with "%s" on the target and "%s" on the source, with a line that works',
    async (to, from) => {
      const { old, next, run, back } = await startMigrated();
      const refused = await back(to, from);
      expect([refused.code, refused.message]).toEqual([2, expect.stringContaining('in the other direction')]);
      expect([(await run(...refused.advised)).code, await contentsOf(old)]).toEqual([0, { 1: ['a', 'b'] }]);
      expect(await contentsOf(next)).toEqual({ 2: ['a', 'b'] });
    },
  );

  it.each([
    [0, ['--from-db=2']],
    [1, []],
    [3, []],
  ])('goes to database %i if the target names that, with %j', async (db, flags) => {
    const { old, back } = await startMigrated();
    expect([(await back(`/${db}`, '/2', ...flags)).code, await contentsOf(old)]).toEqual([
      0,
      { 1: ['a'], [db]: ['a', 'b'] },
    ]);
  });

  it('is refused with the same --from-db, although another service uses that database of the source', async () => {
    const { old, next, run, back } = await startMigrated();
    await write(next, { 1: ['other'] });
    const refused = await back('', '', '--from-db=1');
    expect([refused.code, refused.message]).toEqual([2, expect.stringContaining('in the other direction')]);
    expect([(await run(...refused.advised)).code, await contentsOf(old)]).toEqual([0, { 1: ['a', 'b'] }]);
  });

  it('is advised to take database 2, although another service has more keys', async () => {
    const { old, next, run, back } = await startMigrated();
    await write(next, { 0: ['x', 'y', 'z'] });
    const refused = await back('/1', '');
    expect([(await run(...refused.advised)).code, await contentsOf(old)]).toEqual([0, { 1: ['a', 'b'] }]);
  });

  it('does not concern another service', async () => {
    const { old, next, back } = await startMigrated();
    await write(next, { 3: ['c'] });
    expect([(await back('', '/3')).code, await contentsOf(old)]).toEqual([0, { 0: ['c'], 1: ['a'] }]);
  });
});

describe('The way back with /0 on both sides', () => {
  async function startWithWays(onOld: Contents, onNew: Contents = {}) {
    const scene = await start(onOld, onNew);
    const { old, next, run } = scene;
    const sync = (to: string, from: string, ...flags: string[]) =>
      run('sync', `redis://${to}`, '--from', `redis://${from}`, '--standalone', '--yes', ...flags);
    const migrate = async (from: number, to: number): Promise<void> => {
      expect((await sync(`${next.address}/${to}`, `${old.address}/${from}`, '--cutover')).code).toBe(0);
      await write(next, { [to]: ['new'] });
      await scene.release();
    };
    const back = (...flags: string[]) => sync(`${old.address}/0`, `${next.address}/0`, ...flags);
    return { ...scene, migrate, back };
  }

  it.each<[number, number, Contents, Contents]>([
    [1, 0, {}, {}],
    [1, 0, { 0: ['stays'] }, {}],
    [0, 2, { 2: ['stays'] }, { 0: ['other'] }],
    [1, 1, {}, { 0: ['other'] }],
  ])('after %i to %i prints the one line that works, beside %j and %j', async (from, to, onOld, onNew) => {
    const { old, run, migrate, back } = await startWithWays({ ...onOld, [from]: ['a'] }, onNew);
    await migrate(from, to);
    const { code, lines, advised } = await back('--cutover');
    expect([code, lines.length]).toEqual([2, 1]);
    expect([(await run(...advised)).code, await contentsOf(old)]).toEqual([
      0,
      { ...onOld, [from]: ['a', 'new'] },
    ]);
  });

  it.each(['--from-db=0', '--only-db0'])('after 1 to 0 goes to database 0 with %s', async (flag) => {
    const { old, migrate, back } = await startWithWays({ 1: ['a'] });
    await migrate(1, 0);
    expect([(await back('--cutover', flag)).code, await contentsOf(old)]).toEqual([
      0,
      { 0: ['a', 'new'], 1: ['a'] },
    ]);
  });

  it('covers only database 0 if the way there did, also when it is continued and repeated', async () => {
    const { old, migrate, back } = await startWithWays({ 0: ['a'] }, { 1: ['other'] });
    await migrate(0, 0);
    for (const flag of ['--once', '--cutover', '--cutover']) expect((await back(flag)).code).toBe(0);
    expect(await contentsOf(old)).toEqual({ 0: ['a', 'new'] });
  });

  it.each<[string, Contents]>([
    ['database 0 alone', { 0: ['a', 'new'], 1: ['job'] }],
    ['all databases', { 0: ['a', 'new'] }],
  ])('asks if the way there covered a database that is now empty, and then takes %s', async (aim, end) => {
    const { old, next, run, migrate, back } = await startWithWays({ 0: ['a'], 1: ['job'] });
    await migrate(0, 0);
    await inDatabase(next, 1, ['DEL', 'job']);
    const { code, message, lines } = await back('--cutover');
    expect([code, message]).toEqual([2, expect.stringContaining('in the other direction')]);
    const line = lines[aim === 'all databases' ? 1 : 0] ?? [];
    const followed = await run(...line, ...(line.includes('--yes') ? [] : ['--yes']));
    expect([followed.code, await contentsOf(old)]).toEqual([0, end]);
  });

  it('asks nothing if neither side uses another database', async () => {
    const { old, migrate, back } = await startWithWays({ 0: ['a'] });
    await migrate(0, 0);
    expect([(await back('--cutover')).code, await contentsOf(old)]).toEqual([0, { 0: ['a', 'new'] }]);
  });

  it('is not taken for that of a service that has migrated later', async () => {
    const { old, migrate, back } = await startWithWays({ 0: ['a'] }, { 3: ['other'] });
    await migrate(0, 0);
    await write(old, { 1: ['b'] });
    await migrate(1, 2);
    expect([(await back('--cutover')).code, await contentsOf(old)]).toEqual([
      0,
      { 0: ['a', 'new'], 1: ['b'] },
    ]);
  });
});

it('The lines of a refusal name the variables for the passwords of the URLs', async () => {
  const { old, next, run, sync } = await start({ 0: ['a'], 1: ['b'] }, { 1: ['stays'] });
  expect((await sync(0, '--once')).hint).not.toContain('_AUTH');
  await old.call('CONFIG', 'SET', 'requirepass', 'secret-1');
  await next.call('CONFIG', 'SET', 'requirepass', 'secret-2');
  const urls = [`redis://:secret-2@${next.address}/0`, '--from', `redis://:secret-1@${old.address}/0`];
  const { hint, advised } = await run('sync', ...urls, '--standalone', '--once', '--yes');
  const naming = expect.stringContaining(`, set REDISCLI_AUTH and ${SOURCE_PASSWORD} and run: trib sync`);
  expect([hint.split('\n'), hint.includes('secret')]).toEqual([[naming, naming], false]);
  const env = { XDG_STATE_HOME: tempDir(), REDISCLI_AUTH: 'secret-2', [SOURCE_PASSWORD]: 'secret-1' };
  expect((await trib(advised, { env })).code).toBe(0);
});

describe('An import', () => {
  const cluster = 'a cluster with databases';

  it('with /0 does not take the keys of another import, or changed ones, for its copies', async () => {
    const { next, run, urls } = await start({ 0: ['a'], 1: ['b'] }, {}, cluster);
    const copy = async (db: number) =>
      (await run('import', ...urls(db), '--copy', '--replace', '--yes')).code;
    expect([await copy(1), await copy(0)]).toEqual([0, 2]);
    await write(next, { 0: ['a'] });
    await write(next, { 1: ['b'] }, 'new');
    expect([await copy(0), String(await inDatabase(next, 1, ['GET', 'b']))]).toEqual([2, 'new']);
  });

  it('with /0 continues the plan of an earlier release, but none that was made for all databases', async () => {
    const { old, next, run, urls, begin, removeField } = await start(
      { 0: numbered(200), 1: ['b'] },
      {},
      cluster,
    );
    const { running } = begin('import', next.address, '--from', old.address, '--rate=50', '--yes');
    await until(async () => 0 in (await contentsOf(next)), 'the first key');
    running.signal('SIGINT');
    await running.ended;
    const again = async (...flags: string[]) => (await run('import', ...urls(0), '--yes', ...flags)).code;
    expect(await again()).toBe(2);
    removeField('', 'isWithoutZero');
    expect([await again('--replace'), await again(), await contentsOf(old)]).toEqual([2, 0, {}]);
  });

  it('that fails for a doubt advises the resume that lets it run again', async () => {
    const keys = numbered(400).map((key) => `{tag}${key}`);
    const { old, next, run } = await start({ 0: keys }, {}, cluster);
    const line = ['import', next.address, '--from', old.address, '--yes'];
    const deleted = strike(endOfSteps, () =>
      inDatabase(next, 0, ['DEL', ...keys]).then(() => next.call('CONFIG', 'RESETSTAT')),
    );
    const failed = await run(...line).finally(deleted);
    expect([failed.code, failed.reason, (await run(...line)).code]).toEqual([1, 'keys-in-doubt', 5]);
    expect([failed.advised[0], (await run(...failed.advised)).code, (await run(...line)).code]).toEqual([
      'resume',
      0,
      0,
    ]);
  });

  it.each([[[]], [['--copy']], [['--copy', '--replace']]])(
    'counts the keys that arrive before OOM, with %j',
    async (flags) => {
      const { old, next, run } = await start({}, {}, cluster);
      await write(old, { 0: numbered(200) }, 'x'.repeat(1000));
      const limited = strike(atStep('import-keys'), async () => {
        const used = Number(/used_memory:(\d+)/.exec(String(await next.call('INFO')))?.[1]);
        await next.call('CONFIG', 'SET', 'maxmemory', used + 120_000);
      });
      const line = ['import', next.address, '--from', old.address, '--yes', ...flags];
      const { reason, account } = await run(...line).finally(limited);
      expect([reason, account.sent]).toEqual(['no-room', await next.call('DBSIZE')]);
    },
  );

  it('with --copy counts the keys that arrive beside conflicting and equal ones', async () => {
    const { old, next, run } = await start({ 0: numbered(50) }, { 0: ['key:7', 'key:8'] }, cluster);
    await write(next, { 0: ['key:9'] });
    const { code, account } = await run('import', next.address, '--from', old.address, '--copy', '--yes');
    expect([code, account.sent, account.found]).toEqual([5, 47, 47]);
  });
});
