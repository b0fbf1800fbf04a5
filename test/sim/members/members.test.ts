/** A machine fails while the members of its shard change. `npm run test:long -- members` tries every moment. */
import { describe, expect, it } from 'vitest';
import type { MoveContext } from '../../../src/move/context.ts';
import type { NodeRef } from '../../../src/plan/plan.ts';
import { nodeFlag } from '../../../src/protocol/bus/wire.ts';
import { release } from '../../../src/steps/release.ts';
import { replicate } from '../../../src/steps/replicate.ts';
import { stepContext, testPool } from '../../helpers/fakes/step-context.ts';
import { until } from '../../helpers/servers/servers.ts';
import { keyOf, start } from '../moves/four-slots.ts';
import { slotCount } from '../servers/cluster.ts';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { currentWorld, type World } from '../world/world.ts';
import { caseNamed, tryCase } from './change.ts';
import { writeTopology } from './jobs.ts';

interface Scene {
  readonly master: Server;
  readonly replica: Server;
  readonly spare: Server;
  readonly world: World;
}

// Only a node that redirects its clients is asked for NUMPAT.
it.each([
  'add a master, new node, stays dead, redis-7.0, 2000, 50',
  'replace the replica, new node, reboots, redis-7.0, 2000, NUMPAT 2',
  'replace a master without replicas, new node, stays dead, valkey-8.1, 15000, NUMPAT 2',
  'apply a file that replaces the replica, master, stays dead, valkey-9.1, 15000, NUMPAT 2',
  // A restart loses keys.
  'remove the replica, master, restarts at once, redis-7.0, 15000, NUMPAT 2, unsaved',
  'replace the master, master, restarts at once, redis-6.0, 15000, REPLICATE 1, unsaved',
  'replace the master, new node, reboots, valkey-9.1, 15000, NUMPAT 2, unsaved',
  // No step waits for a node that is marked as failed.
  'remove the replica, master, stays dead, valkey-9.1, 2000, 55',
  'apply a file that replaces the replica, new node, stays dead, redis-6.0, 2000, 60',
  'apply a file that moves the replica, master, stays dead, redis-6.0, 2000, 36, unsaved',
  'replace a master without replicas, master, stays dead, redis-7.0, 2000, REPLICATE 1',
  'replace the replica, new node, stays dead, redis-7.0, 2000, SAVECONFIG 1',
  'apply a file that replaces the replica, master, stays dead, redis-7.0, 2000, MEET 1',
])('A change of members ends truthfully: %s', async (name) => {
  expect(await tryCase(caseNamed(name)), `npm run test:long -- members '${name}'`).toEqual([]);
});

describe('While a replica redirects its clients before it leaves', () => {
  simulated();

  /** Causes the fault during that wait, and counts the keys of the replica afterwards. */
  async function leave(
    command: 'del-node' | 'replace-node',
    fault: (scene: Scene) => unknown,
    at = 'NUMPAT',
  ) {
    const world = currentWorld() as World;
    const { cluster, source: master, third } = await start({ spares: 1, nodeTimeoutMs: 15_000 });
    const [replica, spare] = [cluster.replicasOf(master)[0], cluster.spares[0]] as [Server, Server];
    const client = world.network.connect({ port: replica.port }).on('error', () => {});
    const nodes = [third, replica, ...(command === 'replace-node' ? [spare] : [])].map(
      ({ address }) => address,
    );
    const trib = startTrib(world, [command, ...nodes, '--redirect-time=1', '--yes']);
    const unwatch = world.network.watch((_, packet) => {
      if (!packet.includes(`\n${at}\r`)) return;
      unwatch();
      void fault({ master, replica, spare, world });
    });
    const { code, stdout, stderr } = await trib.exited;
    client.destroy();
    return { code, text: stdout + stderr, keys: await replica.call('DBSIZE'), spare };
  }

  it('it stays if its master fails, and is elected', async () => {
    expect(await leave('del-node', ({ master }) => master.cutPower())).toMatchObject({
      code: 5,
      text: expect.stringContaining('has been elected master meanwhile'),
      keys: 80,
    });
  });

  it('it keeps its data if its master fails when the others have forgotten it', async () => {
    const afterwards = ({ master, replica, world }: Scene) =>
      world.network.watch((to, packet) => {
        if (to.localPort === replica.port && packet.includes('\nPING\r') && master.isUp) master.cutPower();
      });
    expect(await leave('del-node', afterwards, 'FORGET')).toMatchObject({
      code: 6,
      text: expect.stringContaining('keeps its data, which may be the only copy'),
      keys: 80,
    });
  });

  it('it leaves if its master only stalls, and that master forgets it too', async () => {
    const { code, text, keys } = await leave('del-node', ({ master, world }) => {
      master.pause();
      world.scheduler.after(12_000, () => master.resume());
    });
    expect({ code, keys }, text).toEqual({ code: 0, keys: 0 });
    expect(text).not.toContain('is unreachable');
  });

  it('it stays if its replacement fails', async () => {
    expect(await leave('replace-node', ({ spare }) => spare.cutPower())).toMatchObject({
      code: 1,
      text: expect.stringMatching(/stays in the cluster, because its replacement \S+ has failed since/),
      keys: 80,
    });
  });

  it('it stays for as long as the others report its replacement as failed', async () => {
    const { network, scheduler } = currentWorld() as World;
    let [clearedMs, leftMs] = [Number.POSITIVE_INFINITY, 0];
    const unwatch = network.watch((_, packet) => {
      if (packet.includes('\nFORGET\r')) leftMs = scheduler.timeMs;
    });
    const { code } = await leave('replace-node', ({ master, spare }) => {
      const marking = scheduler.every(0.05, () => {
        const seen = master.core.state.node(spare.id);
        if (seen !== undefined) seen.flags |= nodeFlag.fail;
      });
      scheduler.after(1500, () => {
        marking.cancel();
        clearedMs = scheduler.timeMs;
      });
    }).finally(unwatch);
    expect([code, leftMs >= clearedMs]).toEqual([0, true]);
  });

  it('it stays if its replacement is no replica any more', async () => {
    expect(await leave('replace-node', ({ spare }) => spare.call('CLUSTER', 'RESET', 'SOFT'))).toMatchObject({
      code: 1,
      text: expect.stringMatching(/its replacement \S+ is a master without slots now/),
      keys: 80,
    });
  });

  it('it leaves if its replacement reboots, and copies its master again', async () => {
    const reboot = async ({ spare }: Scene) => {
      spare.cutPower();
      await spare.boot();
    };
    const { code, keys, spare } = await leave('replace-node', reboot);
    expect([code, keys, spare.report?.linkUp]).toEqual([0, 0, true]);
  });
});

