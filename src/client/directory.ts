/** Remembers for one operation what discovery has found out about servers and their addresses. */

import { groupBy } from '../core/collections.ts';
import type { TribError } from '../core/errors.ts';
import { type Address, formatAddress } from '../protocol/text/addresses.ts';
import { replicationIdOf } from '../protocol/text/history.ts';
import type { InfoFields } from '../protocol/text/info.ts';
import type { NodeLine } from '../protocol/text/nodes.ts';
import type { Commands, Reply } from './command.ts';
import type { Connection } from './connection.ts';
import { Liveness } from './liveness.ts';
import { peerOfLine } from './peer.ts';

/** An address of a node other than the one that it announces, such as a forwarded port. */
export interface Detour {
  readonly address: Address;
  readonly announced: Address | undefined;
}

/** Lets the requests of a run pass only while its lock lasts. */
export interface Gate {
  /** The error with which they fail afterwards. */
  readonly expiry: TribError | undefined;
  /** Is aborted then. */
  readonly signal: AbortSignal;
  send(connection: Connection, commands: Commands, timeoutMs: number): Promise<Reply[]>;
}

export class Directory {
  gate: Gate | undefined;
  /** By node ID. A run ID is cheaper to ask for, and a node tells it even while it loads its data. */
  readonly runIds = new Map<string, string>();
  /** The IDs of the nodes whose run ID has changed. */
  readonly restarted = new Set<string>();
  /** By node ID: the run ID and key count of each target when the latest plan had its keys counted. */
  readonly countedTargets = new Map<string, { readonly runId: string; readonly keys: number }>();
  /** By node ID. */
  readonly detours = new Map<string, Detour>();
  /**
   * Maps an address to the ID of the node that had it in the earlier run of a repeated command, and has
   * moved.
   */
  readonly formerHolders = new Map<string, string>();
  /** The replication IDs of masters that were replaced while they were cut off from the cluster. */
  readonly cutOff = new Set<string>();
  /** The IDs of the masters whose failover this run has followed. One that had no slots returns as a master. */
  readonly replaced = new Set<string>();
  /** The IDs of nodes to which the running plan moves no keys. Without slots, they have none. */
  readonly nonTargets = new Set<string>();
  /** False while all nodes that have answered are bundled ones, which usually hold the data of a test. */
  hasRealServers = false;
  readonly #shared = new Set<string>();
  readonly #clusters = new Map<string, ReadonlySet<string>>();
  readonly #liveness = new Map<string, Liveness>();
  /** IDs of the nodes that were masters without slots when they last worked. */
  readonly #emptyMasters = new Set<string>();
  readonly #marked = new Set<Liveness>();
  #ofSource: Directory | undefined;

  noteRunId(id: string, runId: string): void {
    if ((this.runIds.get(id) ?? runId) !== runId) this.restarted.add(id);
    this.runIds.set(id, runId);
  }

  /** The source of an import or a sync may be in another network, where the same addresses mean other servers. */
  get ofSource(): Directory {
    this.#ofSource ??= new Directory();
    return this.#ofSource;
  }

  /** True for an address that has led to several servers, as that of a load balancer does. */
  isShared(address: Address): boolean {
    return this.#shared.has(formatAddress(address));
  }

  noteShared(address: Address): void {
    this.#shared.add(formatAddress(address));
  }

  /** Undefined for a master that does not know yet that it has been replaced: what it has no longer counts. */
  unlessCutOff(info: InfoFields | undefined): InfoFields | undefined {
    return this.cutOff.has(replicationIdOf(info) ?? '') ? undefined : info;
  }

  get hasOverdueRequest(): boolean {
    return [...this.#liveness.values()].some(({ isOverdue }) => isOverdue);
  }

  livenessAt(address: Address): Liveness {
    return this.#liveness.getOrInsertComputed(formatAddress(address), () => new Liveness());
  }

  /**
   * Takes any CLUSTER NODES. Marks the failed nodes on which nothing depends: replicas of a master that works, and masters that
   * have been replaced. The others get their usual time, since they may have the only copy of keys.
   */
  noteFailures(lines: readonly NodeLine[]): void {
    const failedIds = new Set<string | undefined>();
    for (const { id, flags, slots } of lines) {
      // A new node may have become a replica, and failed, since the last view.
      if (flags.includes('slave')) this.#emptyMasters.delete(id);
      if (flags.includes('fail')) failedIds.add(id);
      else if (flags.includes('master') && slots.length === 0) this.#emptyMasters.add(id);
      else this.#emptyMasters.delete(id);
    }
    if (failedIds.size === 0 && this.#marked.size === 0) return;
    const mayImport = (id: string): boolean =>
      this.#emptyMasters.has(id) && !this.nonTargets.has(id) && !this.replaced.has(id);
    const isDispensable = ({ id, slots, masterId }: NodeLine): boolean =>
      failedIds.has(id) && slots.length === 0 && !failedIds.has(masterId) && !mayImport(id);
    // A new node may have the address of a failed one.
    for (const [liveness, atAddress] of groupBy(lines, (line) =>
      this.livenessAt(this.detours.get(line.id)?.address ?? peerOfLine(line).address),
    )) {
      const hasFailed = atAddress.every(isDispensable);
      liveness.mark(hasFailed);
      if (hasFailed) this.#marked.add(liveness);
      else this.#marked.delete(liveness);
    }
  }

  /** The node IDs of the cluster to which the address belonged in the last survey. */
  clusterAt(address: Address): ReadonlySet<string> | undefined {
    return this.#clusters.get(formatAddress(address));
  }

  noteCluster(addresses: readonly Address[], ids: ReadonlySet<string>): void {
    for (const address of addresses) this.#clusters.set(formatAddress(address), ids);
  }
}
