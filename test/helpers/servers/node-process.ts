/** Starts the built trib-node as a separate process and captures its output. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { until } from './servers.ts';

const script = join(import.meta.dirname, '../../../bin/trib-node.js');

export interface NodeProcess {
  readonly child: ChildProcess;
  stdout: string;
  stderr: string;
  /** 128 if it was killed by a signal; undefined while it is running. */
  exitCode: number | undefined;
  readonly ended: Promise<number>;
}

/** `argv` are command-line arguments. The caller must stop the process. */
export function runNode(argv: readonly string[], stdin = '', nodeFlags: readonly string[] = []): NodeProcess {
  const child = spawn(process.execPath, [...nodeFlags, script, ...argv], { stdio: 'pipe' });
  child.stdin?.end(stdin);
  const running: NodeProcess = {
    child,
    stdout: '',
    stderr: '',
    exitCode: undefined,
    ended: new Promise((resolve) => {
      child.on('close', (code, signal) => {
        running.exitCode = code ?? (signal === null ? 0 : 128);
        resolve(running.exitCode);
      });
    }),
  };
  child.stdout?.on('data', (chunk: Buffer) => {
    running.stdout += chunk.toString('latin1');
  });
  child.stderr?.on('data', (chunk: Buffer) => {
    running.stderr += chunk.toString('latin1');
  });
  return running;
}

/** Resolves when the node accepts connections. Throws its output if it exits first. */
export function nodeReady(running: NodeProcess): Promise<void> {
  return until(() => {
    if (running.exitCode !== undefined) throw new Error(`ended: ${running.stderr}${running.stdout}`);
    return /eady to accept connections/.test(running.stdout);
  }, 'the node to be ready');
}

/** Kills a process, unless it has ended, and waits for its end. */
export async function killChild(child: ChildProcess | undefined): Promise<void> {
  if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
  const ended = once(child, 'exit');
  child.kill('SIGKILL');
  await ended;
}
