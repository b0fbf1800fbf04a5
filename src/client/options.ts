/** The options that all clients of a pool share. */

import type { Address } from '../protocol/text/addresses.ts';
import type { NameOptions } from './certificate-names.ts';
import type { ConnectionOptions } from './connection.ts';
import type { LoginOptions } from './login.ts';
import type { Peer } from './peer.ts';
import type { SocksProxy } from './proxy.ts';
import type { Waiting } from './waiting.ts';

export interface ClientOptions extends ConnectionOptions, LoginOptions, NameOptions {
  /** The database to select on every connection. Default: 0. */
  readonly database?: number;
  /** Reads do not count as use of a key for LRU and LFU, where that is safe. Only for clients that write no keys. */
  readonly noTouch?: boolean;
  /** Takes the place of `proxy` for the source of an import, a sync or a comparison. */
  readonly sourceProxy?: SocksProxy | undefined;
  /** @internal The credentials belong to one cluster: do not try them at an address only to learn whether it is a member. */
  readonly onlyMembers?: boolean;
  /** @internal The server has no cluster mode, and counts as one master with all slots. The operation sets this. */
  readonly standalone?: boolean | undefined;
  /** @internal True for the connections to the source of a copy, which has flags of its own. */
  readonly isOfSource?: boolean | undefined;
  /** @internal Waits for nodes that reply LOADING or BUSY. The operation sets this. */
  readonly waiting?: Waiting | undefined;
  /** @internal Called with the members of the cluster each time trib has read them. */
  readonly onSurvey?: ((cluster: { nodes: readonly (Peer & { hostname: string })[] }) => void) | undefined;
  /** @internal Called after each request that has got a reply, or has failed for lack of one. */
  readonly onReach?: ((address: Address, hasReplied: boolean) => void) | undefined;
  /** Default timeout of a request. */
  readonly replyTimeoutMs: number;
  /** How long a repeatable request is retried after the connection breaks; 10 s by default. */
  readonly retryTimeoutMs?: number;
}

export const defaultClientOptions: ClientOptions = {
  credentials: undefined,
  tls: undefined,
  connectTimeoutMs: 5000,
  replyTimeoutMs: 15_000,
};
