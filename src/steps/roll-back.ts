/**
 * Returns the keys of half-moved slots to their owner.
 *
 * An owner that migrates a slot accepts no keys for it. If it closed the slot first, as with redis-cli, clients would
 * miss the keys that have not returned yet, create them anew, or delete them in vain. So the owner gives up its claim
 * for a moment and both masters import the slot: they accept MIGRATE, but redirect clients to each other.
 */

import { type Command, ifFailed, ReplyError } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { oldCopiesInDoubt, thoseInDoubt } from '../cluster/slots/old-copies.ts';
import type { StepContext, StepOutcome } from '../context/context.ts';
import { advice } from '../core/advice.ts';
import { delay } from '../core/clock.ts';
import { sumOf } from '../core/collections.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { replicateSlots } from '../move/actions.ts';
import type { MoveContext } from '../move/context.ts';
import { EndChanged, type RunningEnds, refuseRestarted } from '../move/ends.ts';
import { beginAttempt } from '../move/journal/attempt.ts';
import { BatchLog } from '../move/migrate/batch-log.ts';
import type { DrainEnds } from '../move/migrate/drain-ends.ts';
import { Leftovers } from '../move/migrate/leftovers.ts';
import { SlotDrainer } from '../move/migrate/slot-drainer.ts';
import { StuckSlot } from '../move/migrate/stuck-slot.ts';
import { isTaken, readStates, setSlots, setStable } from '../move/protocol.ts';
import { warnOfHiddenKeys, warnOfOldCopies } from '../move/recovery/hidden-keys.ts';
import { findPossibleCopies } from '../move/recovery/possible-copies.ts';
import { reviewTargets } from '../move/recovery/review.ts';
import { refuseAny, sendAll, sendInOrder } from '../move/slot-commands.ts';
import type { NodeRef, Shard } from '../plan/plan.ts';
import type { RollBack } from '../plan/steps/roll-back.ts';
import { rangesOf, SlotSet } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import { readingOf } from '../protocol/text/history.ts';
import { hasAppendOnlyFile, type InfoFields } from '../protocol/text/info.ts';
import type { NodeLine } from '../protocol/text/nodes.ts';
import { isMaster, ownLineOf, ownsAll } from '../protocol/text/nodes.ts';
import { replicatesSetSlot } from '../protocol/text/server-replies.ts';
import { askSettings } from '../survey/ask-settings.ts';
import { fetchNodes, fetchOwnNode, replicasIn } from '../survey/cluster-nodes.ts';
import { countKeysBySlot } from '../survey/slot-keys.ts';
import { SizeGuard } from '../transfer/migrate/size-guard.ts';
import { targetForSource } from '../transfer/migrate/target-for-source.ts';
import { whyLeft } from './gather-keys.ts';

/** Time for clients that the owner has just redirected with ASK to finish their command. */
const redirectedMs = 100;
const slotsAtOnce = 16;
const fullCoverage = 'cluster-require-full-coverage';

/**
 * Returns the rest of the step after an interruption. After a TribError the slots are still open, and served. The journal has
 * the returning keys like those of a move, so that a failure of the owner gets a verdict.
 */
