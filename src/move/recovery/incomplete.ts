/** Finds the failures that a journal cannot judge, because it ends before their target got its slots. Pure. */

import { nodeById, type Topology } from '../../cluster/model/topology.ts';
import { attemptsIn, inventoriesIn, lossReportsIn } from '../../losses/evidence/records.ts';
import type { FailureVerdict } from '../../losses/judge/verdict.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { isSameRun } from '../../protocol/text/history.ts';
import type { LeftJournal } from '../journal/folder.ts';
import { slotsOf } from '../journal/left.ts';

/** Returns a doubt for each master of the plan that has restarted or was replaced, and has slots that no record covers. */
export function doubtsOfIncomplete(journals: readonly LeftJournal[], topology: Topology): FailureVerdict[] {
  if (journals.every(({ records }) => records.every(({ type }) => type !== 'incomplete'))) return [];
  const records = journals.flatMap((left) => left.records);
  const covered = SlotSet.fromRanges(lossReportsIn(records).flatMap(({ slots }) => slots));
  for (const left of journals) covered.addAll(slotsOf(left));
  const inventories = inventoriesIn(records);
  return inventories.flatMap((before): FailureVerdict | [] => {
    const master = [before, ...before.replicas]
      .map(({ id }) => nodeById(topology, id))
      .find((node) => node?.view !== undefined && node.slotCount + node.importing.length > 0);
    if (master === undefined || isSameRun(before, master.view)) return [];
    const received = SlotSet.fromRanges(master.slots);
    for (const { slot } of master.importing) received.add(slot);
    // The slots of a recorded attempt are all counted, apart from the empty ones.
    const recorded = attemptsIn(records).flatMap(({ source, target }) =>
      target.id === before.id ? source.id : [],
    );
    const sources = inventories.filter(({ id }) => id !== before.id && !recorded.includes(id));
    const slots = covered.complement().within(received.within(sources.flatMap((one) => one.slots)).ranges());
    if (slots.size === 0) return [];
    return {
      ...{ is: 'unknown', cause: 'master-restarted', slots: slots.ranges(), keys: 0, checked: [] },
      master: before,
      isReplaced: master.id !== before.id,
      sources: sources.filter((one) => slots.within(one.slots).size > 0),
    };
  });
}
