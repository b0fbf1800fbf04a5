/**
 * Limits the connections that trib opens to a node beside its first one. They only save time, so a client that gets
 * none sends its requests over the first.
 */
import { type InfoFields, infoNumber } from '../protocol/text/info.ts';

/** The share of a node's free connections that trib may use. The rest is for applications, replicas and MIGRATE. */
const ownShare = 0.25;

/** How many additional connections a node can spare. Infinity if INFO does not tell, as before Redis 6.2. */
export function spareConnections(info: InfoFields): number {
  const limit = infoNumber(info, 'maxclients') ?? Number.POSITIVE_INFINITY;
  const used = (infoNumber(info, 'connected_clients') ?? 0) + (infoNumber(info, 'cluster_connections') ?? 0);
  return Math.max(0, Math.floor((limit - used) * ownShare));
}

export class Allowance {
  readonly #holders = new Set<object>();
  limit = Number.POSITIVE_INFINITY;

  /** True if `holder` may have a connection of its own until it calls `release`. */
  take(holder: object): boolean {
    if (this.#holders.size < this.limit) this.#holders.add(holder);
    return this.#holders.has(holder);
  }

  release(holder: object): void {
    this.#holders.delete(holder);
  }

  /** The node has refused the connection of `holder`. */
  refused(holder: object): void {
    this.release(holder);
    this.limit = 0;
  }
}
