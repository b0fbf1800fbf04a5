/**
 * Records the members of each shard in a plan. After a failover the cluster lists a dead master without slots and
 * replicas: only this record still connects it with its successor. Pure.
 */

import {
  type ClusterNode,
  inOrder,
  nodeById,
  replicasOf,
  slotOwners,
  type Topology,
} from '../cluster/model/topology.ts';
import { hasDemoted, isPromotedOver } from '../cluster/outages/broken-moves.ts';
import type { Plan, Shard } from './plan.ts';
import { mastersIn, type Step, type StepOf, stepsOf } from './steps/kinds.ts';
import { distinctNodes, idsOf, type NodeRef, refTo } from './steps/step-kind.ts';

/** Adds the shards of all masters that the plan names, unless it has them already. */
export function withShards(plan: Plan, topology: Topology): Plan {
  if (plan.shards !== undefined || plan.operation === 'create') return plan;
  const named = new Set(plan.steps.flatMap(mastersIn).map(({ id }) => id));
  // The plan itself takes these out of their shard and makes them masters without slots.
  const released = new Set(stepsOf(plan.steps, 'release').map((step) => step.node.id));
  const shards = inOrder(topology)
    .filter(({ role }) => role === 'master')
    .map((master) => ({
      master,
      replicas: replicasOf(topology, master.id).filter(({ id }) => !released.has(id)),
    }))
    .filter(({ master, replicas }) => [master, ...replicas].some(({ id }) => named.has(id)))
    .map(({ master, replicas }): Shard => ({ master: refTo(master), replicas: replicas.map(refTo) }));
  for (const { node, master } of replicasBeforeMoves(plan.steps)) {
    const at = shards.findIndex((shard) => shard.master.id === master.id);
    shards[at < 0 ? shards.length : at] = { master, replicas: [...(shards[at]?.replicas ?? []), node] };
  }
  return shards.length === 0 ? plan : { ...plan, shards };
}

/** The steps that give a target a synchronized replica before any slot moves. */
export function replicasBeforeMoves(steps: readonly Step[]): StepOf<'replicate'>[] {
  const early = steps.slice(
    0,
    Math.max(
      0,
      steps.findIndex(({ kind }) => kind === 'move-slots'),
    ),
  );
  const synced = stepsOf(early, 'wait-replica-sync').map(({ replica }) => replica.id);
  return stepsOf(early, 'replicate').filter(({ node }) => synced.includes(node.id));
}

/** The shards of a plan. Plans of older versions have none; for these only the masters in their moves are known. */
export function shardsIn({ shards, steps }: Pick<Plan, 'shards' | 'steps'>): readonly Shard[] {
  if (shards !== undefined) return shards;
  const ends = stepsOf(steps, 'move-slots').flatMap(({ source, target }) => [source, target]);
  return distinctNodes(ends).map((master) => ({ master, replicas: [] }));
}

export function nodesOfShard({ master, replicas }: Shard): NodeRef[] {
  return [master, ...replicas];
}

/** True if the master belongs to a shard of the plan of which the node was no member. */
export function isOfOtherShard(
  node: Pick<NodeRef, 'id'>,
  masterId: string,
  plan: Pick<Plan, 'shards' | 'steps'>,
): boolean {
  return shardsIn(plan)
    .map((shard) => idsOf(nodesOfShard(shard)))
    .some((ids) => ids.includes(masterId) && !ids.includes(node.id));
}

/**
 * True if no other master has taken the slots of an unreachable node. A master that imports some of them may still
 * list the node as their owner.
 */
export function ownsSlots(node: ClusterNode, topology: Topology): boolean {
  return node.slotCount > 0 && slotOwners(topology).includes(node);
}

/** The present master of the node's shard: the node itself if it is a master or has no successor. */
export function masterNow(node: NodeRef, topology: Topology, shards: readonly Shard[]): NodeRef {
  const found = nodeById(topology, node.id);
  const own = shards.map((shard) => idsOf(nodesOfShard(shard))).filter((ids) => ids.includes(node.id));
  const isMember = (id: string): boolean => id === node.id || own.some((ids) => ids.includes(id));
  const elected = topology.nodes.find((other) => found && isMember(other.id) && hasDemoted(other, found));
  if (elected !== undefined) return refTo(elected);
  // A target that had no slots, or some that its replica had not heard of, stays a master beside its successor.
  const promoted = topology.nodes.find(
    (other) =>
      found &&
      isMember(other.id) &&
      (isPromotedOver(other, found) ||
        (other.id === found.masterId && other.role === 'master' && other.view)),
  );
  if (promoted !== undefined && (found?.view === undefined || found.slotCount === 0)) return refTo(promoted);
  // An unreachable master keeps its slots until a replica wins the election.
  if (found?.role === 'master' && (found.view !== undefined || ownsSlots(found, topology))) return node;
  // A master without slots follows the master that took its last one: that is not a failover.
  const leadsAnother = (id: string): boolean =>
    !isMember(id) &&
    shards.some(
      ({ master, replicas }) =>
        master.id === id || (idsOf(replicas).includes(id) && nodeById(topology, master.id)?.masterId === id),
    );
  const [leader] = topology.nodes
    .filter(({ role, view, slotCount }) => role === 'master' && view !== undefined && slotCount > 0)
    .filter(
      ({ id }) =>
        isMember(id) ||
        (!leadsAnother(id) && topology.nodes.some((other) => other.masterId === id && isMember(other.id))),
    )
    .sort((one, other) => other.configEpoch - one.configEpoch);
  return leader === undefined ? node : refTo(leader);
}
