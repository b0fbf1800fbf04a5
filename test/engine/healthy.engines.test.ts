/** On healthy clusters the preflight must estimate well and refuse nothing, and the account must raise no alarm. */

import { expect, it } from 'vitest';
import { defaultMoveOptions, drain, rebalance } from '../../src/index.ts';
import { startCluster, type TestNode } from '../../src/testing/index.ts';
import { slotTags } from '../helpers/data/slot-tags.ts';
import { byDefault, describeOn, on } from '../helpers/servers/engines.ts';
import { simulated } from '../sim/world/vitest.ts';
import { infoOf, limit, succeed } from './scene.ts';

simulated();

const times = <T>(count: number, make: (index: number) => T): T[] =>
  Array.from({ length: count }, (_, index) => make(index));

describeOn(byDefault('bundled', 'redis-server', 'valkey-9'), (engine) => {
  it.each(['drain', 'rebalance'])('respects unequal limits in %s', async (command) => {
    await using cluster = await startCluster({ ...on(engine), config: { appendonly: 'no' } });
    for (const node of cluster.nodes) await node.call('CONFIG', 'SET', 'cluster-node-timeout', 20_000);
    const [source, small, large] = cluster.nodes as [TestNode, TestNode, TestNode];
    const tags = slotTags();
    await source.send(times(1000, (index) => ['SET', `{${tags[index * 5]}}`, 'x'.repeat(20_000)]));
    await limit(small, 5_000_000, 'allkeys-lru');
    await limit(large, 60_000_000, 'allkeys-lru');
    const [common, options] = [{ seeds: cluster.addresses }, defaultMoveOptions];
    await succeed(
      command === 'drain'
        ? drain({ ...common, request: () => ({ nodeId: source.id, options }) })
        : rebalance({
            ...common,
            request: () => ({
              by: 'memory',
              weights: new Map(),
              thresholdPercent: 2,
              useEmptyMasters: false,
              options,
            }),
          }),
    );
    const [few, many] = await Promise.all([small, large].map((node) => node.call('DBSIZE')));
    expect(few).toBeGreaterThan(0);
    expect(many).toBeGreaterThan(4 * Number(few));
    expect(await infoOf(small, 'evicted_keys')).toBe(0);
  });
});
