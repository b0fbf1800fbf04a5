import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { defaultClientOptions, NodeClient } from '../../src/client/node-client.ts';
import { readSnapshot } from '../../src/client/snapshot.ts';
import { systemClock } from '../../src/core/clock.ts';
import { addNode } from '../../src/operations/add-node/run.ts';
import { releaseSource } from '../../src/operations/sync/run.ts';
import { Pace } from '../../src/runtime/pace.ts';
import { startSentinel, type TestNode } from '../../src/testing/index.ts';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { describeOn, needs } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import {
  clusterOn,
  type Engines,
  fromCluster,
  fromServer,
  handOver,
  infoOf,
  moveSlots,
  Scene,
} from './scene.ts';

const bundled: Engines = ['bundled', 'bundled'];
const library = (name: string, answer: number): string =>
  `#!lua name=${name}\nredis.register_function('${name}', function() return ${answer} end)`;

async function release({ port }: { readonly port: number }): Promise<void> {
  for await (const _ of releaseSource({ source: [{ host: '127.0.0.1', port }] }));
}

describe('the target of a sync', () => {
  it('keeps its keys unless the user decides', async () => {
    await using scene = await fromServer(bundled);
    await scene.fill(20);
    await scene.to.call('SET', 'own', 'x');
    await expect(scene.sync()).rejects.toThrow(/already has keys.*- own/s);
    expect(await scene.sync({ match: 'key:1*' })).toMatchObject({ written: 11 });
    await scene.from.call('FLUSHALL');
    await scene.fill(5);
    expect(await scene.sync({ match: 'key:1*' })).toMatchObject({ written: 1, deleted: 10 });
    expect(await scene.to.call('EXISTS', 'own')).toBe(1);
    expect(await scene.sync({ replaceTarget: true })).toMatchObject({ written: 5, deleted: 1 });
    expect(await scene.differences()).toEqual([]);
  });

  it('is not its source', async () => {
    await using scene = await fromServer(bundled);
    const source = scene.target.addresses.slice(2);
    await expect(scene.sync({ source, replaceTarget: true })).rejects.toThrow('The source is the target');
  });

  it('keeps what clients have written between two runs', async () => {
    await using scene = await fromServer(bundled);
    await scene.fill(20);
    await scene.sync();
    await scene.to.call('SET', 'key:1', 'newer');
    await expect(scene.sync()).rejects.toThrow('Another client has written to the target');
    expect(String(await scene.to.call('GET', 'key:1'))).toBe('newer');
    await scene.target.flush();
    expect(await scene.sync()).toMatchObject({ written: 20, isContinued: false });
  });

  it('keeps what clients have deleted and added within a pattern', async () => {
    await using scene = await fromServer(bundled);
    const options = { match: 'key:*' };
    await scene.fill(20);
    await scene.sync(options);
    await scene.to.call('DEL', 'key:1');
    await expect(scene.sync(options)).rejects.toThrow(/would bring back 1 key.*- key:1$/s);
    await scene.to.call('SET', 'key:new', 'x');
    await expect(scene.sync(options)).rejects.toThrow(/Another client.*- key:new/s);
    expect(await scene.sync({ ...options, replaceTarget: true })).toMatchObject({ deleted: 1 });
    expect(await scene.differences()).toEqual([]);
  });

  it('counts as in use if the checkpoint is damaged', async () => {
    await using scene = await fromServer(bundled);
    await scene.fill(20);
    await scene.sync();
    for (const name of readdirSync(scene.dir)) writeFileSync(join(scene.dir, name), '{"version":1');
    await expect(scene.sync()).rejects.toThrow('already has keys');
  });

  it('has one sync at a time, and can be resharded meanwhile', async () => {
    await using scene = await fromServer(bundled);
    await scene.fill(200);
    await scene.follow();
    await expect(scene.sync()).rejects.toThrow('Another trib process (sync');
    await moveSlots(...(scene.target.masters.slice(0, 2) as [TestNode, TestNode]), 2000, 'auto');
    await scene.fill(200, 'second');
    expect(await scene.differences()).toEqual([]);
  });

  it('gets exact expiries again after MIGRATE has shifted them', async () => {
    await using scene = await fromServer(bundled);
    const [first, second] = scene.target.masters as [TestNode, TestNode];
    const moveSlowly = async (to: TestNode): Promise<void> => {
      const slot = await scene.target.openSlot('b', to, { moved: [] });
      await to.call('CLIENT', 'PAUSE', 300, 'WRITE');
      await slot.finish();
    };
    await scene.from.call('SET', 'b', 'x', 'EX', 9000);
    await scene.sync();
    await moveSlowly(second);
    expect(await scene.verify()).toMatchObject({ differences: [{ name: 'b', kind: 'ttl' }] });
    expect(await scene.verify({ ttlToleranceMs: 60_000 })).toMatchObject({ differences: [] });
    expect(await scene.sync()).toMatchObject({ written: 1, isContinued: true });
    expect(await scene.differences()).toEqual([]);

    await scene.follow();
    await moveSlowly(first);
    await until(() => scene.written === 3, 'the third copy');
    expect(await scene.differences()).toEqual([]);
  });

  it('gets its keys again after a master has restarted empty', async () => {
    await using scene = await fromServer(bundled);
    await scene.fill(200);
    await scene.follow();
    await scene.target.masterOf('key:1').restart({ data: false });
    expect(await scene.differences()).toEqual([]);
  });

  it('keeps the only copy after a master of the source has restarted empty', async () => {
    await using scene = await fromCluster(bundled);
    await scene.fill(200);
    await scene.follow();
    await scene.source.masterOf('key:1').restart({ data: false });
    await expect(scene.caughtUp()).rejects.toThrow('seems to have lost data');
    await expect(scene.sync()).rejects.toThrow('seems to have lost data');
    expect(await scene.to.call('EXISTS', 'key:1')).toBe(1);
    await scene.sync({ allowDataLoss: true });
    expect(await scene.to.call('EXISTS', 'key:1')).toBe(0);
  });

  it('gets the keys of half-moved slots, also into such a slot', async () => {
    await using scene = await fromCluster(bundled);
    await scene.from.call('MSET', '{a}1', 'x', '{a}2', 'y');
    const open = (side: 'source' | 'target', moved: string[]) =>
      scene[side].openSlot('a', scene[side].masterOf('b'), { moved });
    const held = [await open('source', ['{a}1']), await open('target', [])];
    expect(await scene.sync()).toMatchObject({ written: 2 });
    expect(await scene.verify()).toMatchObject({ keys: 2, differences: [] });
    for (const slot of held) await slot.finish();
    expect(await scene.differences()).toEqual([]);
  });

  it('must have the databases of the source', async () => {
    await using scene = await fromServer(bundled);
    await scene.fill(2);
    await scene.from.call('MOVE', 'key:0', 3);
    await expect(scene.sync()).rejects.toThrow('keys in database 3');
    await expect(scene.sync({ match: 'key:0' })).rejects.toThrow('- key:0 (database 3)');
    expect(await scene.sync({ onlyDb0: true })).toMatchObject({ written: 1 });
  });
});

