/** Warns of a plan that leaves the cluster less able to survive a failure, before it runs and afterwards. */
import type { ClientPool } from '../../client/pool.ts';
import { nodeById, type Topology } from '../../cluster/topology.ts';
import type { Plan } from '../../plan/plan.ts';
import { losingReplicas, rolesAfter, rolesOf, weakenings } from '../../plan/resilience.ts';
import { allowMigration } from '../../steps/temporary-settings.ts';
import { askReplicaQuota } from '../../survey/replica-quota.ts';
import { surveyNow } from '../../survey/survey.ts';
import type { Facts, Outlook, Rule, Server } from './facts.ts';

export const resilienceRule: Rule = {
  name: 'resilience',
  holds: 'The cluster keeps its masters and replicas.',
  judge({ topology, outlook: { roles, minReplicas } }) {
    const messages = weakenings(rolesOf(topology), roles, 'planned', minReplicas);
    return messages.length === 0 ? undefined : messages.map((message) => ({ outcome: 'warning', message }));
  },
};

/** `servers`: the ends of the moves. Throws a TribError. */
export async function askOutlook(
  plan: Plan,
  topology: Topology,
  servers: readonly Server[],
  pool: ClientPool,
): Promise<Outlook> {
  const before = rolesOf(topology);
  const staysMaster = (id: string): boolean =>
    servers.find((server) => server.id === id)?.settings?.get(allowMigration) === 'no';
  // A repair ends with a check, and assigns slots by steps that the prediction does not model.
  const roles = plan.operation === 'fix' ? before : rolesAfter(plan, topology, staysMaster);
  const quotas = losingReplicas(before, roles)
    .flatMap((id) => nodeById(topology, id)?.view ?? [])
    .map(async (node) => [node.id, (await askReplicaQuota(pool.at(node))).wanted] as const);
  return { roles, minReplicas: new Map(await Promise.all(quotas)) };
}

/** The warnings of the rule, as far as they have come true. Throws a TribError if no node answers. */
export async function askWeakenings(facts: Facts, pool: ClientPool): Promise<string[]> {
  if (resilienceRule.judge(facts) === undefined) return [];
  const { topology, outlook } = facts;
  const now = await surveyNow(topology, { pool });
  return weakenings(rolesOf(topology), rolesOf(now), 'done', outlook.minReplicas);
}
