/** Plans the steps that give the shard of a failed target one master again, so that its move can continue. Pure. */

import { type ClusterNode, mastersOf, nodeById, type Topology } from '../../cluster/model/topology.ts';
import {
  deadPredecessors,
  isPromotedOver,
  orphanedTargets,
  type Replacement,
  slotsTowards,
  splitShards,
} from '../../cluster/outages/broken-moves.ts';
import { groupBy } from '../../core/collections.ts';
import { type Plan, refTo, type Step } from '../../plan/plan.ts';
import { nodesOfShard, shardsIn } from '../../plan/shards.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { replicateStep } from '../../plan/steps/replicate.ts';
import { idsOf } from '../../plan/steps/step-kind.ts';
import { agreementOf } from '../../plan/steps/waits.ts';
import { rangesOf, SlotSet } from '../../protocol/slots/slot-set.ts';

/**
 * Plans the repairs that a move needs: promotes replicas of orphaned targets, merges split shards, and closes slots on
 * former sources.
 */
export function shardRepairSteps(plan: Plan, topology: Topology): Step[] {
  const isTarget = (node: ClusterNode): boolean => slotsFor(node, plan).size > 0;
  return [
    ...orphanedTargets(topology, isTarget).map(promotionStep),
    ...splitShardsOf(plan, topology).flatMap((pair) => reunionSteps(pair, topology)),
    ...formerSourceSteps(plan, topology),
  ];
}

/**
 * Plans to close the slots that a replaced source still has as migrating. With cluster-allow-replica-migration no, as
 * during a drain, it rejoins as an empty master and keeps them open.
 */
function formerSourceSteps({ steps }: Plan, topology: Topology): Step[] {
  return stepsOf(steps, 'move-slots').flatMap(({ source, target, slots }) => {
    const former = nodeById(topology, source.id);
    if (former?.role !== 'master' || former.slotCount > 0) return [];
    const promoted = mastersOf(topology).filter(
      (node) => node.id !== target.id && isPromotedOver(node, former),
    );
    const inherited = SlotSet.fromRanges(promoted.flatMap((node) => node.slots)).within(slots);
    return closeSteps(former, 'migrating', inherited);
  });
}

function closeSteps(node: ClusterNode, state: 'migrating' | 'importing', slots: SlotSet): Step[] {
  const open = node[state].filter(({ slot }) => slots.has(slot));
  return Array.from(
    groupBy(open, ({ nodeId }) => nodeId),
    ([otherId, some]) => ({
      kind: 'close-slots',
      node: refTo(node),
      state,
      otherId,
      slots: rangesOf(some.map(({ slot }) => slot)),
    }),
  );
}

export function splitShardsOf(plan: Plan, topology: Topology): Replacement[] {
  const shards = shardsIn(plan).map((shard) => idsOf(nodesOfShard(shard)));
  const wereOneShard = ({ former, successor }: Replacement): boolean => {
    if (!shards.some((ids) => ids.includes(former.id) && ids.includes(successor.id))) return false;
    const planned = slotsFor(former, plan);
    return planned.size > 0 && planned.within(former.slots).size === former.slotCount;
  };
  return splitShards(topology, { wereOneShard });
}

function slotsFor({ id }: ClusterNode, { steps }: Plan): SlotSet {
  return SlotSet.fromRanges(
    stepsOf(steps, 'move-slots').flatMap(({ target, slots }) => (target.id === id ? slots : [])),
  );
}

export function promotionStep({ former, successor }: Replacement): Step {
  return { kind: 'failover', replica: refTo(successor), master: refTo(former), way: 'takeover' };
}

/**
 * Plans to merge a split shard: moves the keys and slots of the former master to its successor, and makes it a replica.
 * Its keys are kept because clients may have written to it since its return.
 */
export function reunionSteps({ former, successor }: Replacement, topology: Topology): Step[] {
  const [source, target] = [refTo(former), refTo(successor)];
  const owned = SlotSet.fromRanges(former.slots);
  const others = mastersOf(topology).filter((node) => node !== former);
  const closes = others.flatMap((node) =>
    (['migrating', 'importing'] as const).flatMap((state) => closeSteps(node, state, owned)),
  );
  const towards = new SlotSet(slotsTowards(topology, former).filter((slot) => !owned.has(slot)));
  const opens = others
    .filter((node) => node !== successor)
    .map(
      (node): Step => ({
        kind: 'open-slots',
        source: refTo(node),
        target,
        slots: towards.within(node.slots).ranges(),
      }),
    );
  // Also gather the keys of all slots that it imports: only an empty master can be made a replica.
  if (former.slotCount === 0) for (const { slot } of former.importing) towards.add(slot);
  const steps: Step[] = [
    ...closes,
    ...opens,
    { kind: 'gather-keys', source, target, slots: towards.ranges() },
    { kind: 'move-slots', source, target, slots: former.slots },
    { ...replicateStep(former, successor), drainedBefore: true },
    agreementOf(topology, { roles: true }),
  ];
  return steps.filter((step) => !('slots' in step && Array.isArray(step.slots) && step.slots.length === 0));
}

/** Names the dead masters for which a move must keep its slots open. A plan that was made after their failure lacks them. */
export function withPredecessors(step: Step, topology: Topology): Step {
  if (step.kind !== 'move-slots' || step.formerIds !== undefined) return step;
  const formerIds = deadPredecessors(topology, nodeById(topology, step.target.id)).map(({ id }) => id);
  return formerIds.length === 0 ? step : { ...step, formerIds };
}
