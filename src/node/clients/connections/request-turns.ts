/**
 * Limits how long one turn of the event loop runs requests. Other sockets are read in between: messages of the cluster
 * bus must not wait until the requests of all clients are done, because a deposed master accepts writes until then.
 */
import type { Clock } from '../../../core/clock.ts';
import { nextTurn, type Timer } from '../../../core/real-time.ts';

const TURN_MS = 4;

export interface Reader {
  /** Runs the requests that were received before `postpone` returned true. */
  runPostponed(): void;
}

export class RequestTurns {
  readonly #clock: Clock;
  #startMs = 0;
  #planned: Timer | undefined;
  /** In order of arrival. */
  #waiting: Reader[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** True if the requests that `reader` has received must wait for a later turn. It must not read on until then. */
  postpone(reader: Reader): boolean {
    if (this.#planned === undefined) {
      this.#begin();
      return false;
    }
    if (this.#waiting.length === 0 && !this.#isOver) return false;
    this.#waiting.push(reader);
    return true;
  }

  get #isOver(): boolean {
    return this.#clock.monotonicMs() - this.#startMs > TURN_MS;
  }

  #begin(): void {
    this.#startMs = this.#clock.monotonicMs();
    this.#planned = nextTurn(() => this.#continue());
  }

  #continue(): void {
    this.#planned = undefined;
    if (this.#waiting.length === 0) return;
    this.#begin();
    let done = 0;
    while (done < this.#waiting.length && !this.#isOver) this.#waiting[done++]?.runPostponed();
    this.#waiting = this.#waiting.slice(done);
    // The sockets are read next, with a time of their own.
    this.#startMs = this.#clock.monotonicMs();
  }
}
