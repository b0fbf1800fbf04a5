/**
 * Finds trib processes that change a cluster, on any machine. Each listens on a Pub/Sub channel of the cluster and
 * answers there (listener.ts), so a killed process leaves nothing to clean up.
 */

import { ifFailed } from '../client/command.ts';
import type { Peer } from '../client/peer.ts';
import type { ClientPool } from '../client/pool.ts';
import { Subscription } from '../client/subscription.ts';
import { within } from '../core/clock.ts';
import { compareTexts } from '../core/compare-texts.ts';
import { TribError } from '../core/errors.ts';
import { poll } from '../core/poll.ts';
import { systemRandom } from '../core/random.ts';
import { say } from '../core/text.ts';
import type { RunningJob } from '../plan/job-reports.ts';
import {
  type Answer,
  answersPrefix,
  encodeMessage,
  jobsChannel,
  type PaceChange,
  parseAnswer,
} from './messages.ts';
import { expiryMs, lockOf, NamedConnections } from './named-connections.ts';

/** A job whose host has lost its network may still be subscribed, but does not answer. */
const answerTimeoutMs = 1000;
const countCommand = ['PUBSUB', 'NUMSUB', jobsChannel];

/**
 * The jobs that run on a cluster, oldest first. If there are none, this takes one short command per node. `nodes`:
 * the masters; jobs listen on all of them. Never throws: misses unreachable jobs, and all jobs if the user may not
 * access the channel.
 */
export async function runningJobs(pool: ClientPool, nodes: readonly Peer[]): Promise<readonly RunningJob[]> {
  return (await askJobs(pool, nodes)).map(({ job }) => job);
}

/** Like `runningJobs`, with the full answers. With `change`, each job first changes its pace. */
export async function askJobs(
  pool: ClientPool,
  nodes: readonly Peer[],
  change?: PaceChange,
): Promise<readonly Answer[]> {
  const counts = await countListeners(pool, nodes);
  const most = Math.max(0, ...counts);
  const node = nodes[counts.indexOf(most)];
  if (most === 0 || node === undefined) return [];
  const answers = await exchange(pool, node, most, change).catch(ifFailed([] as Answer[]));
  return answers.sort((a, b) => compareTexts(a.job.startedAt, b.job.startedAt));
}

/**
 * True if a job listens but does not answer, unless its lock has expired. Waits for one that is about to. A killed job does not
 * listen.
 */
export async function hasSilentJob(pool: ClientPool, nodes: readonly Peer[]): Promise<boolean> {
  const answers = await askJobs(pool, nodes);
  const silent = Math.max(0, ...(await countListeners(pool, nodes))) - answers.length;
  if (silent <= 0) return false;
  const connections = new NamedConnections(nodes, pool);
  const silentLocks = async () =>
    (await Promise.all(nodes.map((node) => connections.clientsOn(node))))
      .flatMap((clients) => clients.flatMap((client) => lockOf(client) ?? []))
      .filter(({ jobId }) => answers.every(({ job }) => job.id !== jobId));
  const locks = await poll(silentLocks, {
    ...{ clock: pool.clock, timeoutMs: expiryMs, pauseMs: 200 },
    until: (found) => found.every(({ hasExpired }) => hasExpired),
  }).finally(() => connections.close());
  return (
    locks.some(({ hasExpired }) => !hasExpired) || new Set(locks.map(({ jobId }) => jobId)).size < silent
  );
}

/** True if the run holds its lock on one of the nodes, or answers. Undefined if no node lists its clients. */
export async function isRunning(
  pool: ClientPool,
  nodes: readonly Peer[],
  jobId: string,
): Promise<boolean | undefined> {
  const connections = new NamedConnections(nodes, pool);
  let isKnown = false;
  try {
    for (const node of nodes) {
      const clients = await connections.clientsOn(node);
      if (clients.map(lockOf).some((lock) => lock?.jobId === jobId && !lock.hasExpired)) return true;
      isKnown ||= clients.length > 0;
    }
  } finally {
    connections.close();
  }
  if ((await runningJobs(pool, nodes)).some(({ id }) => id === jobId)) return true;
  return isKnown ? false : undefined;
}

/** Throws a TribError ("auth") if `node` does not let this user count the jobs, or ask those that there are. */
export async function requireAccessToJobs(pool: ClientPool, node: Peer): Promise<void> {
  try {
    const reply = await pool.at(node).callOrFail(countCommand, { timeoutMs: answerTimeoutMs });
    if (Array.isArray(reply) && Number(reply[1]) > 0) await exchange(pool, node, 1);
  } catch (error) {
    if (!(error instanceof TribError)) throw error;
    if (error.code !== 'auth') return;
    throw new TribError('auth', say`Cannot look for running jobs. ${error.text}`, {
      hint: 'The user needs these ACL rules: &__trib__:* +pubsub +subscribe +publish',
    });
  }
}

/** For each node; 0 if it does not answer. */
function countListeners(pool: ClientPool, nodes: readonly Peer[]): Promise<number[]> {
  const counts = nodes.map(async (node) => {
    const asking = pool.at(node).call(countCommand, { waitMs: answerTimeoutMs });
    // A reply timeout would close the connection, and fail the other commands on it.
    const reply = await within(pool.clock, answerTimeoutMs, asking.catch(ifFailed(null)));
    return Array.isArray(reply) ? Number(reply[1]) || 0 : 0;
  });
  return Promise.all(counts);
}

/** The answers of `count` jobs, or of those that answer in time. Throws a TribError. */
async function exchange(pool: ClientPool, node: Peer, count: number, change?: PaceChange): Promise<Answer[]> {
  const answerTo = answersPrefix + systemRandom.hex(24);
  const answers = new Map<string, Answer>();
  let complete = (): void => {};
  const all = new Promise<void>((resolve) => {
    complete = resolve;
  });
  const subscription = await Subscription.open(pool.at(node, 'answers of jobs'), {
    clock: pool.clock,
    channel: answerTo,
    timeoutMs: answerTimeoutMs,
    onMessage: (message) => {
      const answer = parseAnswer(String(message));
      if (answer !== undefined) answers.set(answer.job.id, answer);
      if (answers.size >= count) complete();
    },
    onLost: complete,
  });
  const timer = pool.clock.after(answerTimeoutMs, complete);
  try {
    const question = encodeMessage({ answerTo, ...(change === undefined ? {} : { change }) });
    const asking = pool.at(node).callOrFail(['PUBLISH', jobsChannel, question], { waitMs: answerTimeoutMs });
    await Promise.race([all, asking.then(() => all)]);
  } finally {
    timer.cancel();
    subscription.close();
  }
  return [...answers.values()];
}
