/** Warns of a plan that leaves the cluster less able to survive a failure. */

import type { ClientPool } from '../client/pool.ts';
import { nodeById, type Topology } from '../cluster/model/topology.ts';
import { seedsOf } from '../cluster/remedies/remedy.ts';
import { say } from '../core/text.ts';
import { emptiedShards } from '../plan/hold-followers.ts';
import { operationTraits } from '../plan/operation-traits.ts';
import type { Plan } from '../plan/plan.ts';
import { predictRoles, rolesOf } from '../plan/predict-roles.ts';
import { mastersLeftAlone } from '../plan/replica-order.ts';
import { demotions, losingReplicas, weakenings } from '../plan/resilience.ts';
import { mention } from '../protocol/text/addresses.ts';
import { askMigration } from '../steps/replica-migration.ts';
import { askReplicaQuota } from '../survey/ask-settings.ts';
import type { Outlook } from './facts.ts';
import { type Rule, warning } from './rule.ts';

export const resilienceRule: Rule = {
  name: 'resilience',
  judge({ plan, topology, outlook: { roles, minReplicas } }) {
    const before = rolesOf(topology);
    const seeds = ['reshard', 'rebalance'].includes(plan.operation) ? seedsOf(topology) : undefined;
    const demoted = operationTraits[plan.operation].reportsDemotions ? [] : demotions(before, roles, seeds);
    const gaps = mastersLeftAlone(plan, topology).map(
      (master) =>
        say`${mention(master)} has no replica with its data until its new one has synchronized. If it fails meanwhile, its shard is down, and loses all that it has not saved. To avoid that, first add a further replica.`,
    );
    const messages = [...demoted, ...weakenings(before, roles, minReplicas), ...gaps];
    return messages.map((message) => warning(message));
  },
};

/** Throws a TribError. */
export async function askOutlook(plan: Plan, topology: Topology, pool: ClientPool): Promise<Outlook> {
  const before = rolesOf(topology);
  const migrations = emptiedShards(plan.steps, topology).map(
    async ({ node }) => [node.id, await askMigration(node, pool)] as const,
  );
  const predicted = predictRoles(plan, topology, new Map(await Promise.all(migrations)));
  // A repair ends with a check, and assigns slots by steps that the prediction does not model.
  const { roles, fullSyncs } = operationTraits[plan.operation].hasPredictableRoles
    ? predicted
    : { roles: before, fullSyncs: predicted.fullSyncs.filter(({ cause }) => cause === 'step') };
  const quotas = losingReplicas(before, roles)
    .flatMap((id) => nodeById(topology, id)?.view ?? [])
    .map(async (node) => [node.id, (await askReplicaQuota(pool.at(node))).wanted] as const);
  return { roles, fullSyncs, minReplicas: new Map(await Promise.all(quotas)) };
}
