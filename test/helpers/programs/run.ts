/** Runs the built trib and redis-cli, and captures their output and exit code. */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { startTrib } from '../../sim/world/trib.ts';
import { currentWorld } from '../../sim/world/world.ts';
import { until } from '../servers/servers.ts';

export interface Ran {
  /** Exit code, or null if the process was killed by a signal. */
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface RunOptions {
  readonly input?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly timeoutMs?: number;
  readonly cwd?: string;
}

export const tribScript = join(import.meta.dirname, '../../../bin/run.js');

/** Runs `trib ...args` through pipes; in a simulation, as a process of that. */
export function trib(args: readonly string[], options: RunOptions = {}): Promise<Ran> {
  const world = currentWorld();
  if (world !== undefined) return startTrib(world, args, options).exited;
  return run(process.execPath, [tribScript, ...args], options);
}

/** Runs `trib ...args` and sends it a signal as soon as `when` returns true for its output. */
export async function signalled(
  args: readonly string[],
  signal: NodeJS.Signals,
  when: (stdout: string) => boolean | Promise<boolean>,
): Promise<Ran> {
  const child = spawn(process.execPath, [tribScript, ...args], { stdio: ['ignore', 'pipe', 'pipe'] });
  let [stdout, stderr] = ['', ''];
  child.stdout.on('data', (chunk) => {
    stdout += chunk;
  });
  child.stderr.on('data', (chunk) => {
    stderr += chunk;
  });
  const ended = new Promise<number | null>((resolve) => child.once('close', resolve));
  try {
    await until(async () => child.exitCode !== null || (await when(stdout)), 'the condition for the signal');
  } finally {
    child.kill(signal);
  }
  return { code: await ended, stdout, stderr };
}

/** Extracts the arguments of the command that trib prints to continue an interrupted operation. */
export function wordsToContinue({ stderr }: Ran): string[] {
  return (/^ {2}trib (.*)$/m.exec(stderr)?.[1] ?? '').split(' ');
}

export function redisCli(args: readonly string[], options: RunOptions = {}): Promise<Ran> {
  return run('redis-cli', args, options);
}

export function run(program: string, args: readonly string[], options: RunOptions = {}): Promise<Ran> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, {
      cwd: options.cwd,
      env: { ...process.env, ...options.env },
      stdio: 'pipe',
      timeout: options.timeoutMs ?? 60_000,
    });
    let [stdout, stderr] = ['', ''];
    child.stdout.on('data', (chunk) => {
      stdout += chunk;
    });
    child.stderr.on('data', (chunk) => {
      stderr += chunk;
    });
    child.stdin.on('error', () => {});
    child.once('error', reject);
    child.once('close', (code) => resolve({ code, stdout, stderr }));
    child.stdin.end(options.input ?? '');
  });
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
