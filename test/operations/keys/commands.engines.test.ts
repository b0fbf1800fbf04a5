import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { delay, systemClock } from '../../../src/core/clock.ts';
import { deleteKeys } from '../../../src/index.ts';
import { keySlot } from '../../../src/protocol/slots/key-slot.ts';
import type { TestCluster } from '../../../src/testing/index.ts';
import { Pace } from '../../../src/throttle/pace.ts';
import { runToEnd } from '../../engine/scene.ts';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { expectFailure, type RunOptions, signalled, trib, tribScript } from '../../helpers/programs/run.ts';
import { byDefault, describeOn } from '../../helpers/servers/engines.ts';
import { simulated } from '../../sim/world/vitest.ts';
import { clusterOn } from '../../sync/scene.ts';
import { bytesOf, callEach, numbered, plantLargeKeys } from './data.ts';

const manual = readFileSync(join(import.meta.dirname, '../../../docs/rights.md'), 'utf8');
const rightsOfManual = /cleaner on >PASSWORD (.*)/.exec(manual)?.[1] ?? '';

simulated();

describeOn(['bundled', 'redis-8.8'], (engine) => {
  const dir = tempDir();
  let cluster: TestCluster;
  let seed = '';
  beforeAll(async () => {
    cluster = await clusterOn(engine, { masters: 2, config: { 'maxmemory-policy': 'allkeys-lfu' } });
    seed = cluster.masters[0]?.address ?? '';
  });
  afterAll(() => cluster.stop().finally(() => rmSync(dir, { recursive: true })));
  beforeEach(() => cluster.flush());

  const set = (keys: string[], ...options: string[]) =>
    callEach(cluster, keys, (key) => ['SET', bytesOf(key), 'x', ...options]);
  const size = async () =>
    (await Promise.all(cluster.masters.map((node) => node.call('DBSIZE'))))
      .map(Number)
      .reduce((a, b) => a + b);
  const run = (line: string, options?: RunOptions) => trib([...line.split(' '), seed], options);
  const lines = async (line: string) => (await run(line)).stdout.split('\n').slice(0, -1).sort();
  const json = async (line: string) => JSON.parse((await run(`${line} --json`)).stdout);
  async function addUser(rules: string): Promise<string> {
    for (const node of cluster.nodes)
      await node.call('ACL', 'SETUSER', 'narrow', 'reset', 'on', '>secret', ...rules.split(' '));
    return '--user narrow --pass secret';
  }

  it('prints each name on one line, and exactly in JSON', async () => {
    await set(['a\nb', 'a\\x0ab', '\xc3\xa9', '\xff']);
    expect(await lines('keys')).toEqual(['\\xc3\\xa9', '\\xff', 'a\\\\x0ab', 'a\\x0ab']);
    for (const name of await lines('keys')) expect(await lines(`keys --match ${name}`)).toEqual([name]);
    expect(await lines('keys --match [\\x62-\\xff]*')).toEqual(['\\xc3\\xa9', '\\xff']);
    const located = await trib(['locate', seed, ...(await lines('keys'))]);
    expect(located.stdout.match(/ string /g)).toHaveLength(4);
    const document = await json('keys');
    expect(document).toMatchObject({ ok: true, count: 4, mayRepeat: false });
    expect(document.keys).toContainEqual({ key: 'é', database: 0 });
    expect(document.keys).toContainEqual({ key: '\ufffd', database: 0, base64: '/w==' });
    expect(await json('keys --match none')).toMatchObject({ keys: [], count: 0 });
  });

  it('filters by type, time to live, pattern and master', async () => {
    await Promise.all([set(['a', 'b', 'c']), set(['d'], 'EX', '900'), plantLargeKeys(cluster)]);
    expect(await lines('keys --type string --no-ttl --exclude large:*')).toEqual(['a', 'b', 'c']);
    expect(await lines(`keys --count --node ${seed}`)).toEqual([
      String(await cluster.masters[0]?.call('DBSIZE')),
    ]);
    expect(await run('keys --database 99')).toMatchObject({ code: 2 });
    expect(await run('keys --type sortedset')).toMatchObject({ code: 2 });
  });

  it('finds the biggest keys and sums up prefixes with the rights of the manual, without counting as use', async () => {
    const users = numbered('user:', 300);
    const [planted] = await Promise.all([
      plantLargeKeys(cluster),
      set(users.slice(100)),
      set(users.slice(0, 100), 'EX', '900'),
    ]);
    const login = await addUser(rightsOfManual);
    const uses = () => callEach(cluster, ['large:set', 'user:1'], (key) => ['OBJECT', 'FREQ', key]);
    const before = await uses();
    const { biggest, prefixes } = await json(`keys --biggest 6 --by-prefix ${login}`);
    for (const [index, count] of (await uses()).entries())
      expect(count).toBeLessThanOrEqual(Number(before[index]));
    for (const key of planted)
      expect(biggest).toContainEqual(
        expect.objectContaining({ ...key, slot: keySlot(key.key), ttlMs: null }),
      );
    const sizes = await callEach(cluster, users, (key) => ['MEMORY', 'USAGE', key]);
    const bytes = sizes.map(Number).reduce((a, b) => a + b);
    expect(prefixes[1]).toMatchObject({ prefix: 'user:*', keys: 300, keysWithoutTtl: 200, bytes });
    expect((await run('keys --by-prefix')).stdout).toMatch(
      new RegExp(`^300 +${bytes} +\\S+% +66.7% +user:\\*$`, 'm'),
    );
    expect(await json(`delete-keys --match * --type string --no-ttl --yes ${login}`)).toMatchObject({
      ok: true,
      keys: 201,
    });
    expect(await size()).toBe(105);
  });

  it('finds a big list whose first elements are small', async () => {
    const jobs = [...numbered('j'.repeat(100), 600), 'J'.repeat(500_000)];
    await callEach(cluster, ['queue'], (key) => ['RPUSH', key, ...jobs]);
    await callEach(cluster, ['page'], (key) => ['SETRANGE', key, 150_000, 'x']);
    expect(await run('keys --biggest 1')).toMatchObject({
      stdout: expect.stringContaining('queue'),
      stderr: '',
    });
    await callEach(cluster, numbered('set:', 1002), (key) => ['SADD', key, 'x']);
    expect((await run('keys --biggest 1')).stderr).toMatch(/NOTE.*estimated.* 2 smaller/);
  });

  it('ends a JSON document that it has begun with the error', async () => {
    await set(numbered('key:', 50));
    const login = await addUser('~* +@all');
    const documents = [];
    for (const node of cluster.masters) {
      await node.call('ACL', 'SETUSER', 'narrow', '-scan');
      documents.push(await json(`keys ${login}`));
      await node.call('ACL', 'SETUSER', 'narrow', '+scan');
    }
    for (const document of documents) expect(document).toMatchObject({ ok: false, error: { code: 'auth' } });
    expect(documents.some(({ keys }) => keys?.length > 0)).toBe(true);
  });

  // Only a real process has a pipe to close.
  if (engine !== 'bundled')
    it('ends the scan when its reader has left', async () => {
      await set(numbered('x'.repeat(100), 20_000));
      await cluster.masters[0]?.call('CONFIG', 'RESETSTAT');
      const child = spawn(process.execPath, [tribScript, 'keys', seed]);
      child.stdout.once('data', () => child.stdout.destroy());
      expect(await once(child, 'exit')).toEqual([0, null]);
      expect(String(await cluster.masters[0]?.call('INFO', 'commandstats'))).toMatch(
        /cmdstat_scan:calls=[1-6],/,
      );
    });

  it('obeys trib pace, and is resumed after kill -9', async () => {
    await set([...numbered('key:', 300), 'kept']);
    const login = await addUser(rightsOfManual);
    await signalled(
      ['delete-keys', seed, '--match', 'key:*', '--rate', '100', '--yes'],
      'SIGKILL',
      async () => {
        if ((await size()) === 301) return false;
        expect((await json(`pace --pause ${login}`)).jobs).toMatchObject([
          { operation: 'delete-keys', limits: { paused: true } },
        ]);
        expect((await run('resume --forget')).stderr).toContain('still running a plan');
        for (const less of ['-pubsub', 'resetchannels'])
          expect(await run(`pace ${await addUser(`${rightsOfManual} ${less}`)}`)).toMatchObject({ code: 4 });
        return true;
      },
    );
    const left = (await size()) - 1;
    expect((await run('resume --yes')).stdout).toContain(`[OK] Deleted ${left} keys.`);
    expect(await size()).toBe(1);
  });

  // The rest takes the same path on any server.
  if (!byDefault('bundled').includes(engine)) return;

  it('deletes nothing without a pattern and an answer', async () => {
    await set(['a', 'b']);
    expect(await run('delete-keys --yes')).toMatchObject({ code: 2 });
    expect(await trib(['delete-keys', seed, '--match', '', '--yes'])).toMatchObject({ code: 2 });
    expectFailure(
      await run(`delete-keys --match * --exclude a ${seed} --yes`),
      2,
      'repeat --match or --exclude',
    );
    expect(await run('delete-keys --match * --exclude [a* --yes')).toMatchObject({ code: 2 });
    const asked = await run('delete-keys --match a', { input: 'no\n', env: { REDISCLI_CLUSTER_YES: '1' } });
    expect(asked.stdout).toMatch(/^Delete all keys that match a \(1 key, \d+ \w+\), such as:\n {4}- a\n/);
    expect(await size()).toBe(2);
    expect((await run('delete-keys --match a', { input: 'yes\n' })).stdout).toMatch(
      /\[OK\] Deleted 1 key.\n$/,
    );
  });

  it('says what each exclusion keeps before it asks', async () => {
    await set(['a1', 'a2', 'b']);
    const { stdout } = await run('delete-keys --match * --exclude a* --exclude c', { input: 'no\n' });
    expect(stdout).toMatch(/NOTE.*a\* keeps 2 keys.*WARNING.* c keeps no key.*\(1 key,/s);
  });

  it('obeys options that are getters of a class', async () => {
    await set(['a', 'b']);
    class Options {
      seeds = seed;
      match = '*';
      get exclude() {
        return 'a';
      }
    }
    for await (const _ of deleteKeys(new Options()));
    expect(await size()).toBe(1);
  });

  it('refuses a saved plan that far more keys match by now', async () => {
    await set(['key:0']);
    const file = join(dir, 'plan.json');
    await trib(['delete-keys', seed, '--match', 'key:*', '--dry-run', '--plan', file]);
    expectFailure(await trib(['apply', file, `redis://${seed}/2`, '--yes']), 2, 'every database');
    await set(numbered('key:', 13));
    expect(await trib(['apply', file, '--yes'])).toMatchObject({ code: 5 });
    expect(await size()).toBe(13);
  });

  it('counts again only if the plan has waited, and then deletes nothing if far more keys match', async () => {
    const scansOf = async (approve: () => Promise<boolean>) => {
      await set(['key:0']);
      await Promise.all(cluster.masters.map((node) => node.call('CONFIG', 'RESETSTAT')));
      const { error } = await runToEnd(deleteKeys({ seeds: seed, match: 'key:*', approve }));
      const statistics = await Promise.all(cluster.masters.map((node) => node.call('INFO', 'commandstats')));
      return { error, scans: Number(/cmdstat_scan:calls=(\d+)/.exec(String(statistics))?.[1]) };
    };
    const waiting = (names: string[]) => async () => {
      await Promise.all([set(names), delay(systemClock, 1001)]);
      return true;
    };
    if (engine === 'bundled') expect(await scansOf(async () => true)).toEqual({ scans: 2 });
    expect(await scansOf(waiting([]))).toEqual({ scans: 3 });
    const { error } = await scansOf(waiting(numbered('key:', 13)));
    expect([error, await size()]).toMatchObject([{ code: 'unsafe' }, 13]);
  });

  it('deletes no more than the limit of a fresh plan, although it works on all masters at once', async () => {
    await set(['key:0']);
    const approve = () => set(numbered('key:', 100)).then(() => true);
    const { error } = await runToEnd(deleteKeys({ seeds: seed, match: 'key:*', approve }));
    expect(error).toMatchObject({ code: 'unsafe' });
    expect(await size()).toBeGreaterThanOrEqual(100 - 12);
  });

  it('spares a key that has got a time to live while it waited for its turn', async () => {
    const names = numbered('key:', 20);
    await set(names);
    let left: number | undefined;
    const pace = new Pace(undefined, systemClock);
    for await (const { type } of deleteKeys({
      seeds: seed,
      match: '*',
      noTtl: true,
      keysPerSecond: 1,
      pace,
    })) {
      if (type !== 'keys-deleted' || left !== undefined) continue;
      pace.change({ paused: true });
      await callEach(cluster, names, (key) => ['EXPIRE', key, 900]);
      left = await size();
      pace.change({ paused: false, keysPerSecond: null });
    }
    expect([left, await size()]).toEqual([19, 19]);
  });

  it('drops an unfinished deletion when another one begins', async () => {
    await set([...numbered('shop:', 300), 'session:1', 'kept']);
    await signalled(
      ['delete-keys', seed, '--match', 's*', '--rate', '10', '--yes'],
      'SIGTERM',
      async () => (await size()) < 302,
    );
    expect(JSON.stringify(await run('delete-keys --match none --yes'))).toContain('An earlier deletion');
    await run('delete-keys --match kept --yes');
    const left = await size();
    await run('resume --yes');
    expect([await size(), left > 0]).toEqual([left, true]);
  });

  it('says that forgetting a resumed deletion does not stop it', async () => {
    await set(numbered('key:', 300));
    await signalled(
      ['delete-keys', seed, '--match', '*', '--rate', '10', '--yes'],
      'SIGTERM',
      async () => (await size()) < 300,
    );
    const left = await size();
    await signalled(['resume', seed, '--yes'], 'SIGKILL', async () => {
      if ((await size()) === left) return false;
      expect(JSON.stringify(await run('resume --forget'))).toContain('is still running trib delete-keys');
      return true;
    });
  });

  it('does not choose a stopped deletion among several plans', async () => {
    await set(['a']);
    const env = { XDG_STATE_HOME: dir };
    mkdirSync(join(dir, 'trib'));
    const savedAs = (name: string) => ['--dry-run', '--plan', join(dir, 'trib', name)];
    await trib(['config', 'set', seed, 'hz', '20', ...savedAs('1.json')]);
    await trib(['delete-keys', seed, '--match', 'a', ...savedAs('2.json')]);
    expectFailure(await run('resume --yes', { env }), 2, 'keys that match a');
    expect(await size()).toBe(1);
  });
});
