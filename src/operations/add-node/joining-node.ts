/** Surveys a node that is to join a cluster: its data and the nodes that it knows. Changes nothing. */

import { ifFailed } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import { mergeViews } from '../../cluster/model/merge.ts';
import { isUp } from '../../cluster/model/node-state.ts';
import { type NodeView, slotHolders, type Topology } from '../../cluster/model/topology.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import type { Plan } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import type { NodeRef } from '../../plan/steps/step-kind.ts';
import { idsOf } from '../../plan/steps/step-kind.ts';
import { type Address, formatAddress, mention } from '../../protocol/text/addresses.ts';
import { findNodeAt } from '../../survey/ask-node.ts';
import { librariesOf, visibleLibrariesOf } from '../../survey/libraries.ts';
import { addressTaken, formerHolder, type Naming } from '../../survey/named-node.ts';
import type { JoiningNode } from './plan.ts';

/**
 * Finds the node at its new address if it has left this one since an earlier run added it. Throws a TribError
 * if the node does not answer or is not a cluster node.
 */
export async function surveyJoiningNode(
  naming: Naming,
  topology: Topology,
  address: Address,
): Promise<JoiningNode> {
  const { pool } = naming;
  const word = formatAddress(address);
  const former = await formerHolder(naming, topology, word);
  if (former?.view === undefined) return joiningNodeOf(pool, await findNodeAt(pool, address));
  const other = await findNodeAt(pool, address).catch(ifFailed(undefined));
  if (other !== undefined && other.id !== former.id) throw addressTaken(word, former, topology);
  return joiningNodeOf(pool, await findNodeAt(pool, pool.addressOf(former)));
}

/** Completes the view of a node that is not in the cluster yet. Throws a TribError. */
export async function joiningNodeOf(pool: ClientPool, view: NodeView): Promise<JoiningNode> {
  const node = mergeViews(view.address, [view]).nodes.find(({ id }) => id === view.id);
  if (node === undefined)
    throw new TribError('failed', say`${mention(view.address)} does not list itself in CLUSTER NODES.`);
  return { node, libraries: (await visibleLibrariesOf(pool.at(view)))?.size ?? 0 };
}

/**
 * Returns the joining node without what an interrupted run may have left on it: functions copied from the
 * cluster, and nodes that it has met. `fellows` are the nodes that were to join with it.
 */
export async function withoutTraces(
  pool: ClientPool,
  topology: Topology,
  joiningNode: JoiningNode,
  fellows: readonly NodeRef[] = [],
): Promise<JoiningNode> {
  return { ...(await withoutCopiedLibraries(pool, topology, joiningNode)), fellowIds: idsOf(fellows) };
}

/** Applies `withoutTraces` only to a node that the earlier plan adds. */
export function withoutTracesOf(
  earlier: Plan | undefined,
  pool: ClientPool,
  topology: Topology,
  joiningNode: JoiningNode,
): JoiningNode | Promise<JoiningNode> {
  const joining = stepsOf(earlier?.steps ?? [], 'join').map(({ node }) => node);
  return idsOf(joining).includes(joiningNode.node.id)
    ? withoutTraces(pool, topology, joiningNode, joining)
    : joiningNode;
}

/** Counts only the function libraries that differ from those of the cluster. */
export async function withoutCopiedLibraries(
  pool: ClientPool,
  topology: Topology,
  joiningNode: JoiningNode,
): Promise<JoiningNode> {
  const source = slotHolders(topology).find(isUp);
  if (joiningNode.libraries === 0 || source === undefined) return joiningNode;
  const shared = await librariesOf(pool.at(source));
  const own = await librariesOf(pool.at(joiningNode.node));
  return { ...joiningNode, libraries: [...own].filter(([name, code]) => shared.get(name) !== code).length };
}
