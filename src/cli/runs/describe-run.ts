/** Describes earlier runs, and words the refusal of a request that one of them is in the way of. */

import { nodeById, type Topology } from '../../cluster/model/topology.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { advice, distinctAdvice, type Remedy } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { roughly } from '../../core/duration.ts';
import { TribError } from '../../core/errors.ts';
import { withoutFullStop } from '../../core/sentence.ts';
import { joinText, say, type Text, withDetails } from '../../core/text.ts';
import type { ReportedLoss } from '../../move/journal/losses.ts';
import { toForget } from '../../move/journal/open.ts';
import { refuseMoves } from '../../plan/obstacles.ts';
import type { Plan } from '../../plan/plan.ts';
import { describeStep, stepsOf } from '../../plan/steps/kinds.ts';
import { isRecoveryStep } from '../../plan/steps/recovery.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { EarlierRun } from './meaning-of-run.ts';
import type { Unfinished } from './saved-plans.ts';

/** "reshard, started 2026-12-18 16:40 (3 h ago): 50 of 100 slots left" */
export function describeRun(run: EarlierRun): Text {
  const { left, plan } = run;
  if (run.failed?.isOver) return `${nameOfRun(run)}: it has ended with a loss or doubt`;
  if (changesPassword(plan)) return `${nameOfRun(run)}: a change of the password`;
  const [deletion] = stepsOf(plan.steps, 'delete-keys');
  if (deletion)
    return say`${nameOfRun(run)}: ${describeStep(deletion)} in the cluster of ${mention(plan.seed)}`;
  if (left !== undefined && plan.steps.every(isRecoveryStep))
    return `${nameOfRun(run)}: the keys of a move are not checked yet`;
  if (left === undefined)
    return say`${nameOfRun(run)}: ${withoutFullStop(run.failure ?? 'its progress is unknown')}`;
  const { slots, slotsOfPlan, steps } = left;
  if (slotsOfPlan > 0 && slots + steps === 0)
    return `${nameOfRun(run)}: all slots have moved, but the keys are not checked yet`;
  if (slots + steps === 0) return `${nameOfRun(run)}: only its last checks are left`;
  const what =
    slotsOfPlan > 0 && slots > 0
      ? `${slots} of ${counted(slotsOfPlan, 'slot')} left`
      : `${counted(steps, 'step')} left`;
  return `${nameOfRun(run)}: ${what}`;
}

export function nameOfRun({ plan, begunMs }: Unfinished): string {
  const name = plan.profile === undefined ? plan.operation : `${plan.operation} on @${plan.profile}`;
  if (begunMs === undefined) return name;
  const begun = new Date(begunMs);
  const two = (part: number): string => String(part).padStart(2, '0');
  const date = `${begun.getFullYear()}-${two(begun.getMonth() + 1)}-${two(begun.getDate())}`;
  const time = `${two(begun.getHours())}:${two(begun.getMinutes())}`;
  return `${name}, started ${date} ${time} (${roughly(Date.now() - begunMs)} ago)`;
}

export function changesPassword({ steps }: Plan): boolean {
  return steps.some((step) => step.kind === 'set-config' && step.name === 'requirepass');
}

/** What a run has reported of lost keys, as a message and the advice that it gave. */
export function reportOf(run: EarlierRun, losses: readonly ReportedLoss[]): { text: Text; parts: Remedy[] } {
  const first = `The ${nameOfRun(run)}, has reported this:`;
  return {
    text: joinText([first, ...distinctAdvice(losses.map(({ message }) => message))]),
    parts: distinctAdvice(losses.flatMap((loss) => loss.parts)),
  };
}

/** `hasRest`: the plan is not finished. */
export function refusalAfterLoss(
  run: EarlierRun,
  losses: readonly ReportedLoss[],
  seeds: string,
  hasRest: boolean,
): TribError {
  const { text, parts } = reportOf(run, losses);
  const isLost = losses.some((loss) => loss.isLost);
  const summary = `Unknown. The earlier run has reported ${isLost ? 'a loss' : 'a possible loss'}. This run has changed and checked nothing.`;
  const aim = hasRest ? `finish that ${run.plan.operation}` : 'confirm that you have seen this';
  return new TribError('unsafe', say`This command repeats an earlier one. ${text}`, {
    data: { state: 'unknown', summary },
    reason: isLost ? 'keys-lost' : 'keys-in-doubt',
    unchanged: true,
    hint: [...parts, say`The command is refused until you ${aim}: ${advice`trib resume ${seeds}`}`],
  });
}

/** Throws instead if the cluster has a problem, which has its own remedy. After that, the plan can go on. */
export function refusalBesideStale(run: EarlierRun, reasons: readonly Text[], topology: Topology): TribError {
  const moves = stepsOf(run.plan.steps, 'move-slots').flatMap((step) => {
    const [source, target] = [nodeById(topology, step.source.id), nodeById(topology, step.target.id)];
    return source && target ? { source, target } : [];
  });
  refuseMoves(topology, moves, 'resharding');
  const seeds = seedsOf(topology);
  const first = say`There is an unfinished ${describeRun(run)}. Its plan no longer fits the cluster:`;
  const forget = `Only if you want a new ${run.plan.operation} like it, delete the saved plans of this cluster, with their reports and copies of keys`;
  return new TribError('unsafe', withDetails(first, reasons), {
    reason: 'unfinished-run',
    unchanged: true,
    hint: [
      say`This checks the keys that it has left unchecked: ${advice`trib resume ${seeds}`}`,
      toForget(forget, seeds),
    ],
  });
}
