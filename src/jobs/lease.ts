/**
 * Stops a run whose lock may have expired, because it was suspended or cut off. Other runs go on without it then, so what it knows
 * of the cluster no longer holds. It sends nothing more under this lock. A move can take a new one (engine/stalls/).
 */

import { type Commands, GaveUp, ifFailed, type Reply } from '../client/command.ts';
import type { Connection } from '../client/connection.ts';
import type { Gate } from '../client/gate.ts';
import type { Peer } from '../client/peer.ts';
import type { ClientPool } from '../client/pool.ts';
import type { Timer } from '../core/clock.ts';
import type { TribError } from '../core/errors.ts';
import { poll } from '../core/poll.ts';
import { SlotConnections } from './late-commands.ts';
import { expiryMs } from './named-connections.ts';

/** Servers count idle time in whole seconds. */
const leaseMs = expiryMs - 1000;
const everyMs = 500;
/** The nodes of the plan may have failed together. While any other answers, concurrent runs find the run there. */
const askOthersAfterMs = 1500;
/** By then the others have not answered either. */
const stallMs = askOthersAfterMs + 2 * everyMs;
const maxAskedNodes = 12;
const replyTimeoutMs = 2000;

/** Sees each request before it is written, and again with its replies. */
export type RequestWatcher = (commands: Commands, replies?: readonly Reply[]) => void;

export class Lease implements Gate {
  onRequest: RequestWatcher | undefined;
  readonly #pool: ClientPool;
  readonly #askedNodes: readonly Peer[];
  readonly #slotConnections: SlotConnections;
  readonly #ended = new AbortController();
  readonly #timer: Timer;
  readonly #connections = new Set<Connection>();
  /** When the last request was sent that has got a reply. Monotonic time stands still while a laptop sleeps. */
  #renewed: { readonly monotonicMs: number; readonly nowMs: number };
  #expiry: TribError | undefined;
  #stallEndMs = Number.NEGATIVE_INFINITY;
  #isReleased = false;

  constructor(askedNodes: readonly Peer[], pool: ClientPool, jobId: string) {
    this.#slotConnections = new SlotConnections(jobId);
    this.#pool = pool.withoutRetries();
    this.#askedNodes = askedNodes.slice(0, maxAskedNodes);
    this.#renewed = this.#now();
    this.#timer = pool.clock.every(everyMs, () => this.#look());
    pool.gateway.use(this);
  }

  /** Is aborted at the expiry. */
  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  /** Once it is set, it stays. */
  get expiry(): TribError | undefined {
    if (this.#expiry === undefined && !this.#isReleased && this.#silentMs >= leaseMs)
      this.end(
        `trib was suspended, or has reached no node for ${leaseMs / 1000} s. It has stopped, because another run may have changed the cluster meanwhile.`,
      );
    return this.#expiry;
  }

  /** Returns the error with which requests fail from now on. */
  end(message: string): TribError {
    this.#expiry = new GaveUp('timeout', message, { hint: 'Its temporary settings may still be in place.' });
    // The kernel would deliver unanswered commands when the network returns, and idle connections may not have survived.
    for (const connection of this.#connections) if (!connection.closed) connection.withdraw();
    this.#ended.abort();
    return this.#expiry;
  }

  /** True if a stall that the lock has outlasted has ended since this monotonic time. Requests may have timed out in it. */
  hasStalledSince(sinceMs: number): boolean {
    return this.#stallEndMs >= sinceMs;
  }

  /** Like `expiry`, but during a silence it waits until a node answers or the lock expires. */
  async expiryAfterSilence(): Promise<TribError | undefined> {
    const renewed = this.#renewed;
    if (this.#silentMs >= 2 * everyMs)
      await poll(() => this.expiry !== undefined || this.#renewed !== renewed, { clock: this.#pool.clock });
    return this.expiry;
  }

  send(connection: Connection, commands: Commands, timeoutMs: number): Promise<Reply[]> {
    const write = (some: Commands) => this.#write(connection, some, timeoutMs);
    const naming = this.#slotConnections.before(connection, commands, write);
    return naming === undefined ? write(commands) : naming.then(() => write(commands));
  }

  /** No timer has run yet when a suspended process continues, so each request is checked right before it is written. */
  async #write(connection: Connection, commands: Commands, timeoutMs: number): Promise<Reply[]> {
    if (this.expiry !== undefined) throw this.expiry;
    const sent = this.#now();
    this.#connections.add(connection);
    this.onRequest?.(commands);
    const replies = await connection.send(commands, timeoutMs);
    this.onRequest?.(commands, replies);
    if (this.#silentMs >= stallMs) this.#stallEndMs = this.#now().monotonicMs;
    if (this.expiry === undefined && sent.monotonicMs > this.#renewed.monotonicMs) this.#renewed = sent;
    return replies;
  }

  release(): void {
    this.#isReleased = true;
    this.#timer.cancel();
    this.#pool.close();
  }

  #look(): void {
    for (const connection of this.#connections) if (connection.closed) this.#connections.delete(connection);
    if (this.expiry !== undefined || this.#silentMs < askOthersAfterMs) return;
    const options = { timeoutMs: replyTimeoutMs, waitMs: 0 };
    for (const node of this.#askedNodes)
      void this.#pool
        .at(node)
        .pipeline([['PING']], options)
        .catch(ifFailed(undefined));
  }

  get #silentMs(): number {
    const { monotonicMs, nowMs } = this.#now();
    return Math.max(monotonicMs - this.#renewed.monotonicMs, nowMs - this.#renewed.nowMs);
  }

  #now() {
    return { monotonicMs: this.#pool.clock.monotonicMs(), nowMs: this.#pool.clock.nowMs() };
  }
}
