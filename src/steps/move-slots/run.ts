/**
 * Moves slots from one master to another. Continues each slot from its present state and with a promoted replica
 * after a failover, and returns the remaining slots after an interruption.
 */

import type { StepContext } from '../../execute/context.ts';
import type { TribEvent } from '../../execute/events.ts';
import { demandAll, setSlots } from '../../execute/slot-commands.ts';
import { countKeys } from '../../execute/slot-keys.ts';
import type { MoveSlots } from '../../plan/plan.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { clearEarlierTasks } from './atomic-tasks.ts';
import { chooseDecoyOwner, clearStaleBits } from './clear-doubts.ts';
import { Closer } from './close.ts';
import { closeEnds, type Ends, prepareEnds } from './ends.ts';
import { Follower } from './follow-failover.ts';
import { chooseDialect, goOnWithMigrate, moveAtomically } from './move-atomically.ts';
import { moveStages } from './move-stages.ts';
import { openSlots } from './set-slot.ts';

type Outcome = 'done' | 'already' | MoveSlots;

/** Returns the rest of the step after an interruption. Throws a TribError; no key is lost. */
export async function moveSlots(step: MoveSlots, context: StepContext): Promise<Outcome> {
  const follower = new Follower(step, context);
  const unreported = new SlotSet();
  const emit = (event: TribEvent): void => {
    if (event.type === 'slot-moved') unreported.delete(event.slot);
    context.emit(event);
  };
  let moving = { ...context, emit };
  for (;;) {
    try {
      const outcome = await moveBetween(follower, unreported, moving);
      if (typeof outcome === 'object') return outcome;
      await reportMoved(follower.step, unreported, context);
      return follower.hasFollowed ? 'done' : outcome;
    } catch (error) {
      if (await follower.follow(error)) continue;
      moving = goOnWithMigrate(error, moving);
    }
  }
}

/** Reports slots that changed their owner during a failover, when nobody saw it happen. */
async function reportMoved(
  { source, target }: MoveSlots,
  unreported: SlotSet,
  { pool, emit }: StepContext,
): Promise<void> {
  if (unreported.size === 0) return;
  const slots = [...unreported];
  const counts = await countKeys(pool.at(target.address), slots);
  for (const [index, slot] of slots.entries()) {
    const ends = { source: source.address, target: target.address };
    emit({ type: 'slot-moved', slot, ...ends, keys: counts[index] ?? 0 });
  }
}

/** Moves the remaining slots between the present ends, and adds them to `unreported`. */
async function moveBetween(follower: Follower, unreported: SlotSet, context: StepContext): Promise<Outcome> {
  const { step, formers } = follower;
  const { ends, stages, replicas } = await prepareEnds(step, formers, context);
  for (const slot of stages.toMove) unreported.add(slot);
  if (stages.toMove.length === 0 && stages.toClose.length === 0) {
    closeEnds(ends);
    return 'already';
  }
  const stopWatching = follower.watch(ends, replicas);
  let cleared = Promise.resolve();
  try {
    const dialect = await chooseDialect(ends, stages, context);
    await context.turn?.take(dialect?.way ?? 'migrate');
    await clearEarlierTasks(ends, context);
    if (dialect !== undefined) return await moveAtomically(dialect, ends, stages.toMove, context);
    // If a slot's owner has failed, the target considers the whole cluster down.
    if (stages.seenElsewhere.length > 0)
      await demandAll(ends.target, setSlots(stages.seenElsewhere, 'NODE', step.source.id));
    // A failover drops open states. Setting them again makes keys on the target reachable.
    if (stages.halfOpen.length > 0) await openSlots(ends, stages.halfOpen, []);
    ({ cleared } = await beginClearing(ends, step, context));
    return await moveStages(step, ends, stages, new Closer(ends, context, cleared), context);
  } finally {
    stopWatching();
    await cleared.catch(() => {});
    closeEnds(ends);
  }
}

/** Starts removing stale bits on the target. This runs beside the move, unless the decoy slot itself is moved. */
async function beginClearing(
  ends: Ends,
  step: MoveSlots,
  context: StepContext,
): Promise<{ readonly cleared: Promise<void> }> {
  const decoy = await chooseDecoyOwner(ends, context);
  if (decoy === undefined) return { cleared: Promise.resolve() };
  const cleared = clearStaleBits(ends, decoy, context);
  // Callers that await it get the error; without one it must not count as unhandled.
  cleared.catch(() => {});
  if (SlotSet.fromRanges(step.slots).has(decoy.slot)) await cleared;
  return { cleared };
}
