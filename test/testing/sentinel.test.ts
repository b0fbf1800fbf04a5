import { readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { Redis } from 'ioredis';
import { createSentinel } from 'redis';
import { describe, expect, it, onTestFinished } from 'vitest';
import { delay, systemClock } from '../../src/core/clock.ts';
import { startFailover } from '../../src/node/sentinel/machine/failover.ts';
import { type SentinelGroup, type SentinelOptions, startSentinel } from '../../src/testing/index.ts';
import type { SentinelNode } from '../../src/testing/sentinel/nodes.ts';
import { until } from '../helpers/servers/servers.ts';
import { simulated } from '../sim/world/vitest.ts';
import { currentWorld, type World } from '../sim/world/world.ts';

async function start(options?: SentinelOptions) {
  const group = await startSentinel(options);
  const redis = new Redis({
    sentinels: group.addresses,
    name: group.name,
    password: options?.config?.['requirepass'] ?? '',
    sentinelRetryStrategy: () => 10,
  });
  // The connection to the killed master.
  redis.on('error', () => {});
  onTestFinished(() => {
    redis.disconnect();
    return group.stop();
  });
  return { group, redis };
}

/** What the first Sentinel knows about the master. */
async function viewOf({ sentinels, name }: SentinelGroup): Promise<string> {
  return String(await sentinels[0]?.call('SENTINEL', 'MASTER', name));
}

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

describe('startSentinel under faults', () => {
  simulated();

  it('a replica takes over from a killed master, which then returns as a replica', async () => {
    const { group, redis } = await start({ replicas: 2, config: { requirepass: 'secret' } });
    const first = group.master;
    await redis.set('a', 1);
    await group.ready();
    await first.kill();
    expect(await redis.get('a')).toBe('1');
    await group.ready();
    expect(group.events).toContainEqual({ type: 'promoted', node: group.master });
    expect([group.master !== first, group.replicas.length]).toEqual([true, 1]);
    await group.heal();
    expect([first.role, group.replicas.length]).toEqual(['replica', 2]);
  });

  it('a master that is cut off loses its role, and follows the new one afterwards', async () => {
    const { group } = await start({ replicas: 1 });
    const first = group.master;
    group.partition(first);
    await until(() => group.replicas.length === 0, 'the promotion');
    await first.call('SET', 'lost', 'x');
    await group.heal();
    expect([group.master !== first, first.role]).toEqual([true, 'replica']);
    expect(await group.master.call('EXISTS', 'lost')).toBe(0);
  });

  it.each([100, 300])('no failover follows heal() of a master that was dead for %i ms', async (ms) => {
    const { group } = await start({ sentinels: 1 });
    await group.master.kill();
    await delay(systemClock, ms);
    await group.heal();
    const { master } = group;
    await delay(systemClock, 2000);
    expect(group.master.port).toBe(master.port);
  });

  it('failover() outlasts a blocked event loop', async () => {
    const { group } = await start({ sentinels: 1 });
    const { network, scheduler } = currentWorld() as World;
    const blocksMs = [2000, 2000, 2000];
    network.watch((_, packet) => {
      if (/FAILOVER|INFO/.test(String(packet))) scheduler.timeMs += blocksMs.pop() ?? 0;
    });
    await expect(group.failover()).resolves.toBeUndefined();
  });

  it('ready() does not wait for a paused master that was replaced', async () => {
    const { group } = await start();
    group.master.pause();
    await until(() => group.replicas.length === 0, 'the promotion');
    await group.ready();
    expect(group.master.isPaused).toBe(false);
  });

  it('ready() does not wait for a replica whose password the Sentinels lack', async () => {
    const { group } = await start();
    await group.replicas[0]?.call('CONFIG', 'SET', 'requirepass', 'other');
    await group.replicas[0]?.call('CLIENT', 'KILL', 'TYPE', 'normal');
    await delay(systemClock, 2000);
    await expect(group.ready()).resolves.toBeUndefined();
  });

  it('a replica takes over soon after an attempt that the Sentinel gave up', async () => {
    const { group } = await start({ sentinels: 1 });
    const [first, replica] = [group.master, group.replicas[0]];
    await replica?.kill();
    first.pause();
    await until(async () => (await viewOf(group)).includes('o_down'), 'the false alarm');
    await group.heal();
    await first.kill();
    await group.ready();
    expect(group.master).toBe(replica);
  });

  it('a new master keeps its role, whenever the Sentinel last tried to reach the old one', async () => {
    const { group } = await start({ replicas: 2, sentinels: 1 });
    for (const epoch of [1, 2, 3, 4, 5]) {
      await group.master.kill();
      await group.ready();
      await delay(systemClock, 2000);
      expect(await viewOf(group)).toContain(`config-epoch,${epoch},`);
      await group.heal();
    }
  });

  it('ready() lets the Sentinels vote again after a split vote', async () => {
    const { group } = await start();
    await group.master.kill();
    for (const { parts, watched } of group.sentinels as SentinelNode[])
      if (parts.sentinel !== undefined) startFailover(parts.sentinel.core, watched);
    await group.ready();
    expect(group.events).toContainEqual({ type: 'promoted', node: group.master });
  });

  it('a minority of the Sentinels cannot promote a replica', async () => {
    const { group } = await start();
    for (const sentinel of group.sentinels.slice(1)) await sentinel.kill();
    await group.master.kill();
    await until(async () => (await viewOf(group)).includes('s_down'), 'the master to be down');
    expect(() => group.master).toThrow(/not named a running master/);
    await group.heal();
    expect(group.master.isRunning).toBe(true);
  });
});
