/**
 * Moves slots from one master to another. Each attempt begins with the state that the nodes report, so the move continues
 * after a failover or a restart, and returns the remaining slots after an interruption.
 */

import { ConnectionLost, ifExpected } from '../client/command.ts';
import { type Outcome, uninterruptible } from '../context/context.ts';
import type { TribEvent } from '../context/events.ts';
import { KeysDropped } from '../context/guards/stops.ts';
import { TribError } from '../core/errors.ts';
import type { Shard } from '../plan/plan.ts';
import type { MoveSlots } from '../plan/steps/move-slots.ts';
import { nameOfRef } from '../plan/steps/step-kind.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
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
import { slotMoved } from './journal/count.ts';
import { moveWithMigrate } from './migrate/run.ts';
import { KeysStay } from './migrate/stuck-slot.ts';
import type { SlotState } from './protocol.ts';
import { recover, untilFormerTargetFollows } from './recovery/recover.ts';
import { reviewMaster, reviewMigrations } from './recovery/review.ts';
import { endVainHandOverAtOnce } from './releases/vain-hand-over.ts';
import { MoveStopped, refuseToEmptyAfterLoss, stopMove } from './stop.ts';
import { untilTargetServes } from './target-waits.ts';

/** How often a master may disconnect and return during one move. */
const maxReturns = 3;

/** Returns the rest of the step after an interruption. Throws a TribError. */
export async function moveSlots(given: MoveSlots, context: MoveContext): Promise<Outcome | MoveSlots> {
  const unreported = new Map<number, number>();
  const requested = new SlotSet();
  const emit = (event: TribEvent): void => {
    if (event.type === 'slot-moved') unreported.delete(event.slot);
    context.emit(event);
  };
  const attempt = async (step: MoveSlots, own: MoveContext): Promise<Outcome | MoveSlots> => {
    const outcome = await moveBetween(step, unreported, requested, own).catch((error: unknown) => {
      for (const slot of unreported.keys()) unreported.set(slot, context.evidence.get(slot)?.keys ?? 0);
      throw error;
    });
    if (outcome === 'again') return attempt(step, own);
    if (typeof outcome !== 'string') return outcome;

    // These have changed their owner during a failure, when nobody saw it happen.
    for (const [slot, keys] of unreported) emit(slotMoved(step, slot, keys));
    return outcome;
  };
  let moving = { ...context, emit };
  for (let step = given, returns = 0; ; ) {
    try {
      const outcome = await attempt(step, moving);
      return outcome === 'already' && (step.formerIds !== undefined || returns > 0) ? 'done' : outcome;
    } catch (thrown) {
      const error = await unlessFinal(thrown, step, context);
      // Even after Ctrl-C: a target that has failed as it took slots can win its shard back, unless the next attempt outranks it.
      const next = await context.failovers.followFailure(step, uninterruptible(context));
      if (next === undefined) return 'done';
      if (next !== step) step = next;
      else if (error instanceof AtomicMigrationFailed)
        moving = await fallBackToMigrate(error, step.source, moving);
      else await refuseUnlessReturned(error, ++returns, step, context);
    }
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

/** One attempt with the present ends. Adds the slots that it finds unfinished to `unreported`. */
async function moveBetween(
  step: MoveSlots,
  unreported: Map<number, number>,
  requested: SlotSet,
  context: MoveContext,
): Promise<Outcome | MoveSlots | 'again'> {
  const recovering = step.formerIds === undefined ? context : uninterruptible(context);
  const { ends, views, shards } = await prepareEnds(step, requested, recovering);
  // Closing the connections ends commands that wait for the former master.
  const stopWatching = context.failovers.watch(step, shards, () => {
    ends.lost.abort();
    closeEnds(ends);
  });
  try {
    await context.renewSettings?.();
    const handOvers = context.evidence.handOvers.filter(({ target }) => target.id === step.target.id);
    await reviewMigrations(context, { handOvers });
    const states = unfinishedSlots(step, views);
    for (const slot of states.keys()) unreported.set(slot, unreported.get(slot) ?? 0);
    const runId = runIdOf(ends.targetInfo) ?? '';
    protectTarget(ends, shards[1], context);
    if (await context.failovers.deposes(step.target, runId))
      throw new EndChanged(`${nameOfRef(step.target)} has failed over.`);
    const outcome = states.size === 0 ? 'already' : 'done';
    const held = await recover(ends, views, states, recovering);
    await reviewMaster(step.source.id, ends.sourceInfo, context);
    if (states.size > 0) refuseToEmptyAfterLoss(step, views, context);
    const left = states.size === 0 ? [] : await moveStates(ends, states, held.length > 0, context);
    if (left.length === 0) endOvertakenHandOvers(step, new SlotSet(states.keys()), context);
    if (left.length + held.length === 0) return outcome;
    if (left.length === 0 && (await untilFormerTargetFollows(ends, held, context))) return 'again';
    return { ...step, slots: new SlotSet([...left, ...held]).ranges() };
  } catch (error) {
    await endVainHandOverAtOnce(ends, context);
    // Whatever a master has refused after its restart, the next attempt begins with its new state.
    if (error instanceof TribError && !(error instanceof KeysDropped))
      await refuseRestarted(ends).catch(ifExpected((cause) => !(cause instanceof EndChanged), undefined));
    throw error;
  } finally {
    stopWatching();
    closeEnds(ends);
  }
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
  const dialect = dialectFor(hasOpen, context);
  await context.turn?.take(dialect?.way ?? 'migrate');
  await clearEarlierTasks(ends, context);
  // Clients of open slots are redirected to the target already.
  if (!hasOpen) await untilTargetServes(ends.source, ends.target, context);
  await Promise.all([ends.source, ends.target].map((end) => context.crashes.before(end)));
  return dialect === undefined
    ? moveWithMigrate(ends, states, context)
    : moveAtomically(dialect, ends, states, context);
}
