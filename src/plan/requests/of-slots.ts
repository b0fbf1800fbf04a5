/**
 * Finds the parts of a request for slots that are not met, going by the shards as they were before the run.
 * Pure.
 */

import { nameOfNode, nodeById, slotOwners } from '../../cluster/model/topology.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { advice } from '../../core/advice.ts';
import { sumOf } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { say } from '../../core/text.ts';
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import { formatRanges, nameSlots, rangesOf, SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type NodeRef, nameOfRef, type Step } from '../plan.ts';
import { distinctNodes } from '../steps/step-kind.ts';
import type { EndedRun, Requests, Unmet } from './request.ts';
import { holdersOfShard, leadsShardOf, masterOfShard, ownersIn } from './shards.ts';

export function unmetOfReshard(request: Requests['reshard'], run: EndedRun): Unmet[] {
  const { target } = request;
  if ('ranges' in request) return notAt(target, SlotSet.fromRanges(request.ranges), run);
  const unmoved = unmovedSlots(run);
  if (unmoved.length > 0) return unmoved;
  const sources = request.sourceIds.flatMap((id) => nodeById(run.before, id) ?? []);
  const offered = SlotSet.fromRanges(sources.flatMap(({ slots }) => slots));
  offered.addAll(run.movedEarlier);
  // Asking for more than the sources have moves all that they have.
  const wanted = Math.min(request.slots, offered.size);
  const moved = offered.size - slotsElsewhere(target, offered, run).length;
  if (moved >= wanted) return [];
  const from = sources.flatMap(({ id }) => holdersOfShard(id, run).map(nameOfNode)).join(',');
  const to = nameOfShard(target, run);
  const rest = advice`trib reshard ${seedsOf(run.after)} --from ${from} --to ${to} --slots ${wanted - moved}`;
  return [
    {
      what: say`${mention(to)} has got ${moved} of ${counted(wanted, 'slot')}.`,
      how: say`To move the rest: ${rest}`,
    },
  ];
}

export function unmetOfRebalance(request: Requests['rebalance'], run: EndedRun): Unmet[] {
  const unmoved = unmovedSlots(run);
  if (unmoved.length > 0) return unmoved;
  const { weights, thresholdPercent } = request;
  const total = sumOf(weights, ({ weight }) => weight);
  const flags = weights.flatMap(({ node, weight }) =>
    weight === 1 ? [] : ['--weight', `${nameOfShard(node, run)}=${weight}`],
  );
  const again = advice`trib rebalance ${seedsOf(run.after)} ${flags} --threshold ${thresholdPercent}`;
  return weights.flatMap(({ node, weight }) => {
    const holders = ownersIn(run.after).filter((one) => leadsShardOf(one, node.id, run));
    const has = sumOf(weight === 0 ? holdersOfShard(node.id, run) : holders, ({ slotCount }) => slotCount);
    const share = (SLOT_COUNT * weight) / total;
    // Two more slots are tolerated, because the share is rounded and some masters take a leftover slot.
    const slack = weight === 0 ? 0 : (has * thresholdPercent) / 100 + 2;
    if (Math.abs(has - share) <= slack) return [];
    const what = say`${mention(nameOfShard(node, run))} has ${counted(has, 'slot')}, and its share is ${Math.round(share)}.`;
    return { what, how: say`To even that out: ${again}` };
  });
}

export function unmetOfDrain({ node }: Requests['drain'], run: EndedRun): Unmet[] {
  return holdersOfShard(node.id, run).map((holder) => ({
    what: say`${mention(holder)} still has ${counted(holder.slotCount, 'slot')}.`,
    how: say`To move them: ${advice`trib drain ${seedsOf(run.after)} ${nameOfNode(holder)}`}`,
  }));
}

/** The slots that are not where the steps of the plan put them. */
export function unmovedSlots(run: EndedRun): Unmet[] {
  const planned = new Map<number, NodeRef>();
  for (const step of run.plan.steps) {
    const owner = ownerAfter(step);
    if (owner === 'unchanged' || !('slots' in step)) continue;
    for (const slot of SlotSet.fromRanges(step.slots))
      if (owner === 'unknown') planned.delete(slot);
      else planned.set(slot, owner);
  }
  return distinctNodes([...new Set(planned.values())]).flatMap((owner) => {
    const slots = [...planned.keys()].filter((slot) => planned.get(slot)?.id === owner.id);
    return notAt(owner, new SlotSet(slots), run);
  });
}

function ownerAfter(step: Step): NodeRef | 'unknown' | 'unchanged' {
  if (step.kind === 'move-slots') return step.target;
  if (step.kind === 'assign-slots') return step.node;
  return ['take-slots', 'drop-claim', 'roll-back'].includes(step.kind) ? 'unknown' : 'unchanged';
}

function notAt(target: NodeRef, slots: SlotSet, run: EndedRun): Unmet[] {
  const missing = slotsElsewhere(target, slots, run);
  if (missing.length === 0) return [];
  const [seeds, name, owners] = [seedsOf(run.after), nameOfShard(target, run), slotOwners(run.after)];
  const how = missing.every((slot) => owners[slot] !== undefined)
    ? say`To move them there: ${advice`trib reshard ${seeds} --range ${formatRanges(rangesOf(missing), ',')} --to ${name}`}`
    : say`Some of them have no owner. To repair that: ${advice`trib fix ${seeds}`}`;
  return [{ what: say`${mention(name)} does not own ${nameSlots(missing)}.`, how }];
}

function slotsElsewhere(target: NodeRef, slots: SlotSet, run: EndedRun): number[] {
  const owners = slotOwners(run.after);
  const leaders = ownersIn(run.after).filter((node) => leadsShardOf(node, target.id, run));
  return [...slots].filter((slot) => !leaders.some((leader) => leader === owners[slot]));
}

function nameOfShard(node: NodeRef, run: EndedRun): string {
  const master = masterOfShard(node.id, run);
  return master === undefined ? nameOfRef(node) : nameOfNode(master);
}
