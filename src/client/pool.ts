/** Provides one client per node for the duration of an operation, and closes them together. */
import type { Clock } from '../core/clock.ts';
import { type Address, formatAddress } from '../protocol/text/addresses.ts';
import { type ClientOptions, NodeClient } from './node-client.ts';

/** Connect timeout of an impatient pool. */
const shortTimeoutMs = 1000;
/** Handshakes with all nodes at once take that long on a busy machine. */
const shortTlsTimeoutMs = 5000;

export class ClientPool {
  readonly clock: Clock;
  readonly options: ClientOptions;
  readonly #clients = new Map<string, NodeClient>();
  /** The pool that has the first connection to each node. */
  readonly #main: ClientPool;
  #isClosed = false;

  constructor(options: ClientOptions, clock: Clock, main?: ClientPool) {
    this.#main = main ?? this;
    this.options = options;
    this.clock = clock;
  }

  /**
   * Returns the client of a node. Requests with their own `purpose` use a separate connection, so that others do not
   * wait, if the node can spare one (allowance.ts).
   */
  at(address: Address, purpose = ''): NodeClient {
    const name = `${formatAddress(address)} ${purpose}`;
    let client = this.#clients.get(name);
    if (client === undefined) {
      const isFirst = this.#main === this && purpose === '';
      client = isFirst ? new NodeClient(address, this.options, this.clock) : this.separate(address);
      if (this.#isClosed) client.close();
      this.#clients.set(name, client);
    }
    return client;
  }

  /** Returns another client of a node, which the caller closes. */
  separate(address: Address): NodeClient {
    return new NodeClient(address, this.options, this.clock, this.#main.at(address));
  }

  /**
   * Returns a pool with separate connections, whose requests fail at once if a node is gone. Other requests are
   * retried for a while, since the node may be restarting. The caller closes the pool.
   */
  impatient(): ClientPool {
    const connectTimeoutMs = this.options.tls === undefined ? shortTimeoutMs : shortTlsTimeoutMs;
    const options = { ...this.options, patienceMs: 0, connectTimeoutMs };
    return new ClientPool(options, this.clock, this.#main);
  }

  /** Later requests fail, so that none can keep the process alive. */
  close(): void {
    this.#isClosed = true;
    for (const client of this.#clients.values()) client.close();
    this.#clients.clear();
  }
}
