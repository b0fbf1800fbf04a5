/** Plans what is left of `trib add-node --if-not-exists` for a node that may have joined already. Pure. */

import { withViews } from '../../cluster/model/merge.ts';
import { isUp } from '../../cluster/model/node-state.ts';
import {
  answeringNodes,
  type ClusterNode,
  lineIn,
  nameOfId,
  nameOfNode,
  nodeById,
  replicasOf,
  type Topology,
  viewsOf,
} from '../../cluster/model/topology.ts';
import { advice } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { say, type Text } from '../../core/text.ts';
import { refuseMixture, refuseUsed } from '../../plan/empty-node.ts';
import { refuseNewMembers } from '../../plan/obstacles.ts';
import type { AddNodePlan } from '../../plan/plan.ts';
import type { Step } from '../../plan/steps/kinds.ts';
import { replicateStep } from '../../plan/steps/replicate.ts';
import { agreementOf } from '../../plan/steps/waits.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';
import {
  type AddNodeRequest,
  isEmptyAmong,
  type JoiningNode,
  masterFor,
  planJoin,
  refuseClone,
  refuseLibraries,
} from './plan.ts';

/**
 * Undefined if the node is a member as requested. Failovers swap the roles in a shard, so a node with slots or with a
 * master keeps its role, and `masterId` names a shard by any of its nodes. Throws like `planAddNode`.
 */
export function planRestOfAddNode(
  topology: Topology,
  joiningNode: JoiningNode,
  request: AddNodeRequest,
): AddNodePlan | undefined {
  const { node } = joiningNode;
  refuseClone(topology, node);
  const masterId = nodeById(topology, request.masterId ?? '')?.masterId ?? request.masterId;
  const members = answeringNodes(topology);
  const holders = members.filter(({ slotCount }) => slotCount > 0);
  const isMemberFor = (others: readonly ClusterNode[]): boolean =>
    holders.length > 0 && others.every((other) => knows(node, other) && knows(other, node));
  const hasRole = node.slotCount > 0 || node.masterId !== undefined;
  if (hasRole && isMemberFor(holders)) {
    if (masterId !== undefined && masterId !== (node.masterId ?? node.id))
      throw otherRole(topology, node, say`not in the shard of ${mention(nameOfId(topology, masterId))}`);
    return planRestOfMember(topology, joiningNode, request);
  }
  if (request.as === 'master' && isMemberFor(members)) return undefined;

  // Until it has joined, its view differs from the others, which is no problem of the cluster.
  const otherViews = viewsOf(topology).filter(({ id }) => id !== node.id);
  const cluster = otherViews.length === 0 ? topology : withViews(topology, otherViews);
  refuseNewMembers(cluster, 'adding a node');
  if (!isEmptyAmong(cluster, joiningNode)) refuseUsed(node, cluster);
  if (request.as === 'replica' && replicasOf(cluster, node.id).length > 0)
    throw otherRole(topology, node, 'and has replicas of its own');
  for (const other of cluster.nodes) refuseMixture([other, node]);
  refuseLibraries(joiningNode);
  // A node that came back empty should fill the gap that it left, where its former ID is still listed.
  const absent = new Set(
    cluster.nodes
      .filter(({ view, refusal }) => view === undefined && refusal === undefined)
      .map(({ id }) => id),
  );
  const master = request.as === 'replica' ? masterFor(cluster, joiningNode, masterId, absent) : undefined;
  return planJoin(cluster, joiningNode, request, master);
}

/** Plans the waits that are left for a node which has its role. Undefined if there are none. */
function planRestOfMember(
  topology: Topology,
  joiningNode: JoiningNode,
  request: AddNodeRequest,
): AddNodePlan | undefined {
  const { node } = joiningNode;
  const isKnown = viewsOf(topology).every(
    (view) => (lineIn(view, node.id) ?? node).masterId === node.masterId,
  );
  const steps = [
    ...(request.as === 'replica' ? untilFirstLink(topology, node) : []),
    // This waits for agreement, because a run may have been killed before the role had propagated.
    ...(isKnown ? [] : [agreementOf(topology, { roles: true })]),
  ];
  return steps.length === 0 ? undefined : { ...planJoin(topology, joiningNode, request, undefined), steps };
}

/** Returns the step that waits for a replica which has never reached its master, as a first run does. */
function untilFirstLink(topology: Topology, node: ClusterNode): Step[] {
  const master = nodeById(topology, node.masterId ?? '');
  const { masterLinkUp, keyCount, replication } = node.view ?? {};
  // Only an empty replica counts as new. One that has restarted reports no earlier link either, but has keys.
  const isNew = masterLinkUp === false && replication?.downSeconds === -1 && keyCount === 0;
  return isNew && !replication.syncing && master !== undefined && isUp(master)
    ? [replicateStep(node, master, '')]
    : [];
}

/** "a replica of HOST:PORT" */
export function roleOf(topology: Topology, { masterId, slotCount }: ClusterNode): Text {
  return masterId === undefined
    ? `a master with ${counted(slotCount, 'slot')}`
    : say`a replica of ${mention(nameOfId(topology, masterId))}`;
}

function knows({ view }: ClusterNode, { id }: ClusterNode): boolean {
  return view !== undefined && lineIn(view, id) !== undefined;
}

function otherRole(topology: Topology, node: ClusterNode, difference: Text): TribError {
  const name = nameOfNode(node);
  return new TribError(
    'unsafe',
    say`${mention(name)} is in the cluster as ${roleOf(topology, node)}, ${difference}.`,
    {
      reason: 'already-member',
      unchanged: true,
      hint: say`To accept its role, leave out --replica and --master-id. To change it, remove the node first: ${advice`trib del-node ${formatAddress(topology.seed)} ${name}`}`,
    },
  );
}
