/** Updates the records of atomic migrations whose end this run will not see. */

import { doubtWarning } from '../../events/events.ts';
import { describeUnseenEnd } from '../../losses/words/failures.ts';
import type { MoveSlots } from '../../plan/steps/move-slots.ts';
import type { SlotSet } from '../../protocol/slots/slot-set.ts';
import type { MoveContext } from '../context.ts';

/** For a run that stops. Leaves out targets that were replaced: the verdict on their keys covers them. */
export function leaveHandOvers({ journal, learned, emit }: MoveContext): void {
  for (const handOver of journal.handOvers) {
    if (learned.replaced.has(handOver.target.id)) continue;
    journal.setHandOver({ ...handOver, isInDoubt: true });
    emit(doubtWarning('two-masters', describeUnseenEnd(handOver, journal.allAttempts.length > 0)));
  }
}

/** For slots that the step has moved once more, to the successor of their target. */
export function endOvertakenHandOvers(step: MoveSlots, moved: SlotSet, { journal }: MoveContext): void {
  for (const { id, target, slots } of journal.handOvers)
    if (step.formerIds?.includes(target.id) && moved.within(slots).size > 0) journal.endHandOver(id);
}
