/** Describes earlier runs, and words the refusal of a request that one of them is in the way of. */

import { advice } from '../core/advice.ts';
import { counted } from '../core/counted.ts';
import { roughly } from '../core/duration.ts';
import { TribError } from '../core/errors.ts';
import { toForget } from '../move/journal/open.ts';
import { nameOfRef, type Plan } from '../plan/plan.ts';
import { describeStep, stepsOf } from '../plan/steps/kinds.ts';
import { isRecoveryStep } from '../plan/steps/recovery.ts';
import { formatAddress } from '../protocol/text/addresses.ts';
import type { Unfinished } from './journal.ts';
import type { EarlierRun, Obstacle } from './meaning-of-run.ts';

/** "reshard, started 2026-12-18 16:40 (3 h ago): 50 of 100 slots left" */
export function describeRun(run: EarlierRun): string {
  const { left, plan } = run;
  if (run.failed?.isOver) return `${nameOfRun(run)}: it has ended with a loss or doubt`;
  if (changesPassword(plan)) return `${nameOfRun(run)}: a change of the password`;
  const [deletion] = stepsOf(plan.steps, 'delete-keys');
  if (deletion)
    return `${nameOfRun(run)}: ${describeStep(deletion)} in the cluster of ${formatAddress(plan.seed)}`;
  if (left !== undefined && plan.steps.every(isRecoveryStep))
    return `${nameOfRun(run)}: the keys of a move are not checked yet`;
  if (left === undefined)
    return `${nameOfRun(run)}: ${run.failure?.replace(/\.$/, '') ?? 'its progress is unknown'}`;
  const { slots, slotsOfPlan, steps } = left;
  if (slotsOfPlan > 0 && slots + steps === 0)
    return `${nameOfRun(run)}: all slots have moved, but the keys are not checked yet`;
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

const forgets = 'the saved plans of this cluster, with their reports and the copies of --durable';

/** `hasRest`: `trib resume` has something to do. */
export function refusalBeside(
  run: EarlierRun,
  obstacle: Obstacle,
  { seeds, hasRest }: { readonly seeds: string; readonly hasRest: boolean },
): TribError {
  const { operation } = run.plan;
  const unfinished = `There is an unfinished ${describeRun(run)}.`;
  const resume = `This checks the keys, and finishes that ${operation}: ${advice`trib resume ${seeds}`}`;
  const forget = toForget(`Only if you want a new ${operation} like it, delete ${forgets}`, seeds);
  switch (obstacle.why) {
    case 'loss': {
      const { losses } = obstacle;
      const first = `The same ${nameOfRun(run)}, has ${hasRest ? 'stopped' : 'moved all its slots'}, and trib has reported this:`;
      const parts = new Map(losses.flatMap((loss) => loss.parts).map((part) => [part.text, part]));
      const isLost = losses.some((loss) => loss.isLost);
      const summary = `Unknown. The earlier run has reported ${isLost ? 'a loss' : 'a possible loss'}. This run has changed and checked nothing.`;
      return new TribError('unsafe', [first, ...new Set(losses.map(({ message }) => message))].join('\n'), {
        data: { state: 'unknown', summary },
        reason: isLost ? 'keys-lost' : 'keys-in-doubt',
        unchanged: true,
        hint: [...parts.values(), ...(hasRest ? [resume] : []), forget],
      });
    }
    case 'master-failed': {
      const node = nameOfRef(obstacle.master);
      const message = `${unfinished} Since then, ${node} has failed, restarted or been replaced.`;
      return new TribError('unsafe', message, {
        reason: 'unfinished-run',
        node,
        unchanged: true,
        hint: [resume, forget],
      });
    }
    case 'stale': {
      const message = [`${unfinished} Its plan no longer fits the cluster:`, ...obstacle.reasons].join(
        '\n  ',
      );
      const check = `This checks the keys that it has left unchecked: ${advice`trib resume ${seeds}`}`;
      return new TribError('unsafe', message, {
        reason: 'unfinished-run',
        unchanged: true,
        hint: [check, forget],
      });
    }
  }
}
