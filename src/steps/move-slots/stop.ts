/** Cleans up after a move that cannot go on, although both its ends are still masters. */

import { ifFailed, ReplyError } from '../../client/command.ts';
import type { StepContext } from '../../context/context.ts';
import { ReplicasBehind } from '../../context/guards/stops.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import type { MoveSlots } from '../../plan/plan.ts';
import { formatRanges, rangesOf, SlotSet } from '../../protocol/slots/slot-set.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { replicatesSetSlot } from '../../protocol/text/server-replies.ts';
import { fetchOwnNode, isMaster } from '../../survey/cluster-nodes.ts';
import { countKeys } from '../../survey/slot-keys.ts';
import { SetSlotNotReplicated, sendAll, setSlots, setStable } from '../../transfer/slot-commands.ts';

/** Its hint says which slots are open. */
export class MoveStopped extends TribError {}

/** Closes the open slots of which no key has moved. Returns the error with the state of the others. */
export async function stopMove(step: MoveSlots, error: TribError, context: StepContext): Promise<TribError> {
  const open = await closeUntouched(step, error, context).catch(ifFailed(undefined));
  if (open === undefined) return error;
  const source = formatAddress(step.source.address);
  const state =
    open.length === 0
      ? 'No slot of this move is open.'
      : `Slots ${formatRanges(rangesOf(open), ',')} stay open; clients reach their keys on both masters. To undo their move: ${advice`trib fix ${source} --roll-back`}`;
  const hint = error.hint === undefined ? state : `${error.hint}\n${state}`;
  return new MoveStopped(error.code, error.message, { hint, cause: error });
}

/** Returns the slots that stay open; undefined if an end has failed over. */
async function closeUntouched(
  step: MoveSlots,
  error: TribError,
  { pool }: StepContext,
): Promise<number[] | undefined> {
  const [source, target] = [pool.at(step.source), pool.at(step.target)];
  const [giver, taker, info] = await Promise.all([
    fetchOwnNode(source),
    fetchOwnNode(target),
    target.info('server'),
  ]);
  if (!isMaster(giver) || !isMaster(taker)) return undefined;
  const [planned, owned] = [SlotSet.fromRanges(step.slots), SlotSet.fromRanges(giver.slots)];
  const open = taker.importing
    .filter(({ slot, nodeId }) => nodeId === step.source.id && planned.has(slot) && owned.has(slot))
    .map(({ slot }) => slot);
  // A promoted replica has the slots of the source, although that is still a master.
  if (taker.importing.some(({ slot }) => planned.has(slot) && !owned.has(slot))) return undefined;
  const isBlocked =
    error instanceof SetSlotNotReplicated || (error instanceof ReplicasBehind && replicatesSetSlot(info));
  if (isBlocked) return open;
  // The target has taken these, but the source was not told.
  const taken = SlotSet.fromRanges(taker.slots);
  const untold = giver.migrating
    .map(({ slot }) => slot)
    .filter((slot) => planned.has(slot) && taken.has(slot));
  const told = await source.pipeline(setSlots(untold, 'NODE', step.target.id));
  const stillOpen = untold.filter((_, index) => told[index] instanceof ReplyError);
  const emptyOf = async (slots: readonly number[]): Promise<number[]> => {
    const counts = await countKeys(target, slots);
    return slots.filter((_, index) => counts[index] === 0);
  };
  // The target closes first and is counted again, since a redirected client may create a key there until then.
  const closed = await emptyOf(open);
  // Redis 8.8 does not count the keys of a closed slot, and Valkey closes it only later: count before and after.
  const replies = await target.callAllOrFail(
    closed.flatMap((slot) => [['CLUSTER', 'COUNTKEYSINSLOT', slot], ...setStable([slot])]),
  );
  const empty = await emptyOf(closed.filter((_, index) => replies[2 * index] === 0));
  const refilled = closed.filter((slot) => !empty.includes(slot));
  await sendAll(target, setSlots(refilled, 'IMPORTING', step.source.id));
  await sendAll(source, setStable(empty));
  return [...open.filter((slot) => !empty.includes(slot)), ...stillOpen].sort((a, b) => a - b);
}
