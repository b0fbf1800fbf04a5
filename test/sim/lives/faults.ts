/** What can happen to a node, to the network or to trib while a command runs. Each fault resolves when it is over. */

import { allWays, Failure, type Stage, type Way } from '../servers/failure.ts';
import type { Server } from '../servers/server.ts';
import { keepBusy } from '../world/dispatch.ts';
import type { Child } from '../world/world.ts';
import { usedSlots } from './nodes.ts';

interface Moment extends Stage {
  readonly trib: Child;
  /** The victim. */
  readonly node: Server;
}

export type Faults<Result = void> = Record<string, (moment: Moment) => Promise<Result>>;

/** Too short for any node to suspect another. */
function briefly({ world, cluster }: Moment): Promise<void> {
  return world.sleep(1 + world.random.below(Math.min(cluster.nodeTimeoutMs / 4, 1500)));
}

/** trib must outlast these without a doubt. */
export const passingFaults: Faults = {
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
    const { propagation, clients, dispatch } = cluster.masterOf(node).parts;
    for (const client of [...clients.all()]) if (client.kind === 'replica') client.destroy();
    // More than the backlog holds. A master that is handing over writes nothing.
    if (!dispatch.writesPaused) propagation.feed(0, ['PING', '.'.repeat(40_000)]);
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

/** A node stays dead only if its shard has a replica that can take over or stay. */
async function fail(moment: Moment, way: Way): Promise<Failure> {
  const { cluster, node } = moment;
  const isSpare = cluster.replicasOf(cluster.masterOf(node)).some(({ report }) => report?.linkUp);
  const failure = new Failure(moment, node, way === 'stays dead' && !isSpare ? 'restarts late' : way);
  await failure.over;
  return failure;
}

/** For the moment at which a target takes its first slot. A slot that only the target knows of would lose its master. */
export const powerFailure: Faults<Failure> = {
  async 'a power failure at a hand-over'(moment) {
    const { world, cluster, application, node } = moment;
    const heirs = cluster.replicasOf(node).filter(({ report }) => report?.linkUp);
    // The last packets of its host to other nodes are lost.
    const reconnect = cluster.isolate(node);
    await world.sleep(20);
    for (const slot of usedSlots.filter((one) => cluster.ownersOf(one).every((owner) => owner === node)))
      if (
        heirs.some(({ core }) => !core.state.nodes.some(({ id, slots }) => id === node.id && slots.has(slot)))
      )
        application.failures.push(`Slot ${slot} was given up before the replicas of ${node.address} knew.`);
    return fail(moment, 'loses power').finally(reconnect);
  },
};

export const nodeFaults: Faults<Failure> = {
  'a failure': (moment) => fail(moment, moment.world.pick(allWays)),
  async 'a failure with replicas that are behind'(moment) {
    moment.node.stallReplication();
    await moment.world.sleep(moment.world.random.below(300));
    return fail(moment, moment.world.pick(allWays)).finally(() => moment.node.dropStalled());
  },
  'a failure together with trib'(moment) {
    moment.trib.kill();
    return fail(
      moment,
      moment.world.pick(['restarts at once', 'restarts late', 'stays dead', 'loses power']),
    );
  },
};

export const tribFaults: Faults = {
  'kill -9 of trib': async ({ trib }) => trib.kill('SIGKILL'),
  'Ctrl-C': async ({ trib }) => trib.kill('SIGINT'),
};
