/**
 * Moves slots from one master to another. Each attempt begins with the state that the nodes report, so the move continues
 * after a failover or a restart, and returns the remaining slots after an interruption.
 */

import { ConnectionLost, ifExpected } from '../client/command.ts';
import { type StepOutcome, uninterruptible } from '../context/context.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { KeysDropped } from '../guards/stops.ts';
import type { Shard } from '../plan/plan.ts';
import type { MoveSlots } from '../plan/steps/move-slots.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import { runIdOf } from '../protocol/text/history.ts';
import { hasAppendOnlyFile } from '../protocol/text/info.ts';
import { hasBug } from '../protocol/text/releases.ts';
import { versionOf } from '../protocol/text/server-replies.ts';
import { presenceOf } from '../survey/presence.ts';
import { KeysDiffer } from '../transfer/keys-differ.ts';
import { AtomicMigrationFailed } from './atomic/failure.ts';
import { endOvertakenHandOvers } from './atomic/hand-overs.ts';
import { dialectFor, fallBackToMigrate, moveAtomically } from './atomic/run.ts';
import { clearEarlierTasks } from './atomic/tasks.ts';
import type { MoveContext } from './context.ts';
import { closeEnds, EndChanged, type Ends, prepareEnds, refuseRestarted, unfinishedSlots } from './ends.ts';
import { moveWithMigrate } from './migrate/run.ts';
import { KeysStay } from './migrate/stuck-slot.ts';
import { MoveProgress } from './progress.ts';
import type { SlotState } from './protocol.ts';
import { recover, untilFormerTargetFollows } from './recovery/recover.ts';
import { reviewMaster, reviewMigrations } from './recovery/review.ts';
import { endFailedHandOverAtOnce } from './releases/failed-hand-over.ts';
import { MoveStopped, refuseToEmptyAfterLoss, stopMove } from './stop.ts';
import { untilTargetServes } from './target-waits.ts';

/** How often a master may disconnect and return while the move makes no progress. */
const maxReturns = 3;

/** Returns the rest of the step after an interruption. Throws a TribError. */
export async function moveSlots(given: MoveSlots, context: MoveContext): Promise<StepOutcome | MoveSlots> {
  const progress = new MoveProgress(context);
  const requested = new SlotSet();
  let moving = { ...context, emit: progress.emit };
  let step = given;
  /** Prepares the next attempt. Returns false if nothing is left to do, and throws if the move must stop. */
  const continuesAfter = async (thrown: unknown): Promise<boolean> => {
    progress.noteFailure();
    const error = await unlessFinal(thrown, step, context);
    // Even after Ctrl-C: a target that has failed as it took slots can win its shard back, unless the next attempt outranks it.
    const next = await context.failovers.followFailure(step, uninterruptible(context));
    if (next === undefined) return false;
    if (next !== step) step = next;
    else if (error instanceof AtomicMigrationFailed) moving = await fallBackToMigrate(error, step, moving);
    else await refuseUnlessReturned(error, progress.countReturn(), step, context);
    return true;
  };
  try {
    for (let isFirst = true; ; isFirst = false) {
      try {
        const outcome = await moveBetween(step, progress, requested, moving);
        if (outcome === 'again') continue;
        if (typeof outcome !== 'string') return outcome;
        progress.reportAll(step);
        return isFirst && step.formerIds === undefined ? outcome : 'done';
      } catch (thrown) {
        if (!(await continuesAfter(thrown))) return 'done';
      }
    }
  } finally {
    await progress.reportOwned(step);
  }
}

/** Throws the errors that no failover explains, and returns the others. */
async function unlessFinal(error: unknown, step: MoveSlots, context: MoveContext): Promise<TribError> {
  const isFinal = error instanceof KeysDiffer || error instanceof KeysStay || error instanceof MoveStopped;
  if (!(error instanceof TribError) || isFinal) throw error;
  if (error instanceof KeysDropped) throw await stopMove(step, error, context);
  return error;
}

/** Without a failover, a move continues only if an end has disconnected and is back. */
async function refuseUnlessReturned(
  error: TribError,
  returns: number,
  step: MoveSlots,
  context: MoveContext,
): Promise<void> {
  if (!(error instanceof ConnectionLost)) throw await stopMove(step, error, context);
  const presences = await Promise.all([step.source, step.target].map((node) => presenceOf(node, context)));
  if (presences.some((presence) => presence !== 'there')) throw error;
  if (returns > maxReturns) throw await stopMove(step, error, context);
}

