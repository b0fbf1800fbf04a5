/** Writes to a large key are repeated on the target only where that gives the same state. */
import { describe, expect, it } from 'vitest';
import { describeOn, inTier } from '../helpers/servers/engines.ts';
import { simulated } from '../sim/world/vitest.ts';
import { type Engines, fromServer, sideBySide } from './scene.ts';

const pairs: readonly Engines[] = [
  ['bundled', 'bundled'],
  ['redis-6.2', 'valkey-9'],
  ['redis-7.2', 'redis-8.8'],
  ['redis-8.8', 'redis-6.2'],
];
const words = Array.from({ length: 4000 }, (_, index) => `word number ${index}`);

simulated();

for (const engines of inTier(pairs)) {
  describe(`large keys from ${engines.join(' to ')}`, sideBySide(engines), () => {
    it('repeats what trims a stream, and copies what a group reads', async () => {
      await using scene = await fromServer(engines, [], { masters: 1 });
      const run = async (lines: string): Promise<void> => {
        await scene.from.run(lines);
        await scene.caughtUp();
      };
      await scene.follow();
      await run('XGROUP CREATE log g 0 MKSTREAM');
      for (let id = 1; id <= 8; id++) await scene.from.call('XADD', 'log', id, ...words);
      await run('XREADGROUP GROUP g c COUNT 3 STREAMS log >');
      const { written } = scene;
      await run(
        'XADD log NOMKSTREAM MAXLEN ~ 8 LIMIT 10 * a b; XTRIM log MINID ~ 3 LIMIT 10; XDEL log 3; PEXPIREAT log 4000000000000',
      );
      expect(scene.written).toBe(written);
      expect((await scene.verify()).differences).toEqual([]);

      await run('XREADGROUP GROUP g c COUNT 2 STREAMS log >; XACK log g 4');
      expect((await scene.verify()).differences).toEqual([]);
      const stats = await scene.target.masters[0]?.call('INFO', 'commandstats');
      expect(stats).not.toMatch(/xclaim|xack|xgroup/);
    });
  });
}

describeOn(['bundled'], () => {
  it('copies a hash for HINCRBY only if its fields expire', async () => {
    await using scene = await fromServer(['bundled', 'bundled'], [], { masters: 1 });
    const copiesFor = async (...command: (string | number)[]): Promise<number> => {
      const { written } = scene;
      await scene.from.call(...command);
      await scene.caughtUp();
      return scene.written - written;
    };
    await scene.follow();
    await copiesFor('HSET', 'hash', ...words);
    expect(await copiesFor('HINCRBY', 'hash', 'n', 1)).toBe(0);
    await copiesFor('HEXPIRE', 'hash', 9000, 'FIELDS', 1, 'n');
    expect(await copiesFor('HINCRBY', 'hash', 'n', 1)).toBe(1);
    expect(await scene.differences()).toEqual([]);
  });
});
