/** Surveys a node that is to join a cluster: its data and the nodes that it knows. Changes nothing. */

import { ifFailed } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import { mergeViews } from '../../cluster/model/merge.ts';
import { isUp } from '../../cluster/model/node-state.ts';
import { type NodeView, slotHolders, type Topology } from '../../cluster/model/topology.ts';
import { TribError } from '../../core/errors.ts';
import type { Plan } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import type { NodeRef } from '../../plan/steps/step-kind.ts';
import { idsOf } from '../../plan/steps/step-kind.ts';
import { type Address, formatAddress } from '../../protocol/text/addresses.ts';
import { findNodeAt } from '../../survey/ask-node.ts';
import { librariesOf, visibleLibrariesOf } from '../../survey/libraries.ts';
import { addressTaken, formerHolder, type Naming } from '../../survey/named-node.ts';
import type { Newcomer } from './plan.ts';

/**
 * Finds the node at its new address if it has left this one since an earlier run added it. Throws a TribError
 * if the node does not answer or is not a cluster node.
 */
export async function surveyNewcomer(
  naming: Naming,
  topology: Topology,
  address: Address,
): Promise<Newcomer> {
  const { pool } = naming;
  const word = formatAddress(address);
  const former = await formerHolder(naming, topology, word);
  if (former?.view === undefined) return newcomerOf(pool, await findNodeAt(pool, address));
  const other = await findNodeAt(pool, address).catch(ifFailed(undefined));
  if (other !== undefined && other.id !== former.id) throw addressTaken(word, former, topology);
  return newcomerOf(pool, await findNodeAt(pool, pool.addressOf(former)));
}

/** Completes the view of a node that is not in the cluster yet. Throws a TribError. */
export async function newcomerOf(pool: ClientPool, view: NodeView): Promise<Newcomer> {
  const node = mergeViews(view.address, [view]).nodes.find(({ id }) => id === view.id);
  if (node === undefined)
    throw new TribError('failed', `${formatAddress(view.address)} does not list itself in CLUSTER NODES.`);
  return { node, libraries: (await visibleLibrariesOf(pool.at(view)))?.size ?? 0 };
}

/**
 * Returns the newcomer without what an interrupted run may have left on it: functions copied from the
 * cluster, and nodes that it has met. `fellows` are the nodes that were to join with it.
 */
export async function withoutTraces(
  pool: ClientPool,
  topology: Topology,
  newcomer: Newcomer,
  fellows: readonly NodeRef[] = [],
): Promise<Newcomer> {
  return { ...(await withoutCopiedLibraries(pool, topology, newcomer)), fellowIds: idsOf(fellows) };
}

/** Applies `withoutTraces` only to a node that the earlier plan adds. */
export function withoutTracesOf(
  earlier: Plan | undefined,
  pool: ClientPool,
  topology: Topology,
  newcomer: Newcomer,
): Newcomer | Promise<Newcomer> {
  const joining = stepsOf(earlier?.steps ?? [], 'join').map(({ node }) => node);
  return idsOf(joining).includes(newcomer.node.id)
    ? withoutTraces(pool, topology, newcomer, joining)
    : newcomer;
}

/** Counts only the function libraries that differ from those of the cluster. */
export async function withoutCopiedLibraries(
  pool: ClientPool,
  topology: Topology,
  newcomer: Newcomer,
): Promise<Newcomer> {
  const source = slotHolders(topology).find(isUp);
  if (newcomer.libraries === 0 || source === undefined) return newcomer;
  const shared = await librariesOf(pool.at(source));
  const own = await librariesOf(pool.at(newcomer.node));
  return { ...newcomer, libraries: [...own].filter(([name, code]) => shared.get(name) !== code).length };
}
