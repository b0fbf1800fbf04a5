/** Plans the step that moves slots with their keys between two masters. */

import * as v from 'valibot';
import { type ClusterNode, nodeById, slotOwners, type Topology } from '../../cluster/model/topology.ts';
import { distinctTexts, joinText, say, type Text } from '../../core/text.ts';
import { rangesOf, type SlotRange, SlotSet, slotList } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { notMaster } from './open-slots.ts';
import { type NodeRef, none, refTo, type StepKind, slotsAreSettled } from './step-kind.ts';

export interface MoveSlots {
  readonly kind: 'move-slots';
  readonly source: NodeRef;
  readonly target: NodeRef;
  readonly slots: readonly SlotRange[];
  /** IDs of replaced masters that the ends succeeded; slots may still be open towards them. */
  readonly formerIds?: readonly string[];
}

/** Slots that one master is to give to another. */
export interface Transfer {
  readonly source: ClusterNode;
  readonly target: ClusterNode;
  /** Ascending. */
  readonly slots: readonly number[];
}

export function moveStep({ source, target, slots }: Transfer): MoveSlots {
  return { kind: 'move-slots', source: refTo(source), target: refTo(target), slots: rangesOf(slots) };
}

export const moveSlotsKind: StepKind<MoveSlots> = {
  schema: ({ node, slots, texts }) => ({ source: node, target: node, slots, formerIds: v.optional(texts) }),
  describe: ({ source, target, slots }) =>
    say`move slots ${slotList(slots)} from ${mention(source)} to ${mention(target)}`,
  // A source without slots may have left the cluster.
  needs: (step, topology) => (hasMoved(step, topology) ? [] : [step.source, step.target]),
  whyNot({ source, target, slots }, topology) {
    const owners = slotOwners(topology);
    const foreign = [...SlotSet.fromRanges(slots)].filter((slot) => {
      const owner = owners[slot]?.id;
      return owner !== source.id && owner !== target.id;
    });
    return [...belongToOthers(foreign, owners), ...notMaster(nodeById(topology, target.id))];
  },
  rights: none,
  routes: ({ source, target }) => [{ way: 'either engine', source, target }],
  changes: (step, topology) => (hasMoved(step, topology) ? [] : [step.source.id, step.target.id]),
  discards: none,
  predict: ({ slots, source, target }, roles) => roles.move(slots, source.id, target.id),
  isDone: (step, journal) => ownsAll(step, journal.topology) && slotsAreSettled(step, journal),
  runs: 'paired',
  pacing: 'migrate',
  follow(step, masterNow) {
    const [source, target] = [masterNow(step.source), masterNow(step.target)];
    if (source.id === target.id) return undefined;
    const replaced = [step.source, step.target].filter(({ id }) => id !== source.id && id !== target.id);
    if (replaced.length === 0) return step;
    const formerIds = [...new Set([...(step.formerIds ?? []), ...replaced.map(({ id }) => id)])];
    return { ...step, source, target, formerIds };
  },
};

/** True if the target owns every slot, and none of them is open. */
function hasMoved(step: MoveSlots, topology: Topology): boolean {
  const wanted = SlotSet.fromRanges(step.slots);
  const [giver, taker] = [step.source, step.target].map(({ id }) => nodeById(topology, id));
  const open = [...(giver?.migrating ?? []), ...(taker?.importing ?? [])];
  return ownsAll(step, topology) && !open.some(({ slot }) => wanted.has(slot));
}

function ownsAll({ target, slots }: MoveSlots, topology: Topology): boolean {
  const owned = SlotSet.fromRanges(nodeById(topology, target.id)?.slots ?? []);
  return [...SlotSet.fromRanges(slots)].every((slot) => owned.has(slot));
}

/** A reason that names the present owners of slots; none if there are no slots. */
export function belongToOthers(
  slots: readonly number[],
  owners: readonly (ClusterNode | undefined)[],
): Text[] {
  if (slots.length === 0) return [];
  const names = slots.map((slot) => (owners[slot] === undefined ? 'no master' : mention(owners[slot])));
  return [say`Slots ${slotList(rangesOf(slots))} belong to ${joinText(distinctTexts(names), ', ')} now.`];
}
