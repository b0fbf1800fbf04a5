/** Finds the journals that earlier runs have left of a cluster, and begins that of this run. */

import type { Topology } from '../../cluster/model/topology.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import type { Context } from '../../context/context.ts';
import { advice, asAlternative, type Remedy } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { folderOfTrib } from '../../core/home-folders.ts';
import { say } from '../../core/text.ts';
import { type TribEvent, warning } from '../../events/events.ts';
import { operationTraits } from '../../plan/operation-traits.ts';
import type { Plan } from '../../plan/plan.ts';
import { relocateRecords } from '../../plan/relocate.ts';
import { countMovedSlots } from '../../plan/slots-of-plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { JournalFolder, type LeftJournal } from './folder.ts';
import { Journal } from './journal.ts';
import { isFinishedElsewhere } from './left.ts';

/** Returns the folder for journals. The data of bundled nodes needs none, unless the move is durable. */
export function journalDirOf({ options, pool }: Context, isDurable = false): string | undefined {
  const needsFolder = isDurable || pool.directory.hasRealData;
  return options.journalDir ?? (needsFolder ? folderOfTrib('XDG_STATE_HOME') : undefined);
}

export function folderOf({ options }: Plan, context: Context): JournalFolder | undefined {
  const dir = journalDirOf(context, options.durable);
  return dir === undefined ? undefined : new JournalFolder(dir);
}

/** Reads the journals that ended runs have left of this cluster. Empty for a plan that has nothing to do with moves. */
export function leftJournals(plan: Plan, topology: Topology, context: Context): LeftJournal[] {
  if (!operationTraits[plan.operation].readsJournals) return [];
  const all = folderOf(plan, context)?.leftFor(topology.nodes) ?? [];
  return all.map((left) => ({
    ...left,
    records: relocateRecords(left.records, topology),
    isFinishedElsewhere: isFinishedElsewhere(left, topology),
  }));
}

/** Creates the journal of this run. Throws a TribError ("usage") if a durable move has no place for its copies. */
export function beginJournal(plan: Plan, context: Context): Journal {
  const folder = folderOf(plan, context);
  const isDurable = plan.options.durable === true;
  if (folder === undefined && isDurable)
    throw new TribError('usage', '--durable needs a folder for its copies: set XDG_STATE_HOME or HOME.');
  const onFailure = (error: TribError): void => {
    if (isDurable) throw error;
    context.emit(
      warning(say`${error.text} If this run is killed, a later one cannot count what it had moved.`),
    );
  };
  return new Journal(
    folder && { folder, path: folder.pathOfRun(context.clock.nowMs(), context.jobId), onFailure },
  );
}

export function unfinishedMove(topology: Topology): TribEvent {
  return warning(
    say`A move from this machine did not finish. This finishes it, and checks its keys: ${advice`trib resume ${seedsOf(topology)}`}`,
  );
}

/** True if the journal records the keys that the plan sends. */
export function leavesJournal(plan: Plan): boolean {
  return countMovedSlots(plan) > 0 || stepsOf(plan.steps, 'roll-back').length > 0;
}

/**
 * Returns the error for an unfinished move whose shard lacks data. `hasCopies`: this machine has
 * copies of the missing keys.
 */
export function blockedByUnfinished(missingKeys: number, topology: Topology, hasCopies = false): TribError {
  const resume = advice`trib resume ${seedsOf(topology)}`;
  const lacks = missingKeys > 0 ? counted(missingKeys, 'moved key') : 'its latest writes';
  return new TribError(
    'unsafe',
    `A shard of an unfinished move has restarted or failed over, and lacks ${lacks}.`,
    {
      reason: 'unfinished-run',
      unchanged: true,
      hint: [
        hasCopies
          ? say`This machine has copies. This puts them back or sets them aside, and finishes the move: ${resume}`
          : say`Copy the RDB or append only file of its source first. Then this says whether they are lost, and finishes the move: ${resume}`,
        toForget('If you have given up that move, and miss no keys', seedsOf(topology)),
      ],
    },
  );
}

/** The last part of a hint. */
export function toForget(aim: string, seeds: string): Remedy {
  return asAlternative(say`${aim}: ${advice`trib resume ${seeds} --forget`}`);
}
