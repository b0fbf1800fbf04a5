/** Finds out where this machine can keep the copies of moved keys, and how large they may grow. Changes nothing. */

import { memoryOf } from '../cluster/settings/memory.ts';
import type { Context } from '../context/context.ts';
import { sumOf } from '../core/collections.ts';
import { folderOf } from '../move/journal/open.ts';
import { type Copying, diskBudgetBytes } from '../move/migrate/copy-budget.ts';
import type { Plan } from '../plan/plan.ts';
import { slotsOfPlan } from '../plan/slots-of-plan.ts';
import type { Flow } from './facts.ts';

/** Undefined if there are no `moves` that keep copies. */
export function askCopying(plan: Plan, moves: readonly Flow[], context: Context): Copying | undefined {
  if (moves.length === 0) return undefined;
  const targets = new Set(moves.map(({ target }) => target));
  const targetBytes =
    sumOf(targets, ({ info }) => memoryOf(info).dataBytes) + sumOf(moves, ({ bytes = 0 }) => bytes);
  return {
    slots: slotsOfPlan({ steps: moves.map(({ step }) => step) }),
    diskBytes: diskBudgetBytes(targetBytes, folderOf(plan, context)?.freeBytes() ?? 0),
  };
}
