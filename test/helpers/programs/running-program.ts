/** A program that runs beside the test: what it has printed so far, signals to it, and its end. */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { startTrib as startSimulated } from '../../sim/world/trib.ts';
import { currentWorld } from '../../sim/world/world.ts';
import { withParsedAdvice } from './advised-commands.ts';
import type { Ran, RunOptions } from './run.ts';

export const tribScript = join(import.meta.dirname, '../../../bin/run.js');

export interface RunningProgram {
  readonly pid: number;
  readonly stdout: string;
  readonly stderr: string;
  readonly hasEnded: boolean;
  readonly ended: Promise<Ran>;
  signal(name: NodeJS.Signals): void;
}

/** `trib ...args`, through pipes; in a simulation, as a process of that. */
export function startTrib(args: readonly string[], options: RunOptions = {}): RunningProgram {
  const world = currentWorld();
  if (world === undefined) {
    const program = startProgram(process.execPath, [tribScript, ...args], options);
    return Object.assign(program, { ended: program.ended.then((ran) => withParsedAdvice(args, ran)) });
  }
  const { owner, exited, kill } = startSimulated(world, args, {
    ...options,
    input: options.input?.toString(),
  });
  return {
    pid: owner.process.pid,
    get stdout() {
      return owner.stdout;
    },
    get stderr() {
      return owner.stderr;
    },
    get hasEnded() {
      return owner.isDead;
    },
    ended: exited,
    signal: kill,
  };
}

export function startProgram(
  program: string,
  args: readonly string[],
  options: RunOptions = {},
): RunningProgram {
  const env = { ...process.env, ...options.env };
  const child = spawn(program, args, { cwd: options.cwd, env, stdio: 'pipe', timeout: options.timeoutMs });
  child.stdin.on('error', () => {}).end(options.input ?? '');
  let [stdout, stderr] = ['', ''];
  child.stdout.on('data', (chunk) => {
    stdout += chunk;
  });
  child.stderr.on('data', (chunk) => {
    stderr += chunk;
  });
  const ended = new Promise<Ran>((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (code) => resolve({ code, stdout, stderr }));
  });
  return {
    pid: child.pid ?? 0,
    get stdout() {
      return stdout;
    },
    get stderr() {
      return stderr;
    },
    get hasEnded() {
      return child.exitCode !== null || child.signalCode !== null;
    },
    ended,
    signal: (name) => void child.kill(name),
  };
}
