/**
 * Plans the steps that settle the owner of slots: a master takes unassigned slots, drops a claim that another master
 * has too, and other nodes are notified.
 */
import { nodeById, slotOwners } from '../../cluster/topology.ts';
import { formatRanges, type SlotRange, SlotSet } from '../../protocol/slots/slot-set.ts';
import { notMaster, ownedByOthers } from './open-slots.ts';
import { type NodeRef, nameOfRef, type StepKind } from './step-kind.ts';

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
  describe: ({ node, slots, target }) =>
    `assign the unassigned slots ${formatRanges(slots, ',')} to ${nameOfRef(node)}${target === undefined ? '' : `, migrating to ${nameOfRef(target)}`}`,
  needs: ({ node, target }) => (target === undefined ? [node] : [node, target]),
  whyNot: ({ node, slots, target }, topology) => [
    ...notMaster(nodeById(topology, node.id)),
    ...ownedByOthers(
      SlotSet.fromRanges(slots),
      target === undefined ? [node] : [node, target],
      slotOwners(topology),
    ),
  ],
};

export const dropClaimKind: StepKind<DropClaim> = {
  describe: ({ node, owner, slots }) =>
    `drop the claim of ${nameOfRef(node)} to slots ${formatRanges(slots, ',')}, which belong to ${nameOfRef(owner)}`,
  needs: ({ node, owner }) => [node, owner],
  whyNot: () => [],
};

export const announceSlotsKind: StepKind<AnnounceSlots> = {
  describe: ({ owner, slots, nodes }) =>
    `notify ${nodes.map(nameOfRef).join(', ')} that slots ${formatRanges(slots, ',')} belong to ${nameOfRef(owner)}`,
  needs: ({ owner }) => [owner],
  whyNot: () => [],
};
