/** Compares and changes settings, passwords and users on three masters with replicas. */
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, it } from 'vitest';
import * as trib from '../../../src/index.ts';
import { startCluster, type TestCluster, type TestNode } from '../../../src/testing/index.ts';
import { describeOn, isRedis6, on, serversAnd } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';
import { simulated } from '../../sim/world/vitest.ts';
import { ended, expectEnd, loginWith, onAll, savePlan, valuesOf } from './settings.shared.ts';

describeOn(['bundled', ...serversAnd('redis-6')], (engine) => {
  simulated();
  let cluster: TestCluster;
  let nodes: readonly TestNode[];
  let first: TestNode;
  let seeds: string;
  beforeAll(async () => {
    cluster = await startCluster({
      masters: 3,
      replicas: 1,
      config: { 'cluster-node-timeout': '5000' },
      ...on(engine),
    });
    nodes = cluster.nodes;
    first = nodes[0] as TestNode;
    seeds = first.address;
  });
  afterAll(() => cluster.stop());

  const set = (
    name: string,
    value: string,
    more: Partial<trib.ConfigSetOptions> = {},
    late?: () => unknown,
  ) => ended(trib.configSet({ seeds, name, value, savePlan, ...more }), late);
  const sync = (more: Partial<trib.AclSyncOptions> = {}) =>
    ended(trib.aclSync({ seeds, from: seeds, ...more }));
  const setUser = (some: readonly TestNode[], rules: string) =>
    onAll(some, 'ACL', 'SETUSER', ...rules.split(' '));

  it('finds a setting that differs once, whatever its aliases', async () => {
    expect((await ended(trib.configDiff({ seeds }))).code).toBe(0);
    expect((await set('SLAVE-priority', '7', { only: 'replicas' })).text).toContain('will forget');
    const { code, events } = await ended(trib.configDiff({ seeds }));
    expect([code, events[0]]).toMatchObject([1, { differences: [{ name: 'replica-priority' }] }]);
    await set('replica-priority', '100');
    expect((await set('replica-priority', '100')).text).toContain('already');
  });

  it.each([
    ['repl-backlog-size', '2MB'],
    ['notify-keyspace-events', 'KEA'],
    ['notify-keyspace-events', ''],
    ['client-output-buffer-limit', 'replica 1gb 0 0'],
    ['slowlog-log-slower-than', '-1'],
    ['hz', '0'],
    ['hz', '10'],
  ])('recognises its own %s "%s" when the plan runs twice', async (name, value) => {
    const before = await valuesOf(nodes, name);
    const plan = (await set(name, value)).events.find((event) => event.type === 'planned')?.plan as trib.Plan;
    expect((await ended(trib.apply({ plan }))).code).toBe(0);
    expect(await valuesOf(nodes, name)).toHaveLength(1);
    expect(await valuesOf(nodes, name)).not.toEqual(before);
  });

  if (engine !== 'bundled')
    it('tells the number that the servers have stored instead', async () => {
      expect((await set('hz', '1000')).text).toContain('stored 500 instead of 1000');
      expect((await set('hz', '10')).text).not.toContain('instead');
    });

  it('obeys options that are getters of a class', async () => {
    class Options {
      seeds = first.address;
      name = 'hz';
      value = '20';
      get dryRun() {
        return true;
      }
    }
    expect([(await ended(trib.configSet(new Options()))).code, await valuesOf(nodes, 'hz')]).toEqual([
      0,
      ['10'],
    ]);
    const events = [];
    for await (const event of trib.setTimeoutOfNodes(Object.assign(new Options(), { timeoutMs: 9000 })))
      events.push(event);
    expect(events.at(-1)).toMatchObject({ outcome: 'planned' });
  });

  it('keeps a value that somebody has set since the plan', async () => {
    const ran = await set('hz', '20', {}, () => first.call('CONFIG', 'SET', 'hz', '30'));
    expect([ran.code, await valuesOf(nodes, 'hz')]).toEqual([1, ['30', '10']]);
    await set('hz', '10');
  });

  it.each([
    ['hz', '20'],
    ['requirepass', 'sesame'],
  ])('undoes %s if a master refuses', async (name, value) => {
    const before = await valuesOf(nodes, name);
    const ran = await set(name, value, {}, () => setUser([first], 'default -config +config|get'));
    await setUser([first], 'default +@all');
    expect([ran.code, ran.text]).toEqual([1, expect.stringContaining('undone')]);
    expect([await valuesOf(nodes, name), await valuesOf(nodes, 'masterauth')]).toEqual([before, ['']]);
  });

  it.each([
    ['maxmemory', '1kb', 5, 'would refuse writes'],
    ['min-slaves-to-write', '2', 5, '1 connected replica'],
    ['maxclients', '10', 5, 'refuse new ones'],
    ['cluster-node-timeout', '15', 5, 'milliseconds'],
    ['masterauth', 'sesame', 5, 'would refuse the login'],
    ['maxmemory', '', 2, 'needs a number'],
    ['repl-timeout', '1', 5, 'must exceed'],
    ['port', '1', 2, 'belongs to one node'],
    ['maxmemroy', '1', 2, 'Did you mean maxmemory?'],
    ['hz', 'many', 1, 'Nothing was changed'],
  ])('refuses %s %s', async (name, value, code, text) => {
    expect(await set(name, value)).toMatchObject({ code, text: expect.stringContaining(text) });
  });

  it('accepts a risk only with its own flag', async () => {
    expect((await set('maxmemory', '1kb', { allowDowntime: true })).code).toBe(0);
    expect((await set('maxmemory-policy', 'allkeys-lru', { allowDowntime: true })).code).toBe(5);
    expect((await set('maxmemory-policy', 'allkeys-lru', { allowEviction: true })).code).toBe(0);
    expect((await set('maxmemory-policy', 'noeviction', { allowEviction: true })).code).toBe(5);
    expect((await set('maxmemory', '0')).code).toBe(0);
    expect((await set('maxmemory', '1kb', { allowDowntime: true })).code).toBe(5);
  });

  it('takes a node that denies the query for unknown', async () => {
    await setUser([first], 'default -config -acl +acl|setuser');
    for (const diff of [trib.configDiff, trib.aclDiff])
      expect(await ended(diff({ seeds }))).toMatchObject({
        code: 1,
        events: [{ unknown: [{ node: seeds }] }, {}],
      });
    expect((await set('hz', '20')).code).toBe(4);
    await setUser([first], 'default +@all');
  });

  it('copies users without showing hashes, and deletes only with prune', async () => {
    await setUser([first], 'app on >sesame ~é:* +@read -keys');
    if (!isRedis6(engine)) await first.call('ACL', 'SETUSER', 'app', '(%W~log:(x) &news +set)');
    await setUser(nodes.slice(1, 3), 'app on >other ~* +@all');
    await setUser(nodes.slice(2), 'former');
    const [diff, copied] = [await ended(trib.aclDiff({ seeds })), await sync()];
    expect([diff.code, copied.code]).toEqual([1, 0]);
    expect(diff.all + copied.all).not.toMatch(/[0-9a-f]{64}/);
    expect(await onAll(nodes, 'ACL', 'USERS')).toContain('app,default,former');
    const plan = (await sync({ prune: true })).events.find((event) => event.type === 'planned')
      ?.plan as trib.Plan;
    expect((await ended(trib.apply({ plan }))).code).toBe(0);
    expect(
      new Set((await onAll(nodes, 'ACL', 'LIST')).map((text) => text.replaceAll(' sanitize-payload', '')))
        .size,
    ).toBe(1);
    expect((await ended(trib.aclDiff({ seeds }))).code).toBe(0);
  });

  it('locks out neither itself nor replicas', async () => {
    await setUser(nodes, 'ops on >sesame ~* +@all');
    await setUser([first], 'ops -acl +acl|list +acl|cat');
    expectEnd(await sync(loginWith('sesame', 'ops')), 5, 'own user');
    await setUser([first], 'default -psync');
    expectEnd(await sync(), 5, 'no longer replicate');
    await setUser([first], 'default +@all');
    await onAll(nodes, 'ACL', 'DELUSER', 'ops');
  });

  if (!isRedis6(engine))
    it('works with the rights of the manual', async () => {
      const page = readFileSync(new URL('../../../docs/rights.md', import.meta.url), 'utf8');
      const login = { ...loginWith('sesame', 'narrow'), rewrite: true };
      const runs = {
        'config diff': () => ended(trib.configDiff({ seeds, ...login })),
        'config set': () => set('hz', '11', login),
        'acl diff': () => ended(trib.aclDiff({ seeds, ...login })),
        'acl sync': () => setUser([first], 'new').then(() => sync(login)),
      };
      for (const [name, run] of Object.entries(runs)) {
        const rules = new RegExp(`\\| \`${name}\` \\| \`(.*)\``).exec(page)?.[1]?.replaceAll('\\', '');
        await setUser(nodes, `narrow reset on >sesame ${rules}`);
        const { code, text } = await run();
        expect(code, text).toBe(0);
      }
      expect(new Set(await onAll(nodes, 'ACL', 'USERS'))).toEqual(new Set(['app,default,narrow,new']));
    });

  it('sets, changes and removes a password without a full synchronization', async () => {
    const count = async (field: string): Promise<number> =>
      (await onAll(nodes, 'INFO', 'stats')).reduce(
        (sum, text) => sum + Number(new RegExp(`${field}:(\\d+)`).exec(text)?.[1]),
        0,
      );
    const resyncs = async (links: number, cause: () => unknown): Promise<void> => {
      const before = await count('sync_partial_ok');
      await cause();
      await until(async () => (await count('sync_partial_ok')) >= before + links, 'partial synchronizations');
    };
    // Redis 6.0 does not fail over at the replication offset 0.
    await onAll(nodes.slice(0, 3), 'FLUSHALL');
    const full = await count('sync_full');
    for (const [old, value] of [
      ['', 'sesame 1'],
      ['sesame 1', 'sesame 2'],
      ['sesame 2', ''],
    ] as const) {
      const ran = await set('requirepass', value, old === '' ? {} : loginWith(old));
      expect([ran.code, await valuesOf(nodes, 'masterauth')]).toEqual([0, [value]]);
      expect(ran.all).not.toContain('sesame');
      if (value === 'sesame 2') await resyncs(1, () => nodes[5]?.call('CLUSTER', 'FAILOVER'));
      else await resyncs(3, () => onAll(nodes, 'CLIENT', 'KILL', 'TYPE', 'master'));
    }
    expect(await count('sync_full')).toBe(full);
  });

  it('leaves the login of a replication user alone, and does not prune it', async () => {
    await setUser(nodes, 'repl on >sesame +psync +replconf +ping');
    expect((await set('masteruser', 'repl')).code).toBe(0);
    expectEnd(await set('requirepass', 'other'), 5, 'no masterauth');
    expectEnd(await set('masterauth', 'sesame'), 0, 'can stop replication');
    expect((await set('masterauth', 'typo')).all).toContain('add the password to the user repl');
    await first.call('ACL', 'DELUSER', 'repl');
    expect((await sync({ prune: true })).code).toBe(5);
    expect([(await set('requirepass', 'other')).code, await valuesOf(nodes, 'masterauth')]).toEqual([
      0,
      ['sesame'],
    ]);
  });

  it('does not open the cluster from a node that has lost its password', async () => {
    await setUser(nodes, 'default >other');
    await setUser([first], 'default nopass');
    expectEnd(await sync(loginWith('other')), 5, 'Anyone could');
    expect((await set('requirepass', '', loginWith('other'))).code).toBe(0);
    expect((await sync()).code).toBe(0);
  });
});
