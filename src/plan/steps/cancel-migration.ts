/** Plans the step that cancels a failed atomic migration of Redis. */

import { nodeById, type Topology } from '../../cluster/model/topology.ts';
import { failedMigrationsIn } from '../../cluster/slots/migrations.ts';
import { joinText, say } from '../../core/text.ts';
import { type SlotRange, SlotSet, slotList } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { idsOf, type NodeRef, on, refTo, type StepKind } from './step-kind.ts';
import { keepsKeysAndRoles, leavesNoTrace } from './traits.ts';

export interface CancelMigration {
  readonly kind: 'cancel-migration';
  readonly id: string;
  /** The ends that keep it, the target first. */
  readonly nodes: readonly NodeRef[];
  readonly slots: readonly SlotRange[];
}

/** A step for each failed migration, except those of the slots to `leave` alone. */
export function cancelFailedMigrations(topology: Topology, leave = new SlotSet()): CancelMigration[] {
  return failedMigrationsIn(topology)
    .filter(({ slots }) => ![...SlotSet.fromRanges(slots)].some((slot) => leave.has(slot)))
    .map(({ id, slots, sourceId, targetId }) => {
      const ends = [targetId, sourceId].flatMap((end) => nodeById(topology, end) ?? []);
      const keepers = ends.filter(({ view }) => view?.migrations?.some((each) => each.id === id));
      return { kind: 'cancel-migration', id, nodes: keepers.map(refTo), slots };
    });
}

export const cancelMigrationKind: StepKind<CancelMigration> = {
  schema: ({ nodes, slots, text }) => ({ id: text, nodes, slots }),
  describe: ({ nodes, slots }) =>
    say`cancel the failed migration of slots ${slotList(slots)} on ${joinText(nodes.map(mention), ' and ')}`,
  needs: ({ nodes }) => nodes,
  rights: ({ nodes }) => on(nodes, 'cluster|migration'),
  changes: ({ nodes }) => idsOf(nodes),
  ...leavesNoTrace,
  ...keepsKeysAndRoles,
};