describeOn(['bundled', 'valkey-9'], (engine) => {
  const engines: Engines = [engine, engine];

  it('follows writes to several databases', async () => {
    await using scene = await fromServer(engines, [], { config: { 'cluster-databases': '4' } });
    await scene.sync({ stateDir: undefined });
    // The stream has selected the database before the next sync joins it.
    await scene.from.call('SELECT', 2);
    await scene.fill(10);
    await scene.follow();
    for (const line of ['SET key:0 x', 'MOVE key:1 1', 'COPY key:2 other DB 3'])
      await scene.from.call(...line.split(' '));
    expect(await scene.differences()).toEqual([]);
    await scene.from.call('SWAPDB', 0, 2);
    expect(await scene.differences()).toEqual([]);
  });

  it('follows functions, and keeps those of the target unless the user decides', async () => {
    await using scene = await fromServer(engines);
    await scene.target.masters[0]?.call('FUNCTION', 'LOAD', library('own', 1));
    for (const name of ['first', 'second']) await scene.from.call('FUNCTION', 'LOAD', library(name, 1));
    await expect(scene.sync()).rejects.toThrow('would replace or delete: own');
    await scene.follow({ replaceTarget: true });
    await scene.from.call('FUNCTION', 'LOAD', 'REPLACE', library('first', 2));
    await scene.from.call('FUNCTION', 'DELETE', 'second');
    expect(await scene.differences()).toEqual([]);
  });

  it('follows a master that the source gains, and one that it loses', async () => {
    const source = await clusterOn(engine, { spares: 1 });
    await using scene = new Scene(source, [...source.nodes, ...source.spares], await clusterOn(engine));
    const [first, spare] = [source.masters[0], source.spares[0]] as [TestNode, TestNode];
    await scene.fill(200);
    await scene.follow();
    for await (const _ of addNode({
      seeds: source.addresses,
      newNode: spare,
      request: () => ({ as: 'master', masterId: undefined }),
    }));
    await moveSlots(first, spare, 5461, 'auto');
    await scene.fill(100, 'second');
    expect(await scene.differences()).toEqual([]);
  });

  it('repeats the writes of a large key instead of copying it', async () => {
    await using scene = await fromServer(engines);
    await scene.follow();
    await scene.from.call(
      'RPUSH',
      'queue',
      ...Array.from({ length: 5000 }, (_, index) => `job number ${index}`),
    );
    await scene.caughtUp();
    for (const line of [
      'LPUSH queue a',
      'EXPIRE queue 9000',
      'LMOVE queue busy RIGHT LEFT',
      'LREM queue 1 a',
    ])
      await scene.from.call(...line.split(' '));
    expect(await scene.differences()).toEqual([]);
    expect(scene.written).toBe(2);
    await scene.from.call('LMOVE', 'busy', 'queue', 'LEFT', 'LEFT');
    expect(await scene.differences()).toEqual([]);
  });

  it('reads from replicas, and does not count for WAIT', async () => {
    await using scene = await fromCluster(engines, { masters: 1, replicas: 1 });
    const [master, replica] = scene.source.nodes as [TestNode, TestNode];
    await scene.fill(1100);
    await scene.source.ready();
    await scene.follow();
    expect([await infoOf(master, 'cmdstat_dump'), await infoOf(master, 'cmdstat_sync')]).toEqual(['', '']);
    await replica.kill();
    await until(
      async () => /port=0,state=online/.test(await infoOf(master, 'slave0')),
      'the link to the master',
    );
    await scene.from.call('SET', 'key:1', 'second');
    expect(await scene.differences()).toEqual([]);
    expect(await scene.from.call('WAIT', 1, 1100)).toBe(0);
    expect(await master.call('CLUSTER', 'SETSLOT', 0, 'STABLE')).toBe('OK');
  });

  it('does not share a snapshot that is older than its stream', async () => {
    await using scene = await fromServer(engines, [
      '--repl-diskless-sync',
      'no',
      '--rdb-key-save-delay',
      '1000',
    ]);
    await scene.fill(1500);
    const client = new NodeClient(
      { host: '127.0.0.1', port: scene.source.port },
      defaultClientOptions,
      systemClock,
    );
    const backup = readSnapshot(client, { clock: systemClock, silenceMs: 60_000 });
    await until(
      async () => (await scene.source.info('rdb_bgsave_in_progress')) === '1',
      'the first snapshot',
    );
    await scene.from.call('SET', 'key:1', 'second');
    await Promise.all([scene.sync(), backup.then(({ close }) => close())]);
    expect(await scene.differences()).toEqual([]);
  });

  it('leaves the idle times of the keys that it reads', async () => {
    await using scene = await fromServer(engines);
    await scene.fill(1);
    const payload = (await scene.from.call('DUMP', 'key:0')) as Buffer;
    await scene.from.call('RESTORE', 'key:0', 0, payload, 'REPLACE', 'IDLETIME', 5000);
    await scene.sync();
    await scene.verify();
    expect(await scene.from.call('OBJECT', 'IDLETIME', 'key:0')).toBeGreaterThan(4000);
  });

  it('refuses a target without room, and stops at its first evictions', async () => {
    await using scene = await fromServer(engines, [], {
      masters: 1,
      config: { 'maxmemory-policy': 'allkeys-lru' },
    });
    const [master] = scene.target.masters as [TestNode];
    await master.call('CONFIG', 'SET', 'maxmemory', Number(await infoOf(master, 'used_memory')) + 1_500_000);
    await scene.fill(400, 'x'.repeat(10_000));
    await expect(scene.sync()).rejects.toThrow('it would evict keys');
    await scene.from.call('FLUSHALL');
    await scene.follow();
    await scene.fill(400, 'x'.repeat(10_000));
    await expect(scene.caughtUp()).rejects.toThrow(/has evicted \d+ keys/);
    // These evictions do not make it a cache.
    await expect(scene.sync({ until: 'cutover' })).rejects.toThrow('it would evict keys');
  });

  it('locks the replicas of the source too, and releases all with their former settings', async () => {
    const config = { 'min-replicas-to-write': '2', 'min-replicas-max-lag': '0' };
    await using scene = await fromCluster(engines, { replicas: 1, config });
    await scene.fill(20);
    await scene.sync({ until: 'cutover' });
    await handOver(scene.source, scene.source.masterOf('key:1'));
    await expect(scene.from.call('SET', 'key:1', 'late')).rejects.toThrow('NOREPLICAS');
    await release(scene.source.masterOf('key:1'));
    await scene.from.call('SET', 'key:1', 'late');
    for (const node of scene.source.nodes)
      for (const setting of Object.entries(config))
        expect(await node.call('CONFIG', 'GET', setting[0])).toEqual(setting);
    expect(await scene.sync()).toMatchObject({ written: 1, isContinued: true });
  });

  it('releases the source if the cutover runs out of time', async () => {
    await using scene = await fromCluster(engines);
    await scene.fill(20);
    await expect(scene.sync({ until: 'cutover', cutoverTimeoutMs: 1 })).rejects.toThrow(
      'did not catch up within 1',
    );
    await scene.fill(20, 'second');
    await scene.sync({ until: 'cutover' });
    expect(await scene.differences()).toEqual([]);
  });

  it('stops no write if one of the masters of the source cannot be locked', async () => {
    await using scene = await fromCluster(engines);
    const deny = (): Promise<unknown> =>
      scene.source.masterOf('a').call('ACL', 'SETUSER', 'default', '-config|set');
    const pace = new Pace(undefined, systemClock);
    pace.change({ paused: true });
    const cutover = scene.sync({ until: 'cutover', pace }, async ({ type }) => {
      if (type === 'step-started') await deny().then(() => pace.change({ paused: false }));
    });
    await expect(cutover).rejects.toThrow('cannot lock the master');
    await scene.fill(20);
    await expect(scene.sync({ until: 'cutover' })).rejects.toThrow('may not run CONFIG SET');
  });
});

