/** Finds out what the earlier run of a repeated request has left, before the request is planned anew. */

import { ifFailed } from '../../client/command.ts';
import { isUp } from '../../cluster/model/node-state.ts';
import { type ClusterNode, nodeById, type Topology, viewsOf } from '../../cluster/model/topology.ts';
import { withZones } from '../../cluster/model/zones.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import type { Context } from '../../context/context.ts';
import type { OperationOptions, ZonedOptions } from '../../context/options.ts';
import { advice } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import type { Finished, TribEvent } from '../../events/events.ts';
import type { EarlierWork } from '../../plan/earlier/carry-over.ts';
import {
  halfDoneMoves,
  hasMovedAll,
  isContinued,
  slotsAtTarget,
  withMovesDone,
} from '../../plan/earlier/half-done.ts';
import { refuseMoves } from '../../plan/obstacles.ts';
import type { MoveSlots, Plan } from '../../plan/plan.ts';
import { formerHoldersOf, relocate } from '../../plan/relocate.ts';
import { masterNow, shardsIn } from '../../plan/shards.ts';
import { countMovedSlots } from '../../plan/slots-of-plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { isRecoveryStep } from '../../plan/steps/recovery.ts';
import { refTo } from '../../plan/steps/step-kind.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { findNodeAt } from '../../survey/ask-node.ts';
import type { SeenFailovers } from '../failovers/undone-failovers.ts';
import { surveySettled } from '../settle.ts';
import { followEarlier } from './recover-first.ts';
import { runSavedPlan } from './saved-plan.ts';

/** What only the command line gives to an operation. */
export interface Repeatable extends OperationOptions {
  /**
   * Returns the plan that an earlier run of the same request has left. Throws the refusal of a repetition.
   */
  readonly findEarlier?: ((topology: Topology, context: Context) => Promise<Plan | undefined>) | undefined;
  /** Compare the result with the plan instead of the request, as is done for command lines of redis-cli. */
  readonly planIsRequest?: boolean | undefined;
}

export interface Earlier extends EarlierWork {
  /** Its plan as it was saved, with the masters of that time. */
  readonly saved: Plan;
  readonly seenFailovers: SeenFailovers | undefined;
}

export interface Start {
  /**
   * The cluster to plan for: as it will be once the half-moved slots have arrived. No server has reported it,
   * so keys are measured on `actual`.
   */
  readonly projected: Topology;
  /** The cluster as it really is. */
  readonly actual: Topology;
  readonly earlier?: Earlier | undefined;
}

type Repeating = Context<Repeatable & Pick<ZonedOptions, 'zones'>>;

/** Returns the last event if nothing is left to plan, as after a plan that its repetition continues. */
export async function* resumeEarlier(
  found: Topology,
  context: Repeating,
): AsyncGenerator<TribEvent, Start | Finished> {
  const given = await context.options.findEarlier?.(found, context);
  if (given === undefined) return { projected: found, actual: found };
  const steps = given.steps.filter((step) => !isRecoveryStep(step));
  const saved = atPresentAddresses({ ...given, steps }, found, context);
  if (isContinued(saved)) return yield* continueEarlier(saved, context);

  const resurvey = () => surveyAgainFor(saved, found, context);
  const surveyed = countMovedSlots(saved) > 0 || found.nodes.length === 1 ? await resurvey() : found;
  const following = { resurvey, plansAnew: true, acceptsMissingKeys: false };
  const followed = yield* followEarlier(saved, surveyed, following, context);
  if ('type' in followed) return followed;
  const { plan, actual } = followed;
  const halfMoved = halfDoneMoves(plan, actual);
  refuseUnlessMovable(halfMoved, actual);
  const forgottenIds = await findForgottenIds(plan, actual, context);
  const earlier = { ...followed, saved, halfMoved, forgottenIds };
  return { projected: withMovesDone(actual, halfMoved), actual, earlier };
}

