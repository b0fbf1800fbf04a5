/** A machine fails while a plan adds a node. */
import { describe, expect, it } from 'vitest';
import { until } from '../../helpers/servers/servers.ts';
import { stallAt, whenArrives, whenSent } from '../moves/faults.ts';
import { keyOf, start } from '../moves/four-slots.ts';
import { type Cluster, slotCount } from '../servers/cluster.ts';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { currentWorld, type World } from '../world/world.ts';
import { writeTopology } from './jobs.ts';

/** A topology file in which these nodes have these masters, and the other members stay as they are. */
function fileWith(cluster: Cluster, ...changes: (readonly [node: Server, master: Server])[]): string {
  const others = cluster.members.filter((member) => !changes.some(([node]) => node === member));
  const staying = others.map((node) => [node, cluster.masterOf(node)] as const);
  return writeTopology(currentWorld() as World, [...staying, ...changes]);
}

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

  /** Adds a replica to the first master, which restarts meanwhile. */
  async function addBesideRestart(hasAof: boolean, without?: 'data') {
    const { cluster, source, third, runAt } = await start({ spares: 1, nodeTimeoutMs: 15_000, hasAof });
    const spare = cluster.spares[0] as Server;
    const { scheduler } = currentWorld() as World;
    const { owner } = scheduler;
    const restart = () => source.crash().then(() => source.boot(without && { without }));
    void whenSent(spare, /\nREPLICATE\r/, () => scheduler.after(0, restart, owner));
    return runAt(spare, 'add-node', third.address, '--replica', '--master-id', source.id);
  }

  it('fails if the master of a new replica restarts without its keys', async () => {
    expect(await addBesideRestart(false, 'data')).toEqual({
      code: 1,
      text: expect.stringMatching(/80 keys were lost in slots 0-5460.*has restarted without data/),
    });
  });

  it.each([false, true])(
    'mentions a restart of that master with its keys (appendonly: %s)',
    async (hasAof) => {
      expect(await addBesideRestart(hasAof)).toEqual({
        code: 0,
        text: expect.stringContaining('has restarted meanwhile'),
      });
    },
  );

  it('mentions a new master that restarts after it has saved its moved keys', async () => {
    const { cluster, source } = await start({ spares: 1, nodeTimeoutMs: 15_000 });
    const spare = cluster.spares[0] as Server;
    const replica = cluster.replicasOf(source)[0] as Server;
    const { scheduler } = currentWorld() as World;
    const { owner } = scheduler;
    const restart = () => spare.crash().then(() => spare.boot());
    void whenSent(replica, /\nFORGET\r/, () => scheduler.after(0, restart, owner));
    const staying = cluster.members.filter((node) => node !== source && node !== replica);
    const file = writeTopology(currentWorld() as World, [
      ...staying.map((node) => [node, cluster.masterOf(node)] as const),
      [spare, spare],
      [replica, spare],
    ]);
    const { stdout, stderr } = await startTrib(currentWorld() as World, ['apply', file, '--prune', '--yes'])
      .exited;
    expect(stdout + stderr).toContain(`${spare.address} has restarted meanwhile`);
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

  it('doubts a promotion that no run has watched, if the old master has gone on alone', async () => {
    const world = currentWorld() as World;
    const { cluster, source, third, run } = await start({ spares: 1, nodeTimeoutMs: 30_000 });
    const spare = cluster.spares[0] as Server;
    const trib = startTrib(world, ['replace-node', third.address, source.address, spare.address, '--yes']);
    const reconnect = await whenArrives(
      () => cluster.ownersOf(0).includes(spare),
      () => cluster.isolate(spare),
    );
    trib.kill('SIGKILL');
    await source.call('SET', keyOf(0, 0), 'new');
    reconnect();
    await world.sleep(20_000);
    expect(await run('resume', '--yes')).toEqual({
      code: 1,
      text: expect.stringMatching(/whether writes were lost.*--allow-data-loss/s),
    });
    expect(await run('resume', '--yes', '--allow-data-loss')).toMatchObject({ code: 0 });
  });

  it('has no such doubt if the new master has restarted, which the first run reports', async () => {
    const scene = await start({ spares: 1, nodeTimeoutMs: 30_000 });
    const { code } = await atPromotion(scene, async (node) => {
      await whenSent(node, /\nNODES\r/, () => node.parts.cluster?.saveConfig());
      await node.crash();
      await node.boot();
    });
    await (currentWorld() as World).sleep(20_000);
    expect([code, (await scene.run('resume', '--yes')).text]).toEqual([
      1,
      expect.not.stringContaining('no run was watching'),
    ]);
  });

  it('keeps the old master if the new one has become a replica, until resume has promoted it again', async () => {
    const world = currentWorld() as World;
    const { cluster, source, run } = await start({ spares: 1, nodeTimeoutMs: 2000 });
    const [replica, spare] = [cluster.replicasOf(source)[0], cluster.spares[0]] as [Server, Server];
    const client = world.network.connect({ port: source.port }).on('error', () => {});
    const { owner } = world.scheduler;
    let looks = 0;
    const unwatch = world.network.watch((_, packet) => {
      if (packet.includes('\nNUMPAT\r') && ++looks === 1)
        world.scheduler.after(0, () => replica.failover(), owner);
    });
    const first = await run(
      'replace-node',
      source.address,
      spare.address,
      '--redirect-time=5',
      '--yes',
    ).finally(unwatch);
    client.destroy();
    expect([first.code, first.text]).toEqual([1, expect.stringContaining('is a replica now')]);
    await world.sleep(4 * cluster.nodeTimeoutMs);
    expect([(await run('resume', '--yes')).code, slotCount(spare)]).toEqual([0, 5461]);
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
      expect([code, text.includes('BGSAVE'), await spare.call('DBSIZE')]).toEqual([0, saves, 80]);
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
    expect((await run('resume', '--yes')).text).toMatch(/can be started again.*--forget/s);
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

  it('takes the new master for no successor of a drained one that has died', async () => {
    const { cluster, source, master, replica, args, run } = await replaceShard(false);
    const trib = startTrib(currentWorld() as World, args);
    void whenSent(source, /NUMPAT/, () => trib.kill('SIGKILL'));
    await trib.exited;
    await source.crash();
    const { code, text } = await run('resume', '--yes');
    expect([code, text]).toEqual([0, expect.not.stringContaining('failed over')]);
    expect(cluster.masterOf(replica).address).toBe(master.address);
  });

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

  it('does not deny its own promotion of a replica when it then refuses the rest', async () => {
    const world = currentWorld() as World;
    const { source, target, master, replica, args, run } = await replaceShard(true);
    const trib = startTrib(world, args);
    const unwatch = world.network.watch((_, packet) => {
      if (!packet.includes('\nIMPORTING\r')) return;
      trib.kill('SIGKILL');
      master.cutPower();
    });
    await trib.exited.finally(unwatch);
    for (const node of [target, source]) await node.call('CLUSTER', 'SETSLOT', 5, 'NODE', target.id);
    await world.sleep(15_000);
    const { code, text } = await run('resume', '--yes');
    expect([code, replica.role, text]).toEqual([
      5,
      'master',
      expect.stringContaining('Nothing else was changed'),
    ]);
  });

  it('keeps the files of the drained shard while no master serves its slots', async () => {
    const world = currentWorld() as World;
    const { source, master, replica, args } = await replaceShard(true);
    const client = world.network.connect({ port: source.port }).on('error', () => {});
    let resets = 0;
    const unwatch = world.network.watch((_, packet) => {
      if (packet.includes('\nRESET\r')) resets++;
      if (packet.includes('\nNUMPAT\r') && master.isUp) for (const node of [master, replica]) node.cutPower();
    });
    const { code, stderr } = await startTrib(world, [...args, '--redirect-time=1']).exited.finally(unwatch);
    client.destroy();
    expect([code, stderr, resets]).toEqual([6, expect.stringContaining('keeps its data'), 0]);
  });

  it('does not wait for a new master without slots that the cluster has marked as failed', async () => {
    const world = currentWorld() as World;
    const { cluster, source, run } = await start({ spares: 1, nodeTimeoutMs: 2000 });
    const spare = cluster.spares[0] as Server;
    const unwatch = world.network.watch((_, packet) => packet.includes('\nREPLICATE\r') && spare.cutPower());
    const beginMs = world.scheduler.timeMs;
    const { code } = await run('replace-node', source.address, spare.address, '--yes').finally(unwatch);
    expect(code).not.toBe(0);
    expect(world.scheduler.timeMs - beginMs).toBeLessThan(12_000);
  });

  it.each([
    ['is denied', (node: Server) => node.call('ACL', 'SETUSER', 'default', '-cluster|saveconfig')],
    ['takes 20 s', async (node: Server) => stallAt(node, 'SAVECONFIG', 20_000)],
  ])('replaces a replica if CLUSTER SAVECONFIG %s', async (_, fault) => {
    const { cluster, source, run } = await start({ spares: 1, nodeTimeoutMs: 30_000 });
    const [replica, spare] = [cluster.replicasOf(source)[0], cluster.spares[0]] as [Server, Server];
    await fault(spare);
    const { code, text } = await run('replace-node', replica.address, spare.address, '--yes');
    expect([code, cluster.replicasOf(source).map(({ address }) => address)], text).toEqual([
      0,
      [spare.address],
    ]);
  });

  /** Moves the replica of the first master to the second, lets the first fail, and resumes. */
  async function moveElectedReplica(isSwap: boolean) {
    const world = currentWorld() as World;
    const { cluster, source, target, run } = await start({ spares: 1, nodeTimeoutMs: 2000 });
    const [first, second] = [source, target].map((node) => cluster.replicasOf(node)[0]) as [Server, Server];
    const file = fileWith(
      cluster,
      [first, target],
      [isSwap ? second : (cluster.spares[0] as Server), source],
    );
    const trib = startTrib(world, ['apply', file, '--yes']);
    const moment = isSwap ? '\ncluster-replica-no-failover\r\n$3\r\nyes' : '\nREPLICATE\r';
    const unwatch = world.network.watch((_, packet) => {
      if (!packet.includes(moment) || !source.isUp) return;
      source.cutPower();
      if (!isSwap) trib.kill('SIGKILL');
    });
    await trib.exited.finally(unwatch);
    await until(() => first.role === 'master', 'the election');
    return {
      ...(await run('resume', '--yes')),
      role: first.role,
      stays: second.report?.masterId === target.id,
    };
  }

  it('takes no replica from a master if the one that was to follow it has been elected', async () => {
    expect(await moveElectedReplica(true)).toMatchObject({ code: 5, role: 'master', stays: true });
  });

  it.each(['10', '0'])(
    'moves the only replica of a master after its substitute has the data, with validity factor %s',
    async (factor) => {
      const world = currentWorld() as World;
      const config = { 'repl-diskless-sync-delay': '5', 'cluster-replica-validity-factor': factor };
      const { cluster, source, target } = await start({ spares: 1, nodeTimeoutMs: 2000, config });
      const [old, spare] = [cluster.replicasOf(source)[0], cluster.spares[0]] as [Server, Server];
      const file = fileWith(cluster, [spare, source], [old, target]);
      const { exited } = startTrib(world, ['apply', file, '--yes']);
      await until(() => spare.report?.masterId === source.id, 'the new replica');
      await world.sleep(1000);
      source.cutPower();
      const { stdout } = await exited;
      await until(() => slotCount(old) > 0, 'the election');
      expect([await old.call('DBSIZE'), stdout.includes('has no replica with its data')]).toEqual([
        80,
        false,
      ]);
    },
  );

  it('warns of a swap of the only replicas, and bars them on Valkey too', async () => {
    const world = currentWorld() as World;
    const { cluster, source, target } = await start({ version: 'valkey-8.1' });
    const [first, second] = [source, target].map((node) => cluster.replicasOf(node)[0]) as [Server, Server];
    const file = fileWith(cluster, [first, target], [second, source]);
    const { stdout, stderr } = await startTrib(world, ['apply', file, '--dry-run']).exited;
    expect(stdout + stderr).toMatch(/set cluster-replica-no-failover of.*has no replica with its data/s);
  });

  it('has a doubt if a master restarts while its only replica is swapped', async () => {
    const world = currentWorld() as World;
    const { cluster, source, target } = await start({
      nodeTimeoutMs: 15_000,
      config: { 'repl-diskless-sync-delay': '5' },
    });
    const [first, second] = [source, target].map((node) => cluster.replicasOf(node)[0]) as [Server, Server];
    const trib = startTrib(world, ['apply', fileWith(cluster, [first, target], [second, source]), '--yes']);
    await until(
      () => second.report?.masterId === source.id && first.report?.masterId === target.id,
      'the swap',
    );
    await source.crash();
    await source.boot();
    const { code, stderr } = await trib.exited;
    expect([code, stderr]).toEqual([1, expect.stringMatching(/cannot tell whether keys.*has restarted/)]);
  });

  it('prunes no replica in resume while its substitute from a drained shard is down', async () => {
    const world = currentWorld() as World;
    const { cluster, source, target, third, run } = await start({ nodeTimeoutMs: 2000 });
    const [substitute, old] = [source, target].map((node) => cluster.replicasOf(node)[0]) as [Server, Server];
    const file = writeTopology(world, [
      [target, target],
      [substitute, target],
      [third, third],
      [cluster.replicasOf(third)[0] as Server, third],
    ]);
    await run('reshard', '--range=4-5460', '--to', third.address, '--yes');
    const trib = startTrib(world, ['apply', file, '--prune', '--yes']);
    const unwatch = world.network.watch((_, packet) => {
      if (!packet.includes('\nMIGRATE\r') || !substitute.isUp) return;
      trib.kill('SIGKILL');
      void substitute.crash();
    });
    await trib.exited.finally(unwatch);
    await world.sleep(10_000);
    const { code } = await run('resume', '--yes');
    expect([code, cluster.members.includes(old)]).toEqual([5, true]);
  });

  it('expects no election of a barred replica that has just come from another shard', async () => {
    const world = currentWorld() as World;
    const { cluster, source, target, run } = await start({
      nodeTimeoutMs: 2000,
      config: { 'repl-diskless-sync-delay': '5' },
    });
    const [first, second] = [source, target].map((node) => cluster.replicasOf(node)[0]) as [Server, Server];
    const file = fileWith(cluster, [first, target], [second, source]);
    const trib = startTrib(world, ['apply', file, '--yes']);
    await until(
      () => second.report?.masterId === source.id && first.report?.masterId === target.id,
      'the swap',
    );
    trib.kill('SIGKILL');
    await source.crash();
    await world.sleep(5000);
    const beginMs = world.scheduler.timeMs;
    expect((await run('resume', '--yes')).code).toBe(5);
    expect(world.scheduler.timeMs - beginMs).toBeLessThan(20_000);
  });

  it('does not call a promotion done whose replica has failed before it', async () => {
    const world = currentWorld() as World;
    const { cluster, source, run } = await start({ nodeTimeoutMs: 2000 });
    const replica = cluster.replicasOf(source)[0] as Server;
    const file = fileWith(cluster, [replica, replica], [source, replica]);
    void whenSent(replica, /\nFAILOVER\r/, () => replica.cutPower());
    expect((await startTrib(world, ['apply', file, '--yes']).exited).code).toBe(6);
    expect((await run('resume', '--yes')).code).toBe(5);
    await replica.boot();
    await cluster.untilWell();
    expect([(await run('resume', '--yes')).code, replica.role]).toEqual([0, 'master']);
  });

  it('says that it leaves out a replica that has been elected', async () => {
    expect(await moveElectedReplica(false)).toMatchObject({
      role: 'master',
      text: expect.stringContaining('will still differ from the topology file'),
    });
  });

  it('says so if that master gets its replica only after its slots', async () => {
    const { master, args } = await replaceShard(false);
    const { stdout } = await startTrib(currentWorld() as World, [...args, '--dry-run']).exited;
    expect(stdout).toContain(`${master.address} has no live replica.`);
  });
});
