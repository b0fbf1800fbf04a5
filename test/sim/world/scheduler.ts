/**
 * Runs everything that happens in a simulation, one task at a time and in virtual time. The time jumps to the next task
 * when all promises that the last one has resolved are handled.
 */
import { setImmediate } from 'node:timers';
import type { Timer } from '../../../src/core/clock.ts';
import { type Task, TaskQueue } from './task-queue.ts';

/** A simulated process. What it schedules or opens belongs to it, and ends with it. */
export interface Owner {
  /** The global `process` while it runs. */
  readonly process: NodeJS.Process;
  isDead: boolean;
  /** It runs nothing before this time. */
  suspendedUntilMs?: number;
  /** How far its time of day is ahead. */
  clockStepMs?: number;
  crash(error: unknown): void;
}

/** Node.js handles promises between two immediates, so a turn of its event loop can hold many tasks. */
const tasksPerTurn = 200;
/** Without a cost, a loop that works until its time slice ends would never end. */
const readingMs = 0.001;
const realProcess = process;

export class Scheduler {
  /** Since the start. */
  timeMs = 0;
  /** Undefined while the code that runs is not simulated, such as the test runner. */
  owner: Owner | undefined;
  readonly #queue = new TaskQueue<Owner>();
  #users = 0;
  #isDriving = false;
  #isOutside = false;
  #leftInTurn = 0;

  /** The time, for simulated code. */
  read(): number {
    this.timeMs += readingMs;
    return this.timeMs;
  }

  at(atMs: number, run: () => void, owner = this.owner): Timer {
    if (owner === undefined) throw new Error('Only simulated code can use the time of a simulation.');
    return this.#queue.add(atMs, owner, run);
  }

  after(delayMs: number, run: () => void, owner = this.owner): Timer {
    return this.at(this.timeMs + delayMs, run, owner);
  }

  every(periodMs: number, run: () => void): Timer {
    const tick = (): void => {
      timer = this.after(periodMs, tick);
      run();
    };
    let timer = this.after(periodMs, tick);
    return { cancel: () => timer.cancel() };
  }

  /** Does real work, such as reading a file, after `delayMs`. Meanwhile nothing else happens and no time passes. */
  outside<Result>(delayMs: number, work: () => Promise<Result>): Promise<Result> {
    const { owner } = this;
    return new Promise((resolve, reject) => {
      const goOn = (settle: () => void): void => {
        this.at(Number.NEGATIVE_INFINITY, settle, owner);
        this.#isOutside = false;
        this.#drive();
      };
      this.at(delayMs === 0 ? Number.NEGATIVE_INFINITY : this.timeMs + delayMs, () => {
        this.#isOutside = true;
        this.#enter(undefined);
        (async () => work())().then(
          (result) => goOn(() => resolve(result)),
          (error) => goOn(() => reject(error)),
        );
      });
    });
  }

  /** Lets the time pass until the returned function is called. */
  start(): () => void {
    this.#users++;
    this.#drive();
    return () => {
      this.#users--;
      this.#enter(undefined);
    };
  }

  #drive(): void {
    if (this.#isDriving || this.#isOutside || this.#users === 0) return;
    this.#isDriving = true;
    this.#leftInTurn = tasksPerTurn;
    for (let index = 0; index <= tasksPerTurn; index++) setImmediate(this.#step);
  }

  readonly #step = (): void => {
    const isLast = this.#leftInTurn-- === 0;
    const task = isLast || this.#isOutside || this.#users === 0 ? undefined : this.#next();
    this.#enter(task?.owner);
    if (isLast) {
      this.#isDriving = false;
      this.#drive();
    }
    if (task === undefined) return;
    this.timeMs = Math.max(this.timeMs, task.atMs);
    try {
      task.run?.();
    } catch (error) {
      task.owner.crash(error);
    }
  };

  #next(): Task<Owner> | undefined {
    for (;;) {
      const task = this.#queue.take();
      if (task?.run === undefined) return undefined;
      const { isDead, suspendedUntilMs = 0 } = task.owner;
      if (isDead) continue;
      if (Math.max(this.timeMs, task.atMs) >= suspendedUntilMs) return task;
      this.#queue.add(suspendedUntilMs, task.owner, () => task.run?.());
    }
  }

  #enter(owner: Owner | undefined): void {
    if (owner === this.owner) return;
    this.owner = owner;
    globalThis.process = owner?.process ?? realProcess;
  }
}
