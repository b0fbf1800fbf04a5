/**
 * Orders the steps that give nodes their wanted roles: new nodes join, replicas are promoted where masters change, new
 * masters get a replica, slots move, replicas get their masters, and unwanted nodes leave. Pure.
 */

import {
  answeringNodes,
  type ClusterNode,
  inOrder,
  nodeById,
  replicasOf,
  type Topology,
} from '../../cluster/model/topology.ts';
import type { ReplicaPlace } from '../../cluster/placement/new-cluster.ts';
import { balance } from '../../plan/balance.ts';
import { refuseTransfers } from '../../plan/obstacles.ts';
import { type NodeRef, refTo, type Step } from '../../plan/plan.ts';
import { inSafeOrder } from '../../plan/replica-order.ts';
import { moveStep, type Transfer } from '../../plan/steps/move-slots.ts';
import { type Replicate, replicateStep } from '../../plan/steps/replicate.ts';
import { functionSteps, type JoiningNode, refuseJoiningNode } from '../add-node/plan.ts';
import { leavingTogether, refuseLoss } from '../del-node/plan.ts';
import { failoverStep } from '../failover/plan.ts';
import { refuseUselessWeights } from '../rebalance/plan.ts';
import type { Roster } from './plan-roster.ts';

/** Nodes that it does not name stay as they are. */
export interface Change extends Pick<Roster, 'masterIds' | 'failovers' | 'released' | 'holders'> {
  readonly cluster: Topology;
  readonly joiningNodes: readonly JoiningNode[];
  readonly replicas: readonly ReplicaPlace<ClusterNode>[];
  readonly leaving: readonly ClusterNode[];
  /** No slot moves while all masters are this close to their share. */
  readonly thresholdPercent: number;
  /** For refusals: "applying a topology file". */
  readonly doing: string;
}

/** Empty if nothing differs. Throws a TribError ("unsafe") if a new node is not empty or the cluster has a problem. */
export function stepsOfChange(change: Change): Step[] {
  const { cluster, leaving } = change;
  const joining = change.joiningNodes.filter(({ node }) => nodeById(cluster, node.id) === undefined);
  for (const joiningNode of joining) refuseJoiningNode(cluster, joiningNode);
  for (const node of leaving) refuseLoss(cluster, node, true);
  refuseUselessWeights(change.holders);
  const { transfers } = balance(change.holders, change.thresholdPercent, undefined);
  const holders = change.holders.flatMap(({ node }) => nodeById(cluster, node.id) ?? []);
  refuseTransfers(cluster, transfers, holders, change.doing);
  const staying = answeringNodes(cluster).filter(({ id }) => !leaving.some((node) => node.id === id));
  const joiningNodes = joining.map(({ node }) => node);
  const all = [...staying, ...joiningNodes].map(refTo);
  const waitForAll: Step = { kind: 'wait-agreement', nodes: all, roles: true };
  const replicas = replicaSteps(change, transfers);
  const first = firstReplicas(replicas, cluster, transfers);
  const following = replicas.filter((step) => !first.includes(step));
  const placed = new Set([...leaving, ...following.map(({ node }) => node)].map(({ id }) => id));
  const demoted = following.filter(
    ({ node }) =>
      replicasOf(cluster, node.id).some(({ id }) => placed.has(id)) &&
      !change.failovers.some(({ master }) => master.id === node.id),
  );
  const losesMaster = ({ masterId }: ClusterNode): boolean =>
    demoted.some(({ node }) => node.id === masterId);
  const leave = (nodes: readonly ClusterNode[]): Step[] => leavingTogether(cluster, nodes, joiningNodes);
  const work: Step[][] = [
    joinSteps(change, all),
    change.failovers.map(({ replica, master }) => failoverStep(replica, master, 'manual')),
    [
      ...first,
      ...first.map(({ node, master }): Step => ({ kind: 'wait-replica-sync', replica: node, master })),
    ],
    [
      ...servingSteps(change, transfers),
      ...stayingSteps(change, false),
      ...transfers.map(moveStep),
      ...stayingSteps(change, true),
    ],
    // A replica follows its master into another shard, so it gets its own master or leaves before that.
    inSafeOrder(
      following.filter((step) => !demoted.includes(step)),
      cluster,
    ),
    leave(leaving.filter(losesMaster)),
    demoted,
    // Replicas leave first, since a replica cannot forget its master.
    leave(leaving.filter((node) => node.role === 'replica' && !losesMaster(node))),
    leave(leaving.filter(({ role }) => role === 'master')),
  ];
  return work.flatMap((part) => (part.length === 0 ? [] : [...part, waitForAll]));
}

