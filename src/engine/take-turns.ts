/**
 * Lets simultaneous runs of one command go one after another, so that each plans with the result of the one before.
 *
 * The run whose turn it is has a named connection to a few nodes, which ends with its process. This only orders the
 * runs. What keeps conflicting plans apart is their lock (lock.ts), also where a user may not name connections.
 */

import type { ClusterNode } from '../cluster/model/topology.ts';
import type { Context } from '../context/context.ts';
import { delay } from '../core/clock.ts';
import { compareTexts } from '../core/compare-texts.ts';
import { Interrupted } from '../core/errors.ts';
import { type Attempt, poll } from '../core/poll.ts';
import { say } from '../core/text.ts';
import { note, type TribEvent } from '../events/events.ts';
import { Conflict } from '../jobs/conflict.ts';
import { NamedConnections } from '../jobs/named-connections.ts';
import type { PlanOperation } from '../plan/plan.ts';
import type { ListedClient } from '../protocol/text/client-list.ts';

/** More than one, so that two runs still share a node when one has failed or left. */
const askedNodeCount = 3;
/** The connection of a crashed host stays open for minutes. */
const abandonedAfterSeconds = 10;
const pauseMs = 100;
/** The turns of runs that find nothing to do are shorter. */
const reportAfterMs = 1000;

/**
 * Waits for the other runs of the operation on these nodes, for as long as they are alive. Then runs `attempt`, which
 * must survey the cluster itself; again if it meets another process, up to the join timeout.
 */
export async function* inTurn<Result>(
  operation: PlanOperation,
  nodes: readonly ClusterNode[],
  context: Context,
  attempt: () => AsyncGenerator<TribEvent, Result>,
): AsyncGenerator<TribEvent, Result> {
  if (context.options.dryRun === true) return yield* attempt();
  const askedNodes = nodes
    .filter(({ view }) => view !== undefined)
    .sort((a, b) => compareTexts(a.id, b.id))
    .slice(0, askedNodeCount);
  using connections = new NamedConnections(askedNodes, context.pool);
  await takeTurn(operation, connections, context);
  const deadlineMs = context.clock.monotonicMs() + context.joinTimeoutMs;
  for (let delayMs = pauseMs; ; delayMs = Math.min(2 * delayMs, 5000)) {
    try {
      return yield* attempt();
    } catch (error) {
      if (!(error instanceof Conflict) || context.clock.monotonicMs() > deadlineMs) throw error;
      // A job that stayed announced would keep the others from their attempts.
      context.job.close();
      yield note(say`${error.text} Trying again.`);
    }
    await delay(context.clock, delayMs + context.random.below(delayMs));
    if (context.signal.aborted) throw new Interrupted();
  }
}

/** Each run names itself before its last check, so of two runs at least one sees the other, and steps back. */
async function takeTurn(
  operation: PlanOperation,
  connections: NamedConnections,
  { clock, random, jobId, signal, emit }: Context,
): Promise<void> {
  const prefix = `trib-turn:${operation}:`;
  const findOther = async (): Promise<ListedClient | undefined> =>
    (await Promise.all(connections.nodes.map((node) => connections.clientsOn(node))))
      .flat()
      .filter(({ name }) => name.startsWith(prefix) && name !== prefix + jobId)
      .find(({ idleSeconds }) => idleSeconds < abandonedAfterSeconds);
  let isReported = false;
  const tryTaking = async (attempt: Attempt): Promise<boolean> => {
    const other = await findOther();
    if (other === undefined) {
      await connections.setName(prefix + jobId);
      if ((await findOther()) === undefined) return true;
      await connections.setName('');
    } else if (!isReported && attempt.elapsedMs > reportAfterMs) {
      isReported = true;
      emit(note(`Waiting for another trib process (${operation}, from ${other.address}).`));
    }
    return false;
  };
  if (!(await poll(tryTaking, { clock, signal, pauseMs: () => pauseMs + random.below(pauseMs) })))
    throw new Interrupted();
  connections.keepName(prefix + jobId);
}
