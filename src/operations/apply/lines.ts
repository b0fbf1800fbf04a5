/** Output of a saved plan: pipes get its steps, terminals the preview and result of the operation that made it. */

import type { Output } from '../../cli/views/output.ts';
import type { Plan, PlanOperation } from '../../plan/plan.ts';

const outputs: Record<PlanOperation, () => Promise<{ output: Output }>> = {
  'add-node': () => import('../add-node/lines.ts'),
  create: () => import('../create/lines.ts'),
  'del-node': () => import('../del-node/lines.ts'),
  drain: () => import('../drain/lines.ts'),
  failover: () => import('../failover/lines.ts'),
  fix: () => import('../fix/lines.ts'),
  import: () => import('../import/lines.ts'),
  rebalance: () => import('../rebalance/lines.ts'),
  'replace-node': () => import('../replace-node/lines.ts'),
  reshard: () => import('../reshard/lines.ts'),
  restart: () => import('../restart/lines.ts'),
  restore: () => import('../restore/lines.ts'),
  'set-timeout': () => import('../set-timeout/lines.ts'),
  topology: () => import('../topology/lines.ts'),
};

export async function outputOf({ operation }: Plan): Promise<Output> {
  const { output } = await outputs[operation]();
  // Its lines depend only on the plan.
  if (operation === 'restart') return output;
  const { terminal, countsMoves = false } = output;
  return { terminal: { ...terminal, event: () => undefined, showsRemaining: true }, countsMoves };
}
