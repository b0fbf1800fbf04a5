/** Plays an application with valkey-benchmark, and measures what it keeps while a job runs on its server. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { run } from '../test/helpers/programs/run.ts';
import { type RunningProgram, startProgram } from '../test/helpers/programs/running-program.ts';
import { programOf } from '../test/helpers/servers/engines.ts';
import { until } from '../test/helpers/servers/servers.ts';
import { median } from './measure.ts';

/** Unlike redis-benchmark, it can limit its time and its rate. */
const benchmark = join(dirname(programOf('valkey-9')), 'valkey-benchmark');

/** Ten connections that send GET. */
export interface Application {
  readonly port: number;
  /** A key that stays on that server. */
  readonly key: string;
  /** More arguments of valkey-benchmark. */
  readonly words?: readonly string[];
  /** Default: 2. */
  readonly seconds?: number;
}

export interface Served {
  readonly requestsPerSecond: number;
  readonly p99Ms: number;
}

function wordsOf({ port, key, words = [], seconds = 2 }: Application): string[] {
  return ['-p', String(port), '-c', '10', '--duration', String(seconds), ...words, '--csv', 'GET', key];
}

export async function serve(application: Application): Promise<Served> {
  if (!existsSync(benchmark))
    throw new Error(
      `${benchmark} is missing. Delete the folder valkey-9, and run scripts/install-servers.sh.`,
    );
  const { code, stdout, stderr } = await run(benchmark, wordsOf(application));
  if (code !== 0) throw new Error(stderr);
  const [names = [], values = []] = stdout
    .trim()
    .split('\n')
    .slice(-2)
    .map((line) => line.replaceAll('"', '').split(','));
  const field = (name: string): number => Number(values[names.indexOf(name)]);
  return { requestsPerSecond: field('rps'), p99Ms: field('p99_latency_ms') };
}

export interface Beside extends Served {
  readonly keysPerSecond: number;
}

/**
 * Measures from the first keys of the job, which `done` counts. `start` is called while the application is running
 * already. The caller ends the job.
 */
export async function serveBeside(
  application: Application,
  start: () => RunningProgram,
  done: (job: RunningProgram) => Promise<number>,
): Promise<Beside & { readonly job: RunningProgram }> {
  const early = startProgram(benchmark, wordsOf({ ...application, seconds: 600 }));
  const job = start();
  try {
    const first = await done(job);
    await until(async () => job.hasEnded || (await done(job)) > first, 'the first keys of the job', 120_000);
  } finally {
    early.signal('SIGKILL');
  }
  const [before, startMs] = [await done(job), performance.now()];
  const served = await serve(application);
  const keysPerSecond = ((await done(job)) - before) / ((performance.now() - startMs) / 1000);
  if (job.hasEnded) throw new Error(`The job ended during the measurement: ${job.stderr}`);
  return { ...served, keysPerSecond, job };
}

export function medianOf(runs: readonly Beside[]): Beside {
  return {
    requestsPerSecond: median(runs.map((each) => each.requestsPerSecond)),
    p99Ms: median(runs.map((each) => each.p99Ms)),
    keysPerSecond: median(runs.map((each) => each.keysPerSecond)),
  };
}

/** "62 %, 1.7 ms, 11k/s": the share of its requests that the application keeps, its p99, and the keys of the job. */
export function besideText({ requestsPerSecond, p99Ms, keysPerSecond }: Beside, alone: Served): string {
  const share = Math.round((100 * requestsPerSecond) / alone.requestsPerSecond);
  return `${share} %, ${p99Ms.toFixed(1)} ms, ${Math.round(keysPerSecond / 1000)}k/s`;
}

export function aloneText({ requestsPerSecond, p99Ms }: Served): string {
  return `alone ${Math.round(requestsPerSecond / 1000)}k requests/s, p99 ${p99Ms.toFixed(1)} ms`;
}

/** Sends `command` 5,000 times a second. The result ends that, and returns the 99th percentile of the waits in ms. */
export function startSteadyLoad(port: number, command: string): Promise<() => Promise<number>> {
  return startLoad('bench/steady-load.mjs', port, command);
}

/** The same for reads of the even ones among "key:0" and the following `keys`, in all slots. */
export function startMixedLoad(port: number, keys: number): Promise<() => Promise<number>> {
  return startLoad('bench/mixed-load.mjs', port, keys);
}

async function startLoad(...words: (string | number)[]): Promise<() => Promise<number>> {
  const child = spawn(process.execPath, words.map(String), { stdio: ['pipe', 'pipe', 'inherit'] });
  await once(child.stdout, 'data');
  return async () => {
    child.stdin.end();
    return Number(String((await once(child.stdout, 'data'))[0]));
  };
}