/** Updates the addresses of restarted nodes. The repeated line may still name them by their former ones. */
function atPresentAddresses(plan: Plan, found: Topology, { learned }: Context): Plan {
  const holders = formerHoldersOf(plan, found);
  for (const [address, id] of holders) learned.formerHolders.set(address, id);
  return holders.size === 0 ? plan : relocate(plan, found);
}

/** The ID of the master that has replaced a node since the earlier run, or else that of the node. */
export function successorOf(node: ClusterNode, { projected, earlier }: Start): string {
  return earlier === undefined ? node.id : masterNow(refTo(node), projected, shardsIn(earlier.saved)).id;
}

/**
 * Throws a TribError ("unsafe") if an earlier run has begun to drain the node, which has since died, and its
 * successor has the rest of the slots. The repeated line would succeed without moving them.
 */
export function refuseReplacedSource(node: ClusterNode, start: Start): void {
  const promotedReplica = nodeById(start.projected, successorOf(node, start));
  if (
    promotedReplica === undefined ||
    promotedReplica.id === node.id ||
    isUp(node) ||
    promotedReplica.slotCount === 0
  )
    return;
  const message = say`${mention(promotedReplica)} has replaced ${mention(node)} since the earlier run, and still has ${counted(promotedReplica.slotCount, 'slot')}.`;
  throw new TribError('unsafe', message, {
    reason: 'plan-outdated',
    unchanged: true,
    hint: say`To finish draining the shard: ${advice`trib resume ${seedsOf(start.actual)}`}`,
  });
}

/** True if an earlier run has moved a part of its slots. */
export function hasMovedPart({ earlier, projected }: Start): boolean {
  if (earlier === undefined) return false;
  return slotsAtTarget(earlier.plan, projected).size > 0 && !hasMovedAll(earlier.plan, projected);
}

/** Runs the rest of the saved plan, for a request that cannot be planned anew. */
export function continueEarlier(saved: Plan, context: Context): AsyncGenerator<TribEvent, Finished> {
  return runSavedPlan(saved, context, { recoversAll: true, isRepetition: true });
}

/**
 * Surveys the cluster again, because the first survey has not asked for atomic migrations, and may have begun
 * at a node that has left.
 */
async function surveyAgainFor(saved: Plan, found: Topology, context: Repeating): Promise<Topology> {
  const { seed, listed = [] } = found.nodes.length > 1 ? found : saved;
  const settings = viewsOf(found).some((view) => view.settings !== undefined);
  const topology = await surveySettled(context, [seed, ...listed], { parts: { settings, migrations: true } });
  return withZones(topology, context.options.zones);
}

/**
 * Refuses half-done moves whose masters have problems. The planner cannot, because it does not see these
 * moves.
 */
function refuseUnlessMovable(moves: readonly MoveSlots[], cluster: Topology): void {
  const ends = moves.flatMap((move) => {
    const [source, target] = [nodeById(cluster, move.source.id), nodeById(cluster, move.target.id)];
    return source && target ? { source, target } : [];
  });
  if (ends.length > 0) refuseMoves(cluster, ends, 'moving slots');
}

/**
 * Returns the IDs of the nodes that the members have forgotten, and that may still need their reset. It
 * leaves out a server that has joined a cluster again.
 */
async function findForgottenIds({ steps }: Plan, cluster: Topology, { pool }: Context): Promise<string[]> {
  const isMember = ({ id }: { readonly id: string }): boolean => nodeById(cluster, id) !== undefined;
  const asking = stepsOf(steps, 'reset').map(async ({ node }) => {
    if (isMember(node)) return [];
    const view = await findNodeAt(pool, pool.addressOf(node)).catch(ifFailed(undefined));
    const isUnused = view === undefined || view.lines.length === 1;
    return isUnused || (view.id === node.id && view.lines.some(isMember)) ? node.id : [];
  });
  return (await Promise.all(asking)).flat();
}