describe('A replica', () => {
  simulated();

  const refOf = ({ id, port }: Server) => ({
    id,
    address: { host: '127.0.0.1', port },
    busPort: port + 10_000,
  });
  const steps = {
    'gets no other master': (node: NodeRef, master: NodeRef, context: MoveContext) =>
      replicate({ kind: 'replicate', node, master, formerMasterId: '' }, context),
    'does not become an empty master': (node: NodeRef, master: NodeRef, context: MoveContext) =>
      release({ kind: 'release', node, members: [master] }, context),
  };

  it.each(Object.entries(steps))('whose master has failed since the preflight %s', async (_, run) => {
    const { cluster, source, third } = await start({ nodeTimeoutMs: 15_000 });
    const replica = cluster.replicasOf(source)[0] as Server;
    source.cutPower();
    await expect(run(refOf(replica), refOf(third), stepContext(testPool()))).rejects.toThrow(
      'keeps its data',
    );
    expect([replica.report?.masterId, await replica.call('DBSIZE')]).toEqual([source.id, 80]);
  });

  it('is not pointed at a master that has failed since', async () => {
    const { cluster, source, third } = await start({ nodeTimeoutMs: 2000 });
    const replica = cluster.replicasOf(source)[0] as Server;
    third.cutPower();
    const context = stepContext(testPool(), { joinTimeoutMs: 60_000 });
    await expect(steps['gets no other master'](refOf(replica), refOf(third), context)).rejects.toThrow(
      'which has failed',
    );
    expect(replica.report?.masterId).toBe(source.id);
  });
});

