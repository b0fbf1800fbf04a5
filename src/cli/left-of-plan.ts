/**
 * Compares an unfinished plan with the cluster: what is left to do, and whether other slots have moved since. Pure.
 */

import { slotsInDoubt } from '../cluster/slot-facts.ts';
import { nodeById, slotOwners, type Topology } from '../cluster/topology.ts';
import type { Plan, Step } from '../plan/plan.ts';
import { slotsOfPlan } from '../plan/slots-of-plan.ts';
import { restartedNode } from '../plan/steps/restart.ts';
import { formatRanges, type SlotRange, SlotSet } from '../protocol/slots/slot-set.ts';

export interface Left {
  /** Slots left to move, out of `slotsOfPlan`. */
  readonly slots: number;
  readonly slotsOfPlan: number;
  /** Steps left to do, without waits. */
  readonly steps: number;
  /** True if slots of the plan are open or have no agreed owner: the plan was interrupted while it moved them. */
  readonly isHalfDone: boolean;
}

/** Slots that the plan moves and that their target owns already. */
export function slotsAtTarget({ steps }: Plan, topology: Topology): SlotSet {
  const doubtful = slotsInDoubt(topology);
  const owners = slotOwners(topology);
  const found = new SlotSet();
  for (const step of steps) {
    if (step.kind !== 'move-slots') continue;
    for (const slot of SlotSet.fromRanges(step.slots))
      if (owners[slot]?.id === step.target.id && !doubtful.has(slot)) found.add(slot);
  }
  return found;
}

export function leftOf(plan: Plan, topology: Topology): Left {
  const doubtful = slotsInDoubt(topology);
  const moves = plan.steps.filter((step) => step.kind === 'move-slots');
  const slotsToMove = moves.reduce((sum, { slots }) => sum + SlotSet.fromRanges(slots).size, 0);
  return {
    slots: slotsToMove - slotsAtTarget(plan, topology).size,
    slotsOfPlan: slotsToMove,
    steps: plan.steps.filter((step) => !isDone(step, plan, topology, doubtful)).length,
    isHalfDone: [...slotsOfPlan(plan)].some((slot) => doubtful.has(slot)),
  };
}

/** False for waits, and for what only serves the steps after it. */
export function isWorthResuming({ kind }: Step): boolean {
  return !kind.startsWith('wait-') && kind !== 'copy-libraries';
}

/** Also false if the cluster does not show whether the step is done. */
function isDone(step: Step, plan: Plan, topology: Topology, doubtful: SlotSet): boolean {
  if (!isWorthResuming(step)) return true;
  switch (step.kind) {
    case 'move-slots': {
      const owned = SlotSet.fromRanges(nodeById(topology, step.target.id)?.slots ?? []);
      return [...SlotSet.fromRanges(step.slots)].every((slot) => owned.has(slot) && !doubtful.has(slot));
    }
    case 'roll-back':
    case 'open-slots':
    case 'close-slots':
    case 'close-on-replica':
    case 'adopt':
    case 'take-slots':
    case 'drop-claim':
    case 'announce-slots':
      return [...SlotSet.fromRanges(step.slots)].every((slot) => !doubtful.has(slot));
    case 'join':
      return topology.nodes.length > 1 && nodeById(topology, step.node.id) !== undefined;
    case 'replicate':
      return nodeById(topology, step.node.id)?.masterId === step.master.id;
    case 'restart':
      return restartedNode(step, topology) !== undefined;
    case 'fail-back': {
      // Until its restart, the node is a master because it has not handed over yet.
      const restart = plan.steps.find((each) => each.kind === 'restart' && each.node.id === step.node.id);
      const isRestarted = restart === undefined || isDone(restart, plan, topology, doubtful);
      return isRestarted && nodeById(topology, step.node.id)?.role === 'master';
    }
    case 'failover':
      return nodeById(topology, step.replica.id)?.role === 'master';
    default:
      return false;
  }
}

/**
 * The distribution of the slots that a plan does not move: ranges for each master, without its name, since a replica
 * may take over. If it differs later, another operation has moved slots.
 */
export function unmovedSlots(plan: Plan, topology: Topology): string[] {
  const moved = slotsOfPlan(plan);
  const owners = slotOwners(topology);
  for (const { first, last } of moved.ranges()) owners.fill(undefined, first, last + 1);
  const slotsOf = new Map<string, SlotRange[]>();
  for (let first = 0, end = 0; first < owners.length; first = end) {
    const owner = owners[first];
    while (end < owners.length && owners[end] === owner) end++;
    if (owner === undefined) continue;
    const ranges = slotsOf.get(owner.id) ?? [];
    ranges.push({ first, last: end - 1 });
    slotsOf.set(owner.id, ranges);
  }
  return [...slotsOf.values()].map((ranges) => formatRanges(ranges, ',')).sort();
}
