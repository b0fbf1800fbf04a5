/** Finds the open slots in which a MIGRATE may have broken off after trib had died. Changes nothing. */

import { mastersOf, nodeById, type Topology } from '../../cluster/model/topology.ts';
import { openSlotsOf } from '../../cluster/slots/replica-slots.ts';
import type { Context } from '../../context/context.ts';
import { say } from '../../core/text.ts';
import { deletedKeysWarning, type TribEvent } from '../../events/events.ts';
import type { MoveAttempt } from '../../losses/evidence/records.ts';
import type { Plan } from '../../plan/plan.ts';
import { nameSlots, SlotSet } from '../../protocol/slots/slot-set.ts';
import { isSameRun } from '../../protocol/text/history.ts';
import { serverHas } from '../../protocol/text/server-replies.ts';
import { askInfo, askWrites, transfersOf } from '../../survey/removals.ts';
import { readBatches } from '../journal/batches.ts';
import type { Journal } from '../journal/journal.ts';
import { readJournal } from '../journal/left.ts';
import { folderOf, leftJournals } from '../journal/open.ts';

/**
 * Warns of open slots with a MIGRATE that has no reply in the journal: both masters may have its keys. Call it before
 * the preflight, whose probe adds a failed MIGRATE to the statistics. Throws a TribError.
 */
export async function unansweredWarnings(
  plan: Plan,
  topology: Topology,
  context: Context,
): Promise<TribEvent[]> {
  const open = new SlotSet(mastersOf(topology).flatMap(openSlotsOf));
  const folder = folderOf(plan, context);
  if (open.size === 0 || plan.steps.length === 0 || folder === undefined) return [];
  const journal = await readJournal(folder, leftJournals(plan, topology, context));
  const slots = new SlotSet();
  for (const attempt of journal.attemptsOf(open)) {
    const unanswered = (await unansweredSlots(attempt, journal).catch(journal.unreadable)).filter((slot) =>
      open.has(slot),
    );
    if (unanswered.length > 0 && (await mayHaveRevived(attempt, topology, context)))
      for (const slot of unanswered) slots.add(slot);
  }
  const message = say`The journal has no reply to a MIGRATE of ${nameSlots(slots)}, so both masters may have its keys.`;
  return slots.size === 0 ? [] : [deletedKeysWarning(slots, message)];
}

async function unansweredSlots(attempt: MoveAttempt, journal: Journal): Promise<number[]> {
  const slots: number[] = [];
  // Skip a continued attempt: the run that continued it has already warned.
  if (attempt.engine === 'atomic' || attempt.isContinued === true) return slots;
  for await (const { slot, answeredMs } of readBatches(attempt, journal.batchesOf(attempt)))
    if (answeredMs === undefined) slots.push(slot);
  return slots;
}

/** False if the statistics of the source show no failed MIGRATE, or no removal of a key, since the attempt began. */
async function mayHaveRevived(
  { source }: MoveAttempt,
  topology: Topology,
  { pool }: Context,
): Promise<boolean> {
  const node = nodeById(topology, source.id);
  if (node === undefined || !isSameRun(source, node.view)) return true;
  const info = await askInfo(pool.at(node));
  if (info === undefined) return true;
  const countsFailures = serverHas(info, 'counts-failed-migrates');
  if (countsFailures && transfersOf(info).failed === source.transfers?.failed) return false;
  return (await askWrites(pool.at(node), source.counters, info)).mayHaveRemoved;
}
