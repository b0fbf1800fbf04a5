import { describe, expect, it } from 'vitest';
import { startCluster, type TestNode } from '../../src/testing/index.ts';
import { hasPosix, itOnPosix } from '../helpers/programs/posix.ts';
import { start } from './processes.shared.ts';

describe('a cluster of processes', () => {
  it('restarts nodes with and without their keys', async () => {
    const { cluster, redis } = await start({ processes: true });
    await redis.set('user:42', 'Ada');
    const owner = cluster.masterOf('user:42');
    await owner.restart();
    await cluster.ready();
    expect(await redis.get('user:42')).toBe('Ada');
    await owner.restart({ data: false });
    await cluster.ready();
    expect([cluster.masterOf('user:42'), await redis.get('user:42')]).toEqual([owner, null]);
  });

  itOnPosix('pauses nodes', async () => {
    const { cluster, redis } = await start({ processes: true });
    await redis.set('user:42', 'Ada');
    const owner = cluster.masterOf('user:42');
    owner.pause();
    const reply = redis.get('user:42');
    expect(await Promise.race([reply, cluster.refresh().then(() => 'no reply')])).toBe('no reply');
    owner.resume();
    expect(await reply).toBe('Ada');
  });

  it('says what works instead of faults that are simulated in the test process', async () => {
    const { cluster } = await start({ processes: true, masters: 1 });
    const [node] = cluster.nodes;
    expect(() => cluster.failNext('GET', 'ERR')).toThrow(
      /^failNext\(\) .* or start the cluster without processes/,
    );
    expect(() => node?.refuse('loading')).toThrow(/CONFIG/);
    expect(() => cluster.disconnect(cluster.nodes[0] as TestNode, cluster.nodes[0] as TestNode)).toThrow(
      /pause\(\)/,
    );
    expect(() => cluster.redirections).toThrow(/MONITOR/);
    await expect(startCluster({ processes: true, clock: 'manual' })).rejects.toThrow(/^clock: 'manual'/);
  });

  it('reports a program that cannot be started', async () => {
    await expect(startCluster({ engine: '/no/redis-server' })).rejects.toThrow(
      hasPosix ? /ended at its start .*\/no\/redis-server/ : /redis-server could not be started/,
    );
  });
});
