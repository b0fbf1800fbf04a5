/**
 * Stops a run whose claim may have expired, because it was suspended or cut off. Other runs go on without it then, so what it knows
 * of the cluster no longer holds. It sends nothing more, and leaves its plan and journal as if it had been killed.
 */

import { type Commands, ifFailed, type Reply } from '../../client/command.ts';
import type { Connection } from '../../client/connection.ts';
import type { Gate } from '../../client/directory.ts';
import type { Peer } from '../../client/peer.ts';
import type { ClientPool } from '../../client/pool.ts';
import type { Timer } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import { SlotConnections } from './late-commands.ts';
import { expiryMs } from './named-connections.ts';

/** Servers count idle time in whole seconds. */
const leaseMs = expiryMs - 1000;
const everyMs = 500;
/** The nodes of the plan may have failed together. While any other answers, rivals find the run there. */
const askOthersAfterMs = 1500;
const mostWitnesses = 12;
const replyTimeoutMs = 2000;

export class Lease implements Gate {
  readonly #pool: ClientPool;
  readonly #witnesses: readonly Peer[];
  readonly #slotConnections: SlotConnections;
  readonly #ended = new AbortController();
  readonly #timer: Timer;
  readonly #unanswered = new Set<{ readonly connection: Connection }>();
  /** When the last request was sent that has got a reply. Monotonic time stands still while a laptop sleeps. */
  #renewed: { readonly monotonicMs: number; readonly nowMs: number };
  #expiry: TribError | undefined;
  #isReleased = false;

  constructor(witnesses: readonly Peer[], pool: ClientPool, jobId: string) {
    this.#slotConnections = new SlotConnections(jobId);
    this.#pool = pool.withoutRetries();
    this.#witnesses = witnesses.slice(0, mostWitnesses);
    this.#renewed = this.#now();
    this.#timer = pool.clock.every(everyMs, () => this.#look());
    pool.directory.gate = this;
  }

  /** Is aborted at the expiry. */
  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  /** Once it is set, it stays. */
  get expiry(): TribError | undefined {
    if (this.#expiry === undefined && !this.#isReleased && this.#silentMs >= leaseMs) {
      this.#expiry = new TribError(
        'timeout',
        `trib was suspended, or has reached no node for ${leaseMs / 1000} s. It has stopped, because another run may have changed the cluster meanwhile.`,
        { hint: 'Its temporary settings may still be in place.' },
      );
      // The kernel would deliver these when the network returns.
      for (const { connection } of this.#unanswered) connection.withdraw();
      this.#ended.abort();
    }
    return this.#expiry;
  }

  send(connection: Connection, commands: Commands, timeoutMs: number): Promise<Reply[]> {
    const write = (some: Commands) => this.#write(connection, some, timeoutMs);
    const naming = this.#slotConnections.before(connection, commands, write);
    return naming === undefined ? write(commands) : naming.then(() => write(commands));
  }

  /** No timer has run yet when a suspended process continues, so each request is checked right before it is written. */
  async #write(connection: Connection, commands: Commands, timeoutMs: number): Promise<Reply[]> {
    if (this.expiry !== undefined) throw this.expiry;
    const [sent, request] = [this.#now(), { connection }];
    this.#unanswered.add(request);
    const replies = await connection
      .send(commands, timeoutMs)
      .finally(() => this.#unanswered.delete(request));
    if (this.expiry === undefined && sent.monotonicMs > this.#renewed.monotonicMs) this.#renewed = sent;
    return replies;
  }

  release(): void {
    this.#isReleased = true;
    this.#timer.cancel();
    this.#pool.close();
  }

  #look(): void {
    if (this.expiry !== undefined || this.#silentMs < askOthersAfterMs) return;
    const options = { timeoutMs: replyTimeoutMs, waitMs: 0 };
    for (const node of this.#witnesses)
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