/** One attempt with the present ends. */
async function moveBetween(
  step: MoveSlots,
  progress: MoveProgress,
  requested: SlotSet,
  context: MoveContext,
): Promise<StepOutcome | MoveSlots | 'again'> {
  const recovering = step.formerIds === undefined ? context : uninterruptible(context);
  const { ends, views, shards } = await prepareEnds(step, requested, recovering);
  // Closing the connections ends commands that wait for the former master.
  const stopWatching = context.failovers.watch(step, shards, () => {
    ends.lost.abort();
    closeEnds(ends);
  });
  try {
    await context.renewSettings?.();
    const handOvers = context.journal.handOvers.filter(({ target }) => target.id === step.target.id);
    await reviewMigrations(context, { handOvers });
    const states = unfinishedSlots(step, views);
    progress.expect(states.keys());
    const runId = runIdOf(ends.targetInfo) ?? '';
    protectTarget(ends, shards[1], context);
    if (await context.failovers.demotes(step.target, runId))
      throw new EndChanged(say`${mention(step.target)} has failed over.`);
    const outcome = states.size === 0 ? 'already' : 'done';
    const held = await recover(ends, views, states, recovering);
    await reviewMaster(step.source.id, ends.sourceInfo, context);
    if (states.size > 0) refuseToEmptyAfterLoss(step, views, context);
    const postponed = postponeForMigrate(states, context);
    const left = states.size === 0 ? [] : await moveStates(ends, states, held.length > 0, context);
    if (left.length === 0) endOvertakenHandOvers(step, new SlotSet(states.keys()), context);
    if (left.length + held.length === 0) return postponed.length > 0 ? 'again' : outcome;
    if (left.length === 0 && (await untilFormerTargetFollows(ends, held, context))) return 'again';
    return { ...step, slots: new SlotSet([...left, ...held, ...postponed]).ranges() };
  } catch (error) {
    await endFailedHandOverAtOnce(ends, context);
    // Whatever a master has refused after its restart, the next attempt begins with its new state.
    if (error instanceof TribError && !(error instanceof KeysDropped))
      await refuseRestarted(ends).catch(ifExpected((cause) => !(cause instanceof EndChanged), undefined));
    throw error;
  } finally {
    stopWatching();
    closeEnds(ends);
  }
}

/** Takes the slots that need MIGRATE out of `states`, and returns them, as long as others can still move atomically. */
function postponeForMigrate(states: Map<number, SlotState>, { atomic }: MoveContext): number[] {
  const slots = atomic?.slotsForMigrate?.filter((slot) => states.get(slot) === 'stable') ?? [];
  if (slots.length === states.size) return [];
  for (const slot of slots) states.delete(slot);
  return slots;
}

function protectTarget({ step, targetInfo }: Ends, shard: Shard, { failovers }: MoveContext): void {
  const hasFile = hasAppendOnlyFile(targetInfo);
  if (!hasFile || hasBug(versionOf(targetInfo), 'refuses-outdated-replicas'))
    failovers.protect(shard, runIdOf(targetInfo) ?? '', SlotSet.fromRanges(step.slots), hasFile);
}

/** Returns the slots that an interruption has left. `hasHeld`: further slots are open between these masters. */
async function moveStates(
  ends: Ends,
  states: ReadonlyMap<number, SlotState>,
  hasHeld: boolean,
  context: MoveContext,
): Promise<number[]> {
  const hasOpen = hasHeld || [...states.values()].some((state) => state !== 'stable');
  const needsMigrate = context.atomic?.slotsForMigrate?.some((slot) => states.has(slot)) === true;
  const dialect = needsMigrate ? undefined : dialectFor(hasOpen, context);
  await context.turn?.take(dialect?.way ?? 'migrate');
  await clearEarlierTasks(ends, context);
  // Clients of open slots are redirected to the target already.
  if (!hasOpen) await untilTargetServes(ends.source, ends.target, context);
  await Promise.all([ends.source, ends.target].map((end) => context.crashes.before(end)));
  return dialect === undefined
    ? moveWithMigrate(ends, states, context)
    : moveAtomically(dialect, ends, states, context);
}
