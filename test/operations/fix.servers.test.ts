import { expect, it } from 'vitest';
import { callOwner, type LiveCluster, startCluster } from '../helpers/servers/clusters.ts';
import { describeOn } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { fixWithoutMaster, get, on, tags } from './fix.shared.ts';

describeOn(['redis-server', 'valkey-9'], (engine) => {
  it('trib fix promotes the replica of an unreachable master', async () => {
    await using live = await startCluster(6, { engine, replicas: 1, nodeTimeoutMs: 15_000 });
    const key = `{${tags[16_000]}}`;
    await callOwner(live, 'SET', key, 'kept');
    await until(async () => {
      const replies = await Promise.all([3, 4, 5].map((i) => on(live as LiveCluster, i, ['DBSIZE'])));
      return replies.flat().includes('1');
    }, 'the replica to have the key');
    await live.kill(2);
    const fixed = await fixWithoutMaster(live.seed);
    expect([fixed.code, fixed.stderr]).toEqual([0, '']);
    expect(fixed.stdout).toContain('to replace its master');
    expect(await get(live, key)).toBe('kept');
  });
});
