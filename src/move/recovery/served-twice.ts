/**
 * Stops a move whose slots two masters serve. The target of an atomic migration can take the slots while only its
 * cluster bus is cut, and be replaced without them. It and the source may then each have writes that the other lacks.
 * Moving the slots again would discard those on the target.
 */

import { joinText, say } from '../../core/text.ts';
import { nameSlots, SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { MoveContext } from '../context.ts';
import type { Ends } from '../ends.ts';
import { liveReplicaIn, outrankFormerTarget } from '../epochs.ts';
import { findServed } from '../observe/migration.ts';
import type { SlotState, Views } from '../protocol.ts';
import { MoveStopped } from '../stop.ts';

/** Throws a TribError ("unsafe") if a replaced target still serves slots that the source owns too. */
export async function refuseWhileFormerServes(
  ends: Ends,
  views: Views,
  states: ReadonlyMap<number, SlotState>,
  context: MoveContext,
): Promise<void> {
  const { step } = ends;
  const handOvers = context.journal.handOvers.filter(
    ({ target, slots }) =>
      step.formerIds?.includes(target.id) &&
      [...SlotSet.fromRanges(slots)].some((slot) => states.get(slot) === 'stable'),
  );
  const served = handOvers.length === 0 ? undefined : await findServed(handOvers, context);
  if (served === undefined) return;
  // Outrank the former target before stopping: its other slots must stay with its successor in any case.
  const helper = await liveReplicaIn(views.target, context);
  if (helper !== undefined) await outrankFormerTarget(ends, helper, context);
  const [former, source, promoted] = [mention(served.target), mention(step.source), mention(step.target)];
  throw new MoveStopped(
    'unsafe',
    say`${former} is cut off from the cluster, and was replaced by ${promoted}. But it has taken ${nameSlots(SlotSet.fromRanges(served.slots))}, which the other nodes still list under ${source}. Each of the two may have writes there that the other lacks.`,
    {
      hint: joinText([
        say`To keep those on ${former}, open its bus port soon. It then gets the slots, which undoes the writes on ${source} since the migration.`,
        say`To keep those on ${source}, run SAVE on ${former}, copy its RDB file, and stop it.`,
      ]),
    },
  );
}
