/**
 * Sends the replies of all connections together, after the last read of an event loop turn. A client with several
 * connections then wakes once, not once per reply.
 * Source: Redis networking.c handleClientsWithPendingWrites, called before the event loop sleeps.
 */
import { nextTurn, type Timer } from '../../../core/real-time.ts';

export interface Sender {
  /** Sends the buffered output. */
  send(): void;
}

export class Outbox {
  #waiting: Sender[] = [];
  #planned: Timer | undefined;

  /** Schedules one `send`. Call it once per `send`. */
  add(sender: Sender): void {
    this.#waiting.push(sender);
    this.#planned ??= nextTurn(() => this.#sendAll());
  }

  #sendAll(): void {
    // Senders added during the loop (readers of a broadcast) are sent in the same turn.
    for (const sender of this.#waiting) sender.send();
    this.#waiting = [];
    this.#planned = undefined;
  }
}
