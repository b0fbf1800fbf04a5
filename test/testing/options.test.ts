import { Redis } from 'ioredis';
import { describe, expect, it, onTestFinished } from 'vitest';
import { startCluster, startSentinel, startServer } from '../../src/testing/index.ts';
import { clusterTest } from '../../src/testing/vitest.ts';
import { expectRejection } from '../helpers/programs/events-of.ts';
import { access, movesAndFailsOver, password } from './options.shared.ts';

describe('wrong options', () => {
  it.each<[object, string]>([
    [{ replica: 1 }, "Unknown option 'replica'. Did you mean 'replicas'?"],
    [{ clock: 'manuel' }, "Unknown clock 'manuel'. Did you mean 'manual'?"],
    [{ version: 'redis7.2' }, "Did you mean 'redis-7.2'?"],
    [{ config: { maxmemroy: '1mb' } }, "Unknown directive 'maxmemroy'. Did you mean 'maxmemory'?"],
    [{ config: { appendonly: true } }, "config['appendonly'] must be a string"],
    [{ config: { maxmemory: 'lots' } }, "Wrong config['maxmemory']: argument must be a memory value."],
    [{ masters: '3' }, 'masters must be an integer of at least 1.'],
    [{ tls: 'yes' }, 'tls must be true or false.'],
    [{ password: 'a', config: { requirepass: 'b' } }, 'Give only one of them.'],
  ])('%j', async (options, message) => {
    await expectRejection(startCluster(options), 'usage', message);
  });

  it('of other functions', async () => {
    await expect(startServer({ pasword: 'a' } as never)).rejects.toThrow("mean 'password'?");
    await expect(startSentinel({ sentinel: 1 } as never)).rejects.toThrow("mean 'sentinels'?");
    expect(() => clusterTest({ master: 1 } as never)).toThrow("mean 'masters'?");
    await using cluster = await startCluster({ masters: 1, clock: 'manual' });
    const node = cluster.masterOf('k');
    expect(() => node.refuse('readonly' as never)).toThrow("mean 'read only'?");
    expect(() => node.failNext('HGETAL', 'ERR no')).toThrow("mean 'HGETALL'?");
    expect(() => node.delay('1s' as never)).toThrow('milliseconds');
    await expect(node.restart({ nodeConf: false } as never)).rejects.toThrow("mean 'nodesConf'?");
    await expect(cluster.openSlot('k', node, { move: [] } as never)).rejects.toThrow("mean 'moved'?");
    await expect(cluster.advance(Number.NaN)).rejects.toThrow('milliseconds');
  });
});

describe('password and tls', () => {
  it('work in a cluster in this process', () => movesAndFailsOver({ clock: 'manual' }));

  it('leave partitions and the record of commands working', async () => {
    await using cluster = await startCluster({ replicas: 1, clock: 'manual', ...access });
    const owner = cluster.masterOf('k');
    cluster.partition(owner);
    await cluster.advance(5000);
    expect(cluster.masterOf('k')).not.toBe(owner);
    await cluster.heal();
    expect(owner.role).toBe('replica');
    expect(cluster.events.map((event) => (event.type === 'command' ? event.name : event.type))).toEqual([
      'promoted',
    ]);
  });

  it('are required by a server', async () => {
    await using server = await startServer(access);
    const redis = new Redis({
      port: server.port,
      host: server.host,
      tls: server.tls,
      enableReadyCheck: false,
    });
    onTestFinished(() => redis.disconnect());
    await expect(redis.get('k')).rejects.toThrow(/^NOAUTH/);
    server.failNext('*', 'ERR for the client');
    expect(await server.call('CONFIG', 'GET', 'port')).toEqual(['port', '0']);
    await expect(redis.get('k')).rejects.toThrow('for the client');
  });

  it('work with Sentinels', async () => {
    await using group = await startSentinel({ sentinels: 1, ...access });
    await group.master.call('SET', 'k', 'v');
    await group.ready();
    await group.master.kill();
    await group.ready();
    const { addresses: sentinels, name, tls } = group;
    const redis = new Redis({
      sentinels,
      name,
      password,
      tls,
      sentinelTLS: tls,
      enableTLSForSentinelMode: true,
    });
    onTestFinished(() => redis.disconnect());
    expect(await redis.get('k')).toBe('v');
  });
});
