/**
 * Provides one client per node for the duration of an operation, and closes them together. Each of their connections
 * proves that it leads to that node.
 */

import type { Clock } from '../core/clock.ts';
import { type Address, formatAddress } from '../protocol/text/addresses.ts';
import { Link } from './connector.ts';
import { Directory } from './directory.ts';
import { Gateway } from './gate.ts';
import { Capacity, NodeClient } from './node-client.ts';
import type { ClientOptions } from './options.ts';
import type { Peer } from './peer.ts';
import { Proof } from './proof.ts';

/** Connect timeout of a pool without retries. */
const shortTimeoutMs = 1000;
/** Handshakes with all nodes at once take that long on a busy machine or a distant proxy. */
const shortHandshakeTimeoutMs = 5000;

interface Related {
  readonly main?: ClientPool;
  readonly gateway?: Gateway;
}

export class ClientPool {
  readonly clock: Clock;
  readonly options: ClientOptions;
  readonly directory: Directory;
  readonly gateway: Gateway;
  readonly #clients = new Map<string, NodeClient>();
  readonly #places = new Map<string, { readonly link: Link; readonly capacity: Capacity }>();
  /** The pool that has the first connection to each node. */
  readonly #main: ClientPool;
  #isClosed = false;

  constructor(
    options: ClientOptions,
    clock: Clock,
    directory = new Directory(),
    { main, gateway = new Gateway() }: Related = {},
  ) {
    this.gateway = gateway;
    this.#main = main ?? this;
    this.options = options;
    this.clock = clock;
    this.directory = directory;
  }

  /**
   * Returns the client of a node. Requests with their own `purpose` use a separate connection, so that others do not
   * wait, if the node can spare one (allowance.ts).
   */
  at(peer: Peer, purpose = ''): NodeClient {
    return this.#clientOf(peer, this.addressOf(peer), purpose);
  }

  /** Returns another client of a node, which the caller closes. */
  separate(peer: Peer): NodeClient {
    const relations = { proof: new Proof(peer, this.directory), first: this.#main.at(peer) };
    return new NodeClient(this.addressOf(peer), this.options, this.clock, relations);
  }

  /** Returns a client of whichever server answers at the address. Only for finding out which one that is. */
  whoeverIsAt(address: Address): NodeClient {
    return this.#clientOf(undefined, address, '');
  }

  /** Where trib reaches a node. */
  addressOf({ id, address }: Peer): Address {
    return this.directory.detours.get(id)?.address ?? address;
  }

  /**
   * Returns a pool with separate connections, whose requests fail at once if a node is gone. Other requests are
   * retried for a while, since the node may be restarting. The caller closes the pool.
   */
  withoutRetries(plainTimeoutMs = shortTimeoutMs): ClientPool {
    const { tls, proxy } = this.options;
    const connectTimeoutMs = (tls ?? proxy) === undefined ? plainTimeoutMs : shortHandshakeTimeoutMs;
    const options = { ...this.options, retryTimeoutMs: 0, connectTimeoutMs };
    return new ClientPool(options, this.clock, this.directory, { main: this.#main, gateway: this.gateway });
  }

  /** Returns a pool with its own connections to the same nodes, and with these options changed. The caller closes it. */
  with(options: Partial<ClientOptions>): ClientPool {
    return new ClientPool({ ...this.options, ...options }, this.clock, this.directory, {
      gateway: this.gateway,
    });
  }

  /** Later requests fail, so that none can keep the process alive. */
  close(): void {
    this.#isClosed = true;
    for (const client of this.#clients.values()) client.close();
    this.#clients.clear();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #clientOf(peer: Peer | undefined, address: Address, purpose: string): NodeClient {
    return this.#clients.getOrInsertComputed(`${peer?.id} ${formatAddress(address)} ${purpose}`, () => {
      const isFirst = this.#main === this && purpose === '';
      const { link, capacity } = this.#places.getOrInsertComputed(formatAddress(address), () => ({
        link: new Link(),
        capacity: new Capacity(),
      }));
      const client = new NodeClient(address, this.options, this.clock, {
        proof: peer && new Proof(peer, this.directory),
        link: purpose === '' ? link : undefined,
        directory: this.directory,
        gateway: this.gateway,
        ...(isFirst ? { capacity } : { first: this.#main.#clientOf(peer, address, '') }),
      });
      if (this.#isClosed) client.close();
      return client;
    });
  }
}
