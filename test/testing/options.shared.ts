/** What the tests of options.*test.ts share. */
import { existsSync } from 'node:fs';
import { Cluster } from 'ioredis';
import { expect, onTestFinished } from 'vitest';
import { type ClusterOptions, startCluster } from '../../src/testing/index.ts';

export const password = 'twö "words"';
export const access = { password, tls: true };

export async function movesAndFailsOver(options: ClusterOptions): Promise<void> {
  await using cluster = await startCluster({ replicas: 1, ...access, ...options });
  const owner = cluster.masterOf('k');
  await owner.call('SET', 'k', 'v');
  const target = cluster.masters.find((node) => node !== owner) ?? owner;
  await (await cluster.openSlot('k', target, { moved: ['k'] })).cancel();
  await cluster.ready();
  await owner.kill();
  await cluster.ready();
  await cluster.heal();
  const redis = new Cluster(cluster.addresses, {
    redisOptions: { password: cluster.password, tls: cluster.tls },
  });
  onTestFinished(() => redis.disconnect());
  expect(await redis.get('k')).toBe('v');
  await cluster.stop();
  expect(existsSync(cluster.tls?.caFile ?? '.')).toBe(false);
}
