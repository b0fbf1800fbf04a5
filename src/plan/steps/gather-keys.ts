/** Plans the step that moves misplaced keys to the owner of their slots. */

import { nodeById } from '../../cluster/model/topology.ts';
import { say } from '../../core/text.ts';
import { type SlotRange, slotList } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { notMaster } from './open-slots.ts';
import { type NodeRef, none, notShown, type StepKind } from './step-kind.ts';

export interface GatherKeys {
  readonly kind: 'gather-keys';
  /** Holds the keys without owning their slots. */
  readonly source: NodeRef;
  /** Owns the slots. */
  readonly target: NodeRef;
  readonly slots: readonly SlotRange[];
}

export const gatherKeysKind: StepKind<GatherKeys> = {
  schema: ({ node, slots }) => ({ source: node, target: node, slots }),
  describe: ({ source, target, slots }) =>
    say`move misplaced keys of slots ${slotList(slots)} from ${mention(source)} to their owner ${mention(target)}`,
  needs: ({ source, target }) => [source, target],
  whyNot: ({ target }, topology) => notMaster(nodeById(topology, target.id)),
  rights: none,
  routes: ({ source, target }) => [{ way: 'migrate', source, target }],
  changes: ({ source, target }) => [source.id, target.id],
  discards: none,
  predict: none,
  isDone: notShown,
  runs: 'paired',
  pacing: 'migrate',
};
