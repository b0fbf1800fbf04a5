/** Executes a saved plan, or what is left of it, with the present masters of the cluster. */

import type { OperationOptions } from '../../context/options.ts';
import { runSavedPlan } from '../../engine/requests/saved-plan.ts';
import { type WaitForNodesOptions, waitForNodes } from '../../engine/wait-for-nodes.ts';
import { membersOf, withContext } from '../../engine/with-context.ts';
import type { TribEvent } from '../../events/events.ts';
import { nodesInPlan } from '../../plan/assess.ts';
import type { Plan } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { isRecoveryStep } from '../../plan/steps/recovery.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { loginDuring } from '../config/next-password.ts';

export interface ApplyOptions extends OperationOptions, WaitForNodesOptions {
  /** The plan to run, from `parsePlan` or a "planned" event. */
  readonly plan: Plan;
  /** Further addresses of the nodes, if those in the plan no longer lead to them. */
  readonly seeds?: readonly Address[] | undefined;
  /** @internal Also recover what the journal has of other moves in this cluster, as `trib resume` does. */
  readonly recoversAll?: boolean | undefined;
}

/** Ends with a "finished" event. Throws a TribError ("unsafe") before any change if the plan is stale. */
export function apply(options: ApplyOptions): AsyncGenerator<TribEvent, void> {
  const login = loginDuring(stepsOf(options.plan.steps, 'set-config')[0]?.name, options.secretValue, options);
  const createsUsers =
    options.plan.steps.some(({ kind }) => kind === 'copy-users' || kind === 'copy-setup') ||
    options.plan.newNodes?.some(({ copiesSetup }) => copiesSetup);
  const client = {
    ...options.client,
    standalone: options.plan.standalone,
    ...(createsUsers && { createsUsers }),
  };
  return withContext({ ...membersOf(options), client, ...login }, async function* (context) {
    const { seeds = [] } = options;
    const saved = { ...options.plan, steps: options.plan.steps.filter((step) => !isRecoveryStep(step)) };
    await waitForNodes(seeds.length > 0 ? seeds : nodesInPlan(saved).map(({ address }) => address), context);
    yield yield* runSavedPlan(saved, context, { seeds, recoversAll: options.recoversAll });
  });
}
