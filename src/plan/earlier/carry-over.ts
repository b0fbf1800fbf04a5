/**
 * Adds to the new plan of a repeated request what only its earlier plan records: the half-done work, and what
 * must still be done for the moved keys. Pure.
 */

import { nodeById, type Topology } from '../../cluster/model/topology.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { nodesInPlan } from '../assess.ts';
import type { MoveOptions, MoveSlots, Plan, Step } from '../plan.ts';
import { nodesOfShard, shardsIn } from '../shards.ts';
import { slotsOfPlan, withoutSlots } from '../slots-of-plan.ts';
import { stepsOf } from '../steps/kinds.ts';
import type { NodeRef } from '../steps/step-kind.ts';
import { idsOf } from '../steps/step-kind.ts';
import { agreementOf } from '../steps/waits.ts';
import { doneMovesOf, followersOfLastSlot } from './half-done.ts';

/** The earlier run of a request in the present cluster. */
export interface EarlierWork {
  /** Its plan, with the present masters. */
  readonly plan: Plan;
  /** The cluster as it really is. */
  readonly actual: Topology;
  /** The new plan was made for the cluster after these moves. */
  readonly halfMoved: readonly MoveSlots[];
  /** The IDs of the nodes that the members have forgotten, and that may not be reset yet. */
  readonly forgottenIds: readonly string[];
}

export function withEarlierWork(plan: Plan, earlier: EarlierWork): Plan {
  const steps = [
    ...copiesUnderWay(earlier),
    ...withHalfMoved(plan.steps, earlier),
    ...restOfRemovals(earlier),
  ];
  // An empty plan still waits for agreement, because the earlier run may have ended before all nodes knew of
  // its changes.
  const wait = stepsOf(earlier.plan.steps, 'wait-agreement').at(-1);
  if (steps.length === 0 && wait !== undefined) steps.push(agreementOf(earlier.actual, wait));
  const options = stillDurable(plan.options, earlier.plan);
  return {
    ...plan,
    ...recordsOf(earlier),
    ...doneMovesOf(earlier.plan, earlier.actual),
    options,
    steps: [...steps, ...compactionRules(earlier)],
  };
}

/** Returns what a further repetition must know, and could not read from the steps of the new plan. */
function recordsOf({ plan, actual }: EarlierWork): Pick<Plan, 'newNodes' | 'formerHolders' | 'followerIds'> {
  const { newNodes, formerHolders } = plan;
  const followerIds = idsOf(followersOfLastSlot(plan, actual));
  return {
    // The earlier consent to copy a setup is dropped, because the flags of the repeated command decide that.
    ...(newNodes && { newNodes: newNodes.map((one) => ({ ...one, copiesSetup: false })) }),
    ...(formerHolders && { formerHolders }),
    ...(followerIds.length > 0 && { followerIds }),
  };
}

/** A move that began with --durable keeps it. The other options are those of the repeated command. */
export function stillDurable(options: MoveOptions, earlier: Plan): MoveOptions {
  return earlier.options.durable === true ? { ...options, durable: true, engine: 'migrate' } : options;
}

/**
 * True if the earlier plan took the shard of this node for a cache, and undefined if it did not judge it. A
 * target that the earlier run has filled must not pass for a cache now.
 */
export function wasCache(id: string, earlier: Plan | undefined): boolean | undefined {
  if (earlier?.cacheIds === undefined) return undefined;
  const shards = shardsIn(earlier).map((shard) => idsOf(nodesOfShard(shard)));
  const shard = shards.find((ids) => ids.includes(id)) ?? [id];
  if (earlier.cacheIds.some((cacheId) => shard.includes(cacheId))) return true;
  return nodesInPlan(earlier).some((node) => shard.includes(node.id)) ? false : undefined;
}

/**
 * Returns the steps that wait for replicas which have their new master, but no link to it. A planner takes
 * them for done, and no further replica may change its master before these have their data.
 */
