/** Checks whether a node may join a cluster: it must be empty and not part of one. Pure. */

import { badMixtureOf } from '../cluster/checks/mixture.ts';
import { isAlone, knowsMembers } from '../cluster/model/node-state.ts';
import type { Topology } from '../cluster/model/topology.ts';
import { type ClusterNode, nameOfNode, namesOf } from '../cluster/model/topology.ts';
import { redisCli, seedsOf } from '../cluster/remedies/remedy.ts';
import { advice, type Hint } from '../core/advice.ts';
import { counted } from '../core/counted.ts';
import { TribError } from '../core/errors.ts';
import { joinText, say, type Text } from '../core/text.ts';
import { SLOT_COUNT } from '../protocol/slots/key-slot.ts';
import { mention } from '../protocol/text/addresses.ts';

/** Throws a TribError ("unsafe") that says what the node contains. `cluster`: the one that it is to join. */
export function refuseUsed(node: ClusterNode, cluster: Topology): void {
  const message = describeUse(node);
  if (message !== undefined)
    throw new TribError('unsafe', message, {
      reason: 'not-empty',
      node: nameOfNode(node),
      hint: adviceFor(node, cluster),
    });
}

function adviceFor(node: ClusterNode, cluster: Topology): Hint {
  if (node.view !== undefined && knowsMembers(cluster, node.view) && node.slotCount === 0)
    return {
      text: say`It was a member of this cluster, and was not reset when it left. Finish its removal, which deletes its keys, and then run this command again: ${advice`trib del-node ${seedsOf(cluster)} ${nameOfNode(node)} --if-exists`}`,
      ...(node.view.keyCount > 0 && { discards: 'its keys' }),
    };
  if (isAlone(node) && node.view?.keyCount === 0)
    return say`It has no keys and no peers. Reset it, and then run this command again: ${redisCli(node, 'cluster', 'reset', 'hard')}`;
  // A server claims the slots of the keys that it loads.
  const ofSharedFile =
    node.slotCount > 0
      ? ' If it has loaded the file of a node in the same dir, FLUSHALL would empty that file: stop it with SHUTDOWN NOSAVE, and give it a dir of its own.'
      : '';
  return !isAlone(node) || node.slotCount === SLOT_COUNT
    ? say`It is part of a cluster already. Use another node, or see that cluster: ${advice`trib check ${nameOfNode(node)}`}`
    : `Use another node, or run FLUSHALL${node.slotCount > 0 ? ' and CLUSTER RESET' : ''} on this one if its data is not needed.${ofSharedFile}`;
}

/** Undefined for an empty node. */
export function describeUse(node: ClusterNode): Text | undefined {
  const others = (node.view?.lines.length ?? 1) - 1;
  const keys = node.view?.keyCount ?? 0;
  const reasons: string[] = [];
  if (others > 0) reasons.push(`knows ${counted(others, 'other node')}`);
  if (node.slotCount > 0) reasons.push(`has ${counted(node.slotCount, 'slot')}`);
  if (keys > 0) reasons.push(`contains ${counted(keys, 'key')}`);
  return reasons.length === 0
    ? undefined
    : say`[ERR] Node ${mention(node)} is not empty: it ${reasons.join(' and ')}.`;
}

/** Throws a TribError ("unsafe") if the cluster buses of the nodes are incompatible. */
export function refuseMixture(nodes: readonly ClusterNode[]): void {
  const mixture = badMixtureOf(nodes);
  if (mixture === undefined) return;
  const sides = joinText(mixture.nodes.map(namesOf), ' and ');
  throw new TribError('unsafe', say`[ERR] ${mixture.effect} (${sides}).`, {
    reason: 'incompatible',
    hint: 'Use one kind of server. To migrate to the other, create a new cluster and copy the keys with trib sync.',
  });
}
