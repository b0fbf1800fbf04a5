/**
 * Gives simulated code the time, the random numbers and the network of its world in place of those of the system. That
 * covers the functions of Node.js too, which tests and client libraries call. Code that is not simulated gets the real ones.
 */
import childProcess from 'node:child_process';
import dns from 'node:dns/promises';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import net from 'node:net';
import os from 'node:os';
import { performance } from 'node:perf_hooks';
import timers from 'node:timers/promises';
import v8 from 'node:v8';
import { systemClock, type Timer } from '../../../src/core/clock.ts';
import { systemNetwork } from '../../../src/core/network.ts';
import { thisSystem } from '../../../src/core/platform/system.ts';
import { type Random, systemRandom } from '../../../src/core/random.ts';
import { systemTimers } from '../../../src/core/real-time.ts';
import { callbackIn, endpointIn, type SimNetwork } from './network.ts';
import type { Scheduler } from './scheduler.ts';
import { spawnWriter } from './writer.ts';

export interface System {
  readonly scheduler: Scheduler;
  readonly network: SimNetwork;
  readonly random: Random;
  /** The time of the next call to the disk. */
  diskMs(path?: unknown): number;
  /** The size of each file at its last fsync, by inode. */
  readonly syncedBytes: Map<number, number>;
  /** True for a simulated process that has not ended. */
  isRunning(pid: number): boolean;
}

type Call = (...args: never[]) => unknown;
/** Replaces functions of an object. Each gets the real one as `this`. */
type Replace = (holder: object, simulated: Record<string, Call>) => void;

const startMs = Date.UTC(2026, 0, 1);
/** A turn of the event loop. */
const turnMs = 0.005;

/** Returns what undoes it. */
export function replaceSystem(system: System): () => void {
  const undo: (() => unknown)[] = [];
  const replace: Replace = (holder, simulated) => {
    for (const [name, call] of Object.entries(simulated)) {
      const real = Reflect.get(holder, name);
      function either(this: unknown, ...args: never[]): unknown {
        return system.scheduler.owner === undefined ? real.apply(this, args) : call.apply(real, args);
      }
      Reflect.set(holder, name, Object.assign(either, real));
      undo.push(() => Reflect.set(holder, name, real));
    }
  };
  replaceTime(system, replace);
  replaceRandom(system, replace);
  replaceNetwork(system, replace);
  replaceDisk(system, replace);
  replaceProcessTable(system, replace);
  undo.push(replaceFigures(replace));
  syncBuiltinESMExports();
  return () => {
    for (const restore of undo) restore();
    syncBuiltinESMExports();
  };
}

function replaceTime({ scheduler }: System, replace: Replace): void {
  const baseMs = () => startMs + (scheduler.owner?.clockStepMs ?? 0);
  const nowMs = () => baseMs() + Math.floor(scheduler.read());
  const monotonicMs = () => scheduler.read();
  // Node.js waits for at least a millisecond.
  const after = (delayMs: number, fn: () => void) => scheduler.after(Math.max(1, delayMs || 0), fn);
  const every = (periodMs: number, fn: () => void) => scheduler.every(Math.max(1, periodMs || 0), fn);
  const nextTurn = (fn: () => void) => scheduler.after(turnMs, fn);
  replace(systemClock, { nowMs, monotonicMs, after, every });
  replace(systemTimers, { nextTurn });

  const handleOf = ({ cancel }: Timer) => ({ cancel, ref: self, unref: self });
  const bound = (timer: Timer) => handleOf({ cancel: () => timer.cancel() });
  function clear(this: (handle: unknown) => void, handle?: Partial<Timer>): void {
    if (handle?.cancel === undefined) this(handle);
    else handle.cancel();
  }
  type Callback = (...args: unknown[]) => void;
  replace(globalThis, {
    setTimeout: (fn: Callback, ms: number, ...args: unknown[]) => bound(after(ms, () => fn(...args))),
    setInterval: (fn: Callback, ms: number, ...args: unknown[]) => bound(every(ms, () => fn(...args))),
    setImmediate: (fn: Callback, ...args: unknown[]) => bound(nextTurn(() => fn(...args))),
    ...{ clearTimeout: clear, clearInterval: clear, clearImmediate: clear },
  });
  replace(timers, {
    setTimeout: (ms: number, value: unknown) => new Promise((resolve) => after(ms, () => resolve(value))),
    setImmediate: (value: unknown) => new Promise((resolve) => nextTurn(() => resolve(value))),
  });
  // These cost no time: libraries read them only at their first use in a process.
  replace(Date, { now: () => baseMs() + Math.floor(scheduler.timeMs) });
  replace(performance, { now: () => scheduler.timeMs });
}

function self<T>(this: T): T {
  return this;
}

