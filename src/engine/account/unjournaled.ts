/** Finds the slots whose move another tool or machine has begun. No count shows whether its keys have all arrived. Pure. */

import { mastersOf } from '../../cluster/model/topology.ts';
import { openSlotsOf } from '../../cluster/slots/replica-slots.ts';
import type { Journal } from '../../move/journal/journal.ts';
import { operationTraits } from '../../plan/operation-traits.ts';
import type { Facts } from '../../preflight/facts.ts';
import { type SlotRange, SlotSet } from '../../protocol/slots/slot-set.ts';
import type { Tally } from '../tally.ts';

export function findUnjournaled(
  { plan, flows, topology }: Facts,
  journal: Journal,
  tally: Tally,
): SlotRange[] {
  const isRepair = operationTraits[plan.operation].finishesOtherPlans;
  const planned = flows.flatMap(({ step }) => ('slots' in step ? step.slots : []));
  const begun = isRepair
    ? SlotSet.fromRanges(planned)
    : new SlotSet(mastersOf(topology).flatMap(openSlotsOf)).within(planned);
  const inherited = journal.allAttempts.filter((attempt) => !journal.isOwn(attempt));
  if (isRepair && inherited.length === 0) return begun.ranges();
  // A journal need not have the empty slots of its move.
  const isForeign = (slot: number): boolean =>
    (tally.sentBySlot.get(slot) ?? 0) > 0 &&
    !inherited.some((attempt) => journal.stateOf(attempt).slots.has(slot));
  return new SlotSet([...begun].filter(isForeign)).ranges();
}
