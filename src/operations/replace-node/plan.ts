/**
 * Plans how a new, empty node replaces another, which leaves. To replace a master with slots, the new node becomes
 * its replica and is promoted. Pure.
 */
import {
  answeringNodes,
  type ClusterNode,
  nameOfNode,
  nodeById,
  replicasOf,
  type Topology,
} from '../../cluster/topology.ts';
import { TribError } from '../../core/errors.ts';
import { refuseNewMembers } from '../../plan/obstacles.ts';
import { type NodeRef, type PlainPlan, plainPlan, refTo, type Step } from '../../plan/plan.ts';
import { functionSteps, type Newcomer, refuseNewcomer } from '../add-node/plan.ts';
import { leavingSteps, othersThatAnswer, refuseLoss, seedBeside } from '../del-node/plan.ts';

/**
 * `canPin`: trib may switch off the replica migration of the new node. Throws a TribError ("unsafe") if that node is not
 * empty, or if data would be lost with the old one.
 */
export function planReplaceNode(
  topology: Topology,
  newcomer: Newcomer,
  oldId: string,
  canPin = false,
): PlainPlan {
  const old = nodeById(topology, oldId);
  if (old === undefined) throw new TribError('usage', `[ERR] No such node ID ${oldId}`);
  refuseNewMembers(topology, 'replacing a node', old.id);
  refuseLoss(topology, old, old.slotCount > 0);
  refuseNewcomer(topology, newcomer);
  const members = answeringNodes(topology).map(refTo);
  const node = refTo(newcomer.node);
  const isOnly = topology.nodes.length === 1;
  const staying = isOnly ? [node] : [...othersThatAnswer(topology, old).map(refTo), node];
  const joining: Step = { kind: 'join', node, members };
  const around = (allow: boolean): Step[] =>
    canPin && wouldMigrate(topology, old)
      ? [{ kind: 'replica-migration', node, allow, emptiedId: old.id, replaces: true }]
      : [];
  const steps: Step[] = [
    ...around(false),
    ...(old.role === 'replica'
      ? [joining, ...followingSteps(topology, old, node)]
      : old.slotCount > 0
        ? [joining, { kind: 'take-over', node, master: refTo(old) } as const]
        : [...functionSteps(topology, newcomer), joining]),
    { kind: 'wait-agreement', nodes: staying, roles: true },
    ...(old.role === 'master' ? replicaSteps(topology, old, node) : []),
    ...leavingSteps(topology, old, newcomer.node),
    ...around(true),
  ];
  return plainPlan('replace-node', isOnly ? topology.seed : seedBeside(topology, old), steps);
}

/** With the new node the shard has a spare replica, which the cluster gives to a master that has none. */
function wouldMigrate(topology: Topology, old: ClusterNode): boolean {
  const hasReplica = (id: string) => replicasOf(topology, id).some(({ view }) => view !== undefined);
  return (
    hasReplica(old.masterId ?? old.id) &&
    topology.nodes.some(({ id, slotCount }) => slotCount > 0 && !hasReplica(id))
  );
}

/** The new replica synchronizes before the old one leaves. */
function followingSteps(topology: Topology, old: ClusterNode, node: NodeRef): Step[] {
  const master = nodeById(topology, old.masterId ?? '');
  if (master?.view === undefined) {
    throw new TribError(
      'unsafe',
      `The master of ${nameOfNode(old)} does not answer, so a new replica cannot synchronize with it.`,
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
    .filter(({ view }) => view !== undefined)
    .map((replica) => ({ kind: 'replicate', node: refTo(replica), master: node, formerMasterId: old.id }));
}
