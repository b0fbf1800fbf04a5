/** Cancels a failed atomic migration of Redis on the ends that keep it. */

import type { StepContext, StepOutcome } from '../context/context.ts';
import { cancelTask, taskOf } from '../move/atomic/tasks.ts';
import type { CancelMigration } from '../plan/steps/cancel-migration.ts';
import { isStuck } from '../protocol/text/slot-migrations.ts';

export async function cancelMigration(
  { id, nodes }: CancelMigration,
  { pool }: StepContext,
): Promise<StepOutcome> {
  let isCancelled = false;
  for (const node of nodes) {
    const client = pool.at(node);
    const task = await taskOf(client);
    if (task?.id !== id) continue;
    // A source whose task runs again may be handing over the slots; see cancelOnBothEnds.
    const isSafe = isCancelled || task.operation === 'import' || isStuck(task);
    if (isSafe && (await cancelTask(client, id))) isCancelled = true;
  }
  return isCancelled ? 'done' : 'already';
}
