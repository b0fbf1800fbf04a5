import { expect, it, onTestFinished } from 'vitest';
import { allEngines, byDefault, describeOn } from '../helpers/servers/engines.ts';
import { simulated } from '../sim/world/vitest.ts';
import { withPause } from './account.shared.ts';
import { limit, Scene, succeed, waysOf, worksOn } from './scene.ts';

simulated();

describeOn(allEngines, (engine) => {
  it.each(waysOf(engine, 'reshard'))('counts the keys of a move (%s)', async (way) => {
    const scene = await Scene.start({ engine, command: 'reshard', way, keys: 500 }, onTestFinished);
    const { account } = await succeed(scene.begin());
    expect(account).toMatchObject({ sent: 500, found: 500, evicted: 0, leftOnSource: 0, missing: [] });
  });
});

describeOn(byDefault('bundled'), (engine) => {
  if (worksOn(engine, 'import'))
    it('fails an import that leaves keys on its source, and finishes it the next time', async () => {
      const scene = await Scene.start({ engine, command: 'import', keys: 900 }, onTestFinished);
      const ran = await withPause(scene, () => scene.add([[scene.keyOf(0, 'new'), 'value']]));
      expect([ran.code, ran.account?.leftOnSource]).toEqual([1, 1]);
      await succeed(scene.begin());
      expect(await scene.target.call('DBSIZE')).toBe(901);
    });

  it('does not count the keys of a repeated restore against the limit', async () => {
    const scene = await Scene.start(
      { engine, command: 'restore', keys: 600, valueBytes: 5000 },
      onTestFinished,
    );
    await scene.prepare();
    await succeed(scene.begin());
    await limit(scene.target, 2_500_000, 'noeviction');
    expect((await succeed(scene.begin())).account?.sent).toBe(0);
  });
});
