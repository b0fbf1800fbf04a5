/** Gives a replica another master, or spreads all replicas. */

import { listNodes } from '../../cluster/findings/finding.ts';
import { isUp } from '../../cluster/model/node-state.ts';
import { replicasOf, slotHolders, type Topology } from '../../cluster/model/topology.ts';
import { requireZones, withZones, zoneWarnings } from '../../cluster/model/zones.ts';
import { canSpread, isElectable } from '../../cluster/placement/master-spread.ts';
import { spreadingMoves } from '../../cluster/placement/replica-spread.ts';
import { argumentFor, seedsOf } from '../../cluster/remedies/remedy.ts';
import type { Context } from '../../context/context.ts';
import type { ZonedOptions } from '../../context/options.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { resumeEarlier, type Start, successorOf } from '../../engine/requests/resume-earlier.ts';
import { nothingLeftOf, runRequest } from '../../engine/requests/run-request.ts';
import { surveySettled } from '../../engine/settle.ts';
import { withContext } from '../../engine/with-context.ts';
import type { TribEvent } from '../../events/events.ts';
import { note, unchanged, warning } from '../../events/events.ts';
import { barredBy } from '../../plan/hold-followers.ts';
import { idsOf, refTo } from '../../plan/steps/step-kind.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { planOrExplain } from '../../survey/explain-node.ts';
import { nodeNamed } from '../../survey/named-node.ts';
import { planReplicate } from './plan.ts';
import { limitsOfSpread, planSpreadReplicas } from './plan-spread.ts';

export interface ReplicateOptions extends ZonedOptions {
  /** The ID or address of the replica that gets another master. */
  readonly replica: string;
  /** The ID or address of the new master. */
  readonly master: string;
}

export interface SpreadReplicasOptions extends ZonedOptions {
  /** Even out the numbers of replicas, and keep them off the hosts and zones of their masters. */
  readonly spread: true;
}

/** Ends with a "finished" event. Throws a TribError: "usage" or "unsafe" before any change, and others. */
export function replicate(
  options: ReplicateOptions | SpreadReplicasOptions,
): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* (context) {
    const { pool } = context;
    const found = withZones(await surveySettled(context, options.seeds), options.zones);
    yield { type: 'surveyed', topology: found };
    const start = yield* resumeEarlier(found, context);
    if ('type' in start) return void (yield start);
    if (asksToSpread(options)) return yield* spread(start, context);
    const { projected: topology, earlier } = start;
    const master = await nodeNamed(context, topology, options.master, { joinsWith: [] });
    const node = await nodeNamed(context, topology, options.replica, {
      joinsWith: ['--replica', '--master-id', master.id],
    });
    const request = { operation: 'replicate', node: refTo(node), master: refTo(master) } as const;
    // Nothing is left to do if the node follows the named master, or its successor since the earlier run.
    if (earlier !== undefined && isUp(node) && node.masterId === successorOf(master, start))
      return yield* runRequest({ ...start, plan: nothingLeftOf(earlier) }, context);
    if (node.masterId === master.id && isUp(node)) {
      const state = say`${mention(node)} is a replica of ${mention(master)} already.`;
      return yield* unchanged('replicate', state, context.elapsedMs());
    }
    const plan = await planOrExplain(
      (cluster) => planReplicate(cluster, node, master),
      { pool, topology },
      [master.id],
      (_, promotedReplica) =>
        advice`trib replicate ${seedsOf(topology)} ${argumentFor(node)} ${promotedReplica}`,
    );
    yield* runRequest({ ...start, plan, request }, context);
  });
}

function asksToSpread(options: ZonedOptions): options is SpreadReplicasOptions {
  return 'spread' in options && options.spread === true;
}

async function* spread(start: Start, context: Context<ZonedOptions>): AsyncGenerator<TribEvent, void> {
  const { earlier } = start;
  const topology = withoutBars(start);
  requireZones(topology.nodes, context.options.zones);
  yield* zoneWarnings(topology.nodes, context.options.zones).map(warning);
  const plan = planSpreadReplicas(topology);
  yield* limitsOfSpread(topology).map((text) => note(text));
  // A run that was killed on another machine can have left its bars.
  const barred = slotHolders(topology).filter(({ id }) => {
    const replicas = replicasOf(topology, id);
    return replicas.length > 0 && !replicas.some(isElectable);
  });
  if (barred.length > 0 && earlier === undefined)
    yield warning(
      say`No replica replaces ${listNodes(barred)} automatically. See ${advice`trib check ${seedsOf(topology)}`}`,
    );
  if (plan.steps.length === 0 && earlier === undefined)
    return yield* unchanged('replicate', 'No replica has a better master.', context.elapsedMs());
  const remarks = (after: Topology) => requireSpread(withZones(after, context.options.zones));
  yield* runRequest({ ...start, plan, remarks }, context);
}

/**
 * Returns the topology without the `nofailover` flags that the earlier run has set. Those replicas may still move,
 * because the operator did not choose that setting.
 */
function withoutBars({ projected, earlier }: Start): Topology {
  const barred = idsOf(barredBy(earlier?.saved, projected));
  const nodes = projected.nodes.map((node) =>
    barred.includes(node.id) ? { ...node, flags: node.flags.filter((flag) => flag !== 'nofailover') } : node,
  );
  return barred.length === 0 ? projected : { ...projected, nodes };
}

/** Throws a TribError ("failed") unless the replicas are spread. Otherwise it returns no events. */
function requireSpread(after: Topology): TribEvent[] {
  if (!canSpread(after) || spreadingMoves(after).length === 0) return [];
  throw new TribError(
    'failed',
    'The replicas are not spread yet: a node has failed or returned meanwhile, or the servers have moved a replica themselves.',
    {
      reason: 'request-unmet',
      hint: say`Run it again: ${advice`trib replicate ${seedsOf(after)} --spread`}`,
    },
  );
}
