/** Executes a saved plan, or what is left of it, with the present masters of the cluster. */

import { ifFailed } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import { mergeViews } from '../../cluster/model/merge.ts';
import { mastersOf, nodeById, type Topology, viewsOf } from '../../cluster/model/topology.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { openSlotsOf } from '../../cluster/slots/replica-slots.ts';
import { type Context, joinLimits, stillWaiting, withOptions } from '../../context/context.ts';
import { advice, hintText, remediesOf } from '../../core/advice.ts';
import { TribError, textOfError } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import { say, withDetails } from '../../core/text.ts';
import { type Finished, type TribEvent, warning } from '../../events/events.ts';
import type { LeftJournal } from '../../move/journal/folder.ts';
import { isOfPlan, slotsOf } from '../../move/journal/left.ts';
import { leftJournals } from '../../move/journal/open.ts';
import { withNewIds } from '../../plan/after-wipe.ts';
import { nodesInPlan, remedyFor, whyStale, withoutDoneMoves } from '../../plan/assess.ts';
import { describeDropped } from '../../plan/follow-failovers.ts';
import { describeBarred } from '../../plan/hold-followers.ts';
import type { Plan } from '../../plan/plan.ts';
import { plainPlan } from '../../plan/plan.ts';
import { whatIsLeftOut } from '../../plan/purpose.ts';
import { relocate } from '../../plan/relocate.ts';
import type { ResolvedRequest } from '../../plan/requests/request.ts';
import { countMovedSlots, slotsOfPlan } from '../../plan/slots-of-plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { idsOf } from '../../plan/steps/step-kind.ts';
import { nameSlots, SlotSet } from '../../protocol/slots/slot-set.ts';
import { type Address, mention } from '../../protocol/text/addresses.ts';
import { findNodeAt, unlessFailed } from '../../survey/ask-node.ts';
import { surveyNow } from '../../survey/survey.ts';
import { surveyAfterElections } from '../failovers/elections.ts';
import { withJoiningNodes } from '../joining-nodes.ts';
import { runPlan } from '../run-plan.ts';
import { surveySettled } from '../settle.ts';
import { confirmRequest } from './confirm.ts';
import { checkCreated } from './created.ts';
import { recoveryOf } from './earlier-failures.ts';
import type { FollowedRun } from './recover-first.ts';
import { afterRepair, followEarlier, onlyRepaired, runAfterEarlier } from './recover-first.ts';

interface Resuming {
  /** Further addresses of the nodes, if those in the plan no longer lead to them. */
  readonly seeds?: readonly Address[] | undefined;
  /** Also recover what the journal has of other moves in this cluster. */
  readonly recoversAll?: boolean | undefined;
  /** The operator has only repeated the command of the plan. */
  readonly isRepetition?: boolean;
}

/** Returns the last event. Throws a TribError ("unsafe") before any change if the plan is stale. */
export async function* runSavedPlan(
  saved: Plan,
  context: Context,
  { seeds = [], recoversAll, isRepetition }: Resuming,
): AsyncGenerator<TribEvent, Finished> {
  const located = await relocated(saved, seeds, context.pool);
  const found = await surveyFor(located, seeds, context);
  const given = withNewIds(seeds.length > 0 ? relocate(located, found) : located, viewsOf(found));
  yield { type: 'surveyed', topology: found };
  const resurvey = () => surveyFor(given, seeds, context);
  const following = { resurvey, plansAnew: false, acceptsMissingKeys: isRepetition !== true };
  const earlier = yield* followEarlier(given, found, following, context);
  if ('type' in earlier) return earlier;
  const { plan, actual } = earlier;
  yield* describeDropped(given, plan, actual).map(warning);
  const left = leftJournals(plan, actual, context).filter(
    (one) => recoversAll === true || isOfPlan(one, given),
  );
  try {
    return yield* runRest(earlier, left, isRepetition ? withWholeSaved(given, context) : context);
  } catch (error) {
    throw earlier.isRepaired ? afterRepair(error) : error;
  }
}

