/** Virtual clock: jumps from one scheduled call to the next. Calls at the same time run in the order of scheduling. */
import type { Clock, Timer } from '../../../src/core/clock.ts';
import { TaskQueue } from '../world/task-queue.ts';

export class SimClock implements Clock {
  #nowMs = 1_700_000_000_000;
  readonly #startMs = this.#nowMs;
  readonly #calls = new TaskQueue<undefined>();

  nowMs(): number {
    return this.#nowMs;
  }

  monotonicMs(): number {
    return this.#nowMs - this.#startMs;
  }

  after(delayMs: number, fn: () => void): Timer {
    return this.#calls.add(this.#nowMs + delayMs, undefined, fn);
  }

  every(periodMs: number, fn: () => void): Timer {
    let timer: Timer;
    const again = (): void => {
      timer = this.after(periodMs, () => {
        again();
        fn();
      });
    };
    again();
    return { cancel: () => timer.cancel() };
  }

  /** Runs all calls due within `durationMs`. Checks `until` every 25 ms, and stops when it returns true. */
  run(durationMs: number, until: () => boolean = () => false): boolean {
    const endMs = this.#nowMs + durationMs;
    let askedMs = this.#nowMs;
    for (let call = this.#calls.peek(); call !== undefined && call.atMs <= endMs; call = this.#calls.peek()) {
      if (call.atMs >= askedMs + 25) {
        if (until()) return true;
        askedMs = call.atMs;
      }
      this.#calls.removeFirst();
      this.#nowMs = call.atMs;
      call.run?.();
    }
    this.#nowMs = endMs;
    return until();
  }
}
