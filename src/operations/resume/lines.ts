/** Describes unfinished plans. */

import type { Unfinished } from '../../cli/journal.ts';
import type { Session } from '../../cli/session.ts';
import { paragraph } from '../../cli/views/terminal/text.ts';
import { counted } from '../../core/counted.ts';
import { roughly } from '../../core/duration.ts';
import { describeStep, stepsOf } from '../../plan/steps/kinds.ts';
import { isRecoveryStep } from '../../plan/steps/recovery.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import type { Candidate } from './candidates.ts';
import { changesPassword } from './candidates.ts';

/** "reshard, started 2026-12-18 16:40 (3 h ago): 50 of 100 slots left" */
export function describeCandidate(candidate: Candidate): string {
  const { left, plan } = candidate;
  if (changesPassword(plan)) return `${nameOfCandidate(candidate)}: a change of the password`;
  const [deletion] = stepsOf(plan.steps, 'delete-keys');
  if (deletion)
    return `${nameOfCandidate(candidate)}: ${describeStep(deletion)} in the cluster of ${formatAddress(plan.seed)}`;
  if (left !== undefined && plan.steps.every(isRecoveryStep))
    return `${nameOfCandidate(candidate)}: the keys of a move are not checked yet`;
  if (left === undefined)
    return `${nameOfCandidate(candidate)}: ${candidate.failure?.replace(/\.$/, '') ?? 'its progress is unknown'}`;
  const { slots, slotsOfPlan, steps } = left;
  if (slotsOfPlan > 0 && slots + steps === 0)
    return `${nameOfCandidate(candidate)}: all slots have moved, but the keys are not checked yet`;
  const what =
    slotsOfPlan > 0 && slots > 0
      ? `${slots} of ${counted(slotsOfPlan, 'slot')} left`
      : `${counted(steps, 'step')} left`;
  return `${nameOfCandidate(candidate)}: ${what}`;
}

export function nameOfCandidate({ plan, begunMs }: Unfinished): string {
  const name = plan.profile === undefined ? plan.operation : `${plan.operation} on @${plan.profile}`;
  if (begunMs === undefined) return name;
  const begun = new Date(begunMs);
  const two = (part: number): string => String(part).padStart(2, '0');
  const date = `${begun.getFullYear()}-${two(begun.getMonth() + 1)}-${two(begun.getDate())}`;
  const time = `${two(begun.getHours())}:${two(begun.getMinutes())}`;
  return `${name}, started ${date} ${time} (${roughly(Date.now() - begunMs)} ago)`;
}

export function headingOf(candidate: Candidate, session: Session): string {
  const text = `Unfinished: ${describeCandidate(candidate)}`;
  return `${session.isTerminal ? paragraph(text, session).join('\n') : text}\n`;
}
