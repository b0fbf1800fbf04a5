/**
 * Plans the steps that settle the owner of slots: a master takes unassigned slots, drops a claim that another master
 * has too, and other nodes are notified.
 */

import * as v from 'valibot';
import { namesOf, nodeById, slotOwners } from '../../cluster/model/topology.ts';
import { joinText, say } from '../../core/text.ts';
import { type SlotRange, SlotSet, slotList } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { notMaster } from './open-slots.ts';
import { idsOf, type NodeRef, none, on, type StepKind, slotsAreSettled } from './step-kind.ts';
import { carriesNoKeys, settlesSlots } from './traits.ts';

/** The node claims unassigned slots with an epoch that wins. */
export interface TakeSlots {
  readonly kind: 'take-slots';
  readonly node: NodeRef;
  readonly slots: readonly SlotRange[];
  /** Also holds keys of the slots, which are migrating to it from the start. */
  readonly target: NodeRef | undefined;
}

/** One of two masters that claim the same slots drops its claim; it keeps its keys and imports the slots. */
export interface DropClaim {
  readonly kind: 'drop-claim';
  readonly node: NodeRef;
  /** The master that keeps its claim. */
  readonly owner: NodeRef;
  readonly slots: readonly SlotRange[];
  /** Set the slots to migrating on the owner, towards the node, before the node drops its claim. */
  readonly opens: boolean;
}

/** The nodes must know the owner of the slots, by gossip or by CLUSTER SETSLOT. */
export interface AnnounceSlots {
  readonly kind: 'announce-slots';
  readonly owner: NodeRef;
  readonly slots: readonly SlotRange[];
  readonly nodes: readonly NodeRef[];
}

export const takeSlotsKind: StepKind<TakeSlots> = {
  schema: ({ node, slots }) => ({ node, slots, target: v.optional(node) }),
  describe: ({ node, slots, target }) =>
    say`assign the unassigned slots ${slotList(slots)} to ${mention(node)}${target === undefined ? '' : say`, migrating to ${mention(target)}`}`,
  needs: endsOf,
  whyNot(step, topology) {
    const owners = slotOwners(topology);
    // Unassigned slots are fine.
    const others = [
      ...new Set([...SlotSet.fromRanges(step.slots)].flatMap((slot) => owners[slot] ?? [])),
    ].filter(({ id, view }) => view !== undefined && !idsOf(endsOf(step)).includes(id));
    const taken = others.length === 0 ? [] : [say`Some of its slots belong to ${namesOf(others)} now.`];
    return [...notMaster(nodeById(topology, step.node.id)), ...taken];
  },
  rights: (step) => [
    ...on(endsOf(step), 'cluster|setslot'),
    ...on([step.node], 'cluster|addslots', 'cluster|delslots', 'cluster|bumpepoch'),
  ],
  changes: (step) => idsOf(endsOf(step)),
  discards: ({ node, slots }) => [{ by: 'assignment', id: node.id, slots }],
  predict: none,
  isDone: slotsAreSettled,
  ...carriesNoKeys,
};

export const dropClaimKind: StepKind<DropClaim> = {
  schema: ({ node, slots, flag }) => ({ node, owner: node, slots, opens: flag }),
  describe: ({ node, owner, slots }) =>
    say`drop the claim of ${mention(node)} to slots ${slotList(slots)}, which belong to ${mention(owner)}`,
  needs: ({ node, owner }) => [node, owner],
  rights: ({ node, owner }) => [...on([node, owner], 'cluster|setslot'), ...on([node], 'cluster|delslots')],
  changes: ({ node, owner }) => [node.id, owner.id],
  ...settlesSlots,
};

export const announceSlotsKind: StepKind<AnnounceSlots> = {
  schema: ({ node, nodes, slots }) => ({ owner: node, slots, nodes }),
  describe: ({ owner, slots, nodes }) =>
    say`notify ${joinText(nodes.map(mention), ', ')} that slots ${slotList(slots)} belong to ${mention(owner)}`,
  needs: ({ owner }) => [owner],
  rights: none,
  changes: ({ owner }) => [owner.id],
  ...settlesSlots,
};

function endsOf({ node, target }: TakeSlots): NodeRef[] {
  return target === undefined ? [node] : [node, target];
}
