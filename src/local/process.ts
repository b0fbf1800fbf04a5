/**
 * Starts and stops the processes of a local cluster. Identifies them by pid and start ID, because they outlive this
 * program and systems reuse pids.
 */

import { spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { asFailure, ifFailed, ReplyError } from '../client/command.ts';
import { Connection } from '../client/connection.ts';
import { isRefused } from '../client/dial.ts';
import type { TlsSettings } from '../client/tls.ts';
import { advice } from '../core/advice.ts';
import type { Clock } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';
import {
  isSameProcess,
  newMark,
  onceAllowed,
  signalProcess,
  startIdOf,
  stillRuns,
} from '../core/platform/processes.ts';
import { type Attempt, poll } from '../core/poll.ts';
import { say } from '../core/text.ts';
import type { Credentials } from '../protocol/text/addresses.ts';
import { type InfoFields, infoNumber, parseInfo } from '../protocol/text/info.ts';
import { childEnvironment } from './child-environment.ts';
import { LOOPBACK } from './listening.ts';
import { failedStart, LOG_FILE, lastLogLines } from './node-log.ts';

export interface NodeProcess {
  readonly pid: number;
  /** See core/platform/processes.ts. */
  readonly startId: string;
  /** Set if something else than its start ID shows that the pid is still that of the node. */
  readonly isProven?: () => boolean;
}

export interface StartedNode extends NodeProcess {
  /** Default: 127.0.0.1. */
  readonly host?: string | undefined;
  /** Returns how the process ended: "exit 1", "SIGKILL". Undefined while it is running. */
  readonly ended: () => string | undefined;
  /** Allows this program to exit before the node. */
  readonly release: () => void;
}

type NodePort = Pick<StartedNode, 'host'> & { readonly port: number };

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

/**
 * Prepares a node in its folder and in its own process group, so that the caller can save the process before the node
 * runs. The output of the node goes to the log file there. `text` is for its standard input: secrets belong there,
 * because other users can see the arguments.
 */
export function prepareNodeProcess(command: readonly string[], dir: string, text?: string): WaitingNode {
  const gate = onceAllowed();
  const [program = '', ...args] = [...gate, ...command];
  const mark = newMark();
  const log = openSync(join(dir, LOG_FILE), 'a', 0o600);
  let ended: string | undefined;
  try {
    const child = spawn(program, args, {
      cwd: dir,
      detached: true,
      env: childEnvironment(process.env),
      stdio: ['pipe', log, log, ...(mark === undefined ? [] : [mark.file])],
      windowsHide: true,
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
      startId: mark?.startId ?? startIdOf(child.pid) ?? '',
      ended: () => ended,
      // The pid of a child stays reserved until its end is reported.
      isProven: () => ended === undefined,
      release: () => child.unref(),
      run: () => child.stdin?.end(`${gate.length > 0 ? '\n' : ''}${text ?? ''}`),
    };
  } finally {
    closeSync(log);
    if (mark !== undefined) closeSync(mark.file);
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
  const haveEnded = await poll(() => !nodes.some(isNode), { clock, timeoutMs: killAfterMs, pauseMs: 10 });
  if (!haveEnded) await killProcesses(nodes, clock);
}

/** Sends SIGKILL to all, which also ends paused processes. Returns when all have ended. */
export async function killProcesses(nodes: readonly NodeProcess[], clock: Clock): Promise<void> {
  signalAll(nodes, 'SIGKILL');
  await poll(() => !nodes.some(isNode), { clock, pauseMs: 5 });
}

/** Only to processes that are known to be these nodes. Throws a TribError if the system lacks the signal. */
export function signalAll(nodes: readonly NodeProcess[], signal: NodeJS.Signals): void {
  for (const { pid } of nodes.filter(isNode)) signalProcess(pid, signal);
}

function isNode(node: NodeProcess): boolean {
  return isSameProcess(node.pid, node.startId) || (node.isProven?.() === true && isRunning(node));
}

/**
 * Asks a node whose start ID proves nothing, as those of earlier versions on Windows, which process serves its port. Returns
 * undefined if the node has ended. Throws a TribError ("unsafe") if that is unknown.
 */
export async function provenByPort<Node extends NodeProcess & NodePort>(
  node: Node,
  clock: Clock,
): Promise<Node | undefined> {
  if (!isRunning(node)) return undefined;
  if (isNode(node)) return node;
  const info = await askInfo(node, clock, {}).catch((error: unknown) => {
    const failure = asFailure(error);
    return failure instanceof TribError && isRefused(failure) ? new Map() : failure;
  });
  if (info instanceof Map)
    return infoNumber(info, 'process_id') === node.pid ? { ...node, isProven: () => true } : undefined;
  throw new TribError(
    'unsafe',
    `trib cannot tell whether process ${node.pid} is the node on port ${node.port}.`,
    {
      hint: say`Nothing was stopped. Stop each node, as with ${advice`redis-cli -p ${node.port} shutdown`}, and run the command again.`,
    },
  );
}

/**
 * Resolves when the node serves clients on `port`. Throws a TribError with the last lines of the log if the
 * process ends, or does not reply for `timeoutMs`. There is no limit for the time to load its data.
 * Throws at once if the user may not run INFO, or if the node has skipped a part of its data.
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
    if (end !== undefined) throw failedStart(port, dir, end);
    const state = await stateOf({ host: node.host, port }, node.pid, clock, access).catch(ifFailed('silent'));
    if (state === 'denies') {
      const user = access.credentials?.username ?? 'default';
      throw new TribError(
        'auth',
        `The user ${user} lacks the right +info on the node on port ${port} (NOPERM).`,
        {
          reason: 'access-denied',
          hint: 'trib and the replicas log in as this user. Give it +@all, and define another user for the application.',
        },
      );
    }
    if (state === 'incomplete')
      throw new TribError(
        'unsafe',
        `The node on port ${port} has loaded only a part of its data: it skips transactions that the user default may not run.`,
        {
          hint: `Its files are complete. Add "~* +@all" to the rules of that user: in the ACL file of each node, as in ${dir}, or without such files by --set.`,
        },
      );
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
  at: NodePort,
  pid: number,
  clock: Clock,
  access: NodeAccess,
): Promise<'serves' | 'loads' | 'incomplete' | 'denies' | 'silent'> {
  const info = await askInfo(at, clock, access);
  if (info instanceof ReplyError && info.code === 'NOPERM') return 'denies';
  if (info instanceof ReplyError) return info.code === 'NOAUTH' ? 'serves' : 'silent';
  if (infoNumber(info, 'process_id') !== pid) return 'silent';
  // These errors were replies to the commands of an append only file; see default-user.ts.
  if (infoNumber(info, 'unexpected_error_replies') && info.has('errorstat_NOPERM')) return 'incomplete';
  return info.get('loading') === '1' ? 'loads' : 'serves';
}

async function askInfo(
  { host = LOOPBACK, port }: NodePort,
  clock: Clock,
  { credentials, tls }: NodeAccess,
): Promise<InfoFields | ReplyError> {
  const { username = 'default', password } = credentials ?? {};
  const auth = password === undefined ? [] : [['AUTH', username, password]];
  using connection = await Connection.open({ host, port }, clock, {
    tls,
    connectTimeoutMs: 1000,
  });
  const replies = await connection.send([...auth, ['INFO']], 1000);
  return replies.find((reply) => reply instanceof ReplyError) ?? parseInfo(String(replies.at(-1)));
}
