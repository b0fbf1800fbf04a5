/** Simulated servers, and what is true of them whatever trib reports. */
import { divideSlots } from '../../../src/cluster/placement/new-cluster.ts';
import { formCluster, type Member } from '../../../src/node/cluster/bus/form.ts';
import { SLOT_COUNT } from '../../../src/protocol/slots/key-slot.ts';
import type { SlotRange } from '../../../src/protocol/slots/slot-set.ts';
import { Access } from '../../../src/testing/access.ts';
import { Network } from '../../../src/testing/in-process/network.ts';
import type { ServerVersion } from '../../../src/testing/options.ts';
import type { World } from '../world/world.ts';
import { Server } from './server.ts';

export interface Settings {
  readonly count: number;
  readonly version: ServerVersion;
  readonly nodeTimeoutMs: number;
  readonly hasAof: boolean;
  /** More than one needs Valkey 9. */
  readonly databases: number;
  readonly config?: Readonly<Record<string, string>>;
  /** The nodes take turns among this many hosts, from 127.0.0.1 on. Default: 1. */
  readonly hosts?: number;
  /** Returns the host of a node, counted from 0, if the nodes are not to take turns. */
  readonly hostOf?: (index: number) => number;
}

const firstPort = 7000;

export class Cluster {
  readonly all: readonly Server[];
  readonly nodeTimeoutMs: number;
  readonly databases: number;
  readonly hasAof: boolean;
  readonly #world: World;
  readonly #network = new Network();

  /** Where trib/testing is quicker than a server by default, the nodes have the server's defaults. */
  private constructor(world: World, settings: Settings) {
    const { count, version, nodeTimeoutMs, hasAof, databases, config, hosts = 1 } = settings;
    const { hostOf = (index) => index % hosts } = settings;
    this.#world = world;
    this.nodeTimeoutMs = nodeTimeoutMs;
    this.databases = databases;
    this.hasAof = hasAof;
    const options = {
      version,
      network: this.#network,
      access: new Access({ password: undefined, certificates: undefined }),
      config: {
        'cluster-node-timeout': String(nodeTimeoutMs),
        'cluster-replica-validity-factor': '10',
        // A replica of Redis 6 connects again within a second. Later releases also wait for five before they send a snapshot.
        'repl-diskless-sync-delay': '1',
        ...(databases > 1 && { 'cluster-databases': String(databases) }),
        ...(hosts > 1 && { 'protected-mode': 'no' }),
        ...(hasAof ? { appendonly: 'yes' } : { save: '3600 1' }),
        ...config,
      },
    };
    const ports = Array.from({ length: count }, (_, index) => firstPort + index);
    this.all = ports.map(
      (port, index) =>
        new Server(world, { ...options, port, clusterPort: port + 10_000 }, `127.0.0.${1 + hostOf(index)}`),
    );
  }

  /** Empty nodes. */
  static async start(world: World, settings: Settings): Promise<Cluster> {
    world.log(`nodes ${JSON.stringify(settings)}`);
    const cluster = new Cluster(world, settings);
    await Promise.all(cluster.all.map((node) => node.start()));
    return cluster;
  }

  /** Makes masters of the first half of `count` nodes, each with a replica. The first ones get `ranges`. */
  async form(count = this.all.length, ranges: readonly SlotRange[] = divideSlots(3)): Promise<void> {
    const members: Member[] = [];
    for (const [index, { core }] of this.all.slice(0, count).entries()) {
      const slots = ranges.slice(index, index + 1);
      members.push({ core, slots, master: members[index - count / 2] });
    }
    formCluster(members);
    await this.untilQuiet();
  }

  /** Afterwards all data and the roles are on the disks. */
  async save(): Promise<void> {
    await this.#world.sleep(this.hasAof ? 2000 : 200);
    for (const { parts } of this.all) {
      parts.cluster?.saveConfig();
      if (!this.hasAof && !parts.replication.loading) parts.persistence.saves.save();
    }
  }

  /** Running nodes that know others. */
  get members(): Server[] {
    return this.all.filter((node) => node.isRunning && node.core.state.nodes.length > 1);
  }

