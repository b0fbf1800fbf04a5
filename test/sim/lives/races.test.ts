/** Races that lives have found. A seed changes its meaning with the code, so each is staged here. */
import { expect, it, onTestFinished } from 'vitest';
import { startCluster, type TestNode } from '../../../src/testing/index.ts';
import type { SimSocket } from '../world/socket.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { currentWorld, type World } from '../world/world.ts';

simulated();

/** The first master has the key "b", which is in slot 3300. */
async function start() {
  const config = { 'cluster-node-timeout': '2000' };
  const cluster = await startCluster({ masters: 3, replicas: 1, version: 'redis-7.0', config });
  onTestFinished(() => cluster.stop());
  const [source, target] = cluster.nodes as [TestNode, TestNode];
  await source.call('SET', 'b', 'value');
  const move = ['reshard', source.address, '--range', '3300', '--to', target.address, '--engine', 'migrate'];
  return { cluster, source, target, move };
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

const sleep = (ms: number): Promise<void> => (currentWorld() as World).sleep(ms);

async function freeze(node: TestNode, ms: number): Promise<void> {
  node.pause();
  await sleep(ms);
  node.resume();
}

it('names a key that the source deleted because a frozen target acknowledged it after its failover', async () => {
  const { target, move } = await start();
  const { code, text } = await runUnder(move, /\nMIGRATE\r/, () => freeze(target, 6000));
  expect([code, text]).toEqual([
    1,
    expect.stringMatching(/in flight when \S+ failed are missing.*\n.*\bb\b/),
  ]);
});

it('counts the keys of a target whose connection is reset during the count', async () => {
  const { move } = await start();
  const { code, text } = await runUnder(
    move,
    /\nNODE\r.*\nINFO\r\n\*2\r\n\$4\r\nINFO\r\n\$12\r\ncommandstats/s,
    (to) => to.reset(),
  );
  expect([code, text]).toEqual([0, expect.not.stringMatching(/WARNING|no longer answers/)]);
});

it('outlasts a master that freezes while trib looks for other jobs', async () => {
  const { target, move } = await start();
  expect((await runUnder(move, /\nPUBSUB\r/, () => freeze(target, 1200))).code).toBe(0);
});

it('removes a node that greets the cluster again, as Valkey does, while a frozen node delays its removal', async () => {
  const { cluster, source, target } = await start();
  const [old, frozen] = [source, target].flatMap((master) => cluster.replicasOf(master)) as [
    TestNode,
    TestNode,
  ];
  const { id } = old;
  const greet = () => old.call('CLUSTER', 'MEET', source.host, source.port);
  const { code } = await runUnder(['del-node', source.address, old.address], /\nFORGET\r.*\nNODES\r/s, () =>
    Promise.all([freeze(frozen, 1500), sleep(500).then(greet)]),
  );
  await sleep(1000);
  expect([code, await source.call('CLUSTER', 'NODES')]).toEqual([0, expect.not.stringContaining(id)]);
});