export async function rollBack(step: RollBack, context: MoveContext): Promise<StepOutcome | RollBack> {
  const [holder, owner] = [context.pool.at(step.source), context.pool.at(step.target)];
  const [lines, ofOwner, sourceInfo, targetInfo] = await Promise.all([
    fetchNodes(holder),
    fetchOwnNode(owner),
    holder.info(),
    owner.info(),
  ]);
  const ofHolder = ownLineOf(lines);
  if (!isMaster(ofHolder) || !isMaster(ofOwner)) {
    throw new TribError('unsafe', say`${mention(step.source)} or ${mention(step.target)} has failed over.`, {
      hint: say`Run ${advice`trib fix --roll-back`} again.`,
    });
  }
  const open = new SlotSet([...ofHolder.importing, ...ofOwner.migrating].map(({ slot }) => slot));
  // Valkey closes them when the successor of the owner claims them, although the keys have not returned.
  const closed = [...SlotSet.fromRanges(ofOwner.slots).within(step.slots)].filter((slot) => !open.has(slot));
  const stranded = closed.length === 0 ? [] : [...(await countKeysBySlot(holder, closed)).keys()];
  for (const slot of stranded) open.add(slot);
  const stateOf = readStates(
    { source: step.target, target: step.source },
    { source: [{ ...ofOwner, migrating: [] }], target: [{ ...ofHolder, importing: [] }] },
  );
  // "unclaimed": an earlier roll-back has ended while both imported the slot.
  const mayReturn = (slot: number): boolean => !isTaken(stateOf(slot)) || stateOf(slot) === 'unclaimed';
  const unfinished = [...SlotSet.fromRanges(step.slots)].filter((slot) => open.has(slot) && mayReturn(slot));
  if (unfinished.length === 0) return 'already';
  const doubtful = thoseInDoubt(
    await findPossibleCopies(
      { client: holder, own: ofHolder, info: sourceInfo },
      { client: owner, own: ofOwner, info: targetInfo },
      unfinished,
      context.journal.journaled,
    ),
  );
  const slots = unfinished.filter((slot) => !doubtful.some((one) => one.slot === slot));
  const shardOf = (master: NodeRef): Shard => ({ master, replicas: replicasIn(lines, master, context.pool) });
  const [ofKeys, ofSlots] = [shardOf(step.source), shardOf(step.target)];
  await protect(ofKeys, sourceInfo, slots, context);
  await protect(ofSlots, targetInfo, slots, context);
  // Gossip does not change the owner of an importing slot. If that has failed, the holder considers the cluster down.
  const outdated = slots.filter((slot) => !ownsAll(lines, step.target.id, [slot]));
  if (outdated.length > 0) await sendAll(holder, setSlots(outdated, 'NODE', step.target.id));
  if (stranded.length > 0)
    await sendAll(holder, setSlots(stranded, 'IMPORTING', step.bystanderId ?? step.target.id));

  const ends = { step, source: holder, target: owner, sourceInfo, targetInfo, lost: new AbortController() };
  const migrating = new Set(ofOwner.migrating.map(({ slot }) => slot));
  const served = [...SlotSet.fromRanges(ofOwner.slots).within(rangesOf(slots))].filter(
    (slot) => !migrating.has(slot),
  );
  await warnOfOldCopies(ends, slots, context);
  await warnOfOldCopies({ source: owner, sourceInfo: targetInfo }, slots, context);
  await warnOfHiddenKeys({ owner, holder }, served, context);
  const leftovers = new Leftovers(context.journal);
  for (const slot of slots) await leftovers.warnOfDeleted(slot, { holder, owner }, context);
  const log = await beginLog(ends, slots, context);
  const stopWatching = context.failovers.watch(step, [ofKeys, ofSlots], () => ends.lost.abort());
  try {
    const drainer = await drainerOf(ends, { log, leftovers }, lines, context);
    await replicateSlots(ends, [], context);
    // Replicas leave a master that has no slot.
    const atOnce = Math.max(1, Math.min(slotsAtOnce, SlotSet.fromRanges(ofOwner.slots).size - 1));
    for (let at = 0; at < slots.length; at += atOnce) {
      if (context.signal.aborted) return { ...step, slots: rangesOf(slots.slice(at)) };
      await returnKeys(step, slots.slice(at, at + atOnce), drainer, context);
    }
    await replicateSlots(ends, slots, context);
    if (doubtful.length > 0) throw oldCopiesInDoubt(holder.address, owner.address, doubtful);
    return 'done';
  } finally {
    stopWatching();
    leftovers.warnOfUnrecorded(context);
    log.close();
  }
}

/** Throws an EndChanged if the master has restarted, and a replica that has its keys has just been elected. */
async function protect(
  shard: Shard,
  info: InfoFields,
  slots: readonly number[],
  { failovers }: MoveContext,
): Promise<void> {
  if (hasAppendOnlyFile(info)) return;
  const { runId } = readingOf(info);
  failovers.protect(shard, runId, new SlotSet(slots));
  if (await failovers.demotes(shard.master, runId))
    throw new EndChanged(say`${mention(shard.master)} has failed over.`);
}

