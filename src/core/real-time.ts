/**
 * The time and the timers of Node.js, whatever fake ones a test runner has installed or installs later: the nodes of
 * trib/testing share their process with tests. Other files take the time and delays from a Clock (clock.ts).
 */
import { performance } from 'node:perf_hooks';
import timers from 'node:timers';
import { scheduler } from 'node:timers/promises';
import { runInNewContext } from 'node:vm';

/** A running timer. `cancel` is idempotent. */
export interface Timer {
  cancel(): void;
}

interface Timers {
  after(delayMs: number, fn: () => void): Timer;
  every(periodMs: number, fn: () => void): Timer;
  /** Calls `fn` after the I/O of this turn of the event loop, like setImmediate. */
  nextTurn(fn: () => void): Timer;
}

const { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate, clearImmediate } = timers;

const savedTimers: Timers = {
  after(delayMs, fn) {
    // A deadline may have passed already, and Node.js would print a warning about a negative delay.
    const handle = setTimeout(fn, Math.max(0, delayMs));
    return { cancel: () => clearTimeout(handle) };
  },
  every(periodMs, fn) {
    const handle = setInterval(fn, periodMs);
    return { cancel: () => clearInterval(handle) };
  },
  nextTurn(fn) {
    const handle = setImmediate(fn);
    return { cancel: () => clearImmediate(handle) };
  },
};

/** Slower, but no test runner replaces the prototype of the scheduler. */
const schedulerTimers: Timers = {
  after(delayMs, fn) {
    const { wait }: typeof scheduler = Object.getPrototypeOf(scheduler);
    return cancellable((signal) => wait.call(scheduler, Math.max(0, delayMs), { signal }), fn);
  },
  every(periodMs, fn) {
    let timer = schedulerTimers.after(periodMs, function tick() {
      timer = schedulerTimers.after(periodMs, tick);
      fn();
    });
    return { cancel: () => timer.cancel() };
  },
  nextTurn: (fn) => cancellable(() => scheduler.yield(), fn),
};

function cancellable(wait: (signal: AbortSignal) => Promise<void>, fn: () => void): Timer {
  const controller = new AbortController();
  const ended = (): void => {
    if (!controller.signal.aborted) fn();
  };
  wait(controller.signal).then(ended, ended);
  return { cancel: () => controller.abort() };
}

/** False if fake timers were on before this file was loaded. Fakes do not have the names of the originals. */
const areSavedTimersReal = Object.entries({
  setTimeout,
  clearTimeout,
  setInterval,
  clearInterval,
  setImmediate,
  clearImmediate,
}).every(([name, fn]) => fn.name === name);

export const systemTimers = areSavedTimersReal ? savedTimers : schedulerTimers;

export function nextTurn(fn: () => void): Timer {
  return systemTimers.nextTurn(fn);
}

/** Calls `fn` when the running code has returned, like queueMicrotask. */
export function defer(fn: () => void): void {
  void Promise.resolve().then(fn);
}

/** A new context has a Date of its own. */
export const nowMs: () => number = String(Date.now).includes('now() { [native code] }')
  ? Date.now
  : runInNewContext('Date.now');

export const monotonicMs: () => number = performance.now.bind(performance);
