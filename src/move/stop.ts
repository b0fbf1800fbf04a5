/** Cleans up after a move that cannot go on, although both its ends are still masters. */

import { ifFailed, ReplyError } from '../client/command.ts';
import { advice, asAlternative, asState } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { ReplicasBehind } from '../guards/stops.ts';
import { closeAbandoned } from '../jobs/late-commands.ts';
import type { MoveSlots } from '../plan/plan.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { rangesOf, SlotSet, slotList } from '../protocol/slots/slot-set.ts';
import { formatAddress, mention } from '../protocol/text/addresses.ts';
import { isMaster, ownLineOf } from '../protocol/text/nodes.ts';
import { replicatesSetSlot } from '../protocol/text/server-replies.ts';
import { countKeys } from '../survey/slot-keys.ts';
import type { MoveContext } from './context.ts';
import { fetchViews } from './ends.ts';
import { commandsOf, isHalfMoved, readStates, setStable, type Views } from './protocol.ts';
import { SetSlotNotReplicated, sendAll } from './slot-commands.ts';

const noOpenSlot = 'No slot of this move is open.';

/** Its hint says which slots are open. */
export class MoveStopped extends TribError {}

/** A source that gives away its last slot becomes a replica, and overwrites the files that may have the lost keys. */
export function refuseToEmptyAfterLoss(
  { source }: MoveSlots,
  views: Views,
  { journal, plan }: MoveContext,
): void {
  if (journal.lossReports.length === 0) return;
  const planned = stepsOf(plan.steps, 'move-slots').flatMap(({ slots }) => slots);
  const owned = SlotSet.fromRanges(ownLineOf(views.source)?.slots ?? []);
  if (owned.within(planned).size < owned.size) return;
  throw new MoveStopped(
    'failed',
    say`The move has stopped, because its end would overwrite the files of ${mention(source.address)}.`,
    {
      reason: 'data-at-risk',
      hint: 'Copy the files of the source before you continue. Some slots may be open; clients can use them.',
    },
  );
}

/** Closes the open slots of which no key has moved. Returns the error with the state of the others. */
export async function stopMove(step: MoveSlots, error: TribError, context: MoveContext): Promise<TribError> {
  const open = await closeUntouched(step, error, context).catch(ifFailed(undefined));
  if (open === undefined) return error;
  const source = formatAddress(step.source.address);
  const state =
    open.length === 0
      ? [asState(noOpenSlot)]
      : [
          asState(
            say`Slots ${slotList(rangesOf(open))} stay open; clients reach their keys on both masters.`,
          ),
          asAlternative(say`To undo their move: ${advice`trib fix ${source} --roll-back`}`),
        ];
  const hint = [...error.remedies, ...state];
  return new MoveStopped(error.code, error.text, { ...error.asCause, hint });
}

/** Returns the slots that stay open; undefined if an end has failed over. */
async function closeUntouched(
  step: MoveSlots,
  error: TribError,
  { pool, jobId }: MoveContext,
): Promise<number[] | undefined> {
  const [source, target] = [pool.at(step.source), pool.at(step.target)];
  await closeAbandoned(target, jobId);
  const [views, info] = await Promise.all([fetchViews({ source, target }), target.info('server')]);
  if (![views.source, views.target].map(ownLineOf).every(isMaster)) return undefined;
  const stateOf = readStates(step, views);
  const planned = [...SlotSet.fromRanges(step.slots)];
  // A promoted replica has the slots of the source, although that is still a master.
  if (planned.some((slot) => stateOf(slot) === 'foreign')) return undefined;
  const open = planned.filter((slot) => isHalfMoved(stateOf(slot)));
  // A former target may have keys of these slots, or still import them.
  const isBlocked =
    step.formerIds !== undefined ||
    error instanceof SetSlotNotReplicated ||
    (error instanceof ReplicasBehind && replicatesSetSlot(info));
  if (isBlocked) return open;
  const untold = planned.filter((slot) => stateOf(slot) === 'taken');
  const told = await source.pipeline(commandsOf('release', step, untold).commands);
  // Redis also refuses that for the slots of an atomic migration, which were never open.
  const migrating = new Set(ownLineOf(views.source)?.migrating.map(({ slot }) => slot));
  const stillOpen = untold.filter((slot, index) => told[index] instanceof ReplyError && migrating.has(slot));
  const emptyOf = async (slots: readonly number[]): Promise<number[]> => {
    const counts = await countKeys(target, slots);
    return slots.filter((_, index) => counts[index] === 0);
  };
  // The target closes first and is counted again, since a redirected client may create a key there until then.
  const closed = await emptyOf(open.filter((slot) => stateOf(slot) !== 'half-open'));
  // Redis 8.8 does not count the keys of a closed slot, and Valkey closes it only later: count before and after.
  const replies = await target.callAllOrFail(
    closed.flatMap((slot) => [['CLUSTER', 'COUNTKEYSINSLOT', slot], ...setStable([slot])]),
  );
  const empty = await emptyOf(closed.filter((_, index) => replies[2 * index] === 0));
  const refilled = closed.filter((slot) => !empty.includes(slot));
  await sendAll(target, commandsOf('import', step, refilled).commands);
  await sendAll(source, setStable(empty.filter((slot) => stateOf(slot) === 'open')));
  return [...open.filter((slot) => !empty.includes(slot)), ...stillOpen].sort((a, b) => a - b);
}
