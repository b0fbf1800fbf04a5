/** Keeps the later rounds of a repair within what the operator approved with its first plan. Pure. */

import type { Topology } from '../../cluster/model/topology.ts';
import { planRecovery } from '../../cluster/outages/recovery.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { answeringMasters } from '../../cluster/slots/slot-facts.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { describeStep, type Plan, type Step } from '../../plan/plan.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';

/** Slots that no master serves and no copy will: the repair assigns them anew. */
function slotsToAssign(topology: Topology): SlotSet {
  const kept = SlotSet.fromRanges(answeringMasters(topology).flatMap(({ slots }) => slots));
  for (const { decision, slots } of planRecovery(topology).outages)
    if ('promotedReplica' in decision) kept.addAll(slots);
  return kept.complement();
}

/**
 * Throws a TribError ("unsafe") if a later plan replaces a master, or assigns slots that had a master or a copy in the
 * `approved` cluster.
 */
export function refuseEscalation(plan: Plan, approved: Topology, now: Topology): void {
  const goesFurther = (step: Step): boolean => {
    if (step.kind !== 'take-slots') return step.kind === 'failover' || step.kind === 'adopt';
    const assignable = slotsToAssign(approved);
    return [...SlotSet.fromRanges(step.slots)].some((slot) => !assignable.has(slot));
  };
  const step = plan.steps.find(goesFurther);
  if (step === undefined) return;
  throw new TribError(
    'unsafe',
    say`The cluster changed during the repair. The next step was not approved: ${describeStep(step)}.`,
    {
      reason: 'plan-outdated',
      hint: say`See what has happened: ${advice`trib check ${seedsOf(now)}`}`,
    },
  );
}
