/** Remembers for one operation what discovery has found out about servers and their addresses. Pure. */
import { type Address, formatAddress } from '../protocol/text/addresses.ts';

/** An address of a node other than the one that it announces, such as a forwarded port. */
export interface Detour {
  readonly address: Address;
  readonly announced: Address | undefined;
}

export class Directory {
  /** By node ID. A run ID is cheaper to ask for, and a node tells it even while it loads its data. */
  readonly runIds = new Map<string, string>();
  /** By node ID. */
  readonly detours = new Map<string, Detour>();
  readonly #shared = new Set<string>();
  readonly #clusters = new Map<string, ReadonlySet<string>>();
  #ofSource: Directory | undefined;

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

  /** The node IDs of the cluster to which the address belonged in the last survey. */
  clusterAt(address: Address): ReadonlySet<string> | undefined {
    return this.#clusters.get(formatAddress(address));
  }

  noteCluster(addresses: readonly Address[], ids: ReadonlySet<string>): void {
    for (const address of addresses) this.#clusters.set(formatAddress(address), ids);
  }
}
