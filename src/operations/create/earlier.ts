/** Decides whether `trib create` finishes the plan that an earlier run for the same nodes has left. */

import type { Topology } from '../../cluster/model/topology.ts';
import { viewsOf } from '../../cluster/model/topology.ts';
import { type Context, withOptions } from '../../context/context.ts';
import type { Repeatable, Start } from '../../engine/requests/resume-earlier.ts';
import { resumeEarlier } from '../../engine/requests/resume-earlier.ts';
import type { Finished, TribEvent } from '../../events/events.ts';
import { withNewIds } from '../../plan/after-wipe.ts';
import type { Plan } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import type { CreateRequest } from './plan.ts';

/**
 * Returns true if this command continues the saved plan. `--reset` and `--rejoin` always plan anew. A plan
 * that resets nodes is never continued, because only `--reset` may reset them. `--if-not-exists` works out
 * the remaining steps from the nodes, unless the plan first gives the slots to future replicas.
 */
export function continuesPlan(
  { reset, ifNotExists, rejoins }: Readonly<Record<'reset' | 'ifNotExists' | 'rejoins', boolean>>,
  plan: Plan,
  topology: Topology,
): boolean {
  const { steps } = withNewIds(plan, viewsOf(topology));
  if (reset || rejoins || stepsOf(steps, 'wipe').length > 0) return false;
  return !ifNotExists || stepsOf(steps, 'activate-masters').length > 0;
}

/**
 * Calls `resumeEarlier`. If this command asks to wait for the replicas, it adds that wait to the saved plan,
 * because the earlier command may not have asked for it.
 */
export function resumeCreate(
  found: Topology,
  { waitServing }: CreateRequest,
  context: Context<Repeatable>,
): AsyncGenerator<TribEvent, Start | Finished> {
  const findEarlier: Repeatable['findEarlier'] = async (...args) => {
    const plan = await context.options.findEarlier?.(...args);
    const [meet] = stepsOf(plan?.steps ?? [], 'meet');
    if (plan === undefined || meet === undefined || !waitServing) return plan;
    const steps = plan.steps.filter(({ kind }) => kind !== 'wait-serving');
    return { ...plan, steps: [...steps, { kind: 'wait-serving', nodes: meet.nodes }] };
  };
  return resumeEarlier(found, withOptions(context, { findEarlier }));
}
