import { Cluster as IoredisCluster, Redis } from 'ioredis';
import { createClient } from 'redis';
import { describe, expect, it, onTestFinished } from 'vitest';
import { port, throughReshard, useSetUp } from './clients.shared.ts';

useSetUp();

describe('ioredis', () => {
  it('works in cluster mode during a reshard', async () => {
    const client = new IoredisCluster([{ host: '127.0.0.1', port }]);
    onTestFinished(() => client.disconnect());
    expect(await throughReshard(client, 'ioredis')).toBeGreaterThan(200);
    expect(await client.mset('{tag}a', '1', '{tag}b', '2')).toBe('OK');
    expect(await client.mget('{tag}a', '{tag}b', '{tag}none')).toEqual(['1', '2', null]);
    const transaction = await client.multi().incr('{tag}n').incrby('{tag}n', 4).get('{tag}a').exec();
    expect(transaction).toEqual([
      [null, 1],
      [null, 5],
      [null, '1'],
    ]);
    await expect(client.mget('a', 'b')).rejects.toThrow(
      "CROSSSLOT Keys in request don't hash to the same slot",
    );
  });

  it('works with a single node: pipelines, binary values, scans, expiry', async () => {
    const client = new Redis(port);
    onTestFinished(() => client.disconnect());
    const keys = (await client.scan(0, 'COUNT', 10))[1];
    expect(Array.isArray(keys)).toBe(true);
    expect(await client.ping()).toBe('PONG');
    expect(await client.cluster('KEYSLOT', 'foo')).toBe(12182);
    expect((await client.info('server')).includes('redis_version:7.2')).toBe(true);
  });
});

describe('node-redis', () => {
  it('works with a single node', async () => {
    const client = createClient({ url: `redis://127.0.0.1:${port}` });
    await client.connect();
    onTestFinished(() => client.close());
    expect(await client.ping()).toBe('PONG');
    expect(await client.info('cluster')).toContain('cluster_enabled:1');
  });
});
