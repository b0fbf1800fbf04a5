/** What can happen to a node, to the network or to trib while a command runs. Each fault resolves when it is over. */
import { keepBusy } from '../world/dispatch.ts';
import type { Child, World } from '../world/world.ts';
import { type Application, usedSlots } from './application.ts';
import type { Cluster, Node } from './cluster.ts';

interface Moment {
  readonly world: World;
  readonly cluster: Cluster;
  readonly application: Application;
  readonly trib: Child;
  /** The victim. */
  readonly node: Node;
}

type Fault = (moment: Moment) => Promise<void>;

/** Too short for any node to suspect another. */
function briefly({ world, cluster }: Moment): Promise<void> {
  return world.sleep(1 + world.random.below(Math.min(cluster.nodeTimeoutMs / 4, 1500)));
}

/** trib must outlast these without a doubt. */
export const passingFaults: Record<string, Fault> = {
  async 'a short pause'(moment) {
    moment.node.pause();
    await briefly(moment);
    moment.node.resume();
  },
  async 'a short partition'(moment) {
    const reconnect = moment.cluster.isolate(moment.node);
    await briefly(moment);
    reconnect();
  },
  async 'a busy script'({ world, cluster, node }) {
    const end = keepBusy(cluster.masterOf(node));
    await world.sleep(world.pick([5, 100, 1000, 3000]));
    end();
  },
  async 'a new snapshot for its replicas'({ cluster, node }) {
    const { propagation, clients } = cluster.masterOf(node).parts;
    for (const client of [...clients.all()]) if (client.kind === 'replica') client.destroy();
    // More than the backlog holds.
    propagation.feed(0, ['PING', '.'.repeat(40_000)]);
  },
  async 'lost packets'({ world, node }) {
    const untilMs = world.scheduler.timeMs + 200 * 2 ** world.random.below(3);
    for (const socket of world.network.sockets)
      if (socket.localPort === node.port || socket.remotePort === node.port) socket.holdUntil(untilMs);
  },
  async 'a reset of its connections with trib'({ world, node, trib }) {
    for (const socket of world.network.sockets)
      if (socket.owner === trib.owner && socket.remotePort === node.port) socket.reset();
  },
};

/** Longer than a failover takes, or not. */
function outage({ world, cluster }: Moment): Promise<void> {
  return world.sleep(world.pick([300, cluster.nodeTimeoutMs, 2 * cluster.nodeTimeoutMs + 2000]));
}

/** A failover loses the writes that the elected replica lacks. */
function losingLag(fault: Fault): Fault {
  return async (moment) => {
    const { world, cluster, application, node } = moment;
    const offsets = cluster.replicasOf(node).map(({ report }) => (report?.linkUp ? report.offset : -1));
    const sinceMs = world.scheduler.timeMs;
    await fault(moment);
    // A master that returns accepts writes until it hears of its successor.
    await world.sleep(1000);
    if (offsets.length > 0) application.excuse(node, Math.min(...offsets), sinceMs);
  };
}

/** The last packets of its host to other nodes are lost, and never sent again. */
const cutPower = losingLag(async ({ world, cluster, node }) => {
  const reconnect = cluster.isolate(node);
  await world.sleep(20);
  await node.kill();
  await world.sleep(2 * cluster.nodeTimeoutMs + 2000);
  await node.restart();
  reconnect();
});

/** For the moment at which a target takes its first slot. A slot that only the target knows of would lose its master. */
export const powerFailure: Record<string, Fault> = {
  async 'a power failure at a hand-over'(moment) {
    const { world, cluster, application, node } = moment;
    const heirs = cluster.replicasOf(node).filter(({ report }) => report?.linkUp);
    const over = cutPower(moment);
    await world.sleep(19);
    for (const slot of usedSlots.filter((one) => cluster.ownersOf(one).every((owner) => owner === node)))
      if (
        heirs.some(({ core }) => !core.state.nodes.some(({ id, slots }) => id === node.id && slots.has(slot)))
      )
        application.failures.push(`Slot ${slot} was given up before the replicas of ${node.address} knew.`);
    await over;
  },
};

export const nodeFaults: Record<string, Fault> = {
  'a power failure': cutPower,
  'a crash': losingLag(async (moment) => {
    await moment.node.kill();
    await outage(moment);
    await moment.node.restart();
  }),
  'a long pause': losingLag(async (moment) => {
    moment.node.pause();
    await outage(moment);
    moment.node.resume();
  }),
  'a long partition': losingLag(async (moment) => {
    const reconnect = moment.cluster.isolate(moment.node);
    await outage(moment);
    reconnect();
  }),
  async 'a failover by another operator'({ world, cluster, node }) {
    const [replica] = cluster.replicasOf(cluster.masterOf(node));
    // It is refused if the replica is not ready.
    await replica?.failover().catch(() => {});
    await world.sleep(5000);
  },
};

export const tribFaults: Record<string, Fault> = {
  'kill -9 of trib': async ({ trib }) => trib.kill('SIGKILL'),
  'Ctrl-C': async ({ trib }) => trib.kill('SIGINT'),
};
