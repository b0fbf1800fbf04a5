/** Keeps the copies that may be the only ones, before `resume --forget` deletes the journal that has them. */

import type { Access } from '../../cli/access/connection.ts';
import type { EarlierRun } from '../../cli/runs/meaning-of-run.ts';
import { withContext } from '../../engine/with-context.ts';
import type { TribEvent } from '../../events/events.ts';
import { JournalFolder } from '../../move/journal/folder.ts';
import { discardJournal, setAsideUnseen } from '../../move/recovery/discard.ts';
import { nodesInPlan } from '../../plan/assess.ts';

/** Writes the copies of the keys that a failed target lacks into a file for `trib restore`, and yields its warnings. */
export async function* setAsideAbsent(
  { plan, topology }: EarlierRun,
  stateDir: string | undefined,
  { connection }: Access,
): AsyncGenerator<TribEvent, void> {
  if (topology === undefined || stateDir === undefined) return;
  const folder = new JournalFolder(stateDir);
  yield* withContext({ ...connection, seeds: [topology.seed] }, async function* (context) {
    for (const left of folder.leftFor(nodesInPlan(plan)))
      if (!(await discardJournal(left, folder, topology, context)))
        await setAsideUnseen(left, folder, context);
    yield* [];
  });
}