/**
 * Makes a repeated command save the whole plan, including the moves that are done, because the next
 * repetition counts all its slots.
 */
function withWholeSaved(whole: Plan, context: Context): Context {
  const { savePlan, dryRun } = context.options;
  return savePlan && !dryRun ? withOptions(context, { savePlan: () => savePlan(whole) }) : context;
}

/** Runs the steps that are left, and compares the cluster with the whole plan. */
async function* runRest(
  earlier: FollowedRun,
  left: readonly LeftJournal[],
  context: Context,
): AsyncGenerator<TribEvent, Finished> {
  const { plan, actual } = earlier;
  if (whyStale(plan, actual).length > 0) return yield* repairBesideStale(earlier, left, context);
  for (const gap of whatIsLeftOut(plan, actual))
    yield warning(say`${gap} To complete the change afterwards, repeat the command that made the plan.`);
  const finished = yield* runAfterEarlier(withoutDoneMoves(plan, actual), earlier, context, { left });
  return finished.outcome === 'done' ? yield* checkWhole(plan, finished, actual, left, context) : finished;
}

/**
 * Recovers the keys of a plan that no longer fits the cluster. It then refuses the plan, unless the recovery
 * has made it fit again.
 */
async function* repairBesideStale(
  earlier: FollowedRun,
  left: readonly LeftJournal[],
  context: Context,
): AsyncGenerator<TribEvent, Finished> {
  const { plan, actual: topology } = earlier;
  const { steps: recovery, hasOldCopies } = await recoveryOf(left, plan, topology, context);
  const reasons = whyStale(plan, topology);
  const stale = new TribError('unsafe', withDetails('The plan no longer fits the cluster:', reasons), {
    reason: 'plan-outdated',
    unchanged: recovery.length === 0,
    hint: [...(recovery.length > 0 ? [onlyRepaired] : []), ...remediesOf(remedyFor(plan, topology))],
  });
  // The keys of the journal do not depend on the rest of the plan.
  if (left.length > 0) {
    const repair = plainPlan('fix', topology.seed, recovery, plan.options);
    const { seenFailovers } = earlier;
    const repairing = withOptions(context, { savePlan: undefined });
    try {
      const finished = yield* runPlan(repair, topology, repairing, { left, seenFailovers });
      if (finished.outcome !== 'done') return finished;
    } catch (error) {
      yield warning(say`${stale.text}\n${hintText(remedyFor(plan, topology))}`);
      throw error;
    }
    // Old copies open their slots, which may have been the only obstacle.
    const now = hasOldCopies ? await surveyNow(topology, context) : topology;
    if (whyStale(plan, now).length === 0)
      return yield* runRest({ ...earlier, actual: now }, leftJournals(plan, now, context), context);
  }
  const barred = describeBarred(plan, topology);
  if (barred !== undefined) yield warning(barred);
  throw stale;
}

/**
 * The last checks are those of the whole plan, whichever steps this run has had to do. `before`: the cluster
 * when it began.
 */
async function* checkWhole(
  plan: Plan,
  finished: Finished,
  before: Topology,
  left: readonly LeftJournal[],
  context: Context,
): AsyncGenerator<TribEvent, Finished> {
  if (plan.operation === 'create') return yield* checkCreated(plan, finished, context);
  if (plan.steps.length === 0) await refuseLeftOpen(before, left, context);
  const atSources = stepsOf(plan.steps, 'move-slots').flatMap(
    ({ source }) => nodeById(before, source.id)?.slots ?? [],
  );
  const movedEarlier = SlotSet.fromRanges(atSources).complement().within(slotsOfPlan(plan).ranges());
  yield* confirmRequest({ request: restOfReshard(plan), plan, movedEarlier, before }, context);
  return finished;
}

/**
 * Returns the request that a reshard plan stands for: its target must end with all slots of the plan,
 * whichever run has moved them.
 */
