/** Finds what is left of an interrupted plan and the command line that continues it, without passwords. */

import { seedsOf } from '../cluster/remedy.ts';
import { commandLine } from '../core/advice.ts';
import type { Plan, Step } from '../plan/plan.ts';
import { rangesOf, SlotSet } from '../protocol/slots/slot-set.ts';

/** The steps of a plan, without finished steps and moved slots. */
export function stepsLeft(plan: Plan, moved: SlotSet, finished: ReadonlySet<number>): Step[] {
  return plan.steps.flatMap((step, index): Step[] => {
    if (finished.has(index)) return [];
    if (step.kind !== 'move-slots') return [step];
    const left = [...SlotSet.fromRanges(step.slots)].filter((slot) => !moved.has(slot));
    return left.length === 0 ? [] : [{ ...step, slots: rangesOf(left) }];
  });
}

/** Number of slots left to move, without those in `moved`. */
export function slotsLeft(steps: readonly Step[], moved: SlotSet): number {
  const slots = steps.flatMap((step) =>
    step.kind === 'move-slots' ? [...SlotSet.fromRanges(step.slots)] : [],
  );
  return slots.filter((slot) => !moved.has(slot)).length;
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
