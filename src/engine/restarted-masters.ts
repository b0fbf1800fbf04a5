/** Mentions the masters that have restarted during a plan without a loss that trib could find. */

import { ifFailed } from '../client/command.ts';
import type { ClientPool } from '../client/pool.ts';
import { nodeById, type Topology } from '../cluster/topology.ts';
import { note, type TribEvent } from '../context/events.ts';
import { filterAsync } from '../core/collections.ts';
import type { Evidence } from '../move/journal/evidence.ts';
import { describeBareRestart } from '../move/verdict/words.ts';
import { nodesInPlan } from '../plan/assess.ts';
import type { Plan } from '../plan/plan.ts';
import { distinctNodes, idsOf, refTo } from '../plan/steps/step-kind.ts';
import { fetchOwnNode } from '../survey/cluster-nodes.ts';

const answering = { timeoutMs: 1000, waitMs: 0 };
/** These expect restarts, or copy again what one has cost. */
const unconcerned: readonly Plan['operation'][] = ['restart', 'sync'];

/** `before`: the cluster when the plan began. */
export async function noteRestarts(
  plan: Plan,
  before: Topology,
  evidence: Evidence,
  pool: ClientPool,
): Promise<TribEvent[]> {
  const examined = [...evidence.restartedIds, ...idsOf(evidence.holdings.filter(({ keys }) => keys > 0))];
  const others = distinctNodes([...before.nodes.map(refTo), ...nodesInPlan(plan)]).filter(
    ({ id }) =>
      pool.directory.restarted.has(id) && !examined.includes(id) && nodeById(before, id)?.role !== 'replica',
  );
  const serving = await filterAsync(unconcerned.includes(plan.operation) ? [] : others, async (node) => {
    const own = await fetchOwnNode(pool.at(node), answering).catch(ifFailed(undefined));
    return (own?.slots.length ?? 0) > 0;
  });
  return [...evidence.restartedUnharmed, ...serving].map(describeBareRestart).map(note);
}