describe('A plan that adds a node', () => {
  simulated();

  it('is resumed beside a failed member of which the forgotten node has not heard', async () => {
    const world = currentWorld() as World;
    const { cluster, source, third, run } = await start({ spares: 1 });
    const [spare, bystander] = [cluster.spares[0], cluster.replicasOf(third)[0]] as [Server, Server];
    const trib = startTrib(world, ['replace-node', third.address, source.address, spare.address, '--yes']);
    const unwatch = world.network.watch((_, packet) => packet.includes('\nFORGET\r') && trib.kill('SIGKILL'));
    await trib.exited.finally(unwatch);
    await bystander.crash();
    await world.sleep(2 * cluster.nodeTimeoutMs);
    expect(await run('resume', '--yes')).toMatchObject({ code: 0 });
  });

  it('goes on if the master restarts with all keys during the copy, and counts its offset anew', async () => {
    const world = currentWorld() as World;
    const { cluster, source, run } = await start({ spares: 1, hasAof: true });
    const nodes = [cluster.replicasOf(source)[0], cluster.spares[0]].map((node) => `${node?.address}`);
    world.scheduler.after(500, () => source.crash().then(() => source.boot()));
    expect(await run('replace-node', ...nodes, '--yes')).toMatchObject({ code: 0 });
  });

  it('claims no result of a promotion if the node fails at once', async () => {
    const world = currentWorld() as World;
    const { cluster, source, run } = await start({ spares: 1 });
    const spare = cluster.spares[0] as Server;
    await run('del-node', `${cluster.replicasOf(source)[0]?.address}`);
    const unwatch = world.network.watch(() => {
      if (slotCount(spare) === 0) return;
      unwatch();
      void spare.crash();
    });
    const { text } = await run('replace-node', source.address, spare.address, '--yes');
    expect(text).toContain(`It is unknown whether ${spare.address} was promoted`);
  });

  /** Replaces the first master, and causes the fault when the new node has become a master. */
  async function atPromotion(scene: Awaited<ReturnType<typeof start>>, fault: (node: Server) => unknown) {
    const spare = scene.cluster.spares[0] as Server;
    const unwatch = (currentWorld() as World).network.watch(() => {
      if (!scene.cluster.replicasOf(spare).includes(scene.source)) return;
      unwatch();
      void fault(spare);
    });
    return { spare, ...(await scene.run('replace-node', scene.source.address, spare.address, '--yes')) };
  }

  it('keeps a new node that has won its election unheard from undoing later writes', async () => {
    const world = currentWorld() as World;
    const { cluster, source, run } = await start({ spares: 1, config: { 'repl-diskless-load': 'disabled' } });
    const spare = cluster.spares[0] as Server;
    let reconnect = (): void => {};
    const unwatch = world.network.watch(() => {
      if (slotCount(spare) === 0) return;
      unwatch();
      reconnect = cluster.isolate(spare);
      spare.cutPower();
    });
    await run('replace-node', source.address, spare.address, '--yes');
    expect(await source.call('SET', keyOf(0, 100), 'later')).toBe('OK');
    await spare.boot();
    reconnect();
    await cluster.untilWell();
    expect(await cluster.ownersOf(0)[0]?.call('GET', keyOf(0, 100))).toBe('later');
    expect((await run('resume', '--yes')).code).toBe(0);
  });

  it('goes on if a replica of the old master fails', async () => {
    const scene = await start({ spares: 1, nodeTimeoutMs: 2000 });
    const replica = scene.cluster.replicasOf(scene.source)[0] as Server;
    expect(await atPromotion(scene, () => replica.cutPower())).toMatchObject({ code: 0 });
  });

  it('does not let new keys hide what a restart of the new master has cost', async () => {
    const scene = await start({ spares: 1, config: { 'repl-diskless-load': 'disabled' } });
    const { code, text } = await atPromotion(scene, async (node) => {
      await node.crash();
      await node.boot();
      for (let index = 0; index < 10; index++) node.parts.databases[0]?.set(keyOf(0, 100 + index), 'new', -1);
    });
    expect([code, text]).toEqual([
      1,
      expect.stringMatching(/cannot tell.*has restarted. It found none missing/),
    ]);
  });

  it.each([
    ['swapdb', true],
    ['disabled', false],
  ])(
    'has the new master on its disk before the old one is emptied, with repl-diskless-load %s',
    async (load, saves) => {
      const { cluster, source, run } = await start({ spares: 1, config: { 'repl-diskless-load': load } });
      const spare = cluster.spares[0] as Server;
      const { code, text } = await run('replace-node', source.address, spare.address, '--yes');
      await spare.crash();
      await spare.boot();
      expect([code, text.includes('runs BGSAVE'), await spare.call('DBSIZE')]).toEqual([0, saves, 80]);
    },
  );

  it('says how to go on if the replica that is to leave was elected', async () => {
    const world = currentWorld() as World;
    const { cluster, source, run } = await start({ spares: 1, nodeTimeoutMs: 2000 });
    const [replica, spare] = [cluster.replicasOf(source)[0], cluster.spares[0]] as [Server, Server];
    world.scheduler.after(300, () => source.cutPower());
    await run('replace-node', replica.address, spare.address, '--yes');
    await until(() => spare.report?.linkUp === true && cluster.masterOf(spare) === replica, 'the copy');
    const advised = /trib failover \S+ (\S+)/.exec((await run('resume', '--yes')).text)?.[1];
    await world.sleep(4 * cluster.nodeTimeoutMs);
    const exits = [await run('failover', `${advised}`), await run('resume', '--yes')];
    expect([advised, ...exits.map(({ code }) => code)]).toEqual([spare.address, 0, 0]);
  });

  it('ends soon if the new replica falls silent, and says how to give it up', async () => {
    const world = currentWorld() as World;
    const { cluster, source, run } = await start({ spares: 1, nodeTimeoutMs: 2000 });
    const [replica, spare] = [cluster.replicasOf(source)[0], cluster.spares[0]] as [Server, Server];
    const beginMs = world.scheduler.timeMs;
    world.scheduler.after(500, () => spare.cutPower());
    await run('replace-node', replica.address, spare.address, '--yes');
    expect(world.scheduler.timeMs - beginMs).toBeLessThan(12_000);
    expect((await run('resume', '--yes')).text).toMatch(/can be started again.*--forget/);
  });

  /** Replaces the first shard by two new nodes, or by a new master for its replica. */
  async function replaceShard(hasNewReplica: boolean) {
    const world = currentWorld() as World;
    const scene = await start({ spares: 2 });
    const { cluster, source } = scene;
    const [master, spare] = cluster.spares as [Server, Server];
    const old = cluster.replicasOf(source)[0] as Server;
    const replica = hasNewReplica ? spare : old;
    const staying = cluster.members.filter((node) => node !== source && node !== old);
    const pairs = [
      ...staying.map((node) => [node, cluster.masterOf(node)]),
      [master, master],
      [replica, master],
    ];
    const file = writeTopology(world, pairs as [Server, Server][]);
    return {
      ...scene,
      master,
      replica,
      args: ['apply', file, '--prune', '--pipeline=10', '--rate=100', '--yes'],
    };
  }

  it('gives a new master its new replica before any slot, so that the move survives its failure', async () => {
    const world = currentWorld() as World;
    const { master, replica, args } = await replaceShard(true);
    let batches = 0;
    world.network.watch((_, packet) => {
      if (packet.includes('\nMIGRATE\r') && ++batches === 6) void master.crash();
    });
    const { code, stdout, stderr } = await startTrib(world, args).exited;
    expect([code, stdout + stderr]).toEqual([1, expect.stringContaining('has failed since')]);
    expect([replica.role, await replica.call('DBSIZE')]).toEqual(['master', 80]);
  });

  it('is resumed, with the copies of --durable, while such a master is down', async () => {
    const world = currentWorld() as World;
    const { master, replica, args, run } = await replaceShard(true);
    const trib = startTrib(world, [...args, '--durable']);
    let batches = 0;
    const unwatch = world.network.watch((_, packet) => {
      if (!packet.includes('\nMIGRATE\r')) return;
      if (++batches === 4) master.stallReplication();
      if (batches !== 6) return;
      trib.kill('SIGKILL');
      master.cutPower();
    });
    await trib.exited.finally(unwatch);
    await until(() => replica.role === 'master', 'the election');
    const { code, text } = await run('resume', '--yes');
    expect([code, await replica.call('DBSIZE')], text).toEqual([0, 80]);
  });

  it('says so if that master gets its replica only after its slots', async () => {
    const { master, args } = await replaceShard(false);
    const { stdout } = await startTrib(currentWorld() as World, [...args, '--dry-run']).exited;
    expect(stdout).toContain(`${master.address} has no live replica.`);
  });
});

