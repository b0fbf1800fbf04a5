/** Output of a saved plan: pipes get its steps, terminals the preview and result of the operation that made it. */

import { outputOfRest } from '../../cli/runs/output-of-rest.ts';
import type { Output } from '../../cli/views/output.ts';
import type { Plan, PlanOperation } from '../../plan/plan.ts';

const outputs: Record<PlanOperation, () => Promise<{ output: Output }>> = {
  'acl-sync': () => import('../acl/lines.ts'),
  'add-node': () => import('../add-node/lines.ts'),
  'config-set': () => import('../config/lines.ts'),
  create: () => import('../create/lines.ts'),
  'del-node': () => import('../del-node/lines.ts'),
  'delete-keys': () => import('../delete-keys/lines.ts'),
  drain: () => import('../drain/lines.ts'),
  failover: () => import('../failover/lines.ts'),
  fix: () => import('../fix/lines.ts'),
  import: () => import('../import/lines.ts'),
  rebalance: () => import('../rebalance/lines.ts'),
  'replace-node': () => import('../replace-node/lines.ts'),
  replicate: () => import('../replicate/lines.ts'),
  reshard: () => import('../reshard/lines.ts'),
  restart: () => import('../restart/lines.ts'),
  restore: () => import('../restore/lines.ts'),
  scale: () => import('../scale/lines.ts'),
  'set-timeout': () => import('../set-timeout/lines.ts'),
  sync: () => import('../sync/lines.ts'),
  topology: () => import('../topology/lines.ts'),
};

const noSteps = 'The plan has no steps, so there is nothing to do.';

/**
 * Returns the texts for running a saved plan. With `isResumed`, a plan without steps stands for a
 * journal, whose keys are checked.
 */
export async function outputOf(whole: Plan, isResumed: boolean): Promise<Output> {
  const { output } = await outputs[whole.operation]();
  // Use a neutral text, because that of the operation would describe the cluster as it was when the plan was made.
  if (whole.steps.length === 0 && !isResumed)
    return {
      countsMoves: output.countsMoves ?? false,
      pipe: { planned: ({ steps }) => (steps.length === 0 ? [noSteps] : undefined) },
      terminal: {
        preview: ({ steps }) => ({ heading: steps.length === 0 ? noSteps : 'Run the plan', steps: 'always' }),
      },
    };
  // Their lines depend only on the steps of the plan.
  if (['restart', 'delete-keys', 'config-set', 'acl-sync'].includes(whole.operation)) return output;
  return { ...(whole.operation === 'scale' && output), ...outputOfRest(output, whole) };
}