it('follows a master under Sentinels through a failover', needs('time'), async () => {
  const group = await startSentinel();
  await using scene = new Scene(group, [group.master, ...group.replicas], await clusterOn('bundled'));
  await scene.fill(20);
  await group.ready();
  await scene.follow({ source: group.addresses });
  await group.master.kill();
  await group.ready();
  await group.master.call('DEL', 'key:1');
  expect(await scene.differences()).toEqual([]);
  await scene.stopFollowing();
  expect(await scene.sync({ source: group.addresses, until: 'cutover' })).toMatchObject({
    isContinued: true,
  });
  await expect(group.master.call('DEL', 'key:2')).rejects.toThrow('NOREPLICAS');
});

it('stops scripts on Redis 6.2, which ignore min-replicas-to-write', needs('redis-6.2'), async () => {
  await using scene = await fromServer(['redis-6.2', 'bundled']);
  await scene.sync({ until: 'cutover' });
  await expect(scene.from.call('SET', 'a', 1)).rejects.toThrow('NOREPLICAS');
  const connection = await RawConnection.open(scene.source.port);
  const script = connection.call('EVAL', "return redis.call('INCR', 'a')", 0);
  await until(async () => (await scene.source.info('blocked_clients')) === '1', 'the script to wait');
  await release(scene.source);
  expect(await script).toBe(1);
  connection.close();
});