/** Adds new nodes, and releases replicas that become additional masters. */
function joinSteps(change: Change, all: readonly NodeRef[]): Step[] {
  const { cluster, joiningNodes } = change;
  const members = answeringNodes(cluster);
  const joining = joiningNodes.filter(({ node }) => nodeById(cluster, node.id) === undefined);
  if (joining.length === 0 && change.released.length === 0) return [];
  return [
    // A replica gets functions from its master.
    ...joining
      .filter(({ node }) => change.masterIds.has(node.id))
      .flatMap((joiningNode) => functionSteps({ ...cluster, nodes: inOrder(cluster) }, joiningNode)),
    ...change.released.map((node): Step => {
      const others = members.filter(({ id }) => id !== node.id).map(refTo);
      return { kind: 'release', node: refTo(node), members: others };
    }),
    ...joining.map(({ node }): Step => ({ kind: 'join', node: refTo(node), members: members.map(refTo) })),
    { kind: 'wait-joined', nodes: all },
  ];
}

/**
 * Waits for new masters that are to receive slots: a new master refuses clients at first, and ASK redirections to it
 * would fail.
 */
function servingSteps(change: Change, transfers: readonly Transfer[]): Step[] {
  const fresh = [...change.joiningNodes.map(({ node }) => node), ...change.released].filter(({ id }) =>
    transfers.some(({ target }) => target.id === id),
  );
  return fresh.length === 0 ? [] : [{ kind: 'wait-serving', nodes: fresh.map(refTo) }];
}

/**
 * Disables replica migration on masters that give up their last slot but stay masters: otherwise each would become a
 * replica of the master that receives it.
 */
function stayingSteps({ holders, masterIds }: Change, allow: boolean): Step[] {
  return holders
    .filter(({ node, weight }) => weight === 0 && node.slotCount > 0 && masterIds.has(node.id))
    .filter(({ node }) => node.view?.settings?.get('cluster-allow-replica-migration') === 'yes')
    .map(({ node }) => ({ kind: 'replica-migration', node: refTo(node), allow }));
}

/** For each replica whose master has to change, or may change during the plan. */
function replicaSteps(change: Change, transfers: readonly Transfer[]): Replicate[] {
  const drained = new Set(change.holders.filter(({ weight }) => weight === 0).map(({ node }) => node.id));
  const takers = transfers.filter(({ source }) => drained.has(source.id)).map(({ target }) => target.id);
  return change.replicas.flatMap(({ node: own, master }): Replicate[] => {
    const follows = masterAfterFailovers(own, change);
    const wanders = drained.has(own.id) || (own.masterId !== undefined && drained.has(own.masterId));
    if (nodeById(change.cluster, own.id) !== undefined && follows === master.id && !wanders) return [];
    const passing = new Set([...(follows === undefined ? [] : [follows]), ...(wanders ? takers : [])]);
    return [
      {
        ...replicateStep(own, master),
        ...(passing.size === 0 ? {} : { passingMasterIds: [...passing] }),
        ...(drained.has(own.id) ? { drainedBefore: true } : {}),
      },
    ];
  });
}

/** A master without slots gets an unused node as its replica before it gets keys: otherwise its failure would lose them. */
function firstReplicas(
  steps: readonly Replicate[],
  cluster: Topology,
  transfers: readonly Transfer[],
): Replicate[] {
  const empty = new Set(
    transfers.flatMap(({ target }) => (target.slotCount === 0 && target.role === 'master' ? target.id : [])),
  );
  // An earlier run may have joined it.
  const isUnused = ({ id }: NodeRef): boolean => {
    const { role = 'master', slotCount = 0 } = nodeById(cluster, id) ?? {};
    return role === 'master' && slotCount === 0 && replicasOf(cluster, id).length === 0;
  };
  // The cluster could give a second one to a master without replicas.
  return steps.filter(({ node, master }) => isUnused(node) && empty.delete(master.id));
}

/** Master of the node after the failovers; undefined if it has none. */
function masterAfterFailovers(node: ClusterNode, { failovers }: Change): string | undefined {
  const replaced = failovers.find(({ master }) => master.id === node.id || master.id === node.masterId);
  return replaced === undefined ? node.masterId : replaced.replica.id;
}
