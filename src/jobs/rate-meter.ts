/** Measures a rate over the last seconds. */
import type { Clock } from '../core/clock.ts';

const windowSeconds = 5;

export class RateMeter {
  readonly #clock: Clock;
  /** Of the first count: the time before it may have been spent on a question. */
  #startMs: number;
  /** Counts by second, latest last. */
  #seconds: { readonly second: number; count: number }[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#startMs = clock.monotonicMs();
  }

  add(count: number): void {
    if (this.#seconds.length === 0) this.#startMs = this.#clock.monotonicMs();
    const second = this.#second;
    const last = this.#seconds.at(-1);
    if (last?.second === second) last.count += count;
    else this.#seconds = [...this.#recent(), { second, count }];
  }

  /** Rounded to an integer. */
  get perSecond(): number {
    const sinceStart = (this.#clock.monotonicMs() - this.#startMs) / 1000;
    // The current second is incomplete, so the window starts at a full second.
    const covered = Math.min(sinceStart, windowSeconds - 1 + (sinceStart % 1));
    const sum = this.#recent().reduce((total, { count }) => total + count, 0);
    return covered <= 0 ? 0 : Math.round(sum / Math.max(covered, 0.1));
  }

  get #second(): number {
    return Math.floor((this.#clock.monotonicMs() - this.#startMs) / 1000);
  }

  #recent(): { readonly second: number; count: number }[] {
    const oldest = this.#second - windowSeconds;
    return this.#seconds.filter(({ second }) => second > oldest);
  }
}
