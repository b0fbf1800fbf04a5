/** Lines that describe the steps of a plan, for operations without lines of their own. */

import { counted } from '../../core/counted.ts';
import { say, type Text } from '../../core/text.ts';
import type { Finished } from '../../events/events.ts';
import { describeStep, type Plan } from '../../plan/plan.ts';

/** Lists all steps, for --dry-run and for plans from files. */
export function stepLines(plan: Plan): Text[] {
  if (plan.steps.length === 0) return [];
  return ['Plan:', ...plan.steps.map((step, index) => say`  ${index + 1}. ${describeStep(step)}`)];
}

export function movedText({ slots, keys }: Finished): string {
  return `${counted(slots, 'slot')} with ${counted(keys, 'key')}`;
}