function restOfReshard(plan: Plan): ResolvedRequest | undefined {
  const moves = stepsOf(plan.steps, 'move-slots');
  const target = moves[0]?.target;
  if (plan.operation !== 'reshard' || target === undefined) return undefined;
  const sourceIds = idsOf(moves.map(({ source }) => source));
  return { operation: 'reshard', target, sourceIds, slots: countMovedSlots(plan) };
}

/** Throws a TribError if slots of a journal are still open, and its plan is not saved here, as after --plan FILE. */
async function refuseLeftOpen(
  before: Topology,
  left: readonly LeftJournal[],
  context: Context,
): Promise<void> {
  if (left.length === 0) return;
  const topology = await surveyNow(before, context);
  const all = new SlotSet(mastersOf(topology).flatMap(openSlotsOf));
  const open = new SlotSet(left.flatMap((one) => [...all.within(slotsOf(one).ranges())]));
  if (open.size === 0) return;
  throw new TribError(
    'failed',
    say`The move of ${nameSlots(open)} is not finished, and its plan, which trib resume needs, is not saved on this machine.`,
    {
      reason: 'unfinished-run',
      hint: say`If you have saved it with --plan, apply that file. This finishes only the open slots: ${advice`trib fix ${seedsOf(topology)}`}`,
    },
  );
}

/** The plan with the nodes that answer at `seeds` at these addresses. */
async function relocated(plan: Plan, seeds: readonly Address[], pool: ClientPool): Promise<Plan> {
  const asking = Promise.all(seeds.map((seed) => findNodeAt(pool, seed).catch(ifFailed([]))));
  const members = nodesInPlan(plan).map(({ address }) => address);
  const answers = await unlessFailed(pool, members, asking);
  const views = answers.flat();
  return views[0] === undefined ? plan : relocate(plan, mergeViews(views[0].address, views));
}

/** Surveys the cluster after its nodes agree and elections have ended. */
async function surveyFor(plan: Plan, given: readonly Address[], context: Context): Promise<Topology> {
  if (plan.operation === 'create') return surveyApart(plan, context);
  const { pool } = context;
  const seeds = [
    plan.seed,
    ...given,
    ...(plan.listed ?? []),
    ...nodesInPlan(plan).map(({ address }) => address),
  ];
  const resurvey = async (): Promise<Topology> =>
    withJoiningNodes(plan, await surveySettled(context, seeds), pool);
  // A master that has just been started counts as failing for up to twice the node timeout.
  const ends = idsOf(stepsOf(plan.steps, 'move-slots').flatMap(({ source, target }) => [source, target]));
  const returning = (topology: Topology) =>
    topology.nodes.find(
      ({ id, view, suspectedBy }) =>
        ends.includes(id) &&
        // The sides of a partition suspect each other, which does not pass by itself.
        suspectedBy.some((other) => nodeById(topology, other)?.suspectedBy.length === 0) &&
        view !== undefined &&
        (view.uptimeSeconds ?? 0) * 1000 < context.joinTimeoutMs,
    );
  return poll(() => surveyAfterElections(resurvey, plan.steps, plan, context), {
    ...joinLimits(context),
    until: (topology) => returning(topology) === undefined,
    onWait: (topology) => {
      const master = returning(topology);
      return (
        master &&
        stillWaiting(context, say`${mention(master)} has returned, but is still reported as failing`)
      );
    },
  });
}

/** Queries each node, since the nodes of a new cluster may not know each other yet. */
async function surveyApart(plan: Plan, { pool }: Context): Promise<Topology> {
  const nodes = nodesInPlan(plan);
  const answers = await Promise.all(
    nodes.map(({ address }) =>
      findNodeAt(pool, address).catch((error: unknown) => ({ address, reason: textOfError(error) })),
    ),
  );
  const views = answers.flatMap((answer) => ('reason' in answer ? [] : [answer]));
  const silences = answers.flatMap((answer) => ('reason' in answer ? [answer] : []));
  return mergeViews(plan.seed, views, silences);
}
