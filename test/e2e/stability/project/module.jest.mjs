import { Redis } from 'ioredis';
import { startCluster } from 'trib/testing';

let cluster;
beforeAll(async () => {
  cluster = await startCluster();
});
afterAll(() => cluster.stop());

test('jest has a cluster in an ES module', async () => {
  const redis = new Redis.Cluster(cluster.addresses);
  expect(await redis.set('user:42', 'Ada')).toBe('OK');
  expect(await redis.eval('return redis.call("get", KEYS[1])', 1, 'user:42')).toBe('Ada');
  redis.disconnect();
});
