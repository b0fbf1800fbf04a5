/** Plans the step that moves misplaced keys to the owner of their slots. */
import { nodeById } from '../../cluster/topology.ts';
import { formatRanges, type SlotRange } from '../../protocol/slots/slot-set.ts';
import { notMaster } from './open-slots.ts';
import { type NodeRef, nameOfRef, type StepKind } from './step-kind.ts';

export interface GatherKeys {
  readonly kind: 'gather-keys';
  /** Holds the keys without owning their slots. */
  readonly source: NodeRef;
  /** Owns the slots. */
  readonly target: NodeRef;
  readonly slots: readonly SlotRange[];
}

export const gatherKeysKind: StepKind<GatherKeys> = {
  describe: ({ source, target, slots }) =>
    `move misplaced keys of slots ${formatRanges(slots, ',')} from ${nameOfRef(source)} to their owner ${nameOfRef(target)}`,
  needs: ({ source, target }) => [source, target],
  whyNot: ({ target }, topology) => notMaster(nodeById(topology, target.id)),
};
