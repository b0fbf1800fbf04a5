/** What the tests of processes.*test.ts share. */
import { Cluster } from 'ioredis';
import { afterEach } from 'vitest';
import { type ClusterOptions, startCluster, type TestCluster } from '../../src/testing/index.ts';

let cluster: TestCluster | undefined;
let redis: Cluster | undefined;

export async function start(options: ClusterOptions): Promise<{ cluster: TestCluster; redis: Cluster }> {
  const started = await startCluster(options);
  cluster = started;
  redis = new Cluster(started.addresses, {
    redisOptions: { password: options.config?.['requirepass'] ?? '' },
  });
  return { cluster: started, redis };
}

export function useSetUp(): void {
  afterEach(async () => {
    redis?.disconnect();
    await cluster?.stop();
  });
}
