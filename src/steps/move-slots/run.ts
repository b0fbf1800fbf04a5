/**
 * Moves slots from one master to another. Continues each slot from its present state and with a promoted replica
 * after a failover, and returns the remaining slots after an interruption.
 */

import { ConnectionLost, ifFailed } from '../../client/command.ts';
import type { Outcome, StepContext } from '../../context/context.ts';
import { type TribEvent, warning } from '../../context/events.ts';
import { KeysDropped } from '../../context/guards/stops.ts';
import { TribError } from '../../core/errors.ts';
import { outcomeIgnored } from '../../core/expected-errors.ts';
import type { MoveSlots, NodeRef } from '../../plan/plan.ts';
import { formatRanges, rangesOf, SlotSet } from '../../protocol/slots/slot-set.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { hasTrait } from '../../protocol/text/releases.ts';
import { versionOf } from '../../protocol/text/server-replies.ts';
import { countKeys } from '../../survey/slot-keys.ts';
import { KeysDiffer } from '../../transfer/keys-differ.ts';
import { sendAll, setSlots } from '../../transfer/slot-commands.ts';
import { KeysStay } from '../../transfer/stuck-slot.ts';
import { presenceOf } from '../temporary-settings.ts';
import { untilTargetServes } from '../until-target-serves.ts';
import { AtomicMigrationFailed } from './atomic-failure.ts';
import { clearEarlierTasks } from './atomic-tasks.ts';
import { Closer } from './close.ts';
import { closeEnds, type Ends, prepareEnds, type Stages } from './ends.ts';
import { dialectFor, fallBackToMigrate, moveAtomically } from './move-atomically.ts';
import { moveStages } from './move-stages.ts';
import { chooseDecoyOwner, clearStaleBits } from './redis70-stale-claims.ts';
import { openSlots } from './set-slot.ts';
import { stopMove } from './stop.ts';

/** How often a master may disconnect and return during one move. */
const maxReturns = 3;

/** Returns the rest of the step after an interruption. Throws a TribError. */
export async function moveSlots(given: MoveSlots, context: StepContext): Promise<Outcome | MoveSlots> {
  const lost: number[] = [];
  const outcome = await moveThroughFailovers(given, lost, context);
  if (lost.length === 0) return outcome;
  const message = `*** The keys of slots ${formatRanges(new SlotSet(lost).ranges(), ',')} are lost, unless clients have deleted them or they have expired: the successor of the target does not have them.`;
  throw new TribError('failed', message, { hint: 'Restore them from a backup.' });
}

async function moveThroughFailovers(given: MoveSlots, lost: number[], context: StepContext) {
  const unreported = new SlotSet();
  const sent = new SlotSet();
  const emit = (event: TribEvent): void => {
    if (event.type === 'keys-moved') sent.add(event.slot);
    if (event.type === 'slot-moved') unreported.delete(event.slot);
    context.emit(event);
  };
  let moving = { ...context, emit };
  for (let step = given, returns = 0; ; ) {
    try {
      const outcome = await moveBetween(step, unreported, moving);
      if (typeof outcome === 'object') return outcome;
      await reportMoved(step, unreported, context);
      return step.formerIds !== undefined || returns > 0 ? 'done' : outcome;
    } catch (thrown) {
      const error = await unlessFinal(thrown, step, context);
      const next = await context.failovers.followFailure(step, context);
      if (next === undefined) return 'done';
      const open = [...sent].filter((slot) => unreported.has(slot));
      lost.push(...(await afterValkeyFailover(step.target, next.target, open, context)));
      if (next !== step) step = next;
      else if (error instanceof AtomicMigrationFailed) moving = fallBackToMigrate(error, moving);
      else await refuseUnlessReturned(error, ++returns, step, context);
    }
  }
}

/** Throws the errors that no failover explains, and returns the others. */
async function unlessFinal(error: unknown, step: MoveSlots, context: StepContext): Promise<TribError> {
  if (!(error instanceof TribError) || error instanceof KeysDiffer || error instanceof KeysStay) throw error;
  if (error instanceof KeysDropped) throw await stopMove(step, error, context);
  return error;
}

/** Without a failover, a move continues only if an end has disconnected and is back. */
async function refuseUnlessReturned(
  error: TribError,
  returns: number,
  step: MoveSlots,
  context: StepContext,
): Promise<void> {
  if (!(error instanceof ConnectionLost)) throw await stopMove(step, error, context);
  if (!(await bothAnswer(step, context))) throw error;
  if (returns > maxReturns) throw await stopMove(step, error, context);
}

async function bothAnswer({ source, target }: MoveSlots, context: StepContext): Promise<boolean> {
  const presences = await Promise.all([source, target].map((node) => presenceOf(node, context)));
  return presences.every((presence) => presence === 'there');
}

