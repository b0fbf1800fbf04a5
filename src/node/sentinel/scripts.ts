/**
 * Runs the notification and reconfiguration scripts of a Sentinel: in order, 16 at a time, with retries and a time limit.
 * Source: Redis 7.0 sentinel.c sentinelScheduleScriptExecution, sentinelRunPendingScripts,
 * sentinelCollectTerminatedScripts, sentinelKillTimedoutScripts.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { constants } from 'node:os';
import { resolve } from 'node:path';
import type { Clock } from '../../core/clock.ts';
import type { LogLevel } from '../config/log.ts';

const MAX_QUEUED = 256;
const MAX_RUNNING = 16;
const MAX_TRIES = 10;
/** Exit code of a script that wants to be run again. */
const RETRY = 1;
/** Exit code of a process whose program could not be started. */
const NOT_STARTED = 2;

export interface ScriptJob {
  /** The path, then the arguments. */
  readonly argv: readonly string[];
  tries: number;
  process: ChildProcess | undefined;
  /** Unix ms: the start, while it runs; otherwise the earliest start, 0 for any time. */
  startMs: number;
  isTimedOut: boolean;
}

export interface ScriptsOptions {
  readonly clock: Clock;
  /** Working directory of the scripts. */
  folder(): string;
  maxRuntimeMs(): number;
  retryDelayMs(): number;
  /** Reports an event to the log and, above debug, to clients. */
  event(level: LogLevel, type: string, message: string): void;
}

export class ScriptQueue {
  readonly #options: ScriptsOptions;
  #jobs: ScriptJob[] = [];

  constructor(options: ScriptsOptions) {
    this.#options = options;
  }

  /** In the order in which they were added. */
  get jobs(): readonly ScriptJob[] {
    return this.#jobs;
  }

  get runningCount(): number {
    return this.#jobs.filter((job) => job.process !== undefined).length;
  }

  /** If the queue is full, the oldest job that is not running is dropped. */
  add(path: string, args: readonly string[]): void {
    this.#jobs.push({ argv: [path, ...args], tries: 0, process: undefined, startMs: 0, isTimedOut: false });
    if (this.#jobs.length <= MAX_QUEUED) return;
    const oldest = this.#jobs.findIndex((job) => job.process === undefined);
    this.#jobs.splice(oldest, 1);
  }

  /**
   * Starts a job that is due, and ends those that run too long. Call several times per second. One start per call:
   * each blocks this process until the system has loaded the program, and a Sentinel must not miss its ticks.
   */
  tick(): void {
    const nowMs = this.#options.clock.nowMs();
    for (const job of this.#jobs) if (job.process !== undefined) this.#endIfTimedOut(job, nowMs);
    if (this.runningCount >= MAX_RUNNING) return;
    const due = this.#jobs.find((job) => job.process === undefined && job.startMs <= nowMs);
    if (due !== undefined) this.#start(due, nowMs);
  }

  /** Leaves running scripts alone, as Redis does when it exits. */
  close(): void {
    for (const job of this.#jobs) job.process?.removeAllListeners().unref();
    this.#jobs = [];
  }

  #start(job: ScriptJob, nowMs: number): void {
    const [path = '', ...args] = job.argv.map((arg) => Buffer.from(arg, 'latin1').toString('utf8'));
    job.tries++;
    job.startMs = nowMs;
    job.isTimedOut = false;
    const cwd = this.#options.folder();
    const child = spawn(resolve(cwd, path), args, {
      argv0: path,
      cwd,
      windowsHide: true,
      stdio: ['ignore', 'inherit', 'inherit'],
    });
    job.process = child;
    if (child.pid !== undefined) this.#options.event('debug', '+script-child', String(child.pid));
    child.once('error', () => {
      if (child.pid === undefined) this.#ended(job, NOT_STARTED, 0);
    });
    child.once('exit', (code, signal) =>
      this.#ended(job, code ?? 0, signal === null ? 0 : constants.signals[signal]),
    );
  }

  #endIfTimedOut(job: ScriptJob, nowMs: number): void {
    if (job.isTimedOut || nowMs - job.startMs <= this.#options.maxRuntimeMs()) return;
    job.isTimedOut = true;
    this.#options.event('warning', '-script-timeout', `${job.argv[0]} ${job.process?.pid}`);
    job.process?.kill('SIGKILL');
  }

  #ended(job: ScriptJob, exitCode: number, signal: number): void {
    const { clock, event, retryDelayMs } = this.#options;
    event('debug', '-script-child', `${job.process?.pid ?? 0} ${exitCode} ${signal}`);
    job.process = undefined;
    if ((signal !== 0 || exitCode === RETRY) && job.tries < MAX_TRIES) {
      job.startMs = clock.nowMs() + retryDelayMs() * 2 ** (job.tries - 1);
      return;
    }
    if (signal !== 0 || exitCode !== 0)
      event('warning', '-script-error', `${job.argv[0]} ${signal} ${exitCode}`);
    this.#jobs = this.#jobs.filter((other) => other !== job);
  }
}
