import { Cluster, Redis } from 'ioredis';
import { createCluster } from 'redis';
import { afterEach, describe, expect, it } from 'vitest';
import { rendered } from '../../src/core/render.ts';
import { backup } from '../../src/operations/backup/run.ts';
import { check } from '../../src/operations/check/run.ts';
import { type ClusterOptions, startCluster, startServer, type TestCluster } from '../../src/testing/index.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { until } from '../helpers/servers/servers.ts';

let cluster: TestCluster;
let clients: { disconnect(): unknown }[] = [];
afterEach(async () => {
  for (const client of clients) client.disconnect();
  clients = [];
  await cluster?.stop();
});

async function start(options?: ClusterOptions): Promise<Cluster> {
  cluster = await startCluster(options);
  const redis = new Cluster(cluster.addresses, {
    redisOptions: { password: options?.config?.['requirepass'] ?? '' },
  });
  clients.push(redis);
  return redis;
}

/** "MOVED" or "ASK" for each redirection. */
const redirections = (): string[] => cluster.redirections.map((text) => text.split(' ')[0] ?? '');

async function problems(): Promise<string[]> {
  for await (const event of check({ seeds: cluster.addresses }))
    if (event.type === 'checked') return event.findings.map(({ message }) => rendered(message));
  return ['no check'];
}

