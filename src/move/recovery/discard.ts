/** Ends the journal of a move that no run will continue, because it was finished elsewhere or is given up. */

import { ifFailed } from '../../client/command.ts';
import type { Topology } from '../../cluster/model/topology.ts';
import type { Context } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { say } from '../../core/text.ts';
import { warning } from '../../events/events.ts';
import { nameOfRef } from '../../plan/steps/step-kind.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { KeyCopy } from '../journal/batch-records.ts';
import { readBatches } from '../journal/batches.ts';
import type { JournalFolder, LeftJournal } from '../journal/folder.ts';
import { readJournal } from '../journal/left.ts';
import { examine } from '../observe/examine.ts';
import { PresentShards } from '../observe/present-shards.ts';
import { byShards, failedAttempts, mastersOf } from '../observe/target.ts';
import { Restorer } from './put-back.ts';
import { SetAside } from './set-aside.ts';

/**
 * Sets aside the copies of the keys that a restarted or replaced target lacks, and deletes the journal. Returns false, and
 * leaves the journal, if those keys cannot be looked up or written now.
 */
export async function discardJournal(
  left: LeftJournal,
  folder: JournalFolder,
  topology: Topology,
  context: Context,
): Promise<boolean> {
  const journal = await readJournal(folder, [{ ...left, isFinishedElsewhere: true }]);
  const restorers: Restorer[] = [];
  const setAside = async (): Promise<boolean> => {
    const failed = await failedAttempts(journal.copyingAttempts, { ...context, journal });
    for (const attempts of byShards(failed)) {
      const masters = mastersOf(attempts[0], topology, context.pool);
      if (masters === undefined) return false;
      const shardsOfAttempts = await Promise.all(
        attempts.map((attempt) => PresentShards.of(attempt, masters, context)),
      );
      const restorer = new Restorer(shardsOfAttempts[0] as PresentShards, { ...context, journal });
      restorers.push(restorer);
      await examine(shardsOfAttempts, journal, restorer.useCopies);
    }
    for (const restorer of restorers) restorer.end();
    return true;
  };
  const isDone = await setAside().catch(journal.unreadable).catch(ifFailed(false));
  if (isDone) folder.forget([left]);
  else for (const restorer of restorers) restorer.dropFiles();
  return isDone;
}

/** Sets aside all copies for the targets that have failed, without looking for their keys. Throws a TribError. */
export async function setAsideUnseen(
  left: LeftJournal,
  folder: JournalFolder,
  context: Context,
): Promise<void> {
  const { random, emit } = context;
  const journal = await readJournal(folder, [left]);
  for (const attempts of byShards(await failedAttempts(journal.copyingAttempts, { ...context, journal }))) {
    const file = new SetAside(folder.pathOfSetAside(random.hex(8)));
    const write = async (): Promise<void> => {
      for (const attempt of attempts)
        for await (const { database, keys } of readBatches(attempt, journal.batchesOf(attempt)))
          file.add(
            database,
            keys.filter((key): key is KeyCopy => key.copy !== undefined),
          );
      if (file.count > 0) file.sync();
    };
    await write().catch(journal.unreadable);
    if (file.count === 0) continue;
    const target = nameOfRef(attempts[0].target);
    emit(
      warning(
        say`trib cannot look for the moved keys on ${mention(target)}, so the copies of ${counted(file.count, 'key')} are in ${file.path}. If it returns without them: ${advice`trib restore ${file.path} ${target}`}`,
      ),
    );
  }
}
