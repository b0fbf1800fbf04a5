/** Plans how the replicas are spread over the masters, hosts and zones. Pure. */

import { isUp } from '../../cluster/model/node-state.ts';
import {
  type ClusterNode,
  inOrder,
  namesOf,
  nodeById,
  replicasOf,
  slotHolders,
  type Topology,
} from '../../cluster/model/topology.ts';
import { kindsOfPlaces, placeOf } from '../../cluster/placement/master-spread.ts';
import { canMove, isLinked, spreadingMoves } from '../../cluster/placement/replica-spread.ts';
import { say, type Text } from '../../core/text.ts';
import { refuseNewMembers } from '../../plan/obstacles.ts';
import { type PlainPlan, plainPlan } from '../../plan/plan.ts';
import { inSafeOrder, waitForCopy } from '../../plan/replica-order.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { type Replicate, replicateStep } from '../../plan/steps/replicate.ts';
import { agreementOf } from '../../plan/steps/waits.ts';

/** The plan has no steps if the replicas are spread. Throws a TribError ("unsafe") if the cluster has a problem. */
export function planSpreadReplicas(topology: Topology): PlainPlan {
  refuseNewMembers(topology, 'spreading the replicas');
  const moves = spreadingMoves(topology).map(({ node, master }) => replicateStep(node, master));
  if (moves.length === 0) return plainPlan('replicate', topology.seed, []);
  const ordered = inSafeOrder(moves, topology);
  const awaited = stepsOf(ordered, 'wait-replica-sync').map(({ replica }) => replica.id);
  return plainPlan('replicate', topology.seed, [
    ...unfinishedCopies(moves, topology).map(waitForCopy),
    ...ordered,
    ...moves.filter(({ node }) => !awaited.includes(node.id)).map(waitForCopy),
    agreementOf(topology, { roles: true }),
  ]);
}

/** A staying replica of each master that gives away all those with its data. */
function unfinishedCopies(moves: readonly Replicate[], topology: Topology): Replicate[] {
  return slotHolders(topology).flatMap((master) => {
    const own = replicasOf(topology, master.id);
    const staying = own.filter(({ id }) => !moves.some(({ node }) => node.id === id));
    const copier = staying.find(canMove);
    return copier && own.some(isLinked) && !staying.some(isLinked) ? replicateStep(copier, master) : [];
  });
}

/** What spreading leaves as it is, a sentence each. */
export function limitsOfSpread(topology: Topology): Text[] {
  const moves = spreadingMoves(topology);
  const nodes = inOrder(topology);
  const kinds = kindsOfPlaces(nodes.filter(isUp));
  const masterOf = (node: ClusterNode): ClusterNode =>
    moves.find((move) => move.node === node)?.master ?? nodeById(topology, node.masterId ?? '') ?? node;
  const replicas = nodes.filter((node) => node.role === 'replica' && masterOf(node).slotCount > 0);
  const groups = {
    'Masters without slots, and their replicas, are left out': nodes.filter(
      (node) => isUp(node) && masterOf(node).slotCount === 0,
    ),
    'Replicas that are unavailable or have cluster-replica-no-failover keep their master': replicas.filter(
      (node) => !canMove(node),
    ),
    'Replicas that share a host or zone with their master, for lack of a better one': replicas.filter(
      (node) => canMove(node) && kinds.some((kind) => placeOf(node, kind) === placeOf(masterOf(node), kind)),
    ),
  };
  return Object.entries(groups).flatMap(([text, own]) =>
    own.length === 0 ? [] : say`${text}: ${namesOf(own)}.`,
  );
}
