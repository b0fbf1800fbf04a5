/** The nodes of a life, with drawn settings, and what is true of them whatever trib reports. */
import { SLOT_COUNT } from '../../../src/protocol/slots/key-slot.ts';
import type { InProcessNode } from '../../../src/testing/in-process/node.ts';
import { startCluster, type TestCluster } from '../../../src/testing/index.ts';
import type { World } from '../world/world.ts';

export type Node = InProcessNode;

export class Cluster {
  readonly all: readonly Node[];
  readonly nodeTimeoutMs: number;
  readonly #group: TestCluster;

  private constructor(group: TestCluster, nodeTimeoutMs: number) {
    this.#group = group;
    this.all = group.spares as Node[];
    this.nodeTimeoutMs = nodeTimeoutMs;
  }

  /** Empty nodes. Where trib/testing is quicker than a server by default, they have the server's defaults. */
  static async start(world: World): Promise<Cluster> {
    const version = world.pick([
      'redis-6.2',
      'redis-7.0',
      'redis-7.0',
      'redis-7.4',
      'valkey-8.1',
      'valkey-9.1',
    ] as const);
    const nodeTimeoutMs = world.pick([15_000, 5000, 5000, 3000]);
    const config = {
      'cluster-node-timeout': String(nodeTimeoutMs),
      'cluster-replica-validity-factor': '10',
      'repl-diskless-sync-delay': world.pick(['5', '1', '0', '0']),
      'repl-diskless-load': 'disabled',
      'key-load-delay': world.pick(['0', '1000', '5000', '20000']),
      'repl-backlog-size': '16kb',
      rdbcompression: 'no',
    };
    const spares = 7 + world.random.below(3);
    world.log(`${spares} nodes of ${version} with ${JSON.stringify(config)}`);
    return new Cluster(await startCluster({ masters: 0, spares, version, config }), nodeTimeoutMs);
  }

  /** Running nodes that know others. */
  get members(): Node[] {
    return this.all.filter((node) => node.isRunning && node.core.state.nodes.length > 1);
  }

  get spares(): Node[] {
    return this.all.filter((node) => node.isRunning && !this.members.includes(node));
  }

  get masters(): Node[] {
    return this.members.filter(({ role }) => role === 'master');
  }

  get replicas(): Node[] {
    return this.members.filter(({ role }) => role === 'replica');
  }

  get owners(): Node[] {
    return this.masters.filter((node) => slotCount(node) > 0);
  }

  replicasOf(master: Node): Node[] {
    return this.replicas.filter(({ report }) => report?.masterId === master.id);
  }

  /** The node itself if it is a master. */
  masterOf(node: Node): Node {
    return this.members.find(({ id }) => id === node.report?.masterId) ?? node;
  }

  ownersOf(slot: number): Node[] {
    return this.masters.filter(({ core }) => core.state.myself.slots.has(slot));
  }

  knowersOf(id: string): Node[] {
    return this.members.filter(({ core }) => core.state.nodes.some((known) => known.id === id));
  }

  /** Undefined if each slot has one owner and none is open. */
  get whyNotWhole(): string | undefined {
    const open = this.masters.find(({ core }) => core.state.importing.size + core.state.migrating.size > 0);
    if (open !== undefined) return `${open.address} has open slots`;
    const claimed = this.masters.reduce((sum, node) => sum + slotCount(node), 0);
    return claimed === SLOT_COUNT ? undefined : `the masters claim ${claimed} slots`;
  }

  /** True once all nodes serve, none is paused or thought to have failed, and all replicas are in sync. */
  get isQuiet(): boolean {
    const isWell = (node: Node): boolean =>
      node.core.state.ok &&
      node.core.state.nodes.every(({ failed, timedOut }) => !failed && !timedOut) &&
      !node.parts.dispatch.writesPaused &&
      (node.role === 'master' || node.report?.linkUp === true);
    return this.all.every(({ isRunning }) => isRunning) && this.members.every(isWell);
  }

  /** Returns what connects it again. */
  isolate(node: Node): () => void {
    for (const other of this.all) if (other !== node) this.#group.disconnect(node, other);
    return () => {
      this.#group.network.reconnect();
      for (const each of this.all) if (each.isRunning) each.resume();
    };
  }

  stop(): Promise<void> {
    return this.#group.stop();
  }
}

export function slotCount({ core }: Node): number {
  return core.state.myself.slots.size;
}
