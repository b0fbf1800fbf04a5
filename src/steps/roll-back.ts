/**
 * Returns the keys of half-moved slots to their owner.
 *
 * An owner that migrates a slot accepts no keys for it. If it closed the slot first, as with redis-cli, clients would
 * miss the keys that have not returned yet, create them anew, or delete them in vain. So the owner gives up its claim
 * for a moment and both masters import the slot: they accept MIGRATE, but redirect clients to each other.
 */

import { type Command, ReplyError } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import type { Outcome, StepContext } from '../context/context.ts';
import { advice } from '../core/advice.ts';
import { delay } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';
import { SlotDrainer } from '../move/migrate/slot-drainer.ts';
import { isTaken, readStates, setSlots, setStable } from '../move/protocol.ts';
import type { RollBack } from '../plan/steps/roll-back.ts';
import { nameOfRef } from '../plan/steps/step-kind.ts';
import { rangesOf, SlotSet } from '../protocol/slots/slot-set.ts';
import { replicatesSetSlot } from '../protocol/text/server-replies.ts';
import { askSettings } from '../survey/ask-settings.ts';
import { fetchNodes, fetchOwnNode, isMaster, ownLineOf } from '../survey/cluster-nodes.ts';
import { SizeGuard } from '../transfer/migrate/size-guard.ts';
import { targetForSource } from '../transfer/migrate/target-for-source.ts';
import { refuseAny, sendAll, sendInOrder } from '../transfer/slot-commands.ts';
import { StuckSlot } from '../transfer/stuck-slot.ts';
import { whyLeft } from './gather-keys.ts';

/** Time for clients that the owner has just redirected with ASK to finish their command. */
const redirectedMs = 100;
const slotsAtOnce = 16;
const fullCoverage = 'cluster-require-full-coverage';

/** Returns the rest of the step after an interruption. After a TribError the slots are still open, and served. */
export async function rollBack(step: RollBack, context: StepContext): Promise<Outcome | RollBack> {
  const [holder, owner] = [context.pool.at(step.source), context.pool.at(step.target)];
  const [lines, ofOwner] = await Promise.all([fetchNodes(holder), fetchOwnNode(owner)]);
  const ofHolder = ownLineOf(lines);
  if (!isMaster(ofHolder) || !isMaster(ofOwner)) {
    throw new TribError('unsafe', `${nameOfRef(step.source)} or ${nameOfRef(step.target)} has failed over.`, {
      hint: `Run ${advice`trib fix --roll-back`} again.`,
    });
  }
  const open = new SlotSet([...ofHolder.importing, ...ofOwner.migrating].map(({ slot }) => slot));
  const stateOf = readStates(
    { source: step.target, target: step.source },
    { source: [{ ...ofOwner, migrating: [] }], target: [{ ...ofHolder, importing: [] }] },
  );
  // "unclaimed": an earlier roll-back has ended while both imported the slot.
  const mayReturn = (slot: number): boolean => !isTaken(stateOf(slot)) || stateOf(slot) === 'unclaimed';
  const slots = [...SlotSet.fromRanges(step.slots)].filter((slot) => open.has(slot) && mayReturn(slot));
  if (slots.length === 0) return 'already';
  const seen = lines.find(({ id }) => id === step.target.id);
  const ends = { source: holder, stream: holder, target: owner, targetServes: true, sourceImports: true };
  // Clients wait for these keys, so a pause or a rate limit does not apply.
  const unpaced = { ...context, pace: undefined };
  const drainer = new SlotDrainer(
    { ...ends, targetForSource: await targetForSource(holder, owner, seen) },
    await SizeGuard.of(ends, unpaced),
    unpaced,
  );
  const guard = context.guards.of(owner);
  await guard.settle(context);
  // Replicas leave a master that has no slot.
  const atOnce = Math.max(1, Math.min(slotsAtOnce, SlotSet.fromRanges(ofOwner.slots).size - 1));
  for (let at = 0; at < slots.length; at += atOnce) {
    if (context.signal.aborted) return { ...step, slots: rangesOf(slots.slice(at)) };
    await returnKeys(step, slots.slice(at, at + atOnce), drainer, context);
  }
  await guard.settle(context);
  return 'done';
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
      await sendAll(owner, setSlots([slot], 'NODE', target.id));
      left.delete(slot);
      await sendAll(holder, setStable([slot]));
    }
  } catch (error) {
    const reopen = (slot: number): Command[] => [
      ...setSlots([slot], 'NODE', target.id),
      ...setSlots([slot], 'MIGRATING', source.id),
    ];
    await sendAll(owner, [...left].flatMap(reopen));
    throw error instanceof StuckSlot ? whyLeft(source.address, target.address, [error]) : error;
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