function copiesUnderWay({ plan, actual }: EarlierWork): Step[] {
  const isUnlinked = (replica: NodeRef, master: NodeRef): boolean => {
    const node = nodeById(actual, replica.id);
    return node?.masterId === master.id && node.view?.masterLinkUp === false;
  };
  return plan.steps.filter((step) =>
    step.kind === 'replicate'
      ? isUnlinked(step.node, step.master) && nodeById(actual, step.master.id)?.view !== undefined
      : step.kind === 'wait-replica-sync' && isUnlinked(step.replica, step.master),
  );
}

function restOfRemovals({ plan, actual, forgottenIds }: EarlierWork): Step[] {
  return plan.steps.flatMap((step): Step | [] => {
    if (step.kind === 'reset') return forgottenIds.includes(step.node.id) ? step : [];
    if (step.kind !== 'forget' || nodeById(actual, step.id) !== undefined) return [];
    return { ...step, nodes: step.nodes.filter(({ id }) => nodeById(actual, id) !== undefined) };
  });
}

function compactionRules({ plan, actual }: EarlierWork): Step[] {
  return stepsOf(plan.steps, 'keep-rules').map((step) => ({
    ...step,
    masters: step.masters.filter(({ id }) => nodeById(actual, id)?.role === 'master'),
  }));
}

/**
 * A half-done move becomes part of the step between the same masters, or else a step before the others. It
 * also comes first if its source is emptied: that may become a replica, and could then close no slot.
 */
function withHalfMoved(planned: readonly Step[], { halfMoved, actual }: EarlierWork): Step[] {
  if (halfMoved.length === 0) return [...planned];
  const steps = movingNoSlotTwice(planned, halfMoved, actual).map((step) => afterLastSlots(step, halfMoved));
  const first = steps.findIndex(({ kind }) => kind === 'move-slots');
  if (first < 0) return [...halfMoved, agreementOf(actual, { roles: false }), ...steps];
  const staying = slotsOfPlan({ steps: [...steps, ...halfMoved] }).complement();
  for (const move of halfMoved) {
    const isEmptied = staying.within(nodeById(actual, move.source.id)?.slots ?? []).size === 0;
    const same = stepsOf(steps, 'move-slots').find(
      ({ source, target }) => source.id === move.source.id && target.id === move.target.id,
    );
    const slots = SlotSet.fromRanges([...move.slots, ...(same?.slots ?? [])]).ranges();
    if (same === undefined || isEmptied) steps.splice(first, 0, move);
    else steps[steps.indexOf(same)] = { ...move, slots };
  }
  return steps;
}

/**
 * Keeps the slots of half-done moves from moving twice. If their target is to pass them on, it gives other
 * slots of its own instead.
 */
function movingNoSlotTwice(
  steps: readonly Step[],
  halfMoved: readonly MoveSlots[],
  actual: Topology,
): Step[] {
  const open = slotsOfPlan({ steps: halfMoved });
  const taken = slotsOfPlan({ steps: [...steps, ...halfMoved] });
  return steps.flatMap((step): Step | [] => {
    if (step.kind !== 'move-slots') return step;
    const spare = taken.complement().within(nodeById(actual, step.source.id)?.slots ?? []);
    const substitutes = new SlotSet([...spare].slice(0, open.within(step.slots).size));
    taken.addAll(substitutes);
    substitutes.addAll(SlotSet.fromRanges(step.slots));
    return withoutSlots({ ...step, slots: substitutes.ranges() }, open) ?? [];
  });
}

/**
 * Tells a replicate step about the half-done moves out of the node's shard, which the planner did not see.
 * The node may follow the last of those slots to its new owner.
 */
function afterLastSlots(step: Step, halfMoved: readonly MoveSlots[]): Step {
  if (step.kind !== 'replicate') return step;
  const moves = halfMoved.filter(({ source }) => [step.node.id, step.formerMasterId].includes(source.id));
  if (moves.length === 0) return step;
  const passingMasterIds = [...(step.passingMasterIds ?? []), ...moves.map(({ target }) => target.id)];
  const isSource = moves.some(({ source }) => source.id === step.node.id);
  return { ...step, passingMasterIds, ...(isSource && { drainedBefore: true }) };
}
