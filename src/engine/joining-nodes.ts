/** Adds the nodes that a plan lets join to a survey, since the cluster does not know them yet. */
import { ifFailed } from '../client/command.ts';
import type { ClientPool } from '../client/pool.ts';
import { withViews } from '../cluster/model/merge.ts';
import { type Topology, viewsOf } from '../cluster/model/topology.ts';
import type { Plan } from '../plan/plan.ts';
import { outsidersOf } from '../plan/steps/kinds.ts';
import { findNodeAt } from '../survey/ask-node.ts';

export async function withJoiningNodes(plan: Plan, topology: Topology, pool: ClientPool): Promise<Topology> {
  const joiningNodes = outsidersOf(plan.steps, topology);
  if (joiningNodes.length === 0) return topology;
  const asked = await Promise.all(
    joiningNodes.map(({ address }) => findNodeAt(pool, address).catch(ifFailed(undefined))),
  );
  const views = asked.filter((view, index) => view?.id === joiningNodes[index]?.id);
  return withViews(topology, [...viewsOf(topology), ...views.filter((view) => view !== undefined)]);
}
