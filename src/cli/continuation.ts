/** Finds what is left of an interrupted plan and the command line that continues it, without passwords. */

import { seedsOf } from '../cluster/remedy.ts';
import { countSlots } from '../cluster/topology.ts';
import { commandLine } from '../core/advice.ts';
import type { Plan, Step } from '../plan/plan.ts';
import { withoutSlots } from '../plan/slots-of-plan.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import type { SlotSet } from '../protocol/slots/slot-set.ts';

/** The steps of a plan, without finished steps and moved slots. */
export function stepsLeft(plan: Plan, moved: SlotSet, finished: ReadonlySet<number>): Step[] {
  return plan.steps.flatMap((step, index): Step | [] => {
    if (finished.has(index)) return [];
    return step.kind === 'move-slots' ? (withoutSlots(step, moved) ?? []) : step;
  });
}

/** Number of slots left to move, without those in `moved`. */
export function slotsLeft(steps: readonly Step[], moved: SlotSet): number {
  return countSlots(stepsOf(steps, 'move-slots').flatMap((step) => withoutSlots(step, moved)?.slots ?? []));
}

/**
 * Applies the plan again, from its file or from the journal; finished steps are skipped. `journalCommand` is "fix" if
 * the plan could not be saved.
 */
export function commandToContinue(
  plan: Plan,
  planFile: string | undefined,
  flags: readonly string[],
  journalCommand: 'resume' | 'fix' = 'resume',
): string {
  return planFile === undefined
    ? commandLine`trib ${journalCommand} ${seedsOf(plan)} --yes ${flags}`
    : commandLine`trib apply ${planFile} --yes ${flags}`;
}
