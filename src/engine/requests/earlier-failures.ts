/**
 * Deals with what failures have done to the shards and keys of an earlier run, before a later run goes on.
 */

import { directRemediesOf } from '../../cluster/findings/diagnosis.ts';
import { findProblems } from '../../cluster/findings/health.ts';
import { nameOfNode, nodeById, type Topology } from '../../cluster/model/topology.ts';
import { hasDemoted } from '../../cluster/outages/broken-moves.ts';
import { saveRemedy } from '../../cluster/remedies/for-findings.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { type Context, withOptions } from '../../context/context.ts';
import { advice, describeRemedy } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { joinText, say } from '../../core/text.ts';
import type { Finished, TribEvent } from '../../events/events.ts';
import { note } from '../../events/events.ts';
import type { LeftJournal } from '../../move/journal/folder.ts';
import { recoverySteps, refuseBesideUnfinished } from '../../move/recovery/left-journals.ts';
import { shardRepairSteps } from '../../move/recovery/plan-shards.ts';
import { successionsIn } from '../../plan/follow-failovers.ts';
import { futureMaster } from '../../plan/new-masters.ts';
import type { Plan, Step } from '../../plan/plan.ts';
import { type NodeRef, plainPlan } from '../../plan/plan.ts';
import { kindOf, stepsOf } from '../../plan/steps/kinds.ts';
import { nameSlots, SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { surveyNow } from '../../survey/survey.ts';
import { successionNote } from '../failovers/master-tracker.ts';
import { SeenFailovers } from '../failovers/undone-failovers.ts';
import { runPlan } from '../run-plan.ts';

const restComesLater =
  'This plan is only the repair that comes first. The run plans the rest after it, and may move slots then.';

/**
 * Makes one shard again of a target and its promoted replica. Returns the cluster after that, or the last
 * event if the repair was not done.
 */
export async function* repairShards(
  given: Plan,
  found: Topology,
  resurvey: () => Promise<Topology>,
  context: Context,
): AsyncGenerator<TribEvent, Topology | Finished> {
  refuseWhileTargetIsCutOff(given, found);
  const repairSteps = shardRepairSteps(given, found);
  if (repairSteps.length === 0) return found;
  const repair = plainPlan('fix', found.seed, repairSteps, { ...given.options, engine: 'migrate' });
  const repaired = yield* runPlan(repair, found, withOptions(context, { savePlan: undefined }), { left: [] });
  if (repaired.outcome === 'planned') yield note(restComesLater);
  return repaired.outcome === 'done' ? resurvey() : repaired;
}

/** Reports the failovers since the plan was made. */
export function* noteSuccessions(
  given: Plan,
  found: Topology,
  isFollowed = true,
): Generator<TribEvent, SeenFailovers> {
  const successions = given.operation === 'create' ? [] : successionsIn(given.steps, given, found);
  const seenFailovers = new SeenFailovers();
  for (const succession of successions) {
    if (given.steps.some((step) => futureMaster(step, found)?.id === succession.former.id)) continue;
    seenFailovers.add(succession, found);
    yield successionNote(succession, isFollowed);
  }
  return seenFailovers;
}

/**
 * Refuses a repeated command if moved keys are missing, like any new command, because further moves can make
 * the source overwrite the only file that has them. The warning about an unfinished move is dropped.
 */
export async function refuseIfKeysLack(plan: Plan, topology: Topology, context: Context): Promise<void> {
  for await (const _warning of refuseBesideUnfinished(plan, topology, context));
}

/** Returns the steps that put keys back and delete old copies, according to the journals. */
export async function recoveryOf(
  left: readonly LeftJournal[],
  plan: Plan,
  topology: Topology,
  context: Context,
): Promise<{ readonly steps: Step[]; readonly hasOldCopies: boolean }> {
  refuseWhileReplicaIsAhead(left, topology);
  const { putBacks, deletions } = await recoverySteps(left, plan, topology, context);
  return { steps: [...putBacks, ...deletions], hasOldCopies: deletions.length > 0 };
}

/** It may have keys that its successor lacks, and only the operator can save them in time. */
function refuseWhileTargetIsCutOff(plan: Plan, topology: Topology): void {
  const targets = stepsOf(plan.steps, 'move-slots').flatMap(
    ({ target }) => nodeById(topology, target.id) ?? [],
  );
  for (const target of targets) {
    const successor = topology.nodes.find((node) => hasDemoted(node, target));
    if (successor === undefined) continue;
    throw new TribError(
      'unsafe',
      say`${mention(target)} is cut off from the cluster, and was replaced by ${mention(successor)}. It may have the only copy of moved keys, and deletes them when it rejoins.`,
      {
        reason: 'data-at-risk',
        unchanged: true,
        hint: say`${describeRemedy(saveRemedy(target))}\nThen restore its network, or stop it, and continue: ${advice`trib resume ${nameOfNode(successor)}`}`,
      },
    );
  }
}

/**
 * Throws a TribError ("unsafe") if a replica still has keys that its master has lost. That is urgent, because the
 * next synchronization of the replica deletes them. Unlike the copies in the journal, they include the writes that
 * clients made after the move.
 */
function refuseWhileReplicaIsAhead(left: readonly LeftJournal[], topology: Topology): void {
  if (left.length === 0) return;
  const emptied = findProblems(topology).filter(({ kind }) => kind === 'master-lost-data');
  if (emptied.length === 0) return;
  throw new TribError('unsafe', joinText(emptied.map(({ message }) => message)), {
    reason: 'data-at-risk',
    unchanged: true,
    hint: [
      ...directRemediesOf(emptied),
      say`Afterwards, continue with: ${advice`trib resume ${seedsOf(topology)}`}`,
    ],
  });
}

/**
 * Returns the targets that have got slots and keys from the earlier plan, so that they save: an interrupted
 * run has not had them do so. The result is empty if `rest` has only auxiliary steps.
 */
export function targetsWithSlots({ steps }: Plan, topology: Topology, rest: Pick<Plan, 'steps'>): NodeRef[] {
  if (rest.steps.every((step) => kindOf(step).isAuxiliary === true)) return [];
  return stepsOf(steps, 'move-slots').flatMap(({ target, slots }) => {
    const node = nodeById(topology, target.id);
    return node?.view?.keyCount && SlotSet.fromRanges(node.slots).within(slots).size > 0 ? target : [];
  });
}

/**
 * Returns the slots of the plan's moves that their source is importing. Redis marks a slot as importing when
 * it loads keys of it without owning it, and after a loss those keys may be the only copies.
 */
function reopenedSlots({ steps }: Plan, topology: Topology): number[] {
  return stepsOf(steps, 'move-slots').flatMap(({ source, slots }) => {
    const importing = nodeById(topology, source.id)?.importing ?? [];
    return [...new SlotSet(importing.map(({ slot }) => slot)).within(slots)];
  });
}

/** `topology`: from before the run, which deletes such keys if it knows that they have arrived. */
export async function refuseReopened(plan: Plan, topology: Topology, context: Context): Promise<void> {
  if (reopenedSlots(plan, topology).length === 0) return;
  const slots = reopenedSlots(plan, await surveyNow(topology, context));
  if (slots.length === 0) return;
  throw new TribError(
    'failed',
    say`A source has restarted with old keys of ${nameSlots(new SlotSet(slots))}, which are open again.`,
    {
      hint: say`Run this, and then resume again: ${advice`trib fix ${seedsOf(topology)}`}`,
    },
  );
}