  get spares(): Server[] {
    return this.all.filter((node) => node.isRunning && !this.members.includes(node));
  }

  get masters(): Server[] {
    return this.members.filter(({ role }) => role === 'master');
  }

  get replicas(): Server[] {
    return this.members.filter(({ role }) => role === 'replica');
  }

  get owners(): Server[] {
    return this.masters.filter((node) => slotCount(node) > 0);
  }

  replicasOf(master: Server): Server[] {
    return this.replicas.filter(({ report }) => report?.masterId === master.id);
  }

  /** The node itself if it is a master. */
  masterOf(node: Server): Server {
    return this.members.find(({ id }) => id === node.report?.masterId) ?? node;
  }

  ownersOf(slot: number): Server[] {
    return this.masters.filter(({ core }) => core.state.myself.slots.has(slot));
  }

  knowersOf(id: string): Server[] {
    return this.members.filter(({ core }) => core.state.nodes.some((known) => known.id === id));
  }

  /** Undefined if each slot has one owner and none is open. */
  get whyNotWhole(): string | undefined {
    const open = this.masters.find(({ core }) => core.state.importing.size + core.state.migrating.size > 0);
    if (open !== undefined) return `${open.address} has open slots`;
    const claimed = this.masters.reduce((sum, node) => sum + slotCount(node), 0);
    return claimed === SLOT_COUNT ? undefined : `the masters claim ${claimed} slots`;
  }

  /** Waits until all nodes that run serve, none is paused or thought to have failed, and all replicas are in sync. */
  async untilQuiet(): Promise<void> {
    const reason = await this.#until(() => this.#whyNotQuiet(), 120_000);
    if (reason !== undefined) throw new Error(`The cluster does not recover: ${reason}.`);
  }

  /** Gives gossip the time to tell each member of the nodes that most members know. It ignores a forgotten node for 60 s. */
  async untilAllKnowEachOther(): Promise<void> {
    const isNews = ({ id }: Server): boolean => {
      const { length } = this.knowersOf(id);
      return length > this.members.length / 2 && length < this.members.length;
    };
    await this.#until(() => this.members.find(isNews)?.address, 60_000 + 2 * this.nodeTimeoutMs);
  }

  /** Gives the cluster the time to settle by itself. Returns what is wrong with it then. */
  async untilWell(): Promise<string | undefined> {
    const whyNot = () => this.#whyNotQuiet() ?? this.#whyNotAgreed();
    return (await this.#until(whyNot, 3 * this.nodeTimeoutMs + 5000)) ?? this.whyNotWhole;
  }

  /** Cuts these nodes off from the others. Returns what connects them again. */
  isolate(...nodes: Server[]): () => void {
    for (const node of nodes)
      for (const other of this.all) if (!nodes.includes(other)) this.#network.disconnect(node, other);
    return () => {
      this.#network.reconnect();
      for (const each of this.all) if (each.isRunning) each.resume();
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.all.map((node) => node.stop()));
  }

  #whyNotQuiet(): string | undefined {
    const ids = this.members.map(({ id }) => id);
    for (const { address, core, parts, role, report } of this.members) {
      if (!core.state.ok || parts.dispatch.writesPaused) return `${address} does not serve`;
      if (core.state.nodes.some(({ id, failed, timedOut }) => (failed || timedOut) && ids.includes(id)))
        return `${address} takes another node for failed`;
      if (role === 'replica' && !report?.linkUp) return `${address} has no link to its master`;
    }
    return undefined;
  }

  #whyNotAgreed(): string | undefined {
    const knows = ({ core }: Server, master: Server) =>
      core.state.node(master.id)?.slots.size === slotCount(master);
    const node = this.members.find((member) => !this.owners.every((master) => knows(member, master)));
    return node && `${node.address} disagrees about the owners of slots`;
  }

  async #until(whyNot: () => string | undefined, timeoutMs: number): Promise<string | undefined> {
    for (let waitedMs = 0; waitedMs < timeoutMs && whyNot() !== undefined; waitedMs += 100)
      await this.#world.sleep(100);
    return whyNot();
  }
}

export function slotCount({ core }: Server): number {
  return core.state.myself.slots.size;
}
