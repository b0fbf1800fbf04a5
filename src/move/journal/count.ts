/** Counts the keys of a move on its source, and records them in the journal before any of them is sent. */

import { sumOf } from '../../core/collections.ts';
import type { TribEvent } from '../../events/events.ts';
import type { MoveAttempt, SlotRecord } from '../../losses/evidence/records.ts';
import type { MoveSlots } from '../../plan/steps/move-slots.ts';
import { countKeysBySlot } from '../../survey/slot-keys.ts';
import type { MoveContext } from '../context.ts';
import type { Ends } from '../ends.ts';
import { isTaken, type SlotState } from '../protocol.ts';
import { beginAttempt } from './attempt.ts';

interface Counted {
  readonly attempt: MoveAttempt;
  /** Keys on the source, for the slots that it still owns, without the empty ones. */
  readonly counts: ReadonlyMap<number, number>;
  /** The same for the target. Only counted for MIGRATE. */
  readonly onTarget: ReadonlyMap<number, number>;
}

/**
 * Begins an attempt, counts the keys of the slots that the target has not taken yet, and syncs the counts to the
 * journal. Throws a TribError.
 */
export async function countAndRecord(
  ends: Ends,
  engine: MoveAttempt['engine'],
  states: ReadonlyMap<number, SlotState>,
  context: MoveContext,
): Promise<Counted> {
  const { source, target } = ends;
  const { journal, emit } = context;
  const slots = [...states].flatMap(([slot, state]) => (isTaken(state) ? [] : slot));
  const [attempt, counts, onTarget] = await Promise.all([
    beginAttempt(ends, engine, context),
    countKeysBySlot(source, slots),
    engine === 'atomic' ? new Map<number, number>() : countKeysBySlot(target, slots),
  ]);
  const entries = slots.flatMap((slot): SlotRecord | [] => {
    const [here = 0, there = 0] = [counts.get(slot), onTarget.get(slot)];
    if (states.get(slot) === 'stable') return here > 0 || journal.get(slot) ? { slot, keys: here } : [];
    const earlier = journal.get(slot);
    const hasUnnamed = there > 0 && (earlier === undefined || earlier.fromOffset !== undefined);
    if (!hasUnnamed) return { slot, keys: Math.max(here, there, Math.min(here + there, earlier?.keys ?? 0)) };
    // After a failure both masters can have the same keys, so their sum may be too high.
    const keys = Math.min(here + there, earlier?.keys ?? Math.max(here, there));
    return { slot, keys, fromOffset: 0, toOffset: attempt.target.offset };
  });
  journal.record(attempt, entries);
  await journal.sync();
  const numbers = {
    emptySlots: slots.length - counts.size,
    fullSlots: counts.size,
    keys: sumOf(counts.values()),
  };
  emit({ type: 'slots-counted', source: source.address, target: target.address, ...numbers });
  return { attempt, counts, onTarget };
}

export function slotMoved({ source, target }: MoveSlots, slot: number, keys: number): TribEvent {
  return { type: 'slot-moved', slot, source: source.address, target: target.address, keys };
}
