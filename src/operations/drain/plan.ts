/**
 * Plans how a master gives all its slots to the others, filling up those with the fewest slots to the same level,
 * as far as their memory limits allow. Pure.
 */

import { type ClusterNode, inOrder, nodeById, type Topology } from '../../cluster/model/topology.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { refuseMoves } from '../../plan/obstacles.ts';
import { pickSlots } from '../../plan/pick-slots.ts';
import type { Plan } from '../../plan/plan.ts';
import {
  type MoveOptions,
  type MoveSlots,
  type PlainPlan,
  plainPlan,
  refTo,
  type Step,
} from '../../plan/plan.ts';
import { type Room, withinRoom } from '../../plan/room.ts';
import { filledUp } from '../../plan/share-out.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { moveStep, type Transfer } from '../../plan/steps/move-slots.ts';
import { agreementOf } from '../../plan/steps/waits.ts';
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';

export interface DrainRequest {
  /** The ID or address of the node to drain or remove. */
  readonly nodeId: string;
  /** How keys move, such as `defaultMoveOptions`. */
  readonly options: MoveOptions;
}

/** What a drain knows besides the topology. */
export interface DrainFacts {
  readonly room?: Room | undefined;
  /** The plan that an earlier run of the request has left, with the present masters. */
  readonly earlier?: Plan | undefined;
}

/**
 * The topology must include settings. Throws a TribError: "usage" if the node is not a master, "unsafe" if no master
 * can take its slots or the cluster has a problem.
 */
export function planDrain(
  topology: Topology,
  { nodeId, options }: DrainRequest,
  facts: DrainFacts = {},
): PlainPlan {
  const node = nodeById(topology, nodeId);
  if (node === undefined || node.role !== 'master')
    throw new TribError('usage', `${nodeId} is not the ID of a master of the cluster.`);
  const moves = movesOff(topology, node, facts);
  // Without this it would become a replica of the master that takes its last slot.
  const wouldFollow =
    moves.length > 0 && node.view?.settings?.get('cluster-allow-replica-migration') === 'yes';
  const around = (allow: boolean): Step[] =>
    wouldFollow ? [{ kind: 'replica-migration', node: refTo(node), allow }] : [];
  const steps: Step[] = [...around(false), ...moves, ...around(true), agreementOf(topology, { roles: true })];
  return plainPlan('drain', topology.seed, steps, options);
}

/** Moves that leave a master without slots. Throws a TribError ("unsafe"). */
export function movesOff(
  topology: Topology,
  source: ClusterNode,
  { room, earlier }: DrainFacts,
): MoveSlots[] {
  if (source.slotCount === 0 && source.migrating.length === 0) return [];
  const takers = takersBeside(topology, source, earlier);
  const even = transfersOff(source, takers);
  const transfers = room === undefined || source.migrating.length > 0 ? even : withinRoom(even, takers, room);
  refuseMoves(topology, transfers, say`draining ${mention(source)}`);
  return transfers.map(moveStep);
}

/**
 * Masters without slots are used only if there are no others: they may be about to leave as well. The targets
 * of an earlier run stay targets, also those that it has not reached yet.
 */
function takersBeside(topology: Topology, source: ClusterNode, earlier: Plan | undefined): ClusterNode[] {
  const able = inOrder(topology).filter(
    ({ id, role, view, suspectedBy }) =>
      role === 'master' && id !== source.id && view !== undefined && suspectedBy.length === 0,
  );
  const chosen = stepsOf(earlier?.steps ?? [], 'move-slots').map(({ target }) => target.id);
  const serving = able.filter(({ id, slotCount }) => slotCount > 0 || chosen.includes(id));
  if (able.length === 0) {
    throw new TribError('unsafe', say`No other master can take the slots of ${mention(source)}.`, {
      reason: 'too-few-nodes',
      hint: 'Add a master first: trib add-node.',
    });
  }
  return serving.length > 0 ? serving : able;
}

/** Slots that are already migrating to a taker always go there. */
function transfersOff(source: ClusterNode, takers: readonly ClusterNode[]): Transfer[] {
  const own = SlotSet.fromRanges(source.slots);
  const begun = takers.map(({ id }) =>
    source.migrating.filter(({ slot, nodeId }) => nodeId === id && own.delete(slot)).map(({ slot }) => slot),
  );
  const counts = takers.map(({ slotCount }, index) => slotCount + (begun[index]?.length ?? 0));
  const each = filledUp(counts, own.size);
  const loads = new Uint8Array(SLOT_COUNT).fill(1);
  return takers.flatMap((target, index) => {
    const load = each[index] ?? 0;
    const picked = pickSlots(own, SlotSet.fromRanges(target.slots), loads, { load, most: load });
    const slots = [...(begun[index] ?? []), ...picked].sort((a, b) => a - b);
    return slots.length === 0 ? [] : [{ source, target, slots }];
  });
}
