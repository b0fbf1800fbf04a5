/** What a sync says about writes that a cluster would refuse. */
import { describe, expect, it } from 'vitest';
import type { SyncOptions } from '../../src/operations/sync/run.ts';
import type { SourceUsage } from '../../src/plan/reports.ts';
import { inTier } from '../helpers/servers/engines.ts';
import { simulated } from '../sim/world/vitest.ts';
import { fromServer, sideBySide } from './scene.ts';

type Scene = Awaited<ReturnType<typeof fromServer>>;

async function usageOf(scene: Scene, options: Partial<SyncOptions> = {}): Promise<SourceUsage | undefined> {
  let usage: SourceUsage | undefined;
  await scene.sync(options, (event) => {
    if (event.type === 'usage-seen') usage = event;
  });
  return usage;
}

simulated();

for (const source of inTier(['bundled', 'redis-6.2', 'redis-7.2', 'redis-8.8', 'valkey-9'])) {
  describe(`the writes of ${source}`, sideBySide([source, 'bundled']), () => {
    it('are reported only if they use keys of several slots', async () => {
      await using scene = await fromServer([source, 'bundled']);
      const options = { match: '[^o]*' };
      await scene.sync(options);
      await scene.from.run('MSET {a}1 x {a}2 y other:1 z; ZADD {a}z 1 m; ZUNIONSTORE {a}u 1 {a}z WEIGHTS 2');
      await scene.from.run('RPUSH {a}l 2 1; SORT {a}l LIMIT 0 1 STORE {a}s; COPY {a}1 {a}3');
      await scene.from.call('EVAL', "redis.call('incr', '{b}1') redis.call('incr', '{b}2')", 0);
      await scene.from.call('EVAL', "for i = 1, 2 do redis.call('set', i, 'x', 'px', 20) end", 0);
      const first = await usageOf(scene, options);
      expect(first?.crossSlot).toEqual([{ command: 'MULTI', count: 1, keys: ['1', '2'] }]);
      // The SCAN deletes both, which servers send as one transaction.
      await scene.from.run('SET x 1 PX 1; SET y 1 PX 1');
      await scene.from.call('EVAL', "for i = 1, 300000 do end redis.call('scan', 0, 'count', 99)", 0);
      await scene.from.run('MSET a 1 b 2; MSET c 1 d 2; ZUNIONSTORE u 1 {a}z; COPY a e; SORT {a}l STORE s');
      expect((await usageOf(scene, options))?.crossSlot).toEqual([
        { command: 'MSET', count: 2, keys: ['a', 'b'] },
        { command: 'MULTI', count: 1, keys: ['1', '2'] },
        { command: 'ZUNIONSTORE', count: 1, keys: ['u', '{a}z'] },
        { command: 'COPY', count: 1, keys: ['a', 'e'] },
        { command: 'SORT', count: 1, keys: ['{a}l', 's'] },
      ]);
    });
  });
}
