/** Limits how long temporary failures are retried, with increasing pauses while there is no progress. */
import { type Clock, delay } from '../../core/clock.ts';

/** Give up after this time without progress. */
const patienceMs = 30_000;
const firstPauseMs = 20;
const longestPauseMs = 1000;

export class Patience {
  readonly #clock: Clock;
  #pauseMs = firstPauseMs;
  #progressMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#progressMs = clock.monotonicMs();
  }

  /** Records progress and resets the pauses. */
  renew(): void {
    this.#pauseMs = firstPauseMs;
    this.#progressMs = this.#clock.monotonicMs();
  }

  /** Time since the last progress. */
  get waitedMs(): number {
    return this.#clock.monotonicMs() - this.#progressMs;
  }

  /** `maxMs`: replaces the default limit. */
  isOver(maxMs = patienceMs): boolean {
    return this.waitedMs > maxMs;
  }

  /** Waits before the next attempt. */
  async pause(): Promise<void> {
    await delay(this.#clock, this.#pauseMs);
    this.#pauseMs = Math.min(this.#pauseMs * 2, longestPauseMs);
  }
}
