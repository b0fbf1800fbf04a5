/** Restarts all nodes of a cluster, one at a time. */

import { dataLossOf, downtimeOf, whyUnsteady } from '../../cluster/restart-risks.ts';
import { inOrder, type Topology } from '../../cluster/topology.ts';
import { delay } from '../../core/clock.ts';
import { runPlan } from '../../engine/run-plan.ts';
import { withContext } from '../../engine/with-context.ts';
import type { Context } from '../../runtime/context.ts';
import type { TribEvent } from '../../runtime/events.ts';
import { warning } from '../../runtime/events.ts';
import type { SeededOptions } from '../../runtime/options.ts';
import { survey } from '../../survey/survey.ts';
import { planRestart } from './plan.ts';

export interface RestartOptions extends SeededOptions {
  /** Also restart nodes without which clients get errors, such as masters without a replica. */
  readonly allowDowntime?: boolean | undefined;
}

/** Enough for the replicas of a new cluster to connect, and for new roles to propagate. */
const settleMs = 10_000;
const pauseMs = 200;

/**
 * Needs `restartNode`, except in a dry run. Ends with a "finished" event. Throws a TribError: "usage" or "unsafe" before
 * any change, "failed", "timeout" and others later.
 */
export function restart(options: RestartOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* (context) {
    const topology = yield* surveySteady(context, options);
    yield { type: 'surveyed', topology };
    const plan = planRestart(topology, options);
    const risks = inOrder(topology).flatMap((node) => [
      downtimeOf(topology, node),
      dataLossOf(topology, node),
    ]);
    for (const message of new Set(risks)) if (message !== undefined) yield warning(message);
    yield yield* runPlan(plan, topology, context);
  });
}

/** On timeout, returns the cluster as it is; the planner reports its problems. */
async function* surveySteady(
  { pool, clock }: Context,
  { seeds, joinTimeoutMs = settleMs }: RestartOptions,
): AsyncGenerator<TribEvent, Topology> {
  for (const startMs = clock.monotonicMs(); ; await delay(clock, pauseMs)) {
    const topology = await survey(pool, seeds, { settings: true, migrations: true });
    const example = whyUnsteady(topology);
    const needsRepair = topology.nodes.some(
      ({ view, migrating }) => view === undefined || migrating.length > 0,
    );
    if (example === undefined || needsRepair || clock.monotonicMs() - startMs > joinTimeoutMs)
      return topology;
    yield { type: 'waiting', missing: 1, example };
  }
}
