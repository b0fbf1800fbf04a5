/** Promotes a replica, or those that a placement of the masters needs. */

import { nameOfId, type Topology } from '../../cluster/topology.ts';
import { finishedWithoutMoves, note, type TribEvent } from '../../context/events.ts';
import type { SeededOptions } from '../../context/options.ts';
import { runPlan } from '../../engine/run-plan.ts';
import { surveySettled } from '../../engine/settle.ts';
import { withContext } from '../../engine/with-context.ts';
import { nodeNamed, withNamedNode } from '../../survey/named-node.ts';
import { unlessSentinel } from '../../survey/survey.ts';
import { failoverGroup, type GroupFailover } from './group.ts';
import { planPlacement } from './places.ts';
import { type FailoverRequest, planFailover, wasElectedMeanwhile } from './plan.ts';
import type { PlacementRequest } from './plan-places.ts';

export interface FailoverOptions extends SeededOptions {
  readonly request: (
    topology: Topology,
  ) => FailoverRequest | PlacementRequest | Promise<FailoverRequest | PlacementRequest>;
  /** What to do if the seed is a Sentinel. By default the Sentinels choose a replica of their only master. */
  readonly ofGroup?: () => GroupFailover;
}

/**
 * Ends with a "finished" event. Throws a TribError: "usage" or "unsafe" before any change, "timeout" and others
 * later.
 */
export function failover(options: FailoverOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* (context) {
    // A master that is loading may be the one to replace.
    const topology = await unlessSentinel(surveySettled(context, options.seeds, { loadingMs: 0 }));
    if (topology === undefined) {
      yield* failoverGroup(options.ofGroup?.() ?? { force: false }, options.seeds, context);
      return;
    }
    yield { type: 'surveyed', topology };
    const asked = await options.request(topology);
    if (!('replicaId' in asked)) {
      yield yield* runPlan(yield* planPlacement(topology, asked, context.pool), topology, context);
      return;
    }
    const replica = await nodeNamed(context.pool, topology, asked.replicaId);
    const request = { ...asked, replicaId: replica.id };
    if (wasElectedMeanwhile(topology, request)) {
      yield note(`${nameOfId(topology, request.replicaId)} has been promoted already.`);
      yield finishedWithoutMoves('failover', true, 0);
      return;
    }
    const present = await withNamedNode(context.pool, topology, replica);
    yield yield* runPlan(planFailover(present, request), present, context);
  });
}
