import { readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { createSentinel } from 'redis';
import { describe, expect, it } from 'vitest';
import { startSentinel } from '../../src/testing/index.ts';
import { start, useSetUp } from './sentinel.shared.ts';

useSetUp();

describe('startSentinel', () => {
  it('the Sentinels promote a replica on request', async () => {
    const { group, redis } = await start();
    const [replica] = group.replicas;
    await redis.set('a', 1);
    await expect(replica?.failover()).rejects.toThrow(/failover\(\) of the group/);
    await group.failover();
    expect([group.master, await redis.get('a')]).toEqual([replica, '1']);
  });

  it('serves node-redis', async () => {
    const { group } = await start();
    const client = await createSentinel({
      name: group.name,
      sentinelRootNodes: group.addresses,
    }).connect();
    await client.set('a', '1');
    expect(await client.get('a')).toBe('1');
    await client.close();
  });

  it('leaves no file behind', async () => {
    const files = (): string[] =>
      readdirSync(tmpdir()).filter((name) => name.startsWith(`trib-testing-${process.pid}-`));
    await (await startSentinel({ sentinels: 1, replicas: 0 })).stop();
    expect(files()).toEqual([]);
  });
});
