/** Races that lives have found. A seed changes its meaning with the code, so each is staged here. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { nodeById, replicasOf } from '../../../src/cluster/model/topology.ts';
import type { InProcessNode } from '../../../src/testing/in-process/node.ts';
import type { TestNode } from '../../../src/testing/index.ts';
import * as testing from '../../../src/testing/index.ts';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { expectDone } from '../../helpers/programs/run.ts';
import { type LiveCluster, startCluster } from '../../helpers/servers/clusters.ts';
import { until } from '../../helpers/servers/servers.ts';
import { keepBusy } from '../world/dispatch.ts';
import type { SimSocket } from '../world/socket.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { currentWorld, type World } from '../world/world.ts';

simulated();

const engine = 'bundled';

/** The first master has the key "b", which is in slot 3300. */
async function start(version: 'redis-7.0' | 'valkey-9.1' = 'redis-7.0') {
  const live = await startCluster(6, { engine, replicas: 1, version, nodeTimeoutMs: 2000 });
  onTestFinished(() => live.stop());
  const [source, target] = live.nodes as [TestNode, TestNode];
  await source.call('SET', 'b', 'value');
  const move = ['reshard', source.address, '--range', '3300', '--to', target.address, '--engine', 'migrate'];
  return { live, source, target, move };
}

/** Runs trib, and calls `fault` before a node reads the packet with which all that trib has sent matches `pattern`. */
async function runUnder(args: readonly string[], pattern: RegExp, fault: (to: SimSocket) => unknown) {
  const world = currentWorld() as World;
  const { owner, exited } = startTrib(world, [...args, '--yes']);
  let sent = '';
  let striking: Promise<unknown> | undefined;
  const unwatch = world.network.watch((to, packet) => {
    if (to.peer?.owner !== owner) return;
    sent += packet.latin1Slice();
    if (pattern.test(sent)) striking ??= Promise.resolve(fault(to));
  });
  const { code, stdout, stderr } = await exited.finally(unwatch);
  expect(striking).toBeDefined();
  await striking;
  return { code, text: stdout + stderr };
}

async function freeze(node: TestNode, ms: number): Promise<void> {
  node.pause();
  await sleep(ms);
  node.resume();
}

it('A move names a key that the source deleted because a frozen target acknowledged it after its failover', async () => {
  const { target, move } = await start();
  const { code, text } = await runUnder([...move, '--timeout=60000', '--no-durable'], /\nMIGRATE\r/, () =>
    freeze(target, 6000),
  );
  expect(text).toMatch(/1 key was lost in slot 3300.*\n.*lost keys.*\n.*\bb\b/);
  expect(code).toBe(1);
});

it('A move ends its MIGRATE to a frozen target before the failover, and keeps the key', async () => {
  const { live, target, move } = await start();
  const heir = live.nodes[await replicaOf(live, 1)] as TestNode;
  const { code } = await runUnder(move, /\nMIGRATE\r/, () => freeze(target, 6000));
  expect([code, await heir.call('GET', 'b')]).toEqual([0, 'value']);
});

it('A move does not vouch for a lost key that a client has created anew', async () => {
  const { live, target, move } = await start();
  const successor = live.nodes[await replicaOf(live, 1)] as InProcessNode;
  before(
    live,
    live.nodes.indexOf(successor),
    'CLUSTER SETSLOT 3300 IMPORTING',
    () => void successor.send([['ASKING'], ['APPEND', 'b', '!']]),
  );
  const { code, text } = await runUnder([...move, '--timeout=60000'], /\nMIGRATE\r/, () =>
    freeze(target, 6000),
  );
  expect([code, await successor.call('GET', 'b')]).toEqual([1, '!']);
  expect(text).toMatch(/cannot tell whether keys were lost in slot 3300/);
});

it('A move that stops names the keys that no replica of its target has', async () => {
  await using live = await startCluster(6, {
    engine,
    replicas: 1,
    version: 'valkey-8.1',
    nodeTimeoutMs: 60_000,
  });
  await live.call(0, 'SET', 'b', 'value');
  const replica = live.nodes[await replicaOf(live, 1)] as TestNode;
  const move = ['reshard', live.seed, '--range', '3300-3301', '--to', live.idOf(1)];
  const { code, text } = await runUnder([...move, '--replica-timeout=3000'], /\nMIGRATE\r/, () =>
    freeze(replica, 12_000),
  );
  expect([code, text]).toEqual([6, expect.stringMatching(/no replica of \S+ has confirmed 1 key .*: b$/m)]);
});

