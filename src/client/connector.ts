/**
 * Opens the connection of a NodeClient when it is needed, and again after a failure. It dials, logs in
 * (login.ts), verifies the server if the pool asks for that (proof.ts), and selects the database.
 */

import type { Clock } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { type Address, formatAddress, mention } from '../protocol/text/addresses.ts';
import { checkName } from './certificate-names.ts';
import { ConnectionBroke, ConnectionLost } from './command.ts';
import { Connection } from './connection.ts';
import { authenticate, select, stopTouching } from './login.ts';
import type { ClientOptions } from './options.ts';
import { OtherServer, type Proof } from './proof.ts';

/** A connection with its history. Discovery shares it with the client of the node that it has found. */
export class Link {
  connection: Connection | undefined;
  usesPassword = false;
  hasConnected = false;
  hasReplied = false;
}

export class Connector {
  readonly #address: Address;
  readonly #options: ClientOptions;
  readonly #clock: Clock;
  readonly #link: Link;
  readonly #proof: Proof | undefined;
  #connection: Connection | undefined;
  #opening: Promise<Connection> | undefined;
  #closed = false;
  /** Ends a connection that is being opened. */
  #abandon: (() => void) | undefined;

  constructor(address: Address, options: ClientOptions, clock: Clock, link: Link, proof: Proof | undefined) {
    this.#address = address;
    this.#options = options;
    this.#clock = clock;
    this.#link = link;
    this.#proof = proof;
  }

  /** The latest connection, which may have ended since. */
  get connection(): Connection | undefined {
    return this.#connection;
  }

  get isOpen(): boolean {
    return this.#connection?.closed === false;
  }

  /** True after `close`. It opens no further connection then. */
  get isClosed(): boolean {
    return this.#closed;
  }

  /**
   * Returns a connection that is ready for commands. Concurrent callers share one attempt. Throws a
   * TribError.
   */
  connect(timeoutMs: number): Promise<Connection> {
    if (this.#connection?.closed === false) return Promise.resolve(this.#connection);
    const shared = this.#link.connection;
    if (shared?.closed === false && this.#proof?.accepts(shared) !== false) {
      this.#connection = shared;
      return Promise.resolve(shared);
    }
    this.#opening ??= this.#open(timeoutMs).finally(() => {
      this.#opening = undefined;
    });
    return this.#opening;
  }

  close(): void {
    this.#closed = true;
    this.#abandon?.();
    this.#connection?.close();
  }

  async #open(timeoutMs: number): Promise<Connection> {
    const node = formatAddress(this.#address);
    if (this.#closed) throw new ConnectionLost(say`The connection to ${mention(node)} was closed.`, { node });
    const { database = 0, noTouch = false } = this.#options;
    const connection = await this.#openProven(this.#address, timeoutMs).catch((error: unknown) => {
      // No command was sent yet, so one reset harms no request.
      if (error instanceof ConnectionBroke && !this.#closed)
        return this.#openProven(this.#address, timeoutMs);
      const other = error instanceof OtherServer ? this.#proof?.otherAddress : undefined;
      if (other === undefined) throw error;
      return this.#openProven(other, timeoutMs).catch((second: unknown) =>
        Promise.reject(second instanceof TribError ? error : second),
      );
    });
    if (database !== 0) await select(connection, database, timeoutMs);
    if (noTouch) await stopTouching(connection, timeoutMs);
    if (this.#closed) connection.close();
    this.#connection = connection;
    this.#link.connection = connection;
    this.#link.hasConnected = true;
    return connection;
  }

  async #openProven(address: Address, timeoutMs: number): Promise<Connection> {
    const dialing = new AbortController();
    this.#abandon = () => dialing.abort();
    const connection = await Connection.open(address, this.#clock, {
      ...this.#options,
      signal: dialing.signal,
    });
    this.#abandon = () => connection.close();
    try {
      checkName(connection, this.#proof?.peer.id ?? '', this.#options);
      if (await authenticate(connection, this.#options, timeoutMs)) this.#link.usesPassword = true;
      await this.#proof?.require(connection, timeoutMs);
      return connection;
    } catch (error) {
      connection.close();
      throw error;
    } finally {
      this.#abandon = undefined;
    }
  }
}
