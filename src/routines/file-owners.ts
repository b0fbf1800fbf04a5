/** Finds the nodes that share a data file with a node while a plan runs. */

import type { Peer } from '../client/peer.ts';
import { nodeById } from '../cluster/model/topology.ts';
import type { StepContext } from '../context/context.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { idsOf } from '../plan/steps/step-kind.ts';
import { wipedBy } from '../plan/steps/wipe.ts';
import { askOwners, type Owners } from '../survey/data-files.ts';

/** Includes the nodes that the plan adds, and leaves out those whose data it has discarded by now. */
export function askOtherOwners(node: Peer, context: StepContext): Promise<Owners> {
  const {
    plan,
    restarts: { topology },
  } = context;
  const resets = stepsOf(plan.steps, 'reset').map((step) => step.node.id);
  const gone = [
    ...resets.slice(0, resets.indexOf(node.id) + 1),
    ...idsOf(stepsOf(plan.steps, 'wipe').flatMap(wipedBy)),
  ];
  const nodes = topology.nodes.filter(({ id }) => id === node.id || !gone.includes(id));
  const joined = stepsOf(plan.steps, 'join')
    .map((step) => step.node)
    .filter(({ id }) => id !== node.id && !gone.includes(id) && nodeById(topology, id) === undefined);
  return askOwners(context, node, { ...topology, nodes }, joined);
}
