/** Plans how given slots move to one master, from whichever masters own them. Pure. */

import { inOrder, slotOwners, type Topology } from '../../cluster/topology.ts';
import { TribError } from '../../core/errors.ts';
import { refuseTransfers } from '../../plan/obstacles.ts';
import type { ReshardPlan } from '../../plan/plan.ts';
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import { formatRange, isSlot, type SlotRange, SlotSet } from '../../protocol/slots/slot-set.ts';
import { masterWith, type ReshardRequest, reshardPlan } from './plan.ts';

export interface RangeRequest extends Pick<ReshardRequest, 'targetId' | 'options'> {
  /** They may overlap, and include slots that the target owns already. */
  readonly ranges: readonly SlotRange[];
}

/** Parses "100-200,5000". Throws a TribError ("usage"). */
export function parseRanges(text: string): SlotRange[] {
  return text.split(',').map((word) => {
    const [, first, last = first] = /^\s*(\d+)(?:-(\d+))?\s*$/.exec(word) ?? [];
    const range = { first: Number(first), last: Number(last) };
    refuseInvalid(range, word);
    return range;
  });
}

function refuseInvalid({ first, last }: SlotRange, word: string): void {
  if (isSlot(first) && isSlot(last) && first <= last) return;
  throw new TribError(
    'usage',
    `"${word}" is neither a slot from 0 to ${SLOT_COUNT - 1} nor an ascending range such as 100-200.`,
  );
}

/** The plan has no steps if the target owns all the slots. Throws a TribError: "usage", or "unsafe" for a problem. */
export function planRange(topology: Topology, { ranges, targetId, options }: RangeRequest): ReshardPlan {
  for (const range of ranges) refuseInvalid(range, formatRange(range));
  const target = masterWith(topology, targetId);
  const owners = slotOwners(topology);
  const moving = [...SlotSet.fromRanges(ranges)].filter((slot) => owners[slot] !== target);
  const transfers = inOrder(topology)
    .map((source) => ({ source, target, slots: moving.filter((slot) => owners[slot] === source) }))
    .filter(({ slots }) => slots.length > 0);
  refuseTransfers(topology, transfers, [target], 'resharding');
  return reshardPlan(topology, { slots: moving.length, options }, transfers);
}
