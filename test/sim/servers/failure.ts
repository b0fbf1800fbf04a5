/** The ways in which a machine fails and returns, and what the nodes themselves show of the cost. */
import type { Exit, World } from '../world/world.ts';
import type { Application, Harm, Write } from './application.ts';
import type { Cluster } from './cluster.ts';
import type { Promotion, Server } from './server.ts';

export interface Stage {
  readonly world: World;
  readonly cluster: Cluster;
  readonly application: Application;
  /** Gets each repair when it starts. */
  readonly watch?: (exited: Promise<Exit>) => Promise<Exit>;
}

/** A supervisor starts a server again within this time. */
const restartMs = 1000;
/** Packets that were on their way have arrived by then. */
const inTransitMs = 20;

function untilAfterElection({ world, cluster }: Stage): Promise<void> {
  return world.sleep(2 * cluster.nodeTimeoutMs + 3000);
}

/** Each resolves when the machine is back, or when an operator would give up on it. */
const ways = {
  async 'restarts at once'({ world }, node) {
    await node.crash();
    await world.sleep(restartMs);
    await node.boot();
  },
  async 'restarts late'(stage, node) {
    await node.crash();
    await untilAfterElection(stage);
    await node.boot();
  },
  async 'restarts and is failed over'({ world, cluster }, node) {
    await node.crash();
    await world.sleep(restartMs);
    await node.boot();
    await world.sleep(5000);
    // It is refused if the replica is not ready.
    await cluster
      .replicasOf(node)[0]
      ?.failover()
      .catch(() => {});
    await world.sleep(1000);
  },
  async 'returns during the election'({ world, cluster }, node) {
    const { id } = node;
    await node.crash();
    const isMarked = ({ core }: Server): boolean =>
      core.state.nodes.some((one) => one.id === id && one.failed);
    for (let ms = 0; ms < 2 * cluster.nodeTimeoutMs && !cluster.members.some(isMarked); ms += 20)
      await world.sleep(20);
    await world.sleep(world.random.below(1000));
    await node.boot();
  },
  async 'stays dead'(stage, node) {
    await node.crash();
    await untilAfterElection(stage);
  },
  async 'loses power'(stage, node) {
    node.cutPower();
    await untilAfterElection(stage);
    await node.boot();
  },
  async reboots({ world }, node) {
    node.cutPower();
    await world.sleep(restartMs);
    await node.boot();
  },
  async 'loses power with a replica'(stage, node) {
    const { cluster } = stage;
    const other = cluster.replicas.findLast((one) => cluster.masterOf(one) !== cluster.masterOf(node));
    const nodes = other === undefined ? [node] : [node, other];
    for (const one of nodes) one.cutPower();
    await untilAfterElection(stage);
    await Promise.all(nodes.map((one) => one.boot()));
  },
  async freezes(stage, node) {
    node.pause();
    await untilAfterElection(stage);
    node.resume();
  },
  async 'is cut off'(stage, node) {
    const reconnect = stage.cluster.isolate(node);
    await untilAfterElection(stage);
    reconnect();
  },
  async 'is failed over'({ world, cluster }, node) {
    const [replica] = cluster.replicasOf(cluster.masterOf(node));
    // It is refused if the replica is not ready.
    await replica?.failover().catch(() => {});
    await world.sleep(5000);
  },
} satisfies Record<string, (stage: Stage, node: Server) => Promise<void>>;

export type Way = keyof typeof ways;
export const allWays = Object.keys(ways) as Way[];

export class Failure {
  readonly node: Server;
  readonly id: string;
  readonly way: Way;
  readonly timeMs: number;
  readonly over: Promise<void>;
  overMs: number | undefined;
  /** It had just taken slots, and no other node has heard of that. */
  hasUnannouncedSlots = false;
  /** It had just taken its first slot, and its replicas have not heard of that. */
  hasNoHeir = false;
  /** The keys that other nodes had right after it. */
  #survivingKeys = new Set<string>();
  /** It can return as the master however late: it had no slots, or an epoch of which no other node has heard. */
  #outlastsElection = false;
  readonly #cluster: Cluster;
  /** A write has the time of its reply, which can be late. */
  readonly #replyWithinMs: number;
  readonly #replicationId: string;
  /** That of the master which it has replaced. */
  readonly #formerReplicationId: string;
  readonly #formerMasters: readonly Server[];

