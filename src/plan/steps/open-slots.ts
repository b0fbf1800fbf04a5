/** Plans the steps that open slots between two masters, and close slots on one. */

import * as v from 'valibot';
import { type ClusterNode, nodeById } from '../../cluster/model/topology.ts';
import { say, type Text } from '../../core/text.ts';
import { type SlotRange, slotList } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type NodeRef, on, type StepKind, slotsAreSettled } from './step-kind.ts';
import { keepsKeysAndRoles, settlesSlots } from './traits.ts';

/** Sets slots to migrating on the source and importing on the target, replacing any earlier state. */
export interface OpenSlots {
  readonly kind: 'open-slots';
  /** Owns the slots. */
  readonly source: NodeRef;
  readonly target: NodeRef;
  readonly slots: readonly SlotRange[];
}

/** Closes open slots that no move needs, if they are still in the state that the survey found. */
export interface CloseSlots {
  readonly kind: 'close-slots';
  readonly node: NodeRef;
  readonly state: 'migrating' | 'importing';
  /** ID of the other master, which may not exist. */
  readonly otherId: string;
  readonly slots: readonly SlotRange[];
}

/** Closes slots that are open on a replica alone: the master closes them on all its replicas. */
export interface CloseOnReplica {
  readonly kind: 'close-on-replica';
  readonly replica: NodeRef;
  readonly master: NodeRef;
  readonly slots: readonly SlotRange[];
}

export const openSlotsKind: StepKind<OpenSlots> = {
  schema: ({ node, slots }) => ({ source: node, target: node, slots }),
  describe: ({ source, target, slots }) =>
    say`open slots ${slotList(slots)}: migrating on ${mention(source)}, importing on ${mention(target)}`,
  needs: ({ source, target }) => [source, target],
  // A source that has given up its last slot may have become a replica.
  whyNot: ({ target }, topology) => notMaster(nodeById(topology, target.id)),
  rights: ({ source, target }) => on([source, target], 'cluster|setslot'),
  changes: ({ source, target }) => [source.id, target.id],
  isDone: slotsAreSettled,
  ...keepsKeysAndRoles,
};

export const closeSlotsKind: StepKind<CloseSlots> = {
  schema: ({ node, slots, text }) => ({
    node,
    state: v.picklist(['migrating', 'importing']),
    otherId: text,
    slots,
  }),
  describe: ({ node, state, slots }) =>
    say`clear the ${state} state of slots ${slotList(slots)} on ${mention(node)}`,
  needs: ({ node }) => [node],
  rights: ({ node }) => on([node], 'cluster|setslot'),
  changes: ({ node }) => [node.id],
  ...settlesSlots,
};

export const closeOnReplicaKind: StepKind<CloseOnReplica> = {
  schema: ({ node, slots }) => ({ replica: node, master: node, slots }),
  describe: ({ replica, master, slots }) =>
    say`close slots ${slotList(slots)} on replica ${mention(replica)}, as on its master ${mention(master)}`,
  needs: ({ master }) => [master],
  rights: ({ master }) => on([master], 'cluster|setslot'),
  changes: ({ master }) => [master.id],
  ...settlesSlots,
};

/** A reason if the node has become a replica. Unreachable nodes are reported elsewhere. */
export function notMaster(node: ClusterNode | undefined): Text[] {
  return node?.role === 'replica' ? [say`${mention(node)} is no longer a master.`] : [];
}