it('A move warns that the successor of its source has served a slot without the keys that had moved', async () => {
  const { source, move } = await start();
  const { code, text } = await runUnder(move, /\nMIGRATE\r.*\nCOUNTKEYSINSLOT\r/s, () => source.kill());
  expect([code, text]).toEqual([
    0,
    expect.stringContaining('served slot 3300 without the keys that had moved'),
  ]);
});

it('A move is not refused for a run that ended while a busy master delayed its look for others', async () => {
  const { source, target, move } = await start();
  const ended = await RawConnection.open(target.port);
  await ended.call('CLIENT', 'SETNAME', `trib:reshard:${'0'.repeat(16)}`);
  const strike = () => Promise.all([freeze(source, 1200), sleep(100).then(() => ended.close())]);
  expect((await runUnder(move, /\nSETNAME\r.*\nLIST\r/s, strike)).code).toBe(0);
});

it('A node executes no write after kill() has saved its keys', async () => {
  const { source } = await start();
  const { databases } = (source as InProcessNode).parts;
  const client = await RawConnection.open(source.port);
  const { network } = currentWorld() as World;
  onTestFinished(network.watch((_, packet) => packet.includes('too late') && void source.kill()));
  await expect(client.call('SET', '{b}2', 'too late')).rejects.toThrow();
  expect(databases[0]?.countInSlot(3300)).toBe(1);
});

it.each([20, 0])('A target that dies unheard after %i ms gets no slot and no winning epoch', async (ms) => {
  await using cluster = await testing.startCluster({ replicas: 1, version: ms ? 'redis-7.0' : 'redis-6.2' });
  const [source, target] = cluster.masters as [TestNode, TestNode];
  const move = ['reshard', source.address, '--range', '1-3', '--to', target.address];
  const [old, heir] = [target, ...cluster.replicasOf(target)].map((node) => (node as InProcessNode).core);
  await source.call('CLUSTER', 'BUMPEPOCH');
  let kept: unknown;
  const { code } = await runUnder(move, /\nMIGRATING\r.*\nNODE\r/s, async () => {
    cluster.partition(target);
    await currentWorld()?.sleep(ms);
    await target.kill();
    kept = source.slots;
  });
  expect([code, kept]).toEqual([0, [{ first: 0, last: 5460 }]]);
  expect(heir?.state.myself.configEpoch).toBeGreaterThan(Number(old?.state.myself.configEpoch));
});

it('A move closes a slot that its source has open again, as after a restart with an older nodes.conf', async () => {
  const { source, target } = await start();
  const { migrating } = (source as InProcessNode).core.state;
  const move = ['reshard', source.address, '--range', '1-2', '--to', target.address, '--engine', 'migrate'];
  const reopen = () => migrating.set(2, migrating.get(1) as never);
  const { code } = await runUnder(move, /\n1\r\n\$9\r\nMIGRATING\r.*\nNODE\r/s, reopen);
  expect([code, migrating.size]).toEqual([0, 0]);
});

it('A move counts the keys of a target whose connection is reset during the count', async () => {
  const { move } = await start();
  const count = /\nNODE\r.*\nINFO\r\n\*2\r\n\$4\r\nINFO\r\n\$12\r\ncommandstats/s;
  const { code, text } = await runUnder(move, count, (to) => to.reset());
  expect([code, text]).toEqual([0, expect.not.stringMatching(/WARNING|no longer answers/)]);
});

it('A move outlasts a master that freezes while trib looks for other jobs', async () => {
  const { target, move } = await start();
  expect((await runUnder(move, /\nPUBSUB\r/, () => freeze(target, 1200))).code).toBe(0);
});

