/** Plans the step that assigns unassigned slots to a node. */

import * as v from 'valibot';
import { slotOwners } from '../../cluster/model/topology.ts';
import { say } from '../../core/text.ts';
import { type SlotRange, SlotSet, slotList } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { belongToOthers } from './move-slots.ts';
import { idsOf, type NodeRef, none, notShown, on, type StepKind } from './step-kind.ts';
import { carriesNoKeys } from './traits.ts';

export interface AssignSlots {
  readonly kind: 'assign-slots';
  readonly node: NodeRef;
  readonly slots: readonly SlotRange[];
  /** Owns the slots until the node is promoted (activate-masters). */
  readonly through?: NodeRef;
}

export const assignSlotsKind: StepKind<AssignSlots> = {
  schema: ({ node, slots }) => ({ node, slots, through: v.optional(node) }),
  describe: ({ node, slots, through }) =>
    say`assign slots ${slotList(slots)} to ${through ? say`${mention(through)}, until ${mention(node)} takes over` : mention(node)}`,
  needs: holdersOf,
  whyNot({ node, slots, through }, topology) {
    const owners = slotOwners(topology);
    const taken = [...SlotSet.fromRanges(slots)].filter(
      (slot) => ![undefined, node.id, through?.id].includes(owners[slot]?.id),
    );
    return belongToOthers(taken, owners);
  },
  rights: (step) => on(holdersOf(step), 'cluster|addslots'),
  changes: (step) => idsOf(holdersOf(step)),
  discards: ({ node, slots }) => [{ by: 'assignment', id: node.id, slots }],
  predict: none,
  isDone: notShown,
  ...carriesNoKeys,
};

function holdersOf({ node, through }: AssignSlots): NodeRef[] {
  return through === undefined ? [node] : [node, through];
}
