import { expect, it, onTestFinished } from 'vitest';
import { defaultMoveOptions, delNode, type OperationOptions, reshard } from '../../src/index.ts';
import type { TestNode } from '../../src/testing/index.ts';
import { byDefault, describeOn, isRedis6 } from '../helpers/servers/engines.ts';
import { until, untilGone } from '../helpers/servers/servers.ts';
import { simulated } from '../sim/world/vitest.ts';
import { runToEnd, Scene, succeed } from './scene.ts';

simulated();

/** Approves two runs at the same moment. */
function together(): NonNullable<OperationOptions['approve']> {
  const waiting: ((answer: boolean) => void)[] = [];
  return () =>
    new Promise((resolve) => {
      if (waiting.push(resolve) === 2) for (const approve of waiting) approve(true);
    });
}

// A lock uses only commands that all servers have.
describeOn(byDefault('bundled', 'redis-server'), (engine) => {
  const start = (): Promise<Scene> =>
    Scene.start({ engine, command: 'reshard', way: 'migrate', keys: 600 }, onTestFinished);

  it.each([
    ['all permissions', []],
    ['no Pub/Sub', ['-subscribe']],
    ['no CLIENT', ['-client']],
  ])('lets at most one of two runs proceed, for a user with %s', async (_, rules) => {
    const scene = await start();
    const channels = isRedis6(engine) ? [] : ['&*'];
    for (const node of scene.servers)
      await node.call('ACL', 'SETUSER', 'op', 'on', '>pw', '~*', ...channels, '+@all', ...rules);
    // The run that proceeds holds its lock until the other has ended.
    let ended = 0;
    const savePlan = (): Promise<undefined> => until(() => ended > 0, 'a refusal').then(() => undefined);
    const options = { credentials: { username: 'op', password: 'pw' }, approve: together(), savePlan };
    const runs = await Promise.all([1, 2].map(() => runToEnd(scene.begin(options)).finally(() => ended++)));
    const refused = runs.filter(({ code }) => code !== 0);
    expect(refused.length).toBeGreaterThan(0);
    for (const { code, text } of refused)
      expect([code, text]).toEqual([5, expect.stringContaining('Wait until it ends')]);
    expect(await scene.lostKeys()).toEqual([]);
    await untilGone(() => scene.source.call('CLIENT', 'LIST'), 'name=trib:');
  });

  // The rest is trib's own logic.
  if (!byDefault('bundled').includes(engine)) return;

  it('does not remove a master that has got slots during the prompt', async () => {
    const scene = await start();
    const { seeds, source, target } = scene;
    const options = defaultMoveOptions;
    const give = (from: TestNode, to: TestNode) =>
      succeed(
        reshard({ seeds, request: () => ({ sourceIds: [from.id], targetId: to.id, slots: 5, options }) }),
      );
    const approve = (): Promise<boolean> => give(target, source).then(() => true);
    const ran = await runToEnd(
      delNode({ seeds, approve, request: () => ({ nodeId: source.id, drain: true, options }) }),
    );
    expect(ran.code).toBe(5);
    expect(ran.text).toContain(`${source.address} has other slots now (9, before 4)`);
    expect(await source.call('DBSIZE')).toBe(600);
  });

  it.each(['planned', 'keys-moved'])('ends as after Ctrl-C if the loop is left at "%s"', async (last) => {
    const scene = await start();
    const before = await scene.state();
    for await (const { type } of scene.begin({}, { keysPerSecond: 10 })) if (type === last) break;
    expect((await scene.state()) === before).toBe(last === 'planned');
    expect(await scene.state()).not.toContain('[');
    expect(await scene.lostKeys()).toEqual([]);
  });
});
