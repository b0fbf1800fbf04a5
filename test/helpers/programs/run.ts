/** Runs the built trib and redis-cli, and captures their output and exit code. */

import { expect } from 'vitest';
import { currentWorld } from '../../sim/world/world.ts';
import { until } from '../servers/servers.ts';
import { startProgram, startTrib, tribScript } from './running-program.ts';

export interface Ran {
  /** Exit code, or null if the process was killed by a signal. */
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface RunOptions {
  readonly input?: string | Buffer;
  readonly env?: Readonly<Record<string, string>>;
  readonly timeoutMs?: number;
  readonly cwd?: string;
}

export { tribScript };

const timeoutMs = 60_000;

/** Runs `trib ...args` through pipes; in a simulation, as a process of that. */
export function trib(args: readonly string[], options: RunOptions = {}): Promise<Ran> {
  return startTrib(args, { timeoutMs, ...options }).ended;
}

/** Runs `trib ...words`, and returns its output. Throws unless it succeeds without a word on standard error. */
export async function expectDone(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await trib(words, { timeoutMs: 120_000 });
  if (code === 0 && stderr === '') return stdout;
  throw new Error(`trib ${words.join(' ')} exited with ${code}:\n${stdout.slice(-2000)}${stderr}`);
}

/** Expects that a program succeeds without a word on standard error. */
export async function cleanly(running: Promise<Ran>): Promise<Ran> {
  const ran = await running;
  expect([ran.code, ran.stderr], ran.stdout.slice(-2000)).toEqual([0, '']);
  return ran;
}

/** Matches a text that contains `part`. */
function containing(part: string | RegExp): unknown {
  return typeof part === 'string' ? expect.stringContaining(part) : expect.stringMatching(part);
}

/** Expects that a program has exited with `code`, and that its standard error contains `reason`. */
export function expectFailure(ran: Omit<Ran, 'stdout'>, code: number, reason: string | RegExp): void {
  expect([ran.code, ran.stderr]).toEqual([code, containing(reason)]);
}

/** Expects that a program has exited with `code`, and that its standard output contains `text`. */
export function expectOutput(ran: Omit<Ran, 'stderr'>, code: number, text: string | RegExp): void {
  expect([ran.code, ran.stdout]).toEqual([code, containing(text)]);
}

/** Runs `trib ...args` and sends it a signal as soon as `when` returns true for its output. */
export async function signalled(
  args: readonly string[],
  signal: NodeJS.Signals,
  when: (stdout: string) => boolean | Promise<boolean>,
  options: RunOptions = {},
): Promise<Ran> {
  const running = startTrib(args, options);
  const isDue = async (): Promise<boolean> => running.hasEnded || (await when(running.stdout));
  // Simulated work takes no time, so it would be over before the first look at it.
  const world = currentWorld();
  const slowing = world?.scheduler.every(5, () => {
    for (const socket of world.network.sockets)
      if (socket.owner.process.pid === running.pid) socket.holdUntil(world.scheduler.timeMs + 10);
  });
  try {
    await until(isDue, 'the condition for the signal');
  } finally {
    running.signal(signal);
    slowing?.cancel();
  }
  return running.ended;
}

/** Extracts the arguments of the command that trib prints to continue an interrupted operation. */
export function wordsToContinue({ stderr }: Ran): string[] {
  return (/^ {2}trib (.*)$/m.exec(stderr)?.[1] ?? '').split(' ');
}

export function redisCli(args: readonly string[], options: RunOptions = {}): Promise<Ran> {
  return run('redis-cli', args, options);
}

export function run(program: string, args: readonly string[], options: RunOptions = {}): Promise<Ran> {
  return startProgram(program, args, { timeoutMs, ...options }).ended;
}

/** Runs a program and returns what it printed. Throws if it fails. */
export async function outputOf(
  program: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<string> {
  const { code, stdout, stderr } = await run(program, args, options);
  if (code !== 0) throw new Error(`${program} ${args.join(' ')} exited with ${code}:\n${stdout}${stderr}`);
  return stdout + stderr;
}
