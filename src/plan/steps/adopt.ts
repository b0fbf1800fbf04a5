/** Plans the step that gives slots to the node that has their keys, but is no replica of their master. */

import { answeringMasters } from '../../cluster/slots/slot-facts.ts';
import { say } from '../../core/text.ts';
import { type SlotRange, SlotSet, slotList } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type NodeRef, none, on, type StepKind, slotsAreSettled } from './step-kind.ts';
import { carriesNoKeys, nodeIfBlank } from './traits.ts';

export interface Adopt {
  readonly kind: 'adopt';
  /** A node that has lost its nodes.conf, a replica without a master, or one that has not heard of all slots of its master. */
  readonly node: NodeRef;
  readonly slots: readonly SlotRange[];
  /** The other nodes of the cluster. */
  readonly members: readonly NodeRef[];
}

export const adoptKind: StepKind<Adopt> = {
  schema: ({ node, nodes, slots }) => ({ node, slots, members: nodes }),
  describe: ({ node, slots }) =>
    say`make ${mention(node)} the master of slots ${slotList(slots)}, with the keys that it has`,
  // The cluster may not list the node yet.
  needs: nodeIfBlank,
  whyNot({ node, slots }, topology) {
    const wanted = SlotSet.fromRanges(slots);
    return answeringMasters(topology)
      .filter((master) => master.id !== node.id && wanted.within(master.slots).size > 0)
      .map((master) => say`${mention(master)} serves some of the slots ${slotList(slots)} now.`);
  },
  rights: ({ node }) =>
    on(
      [node],
      'cluster|setslot',
      'cluster|failover',
      'cluster|meet',
      'cluster|addslots',
      'cluster|delslots',
      'cluster|bumpepoch',
    ),
  changes: ({ node }) => [node.id],
  discards: ({ node, slots }) => [{ by: 'assignment', id: node.id, slots, isCopy: true }],
  predict: none,
  isDone: slotsAreSettled,
  ...carriesNoKeys,
};
