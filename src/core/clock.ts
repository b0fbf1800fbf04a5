/**
 * Provides the time and timers through the Clock interface, so that the same code runs in real time and in
 * simulations. Only files that serve the terminal (test/house/folders.ts) may also call Date.now and
 * setTimeout.
 */
import { monotonicMs, nowMs, systemTimers, type Timer } from './real-time.ts';

export type { Timer };

export interface Clock {
  /** Unix time in milliseconds, like Redis's mstime(). Jumps when the system clock is set. */
  nowMs(): number;
  /** Milliseconds since an arbitrary start, with fractions. Never decreases. */
  monotonicMs(): number;
  /** Calls `fn` once after `delayMs`. */
  after(delayMs: number, fn: () => void): Timer;
  /** Calls `fn` every `periodMs` until cancelled. */
  every(periodMs: number, fn: () => void): Timer;
}

const { after, every } = systemTimers;

export const systemClock: Clock = { nowMs, monotonicMs, after, every };

/** Longest setTimeout delay; afterLong re-arms for longer ones. */
export const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** Like Clock.after, for delays of any length. */
export function afterLong(clock: Clock, delayMs: number, fn: () => void): Timer {
  if (delayMs <= LONGEST_TIMER_MS) return clock.after(delayMs, fn);
  let timer = clock.after(LONGEST_TIMER_MS, () => {
    timer = afterLong(clock, delayMs - LONGEST_TIMER_MS, fn);
  });
  return { cancel: () => timer.cancel() };
}

/** Resolves after `delayMs` on `clock`. To wait for a condition, use `poll`. */
export function delay(clock: Clock, delayMs: number): Promise<void> {
  return new Promise((resolve) => {
    clock.after(delayMs, resolve);
  });
}

/** Waits for an answer; undefined after `limitMs`. */
export function within<T>(clock: Clock, limitMs: number, answer: Promise<T>): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const timer = clock.after(limitMs, () => resolve(undefined));
    answer.then(resolve, reject).finally(() => timer.cancel());
  });
}
