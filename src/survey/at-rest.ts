/**
 * Surveys a cluster before a change. Changes propagate within seconds, and until then the views of the nodes differ
 * although nothing is wrong. In this case the survey is repeated.
 */
import { isPropagating } from '../cluster/disagreement.ts';
import { loadingMasters } from '../cluster/node-state.ts';
import { findSides } from '../cluster/sides.ts';
import type { Topology } from '../cluster/topology.ts';
import { type Clock, delay } from '../core/clock.ts';

/** A node sends every other a packet within half its node timeout, 15 s by default. */
const patienceMs = 10_000;
const pauseMs = 100;
/** How long a change waits for a master that is loading its data. */
export const maxLoadingMs = 60_000;

/**
 * Returns the first survey in which the views agree and no master is loading, or the last one on timeout. `loadingMs`:
 * how long to wait for such a master.
 */
export async function whenSettled(
  look: () => Promise<Topology>,
  clock: Clock,
  loadingMs = maxLoadingMs,
): Promise<Topology> {
  const startMs = clock.monotonicMs();
  for (;;) {
    const topology = await look();
    const waitedMs = clock.monotonicMs() - startMs;
    const isLoading = waitedMs < loadingMs && loadingMasters(topology).length > 0;
    // Nothing propagates between masters that are apart.
    const willAgree =
      waitedMs <= patienceMs && isPropagating(topology) && findSides(topology).partitions.length === 1;
    if (!isLoading && !willAgree) return topology;
    await delay(clock, pauseMs);
  }
}