  constructor(stage: Stage, node: Server, way: Way) {
    const { world, cluster, application } = stage;
    world.log(`FAULT: ${node.role} ${node.address} ${way}`);
    this.node = node;
    this.id = node.id;
    this.way = way;
    this.timeMs = world.scheduler.timeMs;
    this.#cluster = cluster;
    this.#replyWithinMs = Math.max(inTransitMs, world.network.longestLatencyMs);
    this.#replicationId = node.parts.replication.replicationId;
    this.#formerReplicationId = node.parts.replication.secondReplicationId;
    const replicas = cluster.replicasOf(node);
    this.#formerMasters = replicas;
    node.unsavedSinceMs = Number.POSITIVE_INFINITY;
    const { configEpoch } = node.core.state.myself;
    const slotCount = node.core.state.myself.slots.size;
    world.scheduler.after(inTransitMs, () => {
      const others = cluster.members.filter((other) => other !== node);
      // A replica of another master has only not received their deletion yet.
      const lags = (other: Server): boolean => ![other, node, ...replicas].includes(cluster.masterOf(other));
      this.#survivingKeys = application.keysOn(others.filter((other) => !lags(other)));
      const states = others.map(({ core }) => core.state);
      this.hasUnannouncedSlots = states.every((state) => (state.node(this.id)?.slots.size ?? 0) < slotCount);
      const heirs = others.filter((other) => replicas.includes(other));
      this.hasNoHeir =
        slotCount > 0 &&
        heirs.length > 0 &&
        heirs.every(({ core }) => core.state.node(this.id)?.slots.size === 0);
      this.#outlastsElection =
        states.every(({ currentEpoch }) => currentEpoch < configEpoch) ||
        states.every(({ nodes }) => nodes.every(({ id, slots }) => id !== this.id || slots.size === 0));
    });
    this.over = ways[way](stage, node).then(() => {
      this.overMs = world.scheduler.timeMs;
      world.log('The fault is over.');
    });
  }

  /** Of the replica that has taken over with the data from before the failure. */
  get promotion(): Promotion | undefined {
    // CLUSTER RESET makes a master of a replica too, but without its data.
    return this.#cluster.all
      .filter((node) => !this.#cluster.spares.includes(node))
      .flatMap(({ promotions }) => promotions)
      .find(({ replicationId, timeMs }) => replicationId === this.#replicationId && timeMs >= this.timeMs);
  }

  /** Its replica has followed it after its restart, and was promoted then. No server shows the first failure any more. */
  get isFailedOverAfterRestart(): boolean {
    return this.#formerMasters.some(({ promotions }) =>
      promotions.some(
        ({ replicationId, timeMs }) => replicationId !== this.#replicationId && timeMs >= this.timeMs,
      ),
    );
  }

  /**
   * True if no tool could have kept the key: no other node had it, or the node has returned as the master with old files,
   * and emptied its replica. A running trib prevents that, except after a reboot with an append only file, which has no offset.
   */
  hadToLose(key: string, wasWatched: boolean): boolean {
    const hasEmptied = this.#cluster.hasAof
      ? this.way === 'reboots'
      : ['restarts at once', 'restarts and is failed over', 'reboots'].includes(this.way) &&
        (!wasWatched || (this.way === 'reboots' && this.#isRace));
    const hasCopiedFirst =
      this.way === 'returns during the election' && this.isFailedOverAfterRestart && this.#isRace;
    return (
      hasEmptied || hasCopiedFirst || (this.isMasterAgain && !wasWatched) || !this.#survivingKeys.has(key)
    );
  }

  /** It has returned after the time for an election, and is the only master of its shard. */
  get isMasterAgain(): boolean {
    const { masters } = this.#cluster;
    const hasSuccessor = masters.some((node) => this.#formerMasters.includes(node));
    return this.#outlastsElection && masters.includes(this.node) && !hasSuccessor;
  }

  /** Without a delay, its replica can have dropped its keys before any tool has had it elected. */
  get #isRace(): boolean {
    return this.node.parts.config.number('repl-diskless-sync-delay') === 0;
  }

  /** True if this master has deleted the key in a slot of its own, and its promoted replica has received that. */
  readonly hasKeptDeletion = ({ deletion }: Harm): boolean =>
    deletion?.node === this.node &&
    deletion.wasOwner === true &&
    this.promotion !== undefined &&
    deletion.timeMs < this.timeMs;

  /** True for a write that neither the successor of the node had received nor, without one, its files. */
  readonly hasLost = ({ node, replicationId, offset, timeMs }: Write): boolean => {
    const { promotion } = this;
    // Its files may be from the time when it was a replica.
    if (promotion === undefined)
      return (
        (node === this.node ||
          replicationId === this.#formerReplicationId ||
          this.#formerMasters.some((replica) => replica === node)) &&
        timeMs >= this.node.unsavedSinceMs &&
        timeMs <= this.timeMs + this.#replyWithinMs
      );
    if (node !== this.node) return false;
    // A master that returns accepts writes until it learns of its successor.
    return replicationId === this.#replicationId ? offset > promotion.offset : timeMs > this.timeMs;
  };
}
