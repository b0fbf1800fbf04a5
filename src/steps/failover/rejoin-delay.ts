/**
 * Keeps a server that has just joined from becoming a master too early. Alone, it counted as a minority. If it is a master
 * within its rejoin delay and sees a slot without an owner, as happens for milliseconds in other failovers, it replies
 * CLUSTERDOWN until the delay is over. Source: Redis cluster.c clusterUpdateState.
 */

import { type StepContext, stillWaiting } from '../../context/context.ts';
import { Interrupted } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import { say } from '../../core/text.ts';
import type { NodeRef } from '../../plan/plan.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { askNodeTimeoutMs } from '../../survey/ask-settings.ts';

/** The rejoin delay is the node timeout, within these limits. */
const shortestRejoinMs = 500;
const longestRejoinMs = 5000;
const pauseMs = 100;

/**
 * Keeps a server that has just joined from becoming a master too early. Alone, it counted as a minority. If it is a master
 * within its rejoin delay and sees a slot without an owner, as happens for milliseconds in other failovers, it replies
 * CLUSTERDOWN until the delay is over. `joinedMs`: a monotonic time at which it had joined. Source: Redis cluster.c
 * clusterUpdateState.
 */
export async function untilRejoinDelayEnds(
  node: NodeRef,
  joinedMs: number,
  context: StepContext,
): Promise<void> {
  const { pool, clock, signal } = context;
  const nodeTimeoutMs = await askNodeTimeoutMs(pool.at(node));
  const endMs = joinedMs + Math.min(longestRejoinMs, Math.max(shortestRejoinMs, nodeTimeoutMs));
  const example = say`${mention(node.address)} has just joined, and could still refuse clients as a master`;
  const onWait = () => stillWaiting(context, example);
  if (!(await poll(() => clock.monotonicMs() >= endMs, { clock, signal, pauseMs, onWait })))
    throw new Interrupted();
}