/** INFO reports these. */
function replaceFigures(replace: Replace): () => void {
  const heap = { used_heap_size: 0, total_heap_size: 0, external_memory: 0, heap_size_limit: 2 ** 32 };
  replace(v8, { getHeapStatistics: () => heap });
  replace(os, { totalmem: () => 2 ** 34, release: () => '6.1', hostname: () => 'simulated' });
  replace(performance, { eventLoopUtilization: () => ({ active: 0, idle: 0, utilization: 0 }) });
  Object.defineProperty(performance, 'nodeTiming', {
    value: { uvMetricsInfo: { loopCount: 0 } },
    configurable: true,
  });
  return () => Reflect.deleteProperty(performance, 'nodeTiming');
}

function replaceRandom({ random }: System, replace: Replace): void {
  replace(systemRandom, { below: random.below, hex: random.hex });
  replace(Math, { random: () => random.below(2 ** 32) / 2 ** 32 });
}

function replaceNetwork({ scheduler, network }: System, replace: Replace): void {
  const connect = (...args: unknown[]) => network.connect(endpointIn(args), callbackIn(args));
  const createServer = (...args: unknown[]) => network.createServer(callbackIn(args));
  replace(systemNetwork, { connect, createServer });
  replace(net, { connect, createConnection: connect, createServer });
  replace(dns, { lookup: outside(scheduler, () => turnMs) });
  replace(net.Socket.prototype, { connect: refuse('open a real connection, such as one with TLS') });
  replace(childProcess, { spawn: spawnWriter });
}

/** trib looks here whether the process of a plan or a lock still runs. */
function replaceProcessTable({ isRunning }: System, replace: Replace): void {
  function readFileSync(this: (...args: unknown[]) => unknown, path: unknown, options: unknown): unknown {
    const pid = Number(/^\/proc\/(\d+)\/stat$/.exec(String(path))?.[1]);
    return isRunning(pid) ? `${pid} (trib) R${' 0'.repeat(20)}` : this(path, options);
  }
  replace(fs, { readFileSync });
}

function refuse(what: string): Call {
  return () => {
    throw new Error(`Simulated code cannot ${what}.`);
  };
}

/** Files are real. Calls that would run beside each other run one at a time, in the order of the seed. */
function replaceDisk({ scheduler, diskMs, syncedBytes }: System, replace: Replace): void {
  const promised = outside(scheduler, diskMs);
  function withCallback(this: (...args: unknown[]) => void, ...args: unknown[]): void {
    const done = args.pop() as (...results: unknown[]) => void;
    const work = () =>
      new Promise<unknown[]>((resolve) => this(...args, (...all: unknown[]) => resolve(all)));
    void scheduler.outside(diskMs(args[0]), work).then((results) => done(...results));
  }
  const all = (names: string, call: Call) => Object.fromEntries(names.split(' ').map((name) => [name, call]));
  replace(fs, all('open read write close fstat stat readFile readdir', withCallback));
  replace(fs.promises, all('access mkdir mkdtemp readFile readdir rename rm rmdir stat writeFile', promised));
  async function open(this: Call, ...args: never[]): Promise<object> {
    const file = (await promised.apply(this, args)) as fs.promises.FileHandle;
    for (const name of 'read write writev writeFile appendFile stat truncate close'.split(' '))
      Reflect.set(file, name, promised.bind(Reflect.get(file, name).bind(file)));
    return Object.assign(file, { sync: pause, datasync: pause });
  }
  // Nothing has to reach the real disk. A simulated power failure keeps what was synced.
  const noteSync = (file: number): void => {
    const { ino, size } = fs.fstatSync(file);
    syncedBytes.set(ino, size);
  };
  const pause = () => new Promise<void>((resolve) => scheduler.after(diskMs(), resolve));
  const sync = (file: number, done: (error: null) => void): void => {
    noteSync(file);
    scheduler.after(diskMs(), () => done(null));
  };
  replace(fs.promises, { open });
  function homedir(this: () => string): string {
    return process.env['HOME'] || this();
  }
  replace(os, { homedir });
  replace(fs, { ...all('fsync fdatasync', sync), ...all('fsyncSync fdatasyncSync', noteSync) });
  replace(thisSystem, { fsync: () => {} });
  // vitest.config.ts passes each import() of src/ through this.
  replace(Object.assign(globalThis, { loadModule: (load: () => unknown) => load() }), {
    loadModule: (load: () => Promise<unknown>) => scheduler.outside(0, load),
  });
}

function outside(scheduler: Scheduler, delayMs: (first: unknown) => number) {
  return function (this: Call, ...args: never[]): Promise<unknown> {
    return scheduler.outside(delayMs(args[0]), async () => this(...args));
  };
}