it('A node is removed although it sends MEET again, as Valkey does, while a frozen one delays that', async () => {
  const { live, source } = await start();
  const [old, frozen] = live.nodes.slice(3) as [TestNode, TestNode];
  const { id } = old;
  const greet = () => old.call('CLUSTER', 'MEET', source.host, source.port);
  const { code } = await runUnder(['del-node', source.address, old.address], /\nFORGET\r.*\nNODES\r/s, () =>
    Promise.all([freeze(frozen, 1500), sleep(500).then(greet)]),
  );
  await sleep(1000);
  expect([code, await source.call('CLUSTER', 'NODES')]).toEqual([0, expect.not.stringContaining(id)]);
});

/** Calls `act` before the node executes this command for the first time. */
function before(live: LiveCluster, index: number, command: string, act: () => void): void {
  const { dispatch } = (live.nodes[index] as InProcessNode).parts;
  const { execute } = dispatch;
  dispatch.execute = (session, argv) => {
    if (argv.join(' ').startsWith(command)) {
      dispatch.execute = execute;
      act();
    }
    return execute(session, argv);
  };
}

function busyFor(live: LiveCluster, index: number, ms: number): void {
  setTimeout(keepBusy(live.nodes[index] as InProcessNode), ms);
}

function moveSlot(live: LiveCluster, from: number): Promise<string> {
  const ends = ['--from', live.idOf(from), '--to', live.idOf(2)];
  return expectDone('reshard', live.seed, ...ends, '--slots=1', '--engine=atomic', '--yes');
}

async function replicaOf(live: LiveCluster, index: number): Promise<number> {
  return live.ports.indexOf(replicasOf(await live.topology(), live.idOf(index))[0]?.address.port ?? 0);
}

it('An atomic migration succeeds right after its source has taken a new config epoch', async () => {
  await using live = await startCluster(3, { engine, nodeTimeoutMs: 60_000 });
  for (const from of [0, 1, 0]) {
    await live.call(from, 'CLUSTER', 'BUMPEPOCH');
    expect(await moveSlot(live, from)).toContain('Moving slot');
  }
});

it('An atomic migration starts again after its target was busy', async () => {
  await using live = await startCluster(3, { engine });
  before(live, 0, 'CLUSTER MIGRATESLOTS', () => busyFor(live, 2, 2000));
  expect(await moveSlot(live, 0)).toMatch(/busy with a script.*Moving slot/s);
});

it('A failover ends soon if its reply is lost, and names a busy master that it waits for', async () => {
  await using live = await startCluster(6, { engine, replicas: 1, nodeTimeoutMs: 15_000 });
  const replica = await replicaOf(live, 0);
  before(live, replica, 'CLUSTER FAILOVER', () => {
    for (const socket of currentWorld()?.network.sockets ?? [])
      if (socket.remotePort === live.ports[replica]) {
        socket.pause();
        setTimeout(() => socket.reset(), 500);
      }
    busyFor(live, 1, 2000);
  });
  const startMs = Date.now();
  expect(await expectDone('failover', live.seed, live.idOf(replica))).toContain('busy with a script');
  expect(Date.now() - startMs).toBeLessThan(4000);
});

it('A manual failover waits for a seed that is busy', async () => {
  await using live = await startCluster(6, { engine, replicas: 1, nodeTimeoutMs: 15_000 });
  const replica = await replicaOf(live, 0);
  busyFor(live, 0, 3000);
  expect(await expectDone('failover', live.seed, live.idOf(replica))).toContain('is now the master');
});

it('A master that was replaced while a client waited for its replicas can take over again', async () => {
  await using live = await startCluster(6, { engine, replicas: 1 });
  const replica = await replicaOf(live, 0);
  await live.call(0, 'CLIENT', 'PAUSE', 1000, 'WRITE');
  await live.call(0, 'WAIT', 2, 1);
  await expectDone('failover', live.seed, live.idOf(replica));
  await live.call(0, 'CLIENT', 'UNPAUSE');
  await live.call(replica, 'SET', 'b', 1);
  await expectDone('failover', live.seed, live.idOf(0));
});

/** The second master has lost its replica, which is a spare now. */
async function orphan(live: LiveCluster) {
  const [old, lost] = [await replicaOf(live, 0), await replicaOf(live, 1)];
  await expectDone('del-node', live.seed, live.idOf(lost), '--yes');
  await live.call(0, 'CONFIG', 'SET', 'repl-diskless-sync-delay', 7);
  // Of two replicas, the one with the smaller ID moves.
  await until(async () => {
    await live.call(lost, 'CLUSTER', 'RESET', 'HARD');
    return String(await live.call(lost, 'CLUSTER', 'MYID')) < live.idOf(old);
  }, 'a small ID');
  return { old, lost };
}

