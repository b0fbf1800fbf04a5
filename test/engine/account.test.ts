import { expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../src/core/clock.ts';
import { fix, type MoveOptions, type TribEvent } from '../../src/index.ts';
import { Pace } from '../../src/runtime/pace.ts';
import type { TestNode } from '../../src/testing/index.ts';
import { trib } from '../helpers/programs/run.ts';
import { allEngines, describeOn, needs } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { startClients } from './clients.ts';
import { limit, runToEnd, Scene, succeed, waysOf, worksOn } from './scene.ts';

/** Runs the command slowly, and pauses it for `work` after its first keys. */
function withPause(scene: Scene, work: () => Promise<unknown>, onEvent?: (event: TribEvent) => unknown) {
  const pace = new Pace(undefined, systemClock);
  let keys = 0;
  return runToEnd(scene.begin({ pace }, { keysPerSecond: 1000 }), async (event) => {
    await onEvent?.(event);
    if ((event.type !== 'keys-moved' && event.type !== 'keys-written') || keys >= 200) return;
    keys += event.keys;
    if (keys < 200) return;
    pace.change({ paused: true });
    await work();
    pace.change({ paused: false, keysPerSecond: null });
  });
}

describeOn(allEngines, (engine) => {
  it.each(waysOf(engine, 'reshard'))('counts the keys of a move (%s)', async (way) => {
    const scene = await Scene.start({ engine, command: 'reshard', way, keys: 500 }, onTestFinished);
    const { account } = await succeed(scene.begin());
    expect(account).toMatchObject({ sent: 500, found: 500, evicted: 0, leftOnSource: 0, missing: [] });
  });

  if (worksOn(engine, 'import'))
    it('fails an import that leaves keys on its source, and finishes it the next time', async () => {
      const scene = await Scene.start({ engine, command: 'import', keys: 900 }, onTestFinished);
      const ran = await withPause(scene, () => scene.add([[scene.keyOf(0, 'new'), 'value']]));
      expect([ran.code, ran.account?.leftOnSource]).toEqual([1, 1]);
      await succeed(scene.begin());
      expect(await scene.target.call('DBSIZE')).toBe(901);
    });

  it('does not count the keys of a repeated restore against the limit', async () => {
    const scene = await Scene.start({ engine, command: 'restore' }, onTestFinished);
    await scene.prepare();
    await succeed(scene.begin());
    await limit(scene.target, 2_500_000, 'noeviction');
    expect((await succeed(scene.begin())).account?.sent).toBe(0);
  });

  it.concurrent(
    'reports the keys of a target that restarts empty',
    needs('time'),
    async ({ onTestFinished }) => {
      const scene = await Scene.start({ engine, command: 'reshard', way: 'migrate' }, onTestFinished);
      const ran = await withPause(scene, async () => {
        await scene.target.kill();
        await scene.target.restart({ data: false });
      });
      expect(ran.code).toBe(1);
      expect(ran.text).toContain(`${(await scene.lostKeys()).length} keys that it had received are missing`);
    },
  );

  for (const command of (['reshard', 'import'] as const).filter((each) => worksOn(engine, each))) {
    it.concurrent(
      `names the keys that ${command} loses with a target whose replica stalls`,
      needs('time'),
      async ({ onTestFinished }) => {
        const scene = await Scene.start(
          { engine, command, way: 'migrate', hasReplicas: true, keys: 8000 },
          onTestFinished,
        );
        await scene.prepare();
        const { cluster, target } = scene;
        const replica = cluster.replicasOf(target)[0] as TestNode;
        const ran = await withPause(
          scene,
          async () => {
            await replica.call('CONFIG', 'SET', 'masterauth', 'wrong');
            await target.call('CLIENT', 'KILL', 'TYPE', 'replica');
          },
          async ({ type }) => {
            if (type !== 'retrying' || !target.isRunning) return;
            await target.kill();
            await replica.call('CLUSTER', 'FAILOVER', 'TAKEOVER');
          },
        );
        const lost = await scene.lostKeys();
        expect(lost.length, ran.text).toBeGreaterThan(0);
        expect(lost.length).toBeLessThanOrEqual(2000);
        expect(ran.code).toBe(1);
        expect(ran.account?.missing.toSorted(), ran.text).toEqual(lost.sort());
      },
    );
  }

  for (const hasReplicas of [false, true]) {
    it.concurrent(
      `rolls back under writes and deletes, ${hasReplicas ? 'with' : 'without'} replicas`,
      needs('time'),
      async ({ onTestFinished }) => {
        const scene = await Scene.start({ engine, command: 'reshard', hasReplicas }, onTestFinished);
        const keys = [...scene.data.keys()];
        const moved = keys.filter((_, index) => index % 4 === 0);
        await scene.cluster.openSlot(scene.keyOf(0), scene.target, { moved });
        const clients = startClients(scene, 1);
        await until(() => clients.commands > 200, 'traffic');
        await succeed(fix({ seeds: scene.seeds, rollBack: true, includeMoving: true }));
        expect(await clients.stop()).toEqual([]);
        expect(await scene.lostKeys()).toEqual([]);
        expect(await scene.state()).not.toContain('[');
        expect(await scene.target.call('DBSIZE')).toBe(0);
        const countOn = async (node: TestNode) => ((await node.call('KEYS', '*key*')) as string[]).length;
        await scene.cluster.ready();
        for (const node of [scene.source, ...scene.cluster.replicasOf(scene.source)])
          expect(await countOn(node)).toBe(scene.data.size);
      },
    );
  }
});

it('says in its last line that it cannot tell, if clients delete keys and the user may not take a sample', async () => {
  const scene = await Scene.start({ engine: 'bundled', command: 'reshard', keys: 600 }, onTestFinished);
  for (const node of scene.servers)
    await node.call('ACL', 'SETUSER', 'operator', 'on', '>secret', '~*', '&*', '+@all', '-pttl');
  const clients = startClients(scene, 1);
  const words = [
    '--from',
    scene.source.id,
    '--to',
    scene.target.id,
    '--slots',
    '3',
    '--yes',
    '--user',
    'operator',
  ];
  const { code, stdout } = await trib(['reshard', scene.source.address, ...words], {
    env: { REDISCLI_AUTH: 'secret' },
  });
  await clients.stop();
  expect([code, stdout.trim().split('\n').at(-1)]).toEqual([
    0,
    expect.stringMatching(/^\[WARNING\] trib cannot tell whether keys were lost: .*PTTL/),
  ]);
});

describeOn(['redis-8.8'], (engine) => {
  const start = (way: MoveOptions['engine']) =>
    Scene.start({ engine, command: 'reshard', way, hasReplicas: true }, onTestFinished);

  it('moves slots to a target with min-replicas-to-write with MIGRATE, and refuses --engine atomic', async () => {
    const scene = await start('auto');
    await scene.target.call('CONFIG', 'SET', 'min-replicas-to-write', 1);
    const refused = await runToEnd(scene.begin({}, { engine: 'atomic' }));
    expect([refused.code, refused.text]).toEqual([5, expect.stringContaining('Use --engine migrate')]);
    const { text, events } = await succeed(scene.begin());
    expect(text).toContain('so the slots move with MIGRATE');
    expect(events.some(({ type }) => type === 'keys-moved')).toBe(true);
  });

  it('cancels an atomic migration when its target begins to refuse writes', async () => {
    const scene = await start('atomic');
    await scene.source.call('CONFIG', 'SET', 'rdb-key-save-delay', 1000);
    const running = runToEnd(scene.begin());
    await until(
      async () => /cmdstat_set:/.test(String(await scene.target.call('INFO', 'commandstats'))),
      'the first keys',
    );
    await scene.target.call('CONFIG', 'SET', 'min-replicas-to-write', 2);
    const { code, text } = await running;
    expect(code, text).not.toBe(0);
    expect(text).toContain('no key is lost');
    expect(await scene.lostKeys()).toEqual([]);
  });
});

it('counts only the keys of an import that still existed when they were sent', async () => {
  const scene = await Scene.start({ engine: 'bundled', command: 'import', keys: 900 }, onTestFinished);
  const ran = await withPause(scene, () =>
    scene.source.send([...scene.data.keys()].filter((_, index) => index % 8 > 0).map((key) => ['DEL', key])),
  );
  expect(ran.code, ran.text).toBe(0);
  expect(ran.account).toMatchObject({ sent: await scene.target.call('DBSIZE'), leftOnSource: 0 });
});
