/** A program that runs beside the test: what it has printed so far, signals to it, and its end. */
import { type ChildProcess, spawn } from 'node:child_process';
import { type Ran, type RunOptions, tribScript } from './run.ts';

export interface RunningProgram {
  readonly pid: number;
  readonly stdout: string;
  readonly stderr: string;
  readonly hasEnded: boolean;
  readonly ended: Promise<Ran>;
  signal(name: NodeJS.Signals): void;
}

/** `trib ...args`, through pipes. */
export function startTrib(args: readonly string[], options: RunOptions = {}): RunningProgram {
  return startProgram(process.execPath, [tribScript, ...args], options);
}

export function startProgram(
  program: string,
  args: readonly string[],
  options: RunOptions = {},
): RunningProgram {
  const env = { ...process.env, ...options.env };
  const child: ChildProcess = spawn(program, args, { env, stdio: ['ignore', 'pipe', 'pipe'] });
  let [stdout, stderr] = ['', ''];
  child.stdout?.on('data', (chunk) => {
    stdout += chunk;
  });
  child.stderr?.on('data', (chunk) => {
    stderr += chunk;
  });
  const ended = new Promise<Ran>((resolve) => {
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