describe('failover', () => {
  simulated();

  it('undoes no write if only trib has heard of the election when the replica falls silent', async () => {
    const world = currentWorld() as World;
    const { cluster, source, run } = await start({ nodeTimeoutMs: 15_000 });
    const replica = cluster.replicasOf(source)[0] as Server;
    let writing: Promise<unknown> | undefined;
    const silence = async (): Promise<unknown> => {
      const reconnect = cluster.isolate(replica);
      await world.sleep(500);
      replica.pause();
      await world.sleep(7000);
      return source.call('SET', keyOf(0, 100), 'later').finally(reconnect);
    };
    const unwatch = world.network.watch(() => {
      if (slotCount(replica) > 0) writing ??= silence();
    });
    const { code } = await run('failover', replica.address).finally(unwatch);
    await cluster.untilWell();
    const value = await cluster.ownersOf(0)[0]?.call('GET', keyOf(0, 100));
    expect([code, await writing, value]).toEqual([1, 'OK', 'later']);
  });

  it('fails if the promoted replica falls silent before the end', async () => {
    const { cluster, source, run } = await start({ nodeTimeoutMs: 2000 });
    const replica = cluster.replicasOf(source)[0] as Server;
    const { network } = currentWorld() as World;
    let looks = 0;
    const unwatch = network.watch((to, packet) => {
      if (slotCount(replica) === 0 || to.localPort !== replica.port || !packet.includes('\nNODES\r')) return;
      if (++looks === 2) replica.cutPower();
    });
    await source.call('CONFIG', 'SET', 'cluster-replica-validity-factor', '0');
    const { code, text } = await run('failover', replica.address).finally(unwatch);
    expect([code, text]).toEqual([1, expect.stringContaining('was promoted, but does not answer')]);
  });
});