async function beginLog(
  ends: RunningEnds & { step: RollBack },
  slots: readonly number[],
  context: MoveContext,
): Promise<BatchLog> {
  const { journal } = context;
  // An earlier attempt is judged before clients can create its lost keys anew.
  await reviewTargets(context, 'finished');
  const [begun, counts, onOwner] = await Promise.all([
    beginAttempt(ends, 'migrate', context),
    countKeysBySlot(ends.source, slots),
    countKeysBySlot(ends.target, slots),
  ]);
  const attempt = { ...begun, isReturn: true };
  journal.record(
    attempt,
    Array.from(counts, ([slot, keys]) => ({ slot, keys })),
  );
  // The journal of the move, or an earlier attempt, knows more of what a restart of the holder costs.
  if (!journal.inventories.some(({ id, keys }) => id === ends.source.id && keys > 0)) {
    const keys = sumOf([...counts.values(), ...onOwner.values()]);
    const inventory = { ...ends.step.source, ...readingOf(ends.sourceInfo), keys, slots: rangesOf(slots) };
    journal.setInventories([{ ...inventory, replicas: attempt.sourceReplicas, isReturn: true }]);
  }
  await journal.sync();
  return new BatchLog(ends, attempt, context);
}

async function drainerOf(
  running: RunningEnds,
  records: Pick<DrainEnds, 'log' | 'leftovers'>,
  lines: readonly NodeLine[],
  context: MoveContext,
): Promise<SlotDrainer> {
  const { source, target } = running;
  const ends = { ...running, stream: source, targetServes: true, sourceImports: true };
  const seen = lines.find(({ id }) => id === target.id);
  // Clients wait for these keys, so a pause or a rate limit does not apply.
  const unpaced = { ...context, pace: undefined };
  return new SlotDrainer(
    {
      ...ends,
      ...records,
      verify: () => refuseRestarted(running),
      targetForSource: await targetForSource(source, target, seen),
    },
    await SizeGuard.of(ends, unpaced),
    unpaced,
  );
}

async function returnKeys(
  { source, target, bystanderId }: RollBack,
  slots: readonly number[],
  drainer: SlotDrainer,
  { pool, clock }: StepContext,
): Promise<void> {
  const [holder, owner] = [pool.at(source), pool.at(target)];
  const owned = SlotSet.fromRanges((await fetchOwnNode(owner))?.slots ?? []);
  const left = new SlotSet(slots);
  // Taking a slot while importing it raises the epoch, with which an owner that was cut off would win against its successor.
  const takeBack = (slot: number): Command[] => [
    ...setStable([slot]),
    ...setSlots([slot], 'NODE', target.id),
  ];
  await sendAll(holder, setSlots(slots, 'IMPORTING', bystanderId ?? target.id));
  try {
    await sendWithoutOutage(
      owner,
      slots.flatMap((slot): Command[] => [
        // An earlier run may have ended after DELSLOTS, which refuses an unassigned slot.
        ...(owned.has(slot) ? [['CLUSTER', 'DELSLOTS', slot]] : []),
        ...setSlots([slot], 'NODE', source.id),
        ...setStable([slot]),
        ...setSlots([slot], 'IMPORTING', bystanderId ?? source.id),
      ]),
    );
    await delay(clock, redirectedMs);
    for (const slot of slots) {
      await drainer.drain(slot);
      await sendAll(owner, takeBack(slot));
      left.delete(slot);
      await sendAll(holder, setStable([slot]));
    }
  } catch (error) {
    const reopen = (slot: number): Command[] => [
      ...takeBack(slot),
      ...setSlots([slot], 'MIGRATING', source.id),
    ];
    // An owner that has failed must not hide the error by which its successor takes over.
    await sendAll(owner, [...left].flatMap(reopen)).catch(ifFailed(undefined));
    throw error instanceof StuckSlot ? whyLeft(source.address, target.address, [error], false) : error;
  }
}

/**
 * A SETSLOT that waits for replicas lets clients in after DELSLOTS. With that slot unassigned, the owner would refuse them
 * for all its slots and unblock those that wait, so it stops requiring full coverage within the same request.
 */
async function sendWithoutOutage(owner: NodeClient, commands: readonly Command[]): Promise<void> {
  const [info, settings] = await Promise.all([owner.info('server'), askSettings(owner, [fullCoverage])]);
  if (!replicatesSetSlot(info) || settings?.get(fullCoverage) !== 'yes') return sendAll(owner, commands);
  const off = ['CONFIG', 'SET', fullCoverage, 'no'];
  const on = ['CONFIG', 'SET', fullCoverage, 'yes'];
  const replies = await sendInOrder(owner, [off, ...commands, on]);
  refuseAny(owner, commands, replies.slice(1));
  // A user who may not change the setting can still roll back.
  if (!(replies[0] instanceof ReplyError)) refuseAny(owner, [on], replies.slice(-1));
}
