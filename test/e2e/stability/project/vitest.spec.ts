import { Redis } from 'ioredis';
import { clusterTest } from 'trib/vitest';
import { expect } from 'vitest';

const test = clusterTest({ masters: 2 });

test('vitest has a cluster', async ({ cluster }) => {
  const redis = new Redis.Cluster(cluster.addresses);
  expect(await redis.set('user:42', 'Ada')).toBe('OK');
  redis.disconnect();
});

test('its keys are deleted after each test', async ({ cluster }) => {
  expect(await cluster.masterOf('user:42').call('GET', 'user:42')).toBeNull();
});