describe('startCluster', () => {
  it.each([false, true])(
    'starts empty spares beside the cluster and stops them (processes: %s)',
    async (processes) => {
      cluster = await startCluster({ masters: 1, spares: 2, processes });
      expect([cluster.nodes.length, cluster.spares.length]).toEqual([1, 2]);
      for (const spare of cluster.spares) {
        expect(await spare.call('CLUSTER', 'INFO')).toMatch(/slots_assigned:0\r.*known_nodes:1\r/s);
        expect(await spare.call('CLUSTER', 'MYID')).toBe(spare.id);
      }
      await cluster.stop();
      await until(() => cluster.spares.every(({ isRunning }) => !isRunning), 'the end of the spares');
    },
  );

  it.each([{ masters: 0 }, { spares: -1 }, { spares: 1.5 }])('refuses %j', async (options) => {
    await expect(startCluster(options)).rejects.toMatchObject({ code: 'usage' });
  });

  it('returns a cluster without problems, with all replicas in sync', async () => {
    await start({ masters: 3, replicas: 1 });
    expect([cluster.masters.length, cluster.replicas.length]).toEqual([3, 3]);
    expect(await problems()).toEqual([]);
  });

  it('serves ioredis and node-redis, with a password too', async () => {
    const redis = await start({ config: { requirepass: 'secret' }, replicas: 1 });
    await redis.set('user:42', 'Ada');
    const other = createCluster({
      rootNodes: cluster.addresses.map((socket) => ({ socket })),
      defaults: { password: 'secret' },
    });
    await other.connect();
    expect(await other.get('user:42')).toBe('Ada');
    other.destroy();
  });

  it('a replica takes over from a master that was killed, which then returns as its replica', async () => {
    const redis = await start({ replicas: 1 });
    await redis.set('user:42', 'Ada');
    const owner = cluster.masterOf('user:42');
    await cluster.ready();
    await owner.kill();
    await cluster.ready();
    const successor = cluster.masterOf('user:42');
    expect(cluster.events).toContainEqual({ type: 'promoted', node: successor });
    expect(await redis.get('user:42')).toBe('Ada');
    await cluster.heal();
    expect([owner.role, cluster.replicasOf(successor)]).toEqual(['replica', [owner]]);
  });

  it('is ready only after a failover that was asked for', async () => {
    await start({ replicas: 1, clock: 'manual' });
    const [replica] = cluster.replicas;
    await replica?.failover();
    await cluster.ready();
    expect(replica?.role).toBe('master');
  });

  it('a client gets one MOVED after its slot was moved, then none', async () => {
    const redis = await start();
    await redis.set('user:42', 'Ada');
    const owner = cluster.masterOf('user:42');
    const target = cluster.masters.find((node) => node !== owner) ?? owner;
    await cluster.moveSlot('user:42', target);
    cluster.clearEvents();
    expect(await redis.get('user:42')).toBe('Ada');
    expect(redirections()).toEqual(['MOVED']);
    await cluster.ready();
    cluster.clearEvents();
    expect([await redis.get('user:42'), redirections()]).toEqual(['Ada', []]);
  });

  it('a client gets ASK and TRYAGAIN from a slot that is half moved', async () => {
    const redis = await start();
    await redis.mset('{user}:1', 'a', '{user}:2', 'b');
    const owner = cluster.masterOf('{user}:1');
    const target = cluster.masters.find((node) => node !== owner) ?? owner;
    const held = await cluster.openSlot('{user}:1', target, { moved: ['{user}:1'] });
    cluster.clearEvents();
    expect([await redis.get('{user}:1'), await redis.get('{user}:2'), redirections()]).toEqual([
      'a',
      'b',
      ['ASK'],
    ]);
    await expect(owner.call('MGET', '{user}:1', '{user}:2')).rejects.toThrow(/^TRYAGAIN/);
    await held.finish();
    expect(cluster.masterOf('{user}:1')).toBe(target);
    expect(await redis.mget('{user}:1', '{user}:2')).toEqual(['a', 'b']);
  });

  it('heals a half-moved slot whose source or target has failed over', async () => {
    const redis = await start({ replicas: 1, clock: 'manual' });
    await redis.mset('{user}:1', 'a', '{user}:2', 'b');
    for (const end of ['source', 'target'] as const) {
      const owner = cluster.masterOf('{user}:1');
      const target = cluster.masters.find((node) => node !== owner) ?? owner;
      const held = await cluster.openSlot('{user}:1', target, { moved: ['{user}:1'] });
      await cluster.ready();
      await held[end].kill();
      await cluster.advance(5000);
      await cluster.heal();
      expect(held[end].role).toBe('replica');
      expect(await redis.mget('{user}:1', '{user}:2')).toEqual(['a', 'b']);
      // The time stands still, and with it the gossip about the new owner.
      await cluster.advance(5000);
      expect(await problems()).toEqual([]);
    }
  });

  it('heals a slot that could not be opened with the given keys', async () => {
    const redis = await start({ replicas: 1 });
    await redis.set('user:42', 'Ada');
    const owner = cluster.masterOf('user:42');
    const target = cluster.masters.find((node) => node !== owner) ?? owner;
    const opening = cluster.openSlot('user:42', target, { moved: ['user:42', 'of another slot'] });
    await expect(opening).rejects.toThrow(/CROSSSLOT/);
    await cluster.heal();
    expect(await problems()).toEqual([]);
  });

  it('the minority side of a partition refuses writes, and gets the writes of the majority afterwards', async () => {
    await start({ replicas: 1, clock: 'manual' });
    const owner = cluster.masterOf('user:42');
    await owner.call('SET', 'user:42', 'before');
    await cluster.ready();
    cluster.partition(owner);
    await cluster.advance(5000);
    await expect(owner.call('SET', 'user:42', 'lost')).rejects.toThrow(/^CLUSTERDOWN/);
    const successor = cluster.masterOf('user:42');
    expect(successor).not.toBe(owner);
    await successor.call('SET', 'user:42', 'after');
    await cluster.heal();
    expect(owner.role).toBe('replica');
    await owner.call('READONLY');
  });

  it('keys expire when the manual time advances', async () => {
    await start({ clock: 'manual' });
    const owner = cluster.masterOf('session');
    await owner.call('SET', 'session', 'x', 'EX', 3600);
    await cluster.advance(3_599_000);
    expect(await owner.call('TTL', 'session')).toBe(1);
    await cluster.advance(1000);
    expect(await owner.call('EXISTS', 'session')).toBe(0);
  });

  it.each(['1000', '15000'])(
    'a month passes, and replaces only a killed master (node timeout %s)',
    async (timeout) => {
      cluster = await startCluster({
        clock: 'manual',
        replicas: 1,
        config: { 'cluster-node-timeout': timeout },
      });
      const monthMs = 30 * 86_400_000;
      const owner = cluster.masterOf('k');
      await owner.call('SET', 'k', 'v', 'PX', monthMs);
      await owner.call('SET', '{k}later', 'v', 'PX', monthMs + 5000);
      await cluster.masters.find((node) => node !== owner)?.kill();
      await cluster.advance(monthMs);
      expect([await owner.call('GET', 'k'), await owner.call('TTL', '{k}later')]).toEqual([null, 5]);
      expect(cluster.events.filter(({ type }) => type === 'promoted')).toHaveLength(1);
      expect(await cluster.replicasOf(owner)[0]?.call('DBSIZE')).toBe(1);
    },
  );

  it('cancels a half-moved slot while a client writes to it', async () => {
    const redis = await start({ replicas: 1 });
    await redis.mset('{k}moved', 100, '{k}stays', 'v');
    const owner = cluster.masterOf('k');
    const target = cluster.masters.find((node) => node !== owner) ?? owner;
    const held = await cluster.openSlot('k', target, { moved: ['{k}moved'] });
    const cancelled = held.cancel();
    for (let count = 101; count <= 120; count++) expect(await redis.incr('{k}moved')).toBe(count);
    await cancelled;
    expect(await owner.call('MGET', '{k}moved', '{k}stays')).toEqual(['120', 'v']);
    expect([await target.call('DBSIZE'), await problems()]).toEqual([0, []]);
  });

  it('a paused or slow node runs into the time limit of a client', async () => {
    await start();
    const owner = cluster.masterOf('user:42');
    const patient = new Redis(owner.port, owner.host);
    const hasty = new Redis(owner.port, owner.host);
    clients.push(patient, hasty);
    await hasty.ping();
    hasty.options.commandTimeout = 50;
    await patient.set('user:42', 'Ada');
    owner.pause();
    await expect(hasty.get('user:42')).rejects.toThrow('Command timed out');
    owner.resume();
    expect(await patient.get('user:42')).toBe('Ada');
    owner.delay(60_000);
    await expect(hasty.get('user:42')).rejects.toThrow('Command timed out');
    await cluster.heal();
    expect(await patient.get('user:42')).toBe('Ada');
  });

  it('answers calls with chosen errors, and refuses commands as in other states', async () => {
    const redis = await start();
    const owner = cluster.masterOf('user:42');
    const single = new Redis(owner.port, owner.host);
    clients.push(single);
    owner.failNext('GET', 'ERR out of luck');
    await expect(single.get('user:42')).rejects.toThrow('ERR out of luck');
    expect(await single.get('user:42')).toBeNull();
    owner.refuse('out of memory');
    await expect(single.set('user:42', 'x')).rejects.toThrow(/^OOM/);
    expect(await single.get('user:42')).toBeNull();
    owner.refuse('read only');
    await expect(single.del('user:42')).rejects.toThrow(/^READONLY/);
    await cluster.heal();
    expect(await redis.set('user:42', 'x')).toBe('OK');
  });

  it('restores a snapshot after keys were changed, deleted and moved', async () => {
    const redis = await start();
    for (let index = 0; index < 100; index++) await redis.set(`key:${index}`, index);
    await redis.pexpireat('key:1', 4_102_444_800_000);
    const snapshot = await cluster.snapshot();
    expect(snapshot.size).toBe(100);
    await redis.set('key:2', 'changed');
    await redis.del('key:3');
    await redis.set('another', 'x');
    const owner = cluster.masterOf('key:4');
    await cluster.moveSlot('key:4', cluster.masters.find((node) => node !== owner) ?? owner);
    await cluster.restore(snapshot);
    const values = await Promise.all(Array.from({ length: 100 }, (_, index) => redis.get(`key:${index}`)));
    expect(values).toEqual(values.map((_, index) => String(index)));
    expect([await redis.exists('another'), await redis.pexpiretime('key:1')]).toEqual([0, 4_102_444_800_000]);
  });

  it('loads a backup', async () => {
    const config = { requirepass: 'secret' };
    const redis = await start({ config });
    await redis.set('user:42', 'Ada');
    const dir = tempDir();
    const credentials = { username: undefined, password: 'secret' };
    for await (const _ of backup({ seeds: cluster.addresses, dir, credentials }));
    await cluster.flush();
    expect(await redis.get('user:42')).toBeNull();
    await cluster.load(dir);
    expect(await redis.get('user:42')).toBe('Ada');
  });

  it('leaves no timer, port or connection behind', async () => {
    const open = (name: string): number =>
      process.getActiveResourcesInfo().filter((resource) => resource.startsWith(name)).length;
    const timers = open('Timeout');
    for (let round = 0; round < 10; round++) await (await startCluster({ replicas: 1 })).stop();
    await until(() => open('TCP') === 0 && open('Timeout') <= timers, 'everything to be closed');
  });
});

it('startServer starts a standalone server', async () => {
  await using server = await startServer();
  const redis = new Redis(server.port, server.host, { db: 3 });
  clients.push(redis);
  await redis.set('a', 1);
  await server.restart();
  expect([await redis.get('a'), server.role, server.id]).toEqual(['1', 'master', '']);
});