it('add-node fails if its replica has moved to a master without replicas', async () => {
  await using live = await startCluster(6, { engine, replicas: 1, version: 'redis-7.0' });
  await live.call(1, 'SET', 'c', 1);
  const { lost } = await orphan(live);
  const args = ['add-node', `${live.addresses[lost]}`, live.seed, '--replica', '--master-id', live.idOf(0)];
  // Its own move depends on gossip, so the test moves it during its first copy.
  const move = () => sleep(2000).then(() => live.call(lost, 'CLUSTER', 'REPLICATE', live.idOf(1)));
  const { code, text } = await runUnder(args, /\nREPLICATE\r/, move);
  expect([code, text]).toEqual([
    1,
    expect.stringContaining(`is not a replica of ${live.seed}, but of ${live.addresses[1]}`),
  ]);
});

it('A move does not succeed while its source cannot close a slot for lack of its replica', async () => {
  await using live = await startCluster(6, {
    engine,
    replicas: 1,
    version: 'valkey-8.1',
    nodeTimeoutMs: 60_000,
  });
  const replica = live.nodes[await replicaOf(live, 0)] as TestNode;
  const move = ['reshard', live.seed, '--range', '1', '--to', live.idOf(1)];
  const { code, text } = await runUnder(move, /\nNODE\r/, () => freeze(replica, 40_000));
  expect([code, text]).toEqual([1, expect.stringContaining('NOREPLICAS')]);
});

it('A failover has a third attempt if its replica loses the link in the second', async () => {
  await using live = await startCluster(6, { engine, replicas: 1, nodeTimeoutMs: 15_000 });
  const replica = await replicaOf(live, 0);
  // trib takes this for a failover that has begun, so the first attempt has no effect.
  live.nodes[replica]?.failNext('CLUSTER FAILOVER', 'ERR You should send CLUSTER FAILOVER to a replica');
  await live.call(0, 'CONFIG', 'SET', 'repl-diskless-sync-delay', 6, 'repl-backlog-size', '16kb');
  const { clients, propagation } = (live.nodes[0] as InProcessNode).parts;
  const args = ['failover', live.seed, live.idOf(replica)];
  const { code } = await runUnder(args, /\nFAILOVER\r.*\nFAILOVER\r/s, () => {
    for (const client of [...clients.all()]) if (client.kind === 'replica') client.destroy();
    propagation.feed(0, ['PING', '.'.repeat(40_000)]);
  });
  expect(code).toBe(0);
});

it('A node that replaces a replica does not move to a master without replicas', async () => {
  await using live = await startCluster(6, { engine, replicas: 1 });
  const { old, lost } = await orphan(live);
  await expectDone('replace-node', live.seed, live.idOf(old), live.addresses[lost] ?? '', '--yes');
  const id = String(await live.call(lost, 'CLUSTER', 'MYID'));
  expect(nodeById(await live.topology(), id)?.masterId).toBe(live.idOf(0));
  expect(String(await live.call(lost, 'CONFIG', 'GET', 'cluster-allow-replica-migration'))).toContain('yes');
});

it('A replaced master is not forgotten before it has heard of its successor', async () => {
  await using cluster = await testing.startCluster({ masters: 3, spares: 1 });
  const [old, other] = cluster.nodes as [TestNode, InProcessNode];
  const [fresh] = cluster.spares as [TestNode];
  let knownCount = 0;
  const unwatch = (currentWorld() as World).network.watch(() => {
    if (other.core.state.lastVoteEpoch === 0) return;
    unwatch();
    for (const node of [...cluster.nodes.slice(1), fresh]) cluster.disconnect(old, node);
    setTimeout(() => {
      knownCount = other.core.state.nodeCount;
      void cluster.heal();
    }, 500);
  });
  await expectDone('replace-node', other.address, old.address, fresh.address, '--yes');
  expect(knownCount).toBe(4);
});
