import { equal } from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Redis } from 'ioredis';
import { startCluster } from 'trib/testing';

let cluster;
before(async () => {
  cluster = await startCluster();
});
after(() => cluster.stop());

test('node:test has a cluster', async () => {
  const redis = new Redis.Cluster(cluster.addresses);
  equal(await redis.set('user:42', 'Ada'), 'OK');
  redis.disconnect();
});
