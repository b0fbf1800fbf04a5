/** Promotes a replica, or those that a placement of the masters needs. */

import { NotNow } from '../../client/command.ts';
import { isPutOff } from '../../cluster/model/node-state.ts';
import { copiesUnderWay } from '../../cluster/model/readiness.ts';
import { nameOfId, type Topology } from '../../cluster/model/topology.ts';
import { requireZones, withZones, zoneWarnings } from '../../cluster/model/zones.ts';
import type { Context } from '../../context/context.ts';
import type { ZonedOptions } from '../../context/options.ts';
import { say, type Text } from '../../core/text.ts';
import { continueEarlier, resumeEarlier } from '../../engine/requests/resume-earlier.ts';
import { runRequest } from '../../engine/requests/run-request.ts';
import { outageWaitMs, surveySettled } from '../../engine/settle.ts';
import { withContext } from '../../engine/with-context.ts';
import { finishedWithoutMoves, note, type TribEvent, warning } from '../../events/events.ts';
import { promotedBy } from '../../plan/follow-failovers.ts';
import { refTo } from '../../plan/steps/step-kind.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { planOrExplain } from '../../survey/explain-node.ts';
import { nodeNamed, withNamedNode } from '../../survey/named-node.ts';
import { unlessSentinel } from '../../survey/survey.ts';
import { failoverGroup, type GroupFailover } from './group.ts';
import { checkOpenSlots } from './open-slots.ts';
import { planPlacement } from './places.ts';
import { type FailoverRequest, planFailover, wasElectedMeanwhile } from './plan.ts';
import type { PlacementRequest } from './plan-places.ts';

export interface FailoverOptions extends ZonedOptions {
  /** Gets the cluster, and returns the replica to promote, or where the masters should be. */
  readonly request: (
    topology: Topology,
  ) => FailoverRequest | PlacementRequest | Promise<FailoverRequest | PlacementRequest>;
  /** What to do if the seed is a Sentinel. By default the Sentinels choose a replica of their only master. */
  readonly ofGroup?: () => GroupFailover;
  /** @internal Wait for a seed that loads or is busy up to the join timeout. By default it gets 2 s, as in an outage. */
  readonly waitsForSeed?: boolean;
}

/**
 * Ends with a "finished" event. Throws a TribError: "usage" or "unsafe" before any change, "timeout" and others
 * later.
 */
export function failover(options: FailoverOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* (context) {
    // A master that is loading or busy may be the one to replace.
    const surveying = surveySettled(context, options.seeds, { loadingMs: outageWaitMs }).catch((error) =>
      options.waitsForSeed && error instanceof NotNow
        ? surveySettled(context, options.seeds)
        : Promise.reject(error),
    );
    const { zones } = options;
    const first = await unlessSentinel(surveying.then((found) => withZones(found, zones)));
    if (first === undefined) {
      yield* failoverGroup(options.ofGroup?.() ?? { force: false }, options.seeds, context);
      return;
    }
    yield { type: 'surveyed', topology: first };
    const start = yield* resumeEarlier(first, context);
    if ('type' in start) return void (yield start);
    const { earlier } = start;
    const asked = await options.request(start.projected);
    const topology = withZones(await untilHandoverPossible(start.projected, asked, context), zones);
    if (!('replicaId' in asked)) {
      requireZones(topology.nodes, zones);
      yield* zoneWarnings(topology.nodes, zones).map(warning);
      const placement = yield* planPlacement(topology, asked, context.pool);
      yield* await checkOpenSlots(placement.plan, topology, context);
      return yield* runRequest({ projected: topology, earlier, ...placement }, context);
    }
    const replica = await nodeNamed(context, topology, asked.replicaId);
    const request = { ...asked, replicaId: replica.id };
    // The saved plan is continued, because only it knows the former master, which may have failed during the
    // hand-over.
    if (earlier?.saved.steps.some((step) => promotedBy(step) === replica.id) && replica.slotCount > 0)
      return void (yield yield* continueEarlier(earlier.saved, context));
    if (wasElectedMeanwhile(topology, request)) {
      yield note(say`${mention(nameOfId(topology, request.replicaId))} has been promoted already.`);
      yield finishedWithoutMoves('failover', true, 0);
      return;
    }
    const present = await withNamedNode(context.pool, topology, replica);
    const plan = await planOrExplain(
      (cluster) => planFailover(cluster, request),
      { pool: context.pool, topology: present },
      [replica.id],
    );
    yield* await checkOpenSlots(plan, present, context);
    const wanted = { operation: 'failover', replica: refTo(replica) } as const;
    yield* runRequest({ projected: present, earlier, plan, request: wanted }, context);
  });
}

/** A manual failover needs a master that answers and a replica that has its data. */
async function untilHandoverPossible(
  topology: Topology,
  request: FailoverRequest | PlacementRequest,
  context: Context<FailoverOptions>,
): Promise<Topology> {
  if ('way' in request && request.way !== 'manual') return topology;
  const id = 'replicaId' in request ? (await nodeNamed(context, topology, request.replicaId)).id : undefined;
  // A survey may ask the replica before its copy and the master after it, so a link that is down gets time after each copy.
  let [copiedMs, surveyBeganMs] = [0, 0];
  const whyUnsettled = (now: Topology, elapsedMs: number): Text[] => {
    const replicas = now.nodes.filter((node) => id === undefined || node.id === id);
    const reasons = copiesUnderWay(now, replicas, surveyBeganMs - copiedMs);
    if (copiesUnderWay(now, replicas).length > 0) copiedMs = elapsedMs;
    surveyBeganMs = elapsedMs;
    return reasons;
  };
  const mustWait = topology.nodes.some(isPutOff) || whyUnsettled(topology, 0).length > 0;
  return mustWait
    ? surveySettled(context, context.options.seeds, { whyUnsettled, parts: { settings: true } })
    : topology;
}
