/**
 * Starts and stops the processes of a local cluster. Identifies them by pid and start time, because they outlive this
 * program and systems reuse pids.
 */

import { spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ifFailed, ReplyError } from '../client/command.ts';
import { Connection } from '../client/connection.ts';
import type { TlsSettings } from '../client/tls.ts';
import type { Clock } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';
import { unlessSystemError } from '../core/expected-errors.ts';
import { startIdOf, stillRuns } from '../core/platform.ts';
import { type Attempt, poll } from '../core/poll.ts';
import type { Credentials } from '../protocol/text/addresses.ts';
import { infoNumber, parseInfo } from '../protocol/text/info.ts';
import { childEnvironment } from './child-environment.ts';

export interface NodeProcess {
  readonly pid: number;
  /** The start time, see core/platform.ts. */
  readonly startId: string;
}

export interface StartedNode extends NodeProcess {
  /** Returns how the process ended: "exit 1", "SIGKILL". Undefined while it is running. */
  readonly ended: () => string | undefined;
  /** Allows this program to exit before the node. */
  readonly release: () => void;
}

export const LOG_FILE = 'node.log';

export interface NodeAccess {
  readonly credentials?: Credentials | undefined;
  /** Undefined: connect without TLS. */
  readonly tls?: TlsSettings | undefined;
}

/** A process that does not run the node before `run` is called. */
export interface WaitingNode extends StartedNode {
  /** If this program ends without calling it, the node never runs. */
  readonly run: () => void;
}

/** Waits for a line on its standard input, and then becomes the program in its arguments. */
const onceAllowed = ['/bin/sh', '-c', 'read -r line && exec "$@"', 'sh'];

/**
 * Prepares a node in its folder and in its own process group, so that the caller can save the process before the node
 * runs. The output of the node goes to the log file there. `text` is for its standard input: secrets belong there,
 * because other users can see the arguments.
 */
export function prepareNodeProcess(command: readonly string[], dir: string, text?: string): WaitingNode {
  // Windows has no such shell: the node runs at once.
  const waits = process.platform !== 'win32';
  const [program = '', ...args] = waits ? [...onceAllowed, ...command] : command;
  const log = openSync(join(dir, LOG_FILE), 'a', 0o600);
  let ended: string | undefined;
  try {
    const child = spawn(program, args, {
      cwd: dir,
      detached: true,
      env: childEnvironment(process.env),
      stdio: ['pipe', log, log],
    });
    child.once('error', (error) => {
      ended = error.message;
    });
    child.once('exit', (code, signal) => {
      ended = signal ?? `exit ${code}`;
    });
    // A node can exit before it has read everything; `ended` reports that.
    child.stdin?.on('error', () => {});
    if (child.pid === undefined) {
      throw new TribError('failed', `${program} could not be started.`, {
        hint: `Is ${program} installed and on the PATH?`,
      });
    }
    return {
      pid: child.pid,
      startId: startIdOf(child.pid) ?? '',
      ended: () => ended,
      release: () => child.unref(),
      run: () => child.stdin?.end(`${waits ? '\n' : ''}${text ?? ''}`),
    };
  } finally {
    closeSync(log);
  }
}

export function isRunning(node: NodeProcess): boolean {
  return stillRuns(node.pid, node.startId);
}

/**
 * Sends SIGTERM to all, and SIGKILL to those that are still running after `killAfterMs`. Returns when all have ended.
 */
export async function stopProcesses(
  nodes: readonly NodeProcess[],
  clock: Clock,
  killAfterMs = 5000,
): Promise<void> {
  signalAll(nodes, 'SIGTERM');
  const haveEnded = await poll(() => !nodes.some(isRunning), { clock, timeoutMs: killAfterMs, pauseMs: 10 });
  if (!haveEnded) await killProcesses(nodes, clock);
}

/** Sends SIGKILL to all, which also ends paused processes. Returns when all have ended. */
export async function killProcesses(nodes: readonly NodeProcess[], clock: Clock): Promise<void> {
  signalAll(nodes, 'SIGKILL');
  await poll(() => !nodes.some(isRunning), { clock, pauseMs: 5 });
}

export function signalAll(nodes: readonly NodeProcess[], signal: NodeJS.Signals): void {
  // A killed node cannot end the child that saves its data, which would go on writing to its folder.
  const toGroup = signal === 'SIGKILL' && process.platform !== 'win32';
  // A process can end between the check and the signal.
  for (const { pid } of nodes.filter(isRunning)) {
    if (toGroup) unlessSystemError(() => process.kill(-pid, signal));
    unlessSystemError(() => process.kill(pid, signal));
  }
}

/**
 * Resolves when the node serves clients on 127.0.0.1:`port`. Throws a TribError with the last lines of the log if the
 * process ends, or does not reply for `timeoutMs`. There is no limit for the time to load its data.
 */
export async function waitUntilReady(
  node: StartedNode,
  port: number,
  dir: string,
  clock: Clock,
  access: NodeAccess = {},
  timeoutMs = 20_000,
): Promise<void> {
  const isServing = async ({ renew }: Attempt): Promise<boolean> => {
    const end = node.ended();
    if (end !== undefined) {
      throw new TribError(
        'failed',
        `The node on port ${port} ended at its start (${end}): ${lastLogLines(dir)}`,
      );
    }
    const state = await stateOf(port, node.pid, clock, access).catch(ifFailed('silent'));
    if (state === 'loads') renew();
    return state === 'serves';
  };
  // Each attempt takes processor time from the nodes that start.
  if (!(await poll(isServing, { clock, timeoutMs, pauseMs: 20 })))
    throw new TribError('timeout', `The node on port ${port} did not answer: ${lastLogLines(dir)}`);
}

/**
 * Returns the state of the node, or "silent" if another process replies on the port. A node whose password we do not
 * know does not reveal its pid; any reply is then accepted. Throws a TribError if nothing replies.
 */
async function stateOf(
  port: number,
  pid: number,
  clock: Clock,
  { credentials, tls }: NodeAccess,
): Promise<'serves' | 'loads' | 'silent'> {
  const { username = 'default', password } = credentials ?? {};
  const auth = password === undefined ? [] : [['AUTH', username, password]];
  const connection = await Connection.open({ host: '127.0.0.1', port }, clock, {
    tls,
    connectTimeoutMs: 1000,
  });
  const replies = await connection.send([...auth, ['INFO']], 1000).finally(() => connection.close());
  const error = replies.find((reply) => reply instanceof ReplyError);
  if (error !== undefined) return error.code === 'NOAUTH' ? 'serves' : 'silent';
  const info = parseInfo(String(replies.at(-1)));
  if (infoNumber(info, 'process_id') !== pid) return 'silent';
  return info.get('loading') === '1' ? 'loads' : 'serves';
}

function lastLogLines(dir: string): string {
  const log = unlessSystemError(() => readFileSync(join(dir, LOG_FILE), 'utf8'));
  if (log === undefined) return 'it has no log';
  return log.trim().split('\n').slice(-3).join(' | ') || 'it logged nothing';
}
