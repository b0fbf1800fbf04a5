import { expect, it, onTestFinished } from 'vitest';
import { fix, type MoveOptions } from '../../src/index.ts';
import type { TestNode } from '../../src/testing/index.ts';
import { byDefault, describeOn } from '../helpers/servers/engines.ts';
import { until, untilShown } from '../helpers/servers/servers.ts';
import { simulated } from '../sim/world/vitest.ts';
import { withPause } from './account.shared.ts';
import { startClients } from './clients.ts';
import { runToEnd, Scene, succeed, worksOn } from './scene.ts';

// These moves use MIGRATE. Only Valkey differs there: its replicas copy open slots.
describeOn(byDefault('bundled', 'valkey-9'), (engine) => {
  if (engine === 'bundled') simulated();

  it.concurrent('reports the keys of a target that restarts empty', async ({ onTestFinished }) => {
    const scene = await Scene.start({ engine, command: 'reshard', way: 'migrate' }, onTestFinished);
    const ran = await withPause(scene, async () => {
      await scene.target.kill();
      await scene.target.restart({ data: false });
    });
    expect(ran.code).toBe(1);
    expect(ran.text).toContain(`${(await scene.lostKeys()).length} keys were lost in slot`);
  });

  for (const command of (['reshard', 'import'] as const).filter((each) => worksOn(engine, each))) {
    it.concurrent(`names the keys that ${command} loses with a target whose replica stalls`, async ({
      onTestFinished,
    }) => {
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
          // trib goes on when the nodes have given up on the dead master.
          for (const node of scene.servers)
            if (node.isRunning) await node.call('CONFIG', 'SET', 'cluster-node-timeout', 4000);
        },
        { durable: false },
      );
      const lost = await scene.lostKeys();
      expect(lost.length, ran.text).toBeGreaterThan(0);
      expect(lost.length).toBeLessThanOrEqual(2000);
      expect(ran.code).toBe(1);
      expect(ran.account?.missing.toSorted(), ran.text).toEqual(lost.sort());
    });
  }

  for (const hasReplicas of [false, true]) {
    it.concurrent(`rolls back under writes and deletes, ${hasReplicas ? 'with' : 'without'} replicas`, async ({
      onTestFinished,
    }) => {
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
    });
  }
});

describeOn(['redis-8.8'], (engine) => {
  const start = (way: MoveOptions['engine']) =>
    Scene.start({ engine, command: 'reshard', way, hasReplicas: true }, onTestFinished);

  it('moves slots to a target with min-replicas-to-write with MIGRATE, and refuses --engine atomic', async () => {
    const scene = await start('auto');
    await scene.target.call('CONFIG', 'SET', 'min-replicas-to-write', 1);
    const refused = await runToEnd(scene.begin({}, { engine: 'atomic' }));
    expect([refused.code, refused.text]).toEqual([5, expect.stringContaining('Use --engine migrate')]);
    const { text, events } = await succeed(scene.begin({ durable: false }));
    expect(text).toContain('so the slots move with MIGRATE');
    expect(events.some(({ type }) => type === 'keys-moved')).toBe(true);
  });

  it('cancels an atomic migration when its target begins to refuse writes', async () => {
    const scene = await start('atomic');
    await scene.source.call('CONFIG', 'SET', 'rdb-key-save-delay', 1000);
    const running = runToEnd(scene.begin());
    await untilShown(() => scene.target.call('INFO', 'commandstats'), /cmdstat_set:/);
    await scene.target.call('CONFIG', 'SET', 'min-replicas-to-write', 2);
    const { code, text } = await running;
    expect(code, text).not.toBe(0);
    expect(text).toContain('with all their keys');
    expect(await scene.lostKeys()).toEqual([]);
  });
});
