/** Checks whether a node may join a cluster: it must be empty and not part of one. Pure. */

import { badMixtureOf } from '../cluster/mixture.ts';
import { isAlone } from '../cluster/node-state.ts';
import { type ClusterNode, nameOfNode, namesOf } from '../cluster/topology.ts';
import { advice } from '../core/advice.ts';
import { counted } from '../core/counted.ts';
import { TribError } from '../core/errors.ts';
import { SLOT_COUNT } from '../protocol/slots/key-slot.ts';

/** Like `refuseUsed`, for the nodes of a new cluster. */
export function refuseAnyUsed(nodes: readonly ClusterNode[]): void {
  const [first] = nodes;
  const areFormed =
    nodes.some(({ slotCount }) => slotCount > 0) &&
    nodes.every(({ view }) => view?.lines.length === nodes.length);
  const hint =
    first && areFormed
      ? `These nodes already form a cluster. Nothing was changed. See: ${advice`trib check ${nameOfNode(first)}`}`
      : adviceForRestored(nodes);
  for (const node of nodes) refuseUsed(node, hint);
}

/** A node that loads keys without a nodes.conf claims their slots. A repair of it alone would give it all slots. */
function adviceForRestored(nodes: readonly ClusterNode[]): string | undefined {
  const loaded = nodes.filter(({ view }) => (view?.keyCount ?? 0) > 0);
  if (loaded.length < 2 || !nodes.every(isAlone)) return undefined;
  return `Nothing was changed. ${loaded.length} nodes have keys but know no other node, as after loading the files of an earlier cluster. To rebuild it with these keys: ${advice`trib fix ${loaded.map(nameOfNode)}`}`;
}

/** Throws a TribError ("unsafe") that says what the node contains. */
export function refuseUsed(node: ClusterNode, hint?: string): void {
  const others = (node.view?.lines.length ?? 1) - 1;
  const keys = node.view?.keyCount ?? 0;
  const reasons: string[] = [];
  if (others > 0) reasons.push(`knows ${counted(others, 'other node')}`);
  if (node.slotCount > 0) reasons.push(`has ${counted(node.slotCount, 'slot')}`);
  if (keys > 0) reasons.push(`contains ${counted(keys, 'key')}`);
  if (reasons.length === 0) return;
  throw new TribError('unsafe', `[ERR] Node ${nameOfNode(node)} is not empty: it ${reasons.join(' and ')}.`, {
    hint:
      hint ??
      (others > 0 || node.slotCount === SLOT_COUNT || (node.slotCount > 0 && keys === 0)
        ? `It is part of a cluster already. Use another node, or see that cluster: ${advice`trib check ${nameOfNode(node)}`}`
        : `Use another node, or run FLUSHALL${node.slotCount > 0 ? ' and CLUSTER RESET' : ''} on this one if its data is not needed.`),
  });
}

/** Throws a TribError ("unsafe") if the cluster buses of the nodes are incompatible. */
export function refuseMixture(nodes: readonly ClusterNode[]): void {
  const mixture = badMixtureOf(nodes);
  if (mixture === undefined) return;
  const [some, others] = mixture.nodes.map(namesOf);
  throw new TribError('unsafe', `[ERR] ${mixture.effect} (${some} and ${others}).`, {
    hint: 'Use one kind of server. To migrate to the other, create a new cluster and copy the keys with trib sync.',
  });
}
