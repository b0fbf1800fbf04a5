import { Cluster } from 'ioredis';
import { describe, expect, it } from 'vitest';
import { startCluster, startServer } from '../../src/testing/index.ts';

describe('version', () => {
  it.each([
    ['redis-6.0', '6.0.16', /^ERR unknown command `GETDEL`/, /^ERR unknown command `EXPIRETIME`/],
    ['redis-6.2', '6.2.14', undefined, /^ERR unknown command `EXPIRETIME`/],
    ['redis-7.0', '7.0.15', undefined, undefined],
  ] as const)('%s has the commands of that version', async (version, reported, getdel, expiretime) => {
    await using server = await startServer({ version });
    expect(await server.call('INFO', 'server')).toContain(`redis_version:${reported}\r\n`);
    for (const [command, refusal] of [
      ['GETDEL', getdel],
      ['EXPIRETIME', expiretime],
    ] as const) {
      const reply = await server.call(command, 'k').catch((error: Error) => error.message);
      if (refusal === undefined) expect([null, -2]).toContain(reply);
      else expect(reply).toMatch(refusal);
    }
  });

  it('is the same in transactions and scripts, while replicas still get all writes', async () => {
    await using cluster = await startCluster({ version: 'redis-6.0', replicas: 1 });
    const owner = cluster.masterOf('k');
    await expect(owner.call('EVAL', "return redis.call('SET', KEYS[1], 'v', 'GET')", 1, 'k')).rejects.toThrow(
      /syntax error/,
    );
    await expect(owner.call('EVAL', "return redis.call('GETDEL', KEYS[1])", 1, 'k')).rejects.toThrow(
      /Unknown Redis command/,
    );
    const redis = new Cluster(cluster.addresses);
    expect(await redis.multi().set('k', 'v', 'EX', 100).set('k', 'w', 'KEEPTTL').exec()).toHaveLength(2);
    redis.disconnect();
    const snapshot = await cluster.snapshot();
    await cluster.restore(snapshot);
    await cluster.ready();
    const [replica] = cluster.replicasOf(owner);
    expect(await replica?.call('DBSIZE')).toBe(1);
    expect(await replica?.call('INFO', 'keyspace')).toContain('expires=1');
  });
});
