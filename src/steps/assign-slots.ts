/** Assigns unassigned slots to a node with CLUSTER ADDSLOTS. */

import type { StepContext, StepOutcome } from '../context/context.ts';
import type { AssignSlots } from '../plan/plan.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { askNode } from '../survey/ask-node.ts';

export async function assignSlots(step: AssignSlots, context: StepContext): Promise<StepOutcome> {
  const holder = step.through ?? step.node;
  const view = await askNode(context.pool, holder);
  // The node may already have taken them over.
  const owners = [step.node.id, holder.id];
  const owned = SlotSet.fromRanges(view.lines.flatMap(({ id, slots }) => (owners.includes(id) ? slots : [])));
  const missing = [...SlotSet.fromRanges(step.slots)].filter((slot) => !owned.has(slot));
  if (missing.length === 0) return 'already';
  // Servers before 7.0 lack ADDSLOTSRANGE.
  await context.pool.at(holder).callOrFail(['CLUSTER', 'ADDSLOTS', ...missing]);
  return 'done';
}
