/** Lines that describe the steps of a plan, for operations without lines of their own. */

import { describeStep, type Plan, type Step } from '../../plan/plan.ts';
import type { Finished } from '../../runtime/events.ts';
import type { Session } from '../session.ts';
import { capital, counted } from './terminal/text.ts';

/** Lists all steps, for --dry-run and for plans from files. */
export function stepLines(plan: Plan): string[] {
  if (plan.steps.length === 0) return [];
  return ['Plan:', ...plan.steps.map((step, index) => `  ${index + 1}. ${describeStep(step)}`)];
}

/** ">>> Wait until ..." */
export function startLines(step: Step, { paint }: Pick<Session, 'paint'>): string[] {
  return [paint('bold', `>>> ${capital(describeStep(step))}`)];
}

/** Last line of a successful operation. */
export function closing(line: string): (event: Finished, session: Session) => string[] {
  return ({ outcome, ok, unchanged }, { paint }) =>
    outcome === 'done' && ok && !unchanged ? [paint('green', `[OK] ${line}`)] : [];
}

export function movedText({ slots, keys }: Finished): string {
  return `${counted(slots, 'slot')} with ${counted(keys, 'key')}`;
}
