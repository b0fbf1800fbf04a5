/**
 * Keeps a server that has just joined from becoming a master too early. Alone, it counted as a minority. If it is a master
 * within its rejoin delay and sees a slot without an owner, as happens for milliseconds in other failovers, it replies
 * CLUSTERDOWN until the delay is over. Source: Redis cluster.c clusterUpdateState.
 */
import type { Peer } from '../../client/peer.ts';
import { delay } from '../../core/clock.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { Interrupted, type StepContext } from '../../runtime/context.ts';
import { askNodeTimeoutMs } from '../../survey/ask-settings.ts';

/** The delay is the node timeout, within these limits. */
const shortestMs = 500;
const longestMs = 5000;
const pauseMs = 100;

/** `joinedMs`: a monotonic time at which the node had joined. */
export async function untilRejoinDelayEnds(
  node: Peer,
  joinedMs: number,
  { pool, clock, signal, emit }: StepContext,
): Promise<void> {
  const nodeTimeoutMs = await askNodeTimeoutMs(pool.at(node));
  const endMs = joinedMs + Math.min(longestMs, Math.max(shortestMs, nodeTimeoutMs));
  const example = `${formatAddress(node.address)} has just joined, and could still refuse clients as a master`;
  while (clock.monotonicMs() < endMs) {
    if (signal?.aborted === true) throw new Interrupted();
    emit({ type: 'waiting', missing: 1, example });
    await delay(clock, pauseMs);
  }
}
