import { createCluster } from 'redis';
import { describe, expect, it, onTestFinished } from 'vitest';
import { port, type StringClient, throughReshard, useSetUp } from './clients.shared.ts';

useSetUp();

describe('node-redis', () => {
  it.each([2, 3] as const)('works in cluster mode during a reshard, RESP%i', async (RESP) => {
    const client = createCluster({ rootNodes: [{ url: `redis://127.0.0.1:${port}` }], RESP });
    client.on('error', () => {});
    await client.connect();
    onTestFinished(() => client.close());
    expect(await throughReshard(client as unknown as StringClient, `node-redis-${RESP}`)).toBeGreaterThan(
      200,
    );
    expect(await client.mSet({ '{tag}x': '1', '{tag}y': '2' })).toBe('OK');
    expect(await client.mGet(['{tag}x', '{tag}y'])).toEqual(['1', '2']);
    const key = `{tag}counter${RESP}`;
    expect(await client.multi().incr(key).incrBy(key, 4).exec()).toEqual([1, 5]);
  });
});
