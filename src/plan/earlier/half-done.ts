/** Finds the work that the earlier run of a repeated request has left half done. Pure. */

import { withViews } from '../../cluster/model/merge.ts';
import {
  type ClusterNode,
  nodeById,
  slotOwners,
  type Topology,
  viewsOf,
} from '../../cluster/model/topology.ts';
import { openSlotsOf } from '../../cluster/slots/replica-slots.ts';
import { slotsInDoubt } from '../../cluster/slots/slot-facts.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { isPinned } from '../pin-members.ts';
import type { MoveSlots, Plan } from '../plan.ts';
import { nodesOfShard, shardsIn } from '../shards.ts';
import { slotsOfPlan, withoutSlots } from '../slots-of-plan.ts';
import { kindOf, stepsOf } from '../steps/kinds.ts';
import { idsOf } from '../steps/step-kind.ts';

/**
 * True for a plan that its repetition runs again. The cluster does not show how many slots a reshard has
 * moved, nor which roles the nodes of a half-created cluster were to get.
 */
export function isContinued(plan: Plan): boolean {
  return plan.operation === 'create' || (plan.operation === 'reshard' && plan.ranges === undefined);
}

/** True if the plan adds this node, or has only had to wait for it. */
export function isJoinedBy(plan: Plan | undefined, { id }: Pick<ClusterNode, 'id'>): boolean {
  const joining = stepsOf(plan?.steps ?? [], 'join');
  return plan !== undefined && joining.every(({ node }) => node.id === id);
}

/** Returns the field that records the moves which are done, for a plan that will not have these steps any more. */
export function doneMovesOf(
  plan: Plan,
  topology: Topology,
  dropped = plan.steps,
): Pick<Plan, 'earlierMoves'> {
  const moved = slotsAtTarget(plan, topology);
  const done = stepsOf(dropped, 'move-slots')
    .map(({ source, slots }) => ({ sourceId: source.id, slots: moved.within(slots).ranges() }))
    .filter(({ slots }) => slots.length > 0);
  const earlierMoves = [...(plan.earlierMoves ?? []), ...done];
  return earlierMoves.length === 0 ? {} : { earlierMoves };
}

/** Slots that the plan moves and that their target owns already. */
export function slotsAtTarget(plan: Plan, topology: Topology): SlotSet {
  const doubtful = slotsInDoubt(topology);
  const owners = slotOwners(topology);
  const found = new SlotSet();
  for (const step of stepsOf(plan.steps, 'move-slots')) {
    // All slots of a master that is down are in doubt.
    for (const slot of SlotSet.fromRanges(step.slots))
      if (owners[slot]?.id === step.target.id && (!doubtful.has(slot) || owners[slot].view === undefined))
        found.add(slot);
  }
  return found;
}

export function hasMovedAll(plan: Plan, topology: Topology): boolean {
  const owners = slotOwners(topology);
  return stepsOf(plan.steps, 'move-slots').every(({ slots, target }) =>
    [...SlotSet.fromRanges(slots)].every((slot) => owners[slot]?.id === target.id),
  );
}

/** The moves of the plan, with only the slots that are open or in an atomic migration. */
export function halfDoneMoves({ steps }: Plan, topology: Topology): MoveSlots[] {
  const begun = slotsInDoubt(topology);
  // Valkey opens a slot on the replicas first, so a run that is killed then leaves it open only there.
  begun.addAll(new SlotSet(topology.nodes.flatMap(openSlotsOf)));
  for (const { slots } of viewsOf(topology).flatMap(({ migrations = [] }) => migrations))
    begun.addAll(SlotSet.fromRanges(slots));
  const others = begun.complement();
  return stepsOf(steps, 'move-slots')
    .flatMap((step) => withoutSlots(step, others) ?? [])
    .filter((step) => kindOf(step).whyNot(step, topology).length === 0);
}

/** The cluster as it will be when these moves are done. */
export function withMovesDone(topology: Topology, moves: readonly MoveSlots[]): Topology {
  if (moves.length === 0) return topology;
  const moved = slotsOfPlan({ steps: moves });
  const others = moved.complement();
  const afterMoves = (line: NodeLine): NodeLine => {
    const received = moves.flatMap(({ target, slots }) => (target.id === line.id ? slots : []));
    return {
      ...line,
      slots: SlotSet.fromRanges([...others.within(line.slots).ranges(), ...received]).ranges(),
      migrating: line.migrating.filter(({ slot }) => !moved.has(slot)),
      importing: line.importing.filter(({ slot }) => !moved.has(slot)),
    };
  };
  const sources = idsOf(moves.map(({ source }) => source));
  const views = viewsOf(topology).map((view) => {
    const lines = view.lines.map(afterMoves);
    const isEmptied = lines.some(({ id, slots }) => id === view.id && sources.includes(id) && !slots.length);
    const migrations = view.migrations?.filter(({ slots }) => moved.within(slots).size === 0);
    return { ...view, lines, migrations, keyCount: isEmptied ? 0 : view.keyCount };
  });
  return withViews(topology, views);
}

/**
 * The nodes that the plan removes, and that have followed the last slot of their shard to its new owner. They
 * are half removed. `plan` names the present masters.
 */
export function followersOfLastSlot(plan: Plan, topology: Topology): ClusterNode[] {
  const leaving = idsOf(stepsOf(plan.steps, 'forget'));
  const known = topology.nodes.filter(({ id, role }) => role === 'replica' && plan.followerIds?.includes(id));
  const found = shardsIn(plan).flatMap((shard) => {
    const ids = idsOf(nodesOfShard(shard));
    const members = ids.flatMap((id) => nodeById(topology, id) ?? []);
    const moves = stepsOf(plan.steps, 'move-slots').filter(({ source }) => ids.includes(source.id));
    if (!hasMovedAll({ ...plan, steps: moves }, topology)) return [];
    return members.filter(
      (node) =>
        leaving.includes(node.id) &&
        moves.some(({ target }) => target.id === node.masterId) &&
        // A pinned replica does not count, because only the operator can have given it another master.
        (node.id === shard.master.id || !isPinned(node, plan.steps)),
    );
  });
  return [...new Set([...known, ...found])];
}
