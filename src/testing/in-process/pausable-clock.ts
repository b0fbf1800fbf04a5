/**
 * Suspends the timers of a paused node. Those that became due meanwhile run when it resumes, as after SIGCONT.
 *
 * All nodes share the event loop. After it was blocked, timers run only when the nodes have read the packets that
 * arrived meanwhile; otherwise a busy machine would make them report each other as failing.
 */
import type { Clock, Timer } from '../../core/clock.ts';
import { nextTurn } from '../../core/real-time.ts';

/** A timer with more delay than this was blocked by other work. */
const stallMs = 100;
/** Turns of the event loop in which a PING is read, answered, and its answer read. */
const stallTurns = 5;

export class PausableClock implements Clock {
  readonly #base: Clock;
  /** Timers that became due during the pause; undefined while the clock runs. */
  #missed: Set<() => void> | undefined;

  constructor(base: Clock) {
    this.#base = base;
  }

  nowMs(): number {
    return this.#base.nowMs();
  }

  monotonicMs(): number {
    return this.#base.monotonicMs();
  }

  after(delayMs: number, fn: () => void): Timer {
    return this.#start(delayMs, fn, (run) => this.#base.after(delayMs, run));
  }

  every(periodMs: number, fn: () => void): Timer {
    return this.#start(periodMs, fn, (run) => this.#base.every(periodMs, run));
  }

  pause(): void {
    this.#missed ??= new Set();
  }

  resume(): void {
    const missed = this.#missed ?? [];
    this.#missed = undefined;
    for (const fn of missed) fn();
  }

  #start(delayMs: number, fn: () => void, start: (run: () => void) => Timer): Timer {
    let isCancelled = false;
    let dueMs = this.monotonicMs() + delayMs;
    const due = (): void => {
      if (isCancelled) return;
      if (this.#missed === undefined) fn();
      else this.#missed.add(due);
    };
    const timer = start(() => {
      const nowMs = this.monotonicMs();
      const isLate = nowMs - dueMs > stallMs;
      dueMs = nowMs + delayMs;
      if (isLate) afterTurns(stallTurns, due);
      else due();
    });
    return {
      cancel: () => {
        isCancelled = true;
        timer.cancel();
        this.#missed?.delete(due);
      },
    };
  }
}

function afterTurns(turns: number, fn: () => void): void {
  if (turns === 0) fn();
  else nextTurn(() => afterTurns(turns - 1, fn));
}
