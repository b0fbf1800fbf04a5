/** Sets cluster-allow-replica-migration on a running node without changing its configuration file. */

import { ifFailed } from '../client/command.ts';
import type { ClientPool } from '../client/pool.ts';
import { joinLimits, type StepContext, type StepOutcome } from '../context/context.ts';
import { filterAsync } from '../core/collections.ts';
import { poll } from '../core/poll.ts';
import type { EmptiedMember } from '../plan/hold-followers.ts';
import type { NodeRef } from '../plan/plan.ts';
import type { ReplicaMigration } from '../plan/steps/replica-migration.ts';
import { askSettings } from '../survey/ask-settings.ts';
import { fetchNodes } from '../survey/cluster-nodes.ts';
import { isAbsent, presenceOf } from '../survey/presence.ts';
import {
  allowMigration,
  maySetConfig,
  setBack,
  setDirective,
  setUnlessAbsent,
} from './temporary-settings.ts';

export async function replicaMigration(
  { node, allow, emptiedId }: ReplicaMigration,
  context: StepContext,
): Promise<StepOutcome> {
  if (emptiedId !== undefined) return allow ? unpin({ node, emptiedId }, context) : pin(node, context);
  const wanted = allow ? 'yes' : 'no';
  if (await isAbsent(node, context)) {
    if (allow) await setBack([node], allowMigration, wanted, context);
    return 'already';
  }
  if ((await askMigration(node, context.pool)) === wanted) return 'already';
  await (allow ? setDirective : setUnlessAbsent)(node, allowMigration, wanted, context);
  return 'done';
}

/** A node that does not answer is no reason to stop the plan. */
async function pin(node: NodeRef, context: StepContext): Promise<StepOutcome> {
  if ((await presenceOf(node, context)) !== 'there') return 'already';
  await setUnlessAbsent(node, allowMigration, 'no', context);
  return 'done';
}

/** A node decides whether to follow when it learns of the last slot's new owner, which a replica does from gossip. */
async function unpin({ node, emptiedId }: EmptiedMember, context: StepContext): Promise<'done'> {
  const hasDecided = async (): Promise<boolean> => {
    // A former master that is cut off from the cluster does not learn of it.
    if (context.learned.replaced.has(node.id) || (await presenceOf(node, context)) !== 'there') return true;
    const lines = await fetchNodes(context.pool.at(node)).catch(ifFailed([]));
    return !lines.some(({ id, slots }) => id === emptiedId && slots.length > 0);
  };
  try {
    await poll(hasDecided, joinLimits(context));
  } finally {
    await setBack([node], allowMigration, 'yes', context);
  }
  return 'done';
}

/** Undefined if the node denies CONFIG, does not answer, or is older than the directive (Redis 6.2). */
export async function askMigration(node: NodeRef, pool: ClientPool): Promise<string | undefined> {
  const settings = await askSettings(pool.at(node), [allowMigration]).catch(ifFailed(undefined));
  return settings?.get(allowMigration);
}

/** The members that would follow the last slot of their shard, and let trib prevent it. */
export function pinnable(members: readonly EmptiedMember[], pool: ClientPool): Promise<EmptiedMember[]> {
  return filterAsync(
    members,
    async ({ node }) => (await askMigration(node, pool)) === 'yes' && (await maySetConfig(node, pool)),
  );
}
