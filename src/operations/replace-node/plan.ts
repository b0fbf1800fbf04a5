/**
 * Plans how a new, empty node replaces another, which leaves. To replace a master with slots, the new node becomes
 * its replica and is promoted. Pure.
 */

import type { Successor } from '../../cluster/model/node-state.ts';
import { isUp } from '../../cluster/model/node-state.ts';
import {
  answeringNodes,
  type ClusterNode,
  nameOfNode,
  nodeById,
  replicasOf,
  slotHolders,
  type Topology,
} from '../../cluster/model/topology.ts';
import { argumentFor, seedsOf } from '../../cluster/remedies/remedy.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import { refuseNewMembers } from '../../plan/obstacles.ts';
import { type NodeRef, type PlainPlan, plainPlan, refTo, type Step } from '../../plan/plan.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { functionSteps, isEmptyAmong, type JoiningNode, refuseJoiningNode } from '../add-node/plan.ts';
import { leavingSteps, othersThatAnswer, refuseLoss, seedBeside } from '../del-node/plan.ts';

/**
 * `pinned`: those of `mayMigrate` on which trib can prevent it. Throws a TribError ("unsafe") if the new node is not
 * empty, or if data would be lost with the old one.
 */
export function planReplaceNode(
  topology: Topology,
  joiningNode: JoiningNode,
  oldId: string,
  pinned: readonly NodeRef[] = [],
  successor: Successor = 'none',
): PlainPlan {
  const named = nodeById(topology, oldId);
  if (named === undefined) throw new TribError('usage', `[ERR] No such node ID ${oldId}`);
  // That is the role in which it would return.
  const old: ClusterNode =
    typeof successor === 'string' ? named : { ...named, role: 'replica', masterId: successor.id };
  refuseNewMembers(topology, 'replacing a node', old.id);
  refuseLoss(topology, old, old.slotCount > 0);
  if (joiningNode.fellowIds === undefined || !awaitsPlaceOf(old, joiningNode, topology))
    refuseJoiningNode(topology, joiningNode);
  if (successor === 'unknown') throw unknownSuccessor(topology, old, joiningNode.node);
  const node = refTo(joiningNode.node);
  const isOther = ({ id }: NodeRef): boolean => id !== node.id;
  const members = answeringNodes(topology).map(refTo).filter(isOther);
  const isOnly = topology.nodes.length === 1;
  const staying = isOnly ? [node] : [...othersThatAnswer(topology, old).map(refTo).filter(isOther), node];
  const joining: Step = { kind: 'join', node, members };
  const around = (allow: boolean, nodes = pinned): Step[] =>
    nodes.map((one) => ({ kind: 'replica-migration', node: one, allow, emptiedId: old.id, replaces: true }));
  const leaving = leavingSteps(topology, old, ...(nodeById(topology, node.id) ? [] : [joiningNode.node]));
  const steps: Step[] = [
    ...around(false),
    ...(old.role === 'replica'
      ? [joining, ...followingSteps(topology, old, node)]
      : old.slotCount > 0
        ? [joining, { kind: 'take-over', node, master: refTo(old) } as const]
        : [...functionSteps(topology, joiningNode), joining]),
    { kind: 'wait-agreement', nodes: staying, roles: true },
    ...(old.role === 'master' ? replicaSteps(topology, old, node) : []),
    ...leaving.filter(({ kind }) => kind === 'forget'),
    // The old node is unpinned before its reset, which can give it an ID that a later run would not find.
    ...around(
      true,
      pinned.filter(({ id }) => id === old.id),
    ),
    ...leaving.filter(({ kind }) => kind === 'reset'),
    ...around(
      true,
      pinned.filter(({ id }) => id !== old.id),
    ),
  ];
  return plainPlan('replace-node', isOnly ? topology.seed : seedBeside(topology, old), steps);
}

/** True if the node is as an earlier run has left it: empty, or a replica in the shard of the old node. */
function awaitsPlaceOf(old: ClusterNode, joiningNode: JoiningNode, topology: Topology): boolean {
  const { node, libraries } = joiningNode;
  if (node.masterId !== undefined) return node.masterId === (old.masterId ?? old.id);
  // The new node may have replicas if it replaces a master without slots, whose replicas follow it before the
  // old node leaves.
  const mayHaveReplicas = old.role === 'master' && old.slotCount === 0;
  const isFree = mayHaveReplicas || replicasOf(topology, node.id).length === 0;
  return isEmptyAmong(topology, joiningNode) && libraries === 0 && isFree;
}

function unknownSuccessor(topology: Topology, old: ClusterNode, node: ClusterNode): TribError {
  return new TribError(
    'unsafe',
    say`${mention(argumentFor(old))} is a dead master without slots, and the nodes do not show which master has replaced it.`,
    { unchanged: true, hint: joinText(stepsWithoutSuccessor(topology, old, nameOfNode(node))) },
  );
}

/** Advises what to do in place of replacing a dead master whose shard is unknown. */
export function stepsWithoutSuccessor(topology: Topology, old: ClusterNode, newName: string): Text[] {
  const seeds = seedsOf(topology);
  const countOf = ({ id }: ClusterNode): number => replicasOf(topology, id).filter(isUp).length;
  // A dead replica will get a substitute of its own.
  const listedOf = ({ id }: ClusterNode): number => replicasOf(topology, id).length;
  const [neediest] = slotHolders(topology).toSorted(
    (a, b) => countOf(a) - countOf(b) || listedOf(a) - listedOf(b),
  );
  const master = neediest === undefined ? [] : ['--master-id', nameOfNode(neediest)];
  return [
    say`Give the new node to the master with the fewest replicas: ${advice`trib add-node ${newName} ${seeds} --replica ${master} --copy-setup`}`,
    say`Then remove the dead one: ${advice`trib del-node ${seeds} ${old.id}`}`,
  ];
}

/** With the new node the shard has a spare replica. The cluster gives one of these to a master that has none. */
export function mayMigrate(topology: Topology, masterId: string, { node }: JoiningNode): NodeRef[] {
  const liveReplicas = (id: string) => replicasOf(topology, id).filter(({ view }) => view !== undefined);
  const isWanted = slotHolders(topology).some(({ id }) => liveReplicas(id).length === 0);
  const replicas = liveReplicas(masterId).filter(({ id }) => id !== node.id);
  return isWanted && replicas.length > 0 ? [node, ...replicas].map(refTo) : [];
}

/** The new replica synchronizes before the old one leaves. */
function followingSteps(topology: Topology, old: ClusterNode, node: NodeRef): Step[] {
  const master = nodeById(topology, old.masterId ?? '');
  if (master?.view === undefined) {
    throw new TribError(
      'unsafe',
      say`The master of ${mention(old)} does not answer, so a new replica cannot synchronize with it.`,
      { reason: 'masters-unreachable' },
    );
  }
  return [
    { kind: 'replicate', node, master: refTo(master), formerMasterId: '' },
    { kind: 'wait-replica-sync', replica: node, master: refTo(master) },
  ];
}

/** Replicas of an old master with slots follow the new one by themselves; these steps verify each. */
function replicaSteps(topology: Topology, old: ClusterNode, node: NodeRef): Step[] {
  return replicasOf(topology, old.id)
    .filter(({ id, view }) => view !== undefined && id !== node.id)
    .map((replica) => ({ kind: 'replicate', node: refTo(replica), master: node, formerMasterId: old.id }));
}
