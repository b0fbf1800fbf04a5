/** What the tests of sentinel.*test.ts share. */
import { Redis } from 'ioredis';
import { afterEach } from 'vitest';
import { type SentinelGroup, type SentinelOptions, startSentinel } from '../../src/testing/index.ts';

let group: SentinelGroup | undefined;
let redis: Redis | undefined;

export async function start(options?: SentinelOptions): Promise<{ group: SentinelGroup; redis: Redis }> {
  const started = await startSentinel(options);
  group = started;
  redis = new Redis({
    sentinels: started.addresses,
    name: started.name,
    password: options?.config?.['requirepass'] ?? '',
    sentinelRetryStrategy: () => 10,
  });
  // The connection to the killed master.
  redis.on('error', () => {});
  return { group: started, redis };
}

export function useSetUp(): void {
  afterEach(async () => {
    redis?.disconnect();
    await group?.stop();
  });
}
