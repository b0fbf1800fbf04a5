/** Ends the journal of a move that no run will continue, because it was finished elsewhere or is given up. */

import { ifFailed } from '../../client/command.ts';
import type { Topology } from '../../cluster/model/topology.ts';
import type { Context } from '../../context/context.ts';
import type { JournalFolder, LeftJournal } from '../journal/folder.ts';
import { readJournal } from '../journal/left.ts';
import { examine } from '../verdict/examine.ts';
import { byShards, failedAttempts, mastersOf } from '../verdict/observe-target.ts';
import { Scene } from '../verdict/scene.ts';
import { Restorer } from './put-back.ts';

/**
 * Sets aside the copies of the keys that a restarted or replaced target lacks, and deletes the journal. Leaves it to a later
 * run if those keys cannot be looked up or written now.
 */
export async function discardJournal(
  left: LeftJournal,
  folder: JournalFolder,
  topology: Topology,
  context: Context,
): Promise<void> {
  const journal = await readJournal(folder, [{ ...left, isFinishedElsewhere: true }]);
  const restorers: Restorer[] = [];
  const setAside = async (): Promise<boolean> => {
    const failed = await failedAttempts(journal.copyingAttempts, { journal, pool: context.pool });
    for (const attempts of byShards(failed)) {
      const masters = mastersOf(attempts[0], topology, context.pool);
      if (masters === undefined) return false;
      const scenes = await Promise.all(attempts.map((attempt) => Scene.of(attempt, masters, context)));
      const restorer = new Restorer(scenes[0] as Scene, { ...context, journal });
      restorers.push(restorer);
      await examine(scenes, journal, restorer.useCopies);
    }
    for (const restorer of restorers) restorer.end();
    return true;
  };
  if (await setAside().catch(journal.unreadable).catch(ifFailed(false))) folder.forget([left]);
  else for (const restorer of restorers) restorer.dropFiles();
}
