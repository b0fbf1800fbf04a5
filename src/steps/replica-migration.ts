/** Sets cluster-allow-replica-migration on a running node without changing its configuration file. */

import type { StepContext } from '../context/context.ts';
import type { ReplicaMigration } from '../plan/steps/replica-migration.ts';
import { allowMigration, presenceOf, setDirective } from './temporary-settings.ts';

export async function replicaMigration(
  { node, allow }: ReplicaMigration,
  context: StepContext,
): Promise<'done' | 'already'> {
  const wanted = allow ? 'yes' : 'no';
  if (allow && (await presenceOf(node, context)) === 'gone') return 'already';
  const question = ['CONFIG', 'GET', allowMigration];
  const reply = await context.pool.at(node).callOrFail(question, { repeatable: true });
  const value = Array.isArray(reply) ? reply[1] : undefined;
  if (String(value) === wanted) return 'already';
  await setDirective(node, allowMigration, wanted, context);
  return 'done';
}
