/** Failovers in the tests of an application, with each client library. */
import { Cluster } from 'ioredis';
import { Cluster as Cluster5 } from 'ioredis5';
import { createCluster } from 'redis';
import { expect } from 'vitest';
import { clusterTest } from '../../../../src/testing/vitest.ts';

const test = clusterTest({ replicas: 1, clock: 'manual' });

for (const [name, Client] of [
  ['ioredis 5', Cluster5],
  ['ioredis 6', Cluster],
] as const)
  test(`${name} finds the new master after a failover`, async ({ cluster }) => {
    const redis = new Client(cluster.addresses);
    await redis.set('user:42', 'Ada');
    await cluster.ready();
    await cluster.masterOf('user:42').kill();
    await cluster.ready();
    expect(await redis.get('user:42')).toBe('Ada');
    expect(await redis.set('user:42', 'Grace')).toBe('OK');
    redis.disconnect();
  });

test('node-redis finds the new master after a failover', async ({ cluster }) => {
  const redis = createCluster({
    rootNodes: cluster.addresses.map((socket) => ({ socket })),
    minimizeConnections: true,
    // By default it looks for the new master only after 5 seconds.
    topologyRefreshOnReconnectionAttemptStrategy: 1,
  });
  redis.on('error', () => {}); // the killed master
  await redis.connect();
  await redis.set('user:42', 'Ada');
  await cluster.ready();
  await cluster.masterOf('user:42').kill();
  await cluster.ready();
  // Requests fail until it has found the new master; an application repeats them, too.
  await expect.poll(() => redis.get('user:42'), { timeout: 60_000 }).toBe('Ada');
  expect(await redis.set('user:42', 'Grace')).toBe('OK');
  redis.destroy();
});

test('a planned failover loses no write', async ({ cluster }) => {
  const redis = new Cluster(cluster.addresses);
  const master = cluster.masterOf('count');
  const [replica] = cluster.replicasOf(master);
  await redis.incr('count');
  await replica?.failover();
  const waiting = redis.incr('count'); // the master answers no write during the failover
  await cluster.ready();
  expect(await waiting).toBe(2);
  expect(replica?.role).toBe('master');
  redis.disconnect();
});
