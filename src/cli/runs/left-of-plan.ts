/**
 * Compares an unfinished plan with the cluster: what is left to do, and whether other slots have moved since. Pure.
 */

import { countSlots, slotOwners, type Topology } from '../../cluster/model/topology.ts';
import { slotsInDoubt } from '../../cluster/slots/slot-facts.ts';
import { slotsAtTarget } from '../../plan/earlier/half-done.ts';
import type { Plan, Step } from '../../plan/plan.ts';
import { countMovedSlots, slotsOfPlan, withoutSlots } from '../../plan/slots-of-plan.ts';
import { kindOf, stepsOf } from '../../plan/steps/kinds.ts';
import { restartedNode } from '../../plan/steps/restart.ts';
import { formatRanges, type SlotRange, type SlotSet } from '../../protocol/slots/slot-set.ts';

export interface Left {
  /** Slots left to move, out of `slotsOfPlan`. */
  readonly slots: number;
  readonly slotsOfPlan: number;
  /** Steps left to do, without waits. */
  readonly steps: number;
  /** True if slots of the plan are open or have no agreed owner: the plan was interrupted while it moved them. */
  readonly isHalfDone: boolean;
}

export function leftOf(plan: Plan, topology: Topology): Left {
  const doubtful = slotsInDoubt(topology);
  const slotsToMove = countMovedSlots(plan);
  return {
    slots: slotsToMove - slotsAtTarget(plan, topology).size,
    slotsOfPlan: slotsToMove,
    steps: undoneSteps(plan, topology).filter(isWorthResuming).length,
    isHalfDone: [...slotsOfPlan(plan)].some((slot) => doubtful.has(slot)),
  };
}

/** Leaves out the steps whose result the cluster shows. */
export function undoneSteps({ steps }: Plan, topology: Topology): Step[] {
  const awaitsRestart = (id: string): boolean =>
    stepsOf(steps, 'restart').some(
      (step) => step.node.id === id && restartedNode(step, topology) === undefined,
    );
  const evidence = { topology, doubtful: slotsInDoubt(topology), awaitsRestart };
  return steps.filter((step) => !isWorthResuming(step) || !kindOf(step).isDone(step, evidence));
}

/** False for waits, and for what only serves the steps after it. */
export function isWorthResuming(step: Step): boolean {
  return kindOf(step).isAuxiliary !== true;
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
    if (owner !== undefined) slotsOf.getOrInsertComputed(owner.id, () => []).push({ first, last: end - 1 });
  }
  return [...slotsOf.values()].map((ranges) => formatRanges(ranges, ',')).sort();
}

/** The steps of a plan, without finished steps and moved slots. */
export function stepsLeft(plan: Plan, moved: SlotSet, finished: ReadonlySet<number>): Step[] {
  return plan.steps.flatMap((step, index): Step | [] => {
    if (finished.has(index)) return [];
    return step.kind === 'move-slots' ? (withoutSlots(step, moved) ?? []) : step;
  });
}

/** Number of slots left to move, without those in `moved`. */
export function slotsLeft(steps: readonly Step[], moved: SlotSet): number {
  return countSlots(stepsOf(steps, 'move-slots').flatMap((step) => withoutSlots(step, moved)?.slots ?? []));
}
