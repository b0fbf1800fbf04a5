/** What the tests of processes.*test.ts share. */
import { Cluster } from 'ioredis';
import { onTestFinished } from 'vitest';
import { type ClusterOptions, startCluster, type TestCluster } from '../../src/testing/index.ts';

export async function start(options: ClusterOptions): Promise<{ cluster: TestCluster; redis: Cluster }> {
  const cluster = await startCluster(options);
  onTestFinished(() => cluster.stop());
  const redis = new Cluster(cluster.addresses, {
    redisOptions: { password: options.config?.['requirepass'] ?? '' },
  });
  onTestFinished(() => redis.disconnect());
  return { cluster, redis };
}
