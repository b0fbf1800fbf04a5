import { expect, it } from 'vitest';
import { cleanly, expectDone, expectFailure, trib } from '../helpers/programs/run.ts';
import { callOwner, type LiveCluster, startCluster } from '../helpers/servers/clusters.ts';
import { allEngines, describeOn, describeOnRedis7, runsSlowTests } from '../helpers/servers/engines.ts';
import { simulated } from '../sim/world/vitest.ts';
import { fixWithoutMaster, get, on, tags } from './fix.shared.ts';

simulated();

/** Slots of the first master. */
const [halfMoved, differing, uncovered] = [10, 20, 30];

/** Breaks a cluster: a half-moved slot, one with conflicting values, and an unassigned one. */
async function breakSlots(cluster: LiveCluster): Promise<void> {
  const [first, second] = [cluster.idOf(0), cluster.idOf(1)];
  const keyIn = (slot: number, name: string): string => `{${tags[slot]}}${name}`;
  await on(
    cluster,
    0,
    ['SET', keyIn(halfMoved, 'a'), 'stays'],
    ['SET', keyIn(halfMoved, 'b'), 'goes'],
    ['SET', keyIn(differing, 'a'), 'served'],
  );
  await on(
    cluster,
    1,
    ['CLUSTER', 'SETSLOT', halfMoved, 'IMPORTING', first],
    ['CLUSTER', 'SETSLOT', differing, 'IMPORTING', first],
    ['ASKING'],
    ['SET', keyIn(differing, 'a'), 'other'],
  );
  await on(
    cluster,
    0,
    ['CLUSTER', 'SETSLOT', halfMoved, 'MIGRATING', second],
    ['MIGRATE', '127.0.0.1', cluster.ports[1] ?? 0, keyIn(halfMoved, 'b'), 0, 1000],
  );
  for (const index of [0, 1, 2]) await on(cluster, index, ['CLUSTER', 'DELSLOTS', uncovered]);
}

describeOnRedis7('trib fix', (redis7) => {
  if (runsSlowTests(redis7.engine))
    it('repairs slots and lists conflicting keys; --replace keeps the served value', async () => {
      await using live = await startCluster(3, redis7);
      const seed = live.addresses[0] ?? '';
      await breakSlots(live);

      const checked = await trib(['check', seed, '--search-multiple-owners']);
      expect(checked.code).toBe(1);
      expect(live.normalise(checked.stdout)).toContain(
        `[WARNING] Slot ${halfMoved}: 127.0.0.1:7001 owns it, migrating to 127.0.0.1:7002, 1 key; 127.0.0.1:7002 importing from 127.0.0.1:7001, 1 key.`,
      );
      expect(checked.stdout).toContain(`[WARNING] Slot ${halfMoved} has 2 owners:`);

      const dry = await trib(['fix', seed, '--dry-run']);
      expect([dry.code, dry.stdout.includes('Nothing was changed: this was a dry run.')]).toEqual([0, true]);
      const again = await trib(['check', seed, '--search-multiple-owners']);
      expect(again.stdout).toBe(checked.stdout);

      const fixed = await trib(['fix', seed, '--yes']);
      expect([fixed.code, fixed.stderr]).toEqual([1, '']);
      expect(fixed.stdout.split('What to do')[1]).not.toContain('trib fix');
      for (const line of [
        `>>> Fixing open slot ${halfMoved}`,
        `>>> Fixing open slot ${differing}`,
        '>>> Fixing slots coverage...',
        `>>> Covering slot ${uncovered} with 127.0.0.1:7001`,
        `[ERR] Slot ${differing} was not repaired: 1 key has different values on 127.0.0.1:7001 and 127.0.0.1:7002.`,
        `    - {${tags[differing]}}a`,
        '[OK] All nodes agree about slots configuration.',
        '[OK] All 16384 slots covered.',
      ]) {
        expect(live.normalise(fixed.stdout).split('\n')).toContain(line);
      }
      expect(await get(live, `{${tags[halfMoved]}}a`)).toBe('stays');
      expect(await get(live, `{${tags[halfMoved]}}b`)).toBe('goes');
      expect(await get(live, `{${tags[differing]}}a`)).toBe('served');

      const asData = await trib(['fix', seed, '--yes', '--json']);
      expect([asData.code, JSON.parse(asData.stdout)]).toMatchObject([
        1,
        { ok: false, operation: 'fix', differing: [{ slot: differing, keys: [`{${tags[differing]}}a`] }] },
      ]);

      const replaced = await expectDone('fix', seed, '--yes', '--replace', '--search-multiple-owners');
      expect(replaced).toContain('[OK] No multiple owners found.');
      expect(await get(live, `{${tags[differing]}}a`)).toBe('served');
      expect((await trib(['check', seed])).code).toBe(0);

      const idle = await trib(['fix', seed]);
      expect([idle.code, idle.stdout.includes('Plan:')]).toEqual([0, false]);
    });
  if (runsSlowTests(redis7.engine))
    it('--big-keys skip leaves a misplaced big key; by default it moves to its owner', async () => {
      await using live = await startCluster(3, redis7);
      const [large, small] = ['large', 'small'].map((name) => `{${tags[differing]}}${name}`) as [
        string,
        string,
      ];
      // Misplaced on the second master after an abandoned move.
      await on(
        live,
        1,
        ['CLUSTER', 'SETSLOT', differing, 'IMPORTING', live.idOf(0)],
        ['ASKING'],
        ['SET', large, 'x'.repeat(100_000)],
        ['ASKING'],
        ['SET', small, 'x'],
        ['CLUSTER', 'SETSLOT', differing, 'STABLE'],
      );
      const words = ['fix', live.seed, '--yes', '--search-multiple-owners'];
      const skipped = await trib([...words, '--big-keys', 'skip', '--max-pause', '1']);
      expectFailure(
        skipped,
        5,
        `*** Skipped key(s) too large for the allowed pause:\n    - ${large} (slot ${differing})\n`,
      );
      expect(skipped.stderr).toContain('They were not moved, so clients cannot find them.');
      expect([await get(live, small), await get(live, large)]).toEqual(['x', '']);
      await cleanly(trib(words));
      expect(await get(live, large)).toHaveLength(100_000);
    });

  it('refuses while a master is down, except with --fix-with-unreachable-masters', async () => {
    await using live = await startCluster(3, redis7);
    await live.kill(2);
    const refused = await trib(['fix', live.seed, '--yes']);
    expect([refused.code, live.normalise(refused.stderr).split('\n')[0]]).toEqual([
      5,
      'These masters are unreachable and may hold the only copy of some keys: 127.0.0.1:7003.',
    ]);
    const fixed = await cleanly(fixWithoutMaster(live.seed));
    expect(fixed.stdout).toContain('[OK] All 16384 slots covered.');
    const written = await callOwner(live, 'SET', `{${tags[16_000]}}`, 'x');
    expect(written).toBe('OK');
  });
});

describeOn(allEngines, (engine) => {
  it('trib fix repairs open, unassigned and conflicting slots', async () => {
    await using live = await startCluster(3, { engine });
    await breakSlots(live);
    await expectDone('fix', live.addresses[0] ?? '', '--yes', '--replace');
    expect(await get(live, `{${tags[halfMoved]}}a`)).toBe('stays');
    expect(await get(live, `{${tags[halfMoved]}}b`)).toBe('goes');
    expect(await get(live, `{${tags[differing]}}a`)).toBe('served');
    expect((await trib(['check', live.addresses[0] ?? ''])).code).toBe(0);
  });
});
