/** Remembers for one operation what discovery has found out about servers and their addresses. */

import { groupBy } from '../core/collections.ts';
import { type Address, formatAddress } from '../protocol/text/addresses.ts';
import type { NodeLine } from '../protocol/text/nodes.ts';
import { Liveness } from './liveness.ts';
import { peerOfLine } from './peer.ts';

/** An address of a node other than the one that it announces, such as a forwarded port. */
export interface Detour {
  readonly address: Address;
  readonly announced: Address | undefined;
}

export class Directory {
  /** By node ID. A run ID is cheaper to ask for, and a node tells it even while it loads its data. */
  readonly runIds = new Map<string, string>();
  /** The IDs of the nodes whose run ID has changed. */
  readonly restarted = new Set<string>();
  /** By node ID. */
  readonly detours = new Map<string, Detour>();
  #hasRealData = false;
  readonly #shared = new Set<string>();
  readonly #clusters = new Map<string, ReadonlySet<string>>();
  readonly #liveness = new Map<string, Liveness>();
  /** IDs of the nodes that were masters without slots when they last worked. */
  readonly #emptyMasters = new Set<string>();
  readonly #marked = new Set<Liveness>();
  readonly #expectsNoKeys: (id: string) => boolean;
  #ofSource: Directory | undefined;

  /** `expectsNoKeys` is true for a master that cannot have received keys while it had no slots. */
  constructor(expectsNoKeys: (id: string) => boolean = () => false) {
    this.#expectsNoKeys = expectsNoKeys;
  }

  noteRunId(id: string, runId: string): void {
    if ((this.runIds.get(id) ?? runId) !== runId) this.restarted.add(id);
    this.runIds.set(id, runId);
  }

  /** False while all nodes that have answered are of a kind that usually holds the data of a test. */
  get hasRealData(): boolean {
    return this.#hasRealData;
  }

  noteData(isOfTest: boolean): void {
    this.#hasRealData ||= !isOfTest;
  }

  /** From now on, `restarted` has only later restarts. */
  forgetRestarts(): void {
    this.restarted.clear();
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
    const mayImport = (id: string): boolean => this.#emptyMasters.has(id) && !this.#expectsNoKeys(id);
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