/** Reports slots that changed their owner during a failover, when nobody saw it happen. */
async function reportMoved(
  { source, target }: MoveSlots,
  unreported: SlotSet,
  { pool, emit }: StepContext,
): Promise<void> {
  if (unreported.size === 0) return;
  const slots = [...unreported];
  const counts = await countKeys(pool.at(target), slots);
  for (const [index, slot] of slots.entries()) {
    const ends = { source: source.address, target: target.address };
    emit({ type: 'slot-moved', slot, ...ends, keys: counts[index] ?? 0 });
  }
}

/** Moves the remaining slots between the present ends, and adds them to `unreported`. */
async function moveBetween(
  step: MoveSlots,
  unreported: SlotSet,
  context: StepContext,
): Promise<Outcome | MoveSlots> {
  const { ends, stages, shards } = await prepareEnds(step, context);
  for (const slot of stages.toMove) unreported.add(slot);
  if (stages.toMove.length === 0 && stages.toClose.length === 0) {
    closeEnds(ends);
    return 'already';
  }
  // Closing the connections ends commands that wait for the former master.
  const stopWatching = context.failovers.watch(step, shards, () => {
    ends.lost.abort();
    closeEnds(ends);
  });
  let cleared = Promise.resolve();
  try {
    const dialect = dialectFor(stages, context);
    await context.turn?.take(dialect?.way ?? 'migrate');
    await clearEarlierTasks(ends, context);
    // Clients of open slots are redirected to the target already.
    if (!stages.hasOpen) await untilTargetServes(ends.source, ends.target, context);
    // If a slot's owner has failed, the target considers the whole cluster down.
    if (stages.seenElsewhere.length > 0)
      await sendAll(ends.target, setSlots(stages.seenElsewhere, 'NODE', step.source.id));
    // A failover drops open states. Setting them again makes keys on the target reachable.
    if (stages.halfOpen.length > 0) await openSlots(ends, stages.halfOpen, []);
    if (step.formerIds !== undefined) await warnOfHiddenKeys(ends, stages.hidden, context);
    for (const end of [ends.source, ends.target]) await context.crashes.before(end);
    if (dialect !== undefined) return await moveAtomically(dialect, ends, stages.toMove, context);
    if (step.formerIds !== undefined) await outrankFormerTarget(ends, stages);
    const decoy = await chooseDecoyOwner(ends, context);
    if (decoy !== undefined) {
      // This runs beside the move, unless the decoy slot itself is moved.
      cleared = clearStaleBits(ends, decoy, context);
      // Callers that await it get the error; without one it must not count as unhandled.
      void outcomeIgnored(cleared);
      if (SlotSet.fromRanges(step.slots).has(decoy.slot)) await cleared;
    }
    return await moveStages(ends, stages, new Closer(ends, context, cleared), context);
  } finally {
    stopWatching();
    await outcomeIgnored(cleared);
    closeEnds(ends);
  }
}

/**
 * A target that fails right after it has taken a slot can have a config epoch that no other node knows of, and its
 * successor is elected with the same one. When it returns, it may then win all its slots back, with its old data.
 * BUMPEPOCH does nothing on the successor, which has the highest known epoch. But if the source raises its own, the
 * successor goes beyond that with the next slot.
 */
async function outrankFormerTarget({ source }: Ends, { toClose }: Stages): Promise<void> {
  // With a higher epoch, the source would take back the slots that it has not closed yet.
  if (toClose.length === 0) await source.callOrFail(['CLUSTER', 'BUMPEPOCH']).catch(ifFailed(undefined));
}

/**
 * Two bugs of Valkey follow the failure of a target. When it returns, it raises its epoch for the importing slots in its
 * nodes.conf. And on Valkey 9 its successor deletes the keys of slots that were taken but not announced: returns these.
 */
async function afterValkeyFailover(
  former: NodeRef,
  successor: NodeRef,
  filled: readonly number[],
  context: StepContext,
): Promise<number[]> {
  if (former.id === successor.id) return [];
  const client = context.pool.at(successor);
  const info = await client.info('server').catch(ifFailed(undefined));
  if (info === undefined || !hasTrait(versionOf(info), 'takes-unclaimed-imports')) return [];
  const counts = versionOf(info).major < 9 ? [] : await countKeys(client, filled);
  const message = `Before you start ${formatAddress(former.address)} again, delete any entries like [SLOT-<-ID] from its nodes.conf. With them, Valkey can take all its slots back, with its old data.`;
  if ((await presenceOf(former, context)) !== 'there') context.emit(warning(message));
  return filled.filter((_, index) => counts[index] === 0);
}

/** The successor of a source has served these slots without the keys that had moved. */
async function warnOfHiddenKeys(
  { source, target }: Ends,
  slots: readonly number[],
  { emit }: StepContext,
): Promise<void> {
  const counts = await countKeys(target, slots);
  const hidden = slots.filter((_, index) => counts[index] !== 0);
  if (hidden.length === 0) return;
  const message = `Since its failover, ${formatAddress(source.address)} has served slots ${formatRanges(rangesOf(hidden), ',')} without the keys that had moved. If a client has deleted such a key meanwhile, it is back.`;
  emit(warning(message));
}
