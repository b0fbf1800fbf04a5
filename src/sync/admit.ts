/** Decides whether a sync may write to its target, as far as that needs no comparison of keys. Changes nothing. */

import { isLocked, lockSettings } from '../cluster/settings/write-lock.ts';
import { asAlternative, orWithFlag, withFlag } from '../core/advice.ts';
import { filterAsync } from '../core/collections.ts';
import { TribError } from '../core/errors.ts';
import { sourceDbOf } from '../core/selection.ts';
import type { SyncKeys } from '../plan/steps/sync-keys.ts';
import { runIdOf } from '../protocol/text/history.ts';
import { askSettings } from '../survey/ask-settings.ts';
import type { DataSet } from '../transfer/live/data-set.ts';
import { hasKeys, KeyLister } from '../transfer/live/list-keys.ts';
import type { Scope } from '../transfer/live/scope.ts';
import { otherDatabase } from '../transfer/live/to-db.ts';
import type { Checkpoint, Cutover, Progress } from './checkpoint.ts';
import type { Ends } from './ends.ts';
import { compareLibraries, foreignLibraries, librariesOn, merged, refuseLibraries } from './functions.ts';
import { SourceLock } from './lock.ts';
import {
  isUnwrittenSince,
  wasFlushedSince,
  wasUnpausedSince,
  wasWrittenSince,
} from './proof/write-counts.ts';

export const continuing = 'Continuing an earlier sync: the keys on the target are its copies.';

export interface Admission {
  /**
   * "complete": the cutover that is asked for was done before. "new": the target has no keys to account for. "continued": nobody has
   * written to it since the last run. "doubtful": its keys must be inspected.
   */
  readonly start: 'complete' | 'new' | 'continued' | 'doubtful';
  /** The progress from which the sync may continue. */
  readonly saved: Progress | undefined;
  /** The cutovers from this source that are in force. */
  readonly final: readonly Cutover[];
  /**
   * The cutovers of these keys to an earlier server at the target's address, if the present one is wholly
   * empty. A new copy ends them.
   */
  readonly ended: readonly Cutover[];
  /** The function libraries that `replaceTarget` gives up. */
  readonly libraries: readonly string[];
}

/** Throws a TribError ("unsafe") after a cutover, and for functions that the sync would destroy. */
export async function admit(request: SyncKeys, ends: Ends, checkpoint: Checkpoint): Promise<Admission> {
  const { source, target, scope } = ends;
  if (!request.startOver) refuseIgnoredDatabase(checkpoint, ends);
  const isEmpty = !(await hasKeys(new KeyLister(target, scope)));
  const ended = checkpoint.cutovers.filter(
    (cutover) =>
      cutover.target === 'address' &&
      target.databases.length === 0 &&
      scope.isSameAs(cutover.scope.selection),
  );
  const final = await cutoversInForce(ends, checkpoint);
  const same = request.startOver ? [] : final.filter((cutover) => scope.isSameAs(cutover.scope.selection));
  if (same.length > 0) {
    const own = same.find((cutover) => cutover.source === 'same' && cutover.target === 'same');
    const isComplete =
      request.until === 'cutover' &&
      own !== undefined &&
      !(await wasWrittenSince(own.writes, source)) &&
      (await new SourceLock(source).holds()) &&
      !(isEmpty && (await hasKeys(new KeyLister(source, scope))));
    if (!isComplete) throw cutoverIsFinal();
    return { start: 'complete', saved: undefined, final, ended, libraries: [] };
  }
  const found = request.startOver ? undefined : resumable(checkpoint.found);
  const isUnwritten = found !== undefined && (await isUnwrittenSince(found.writes ?? [], target));
  const libraries = request.functions ? await librariesToGiveUp(ends, checkpoint) : [];
  if (!request.replaceTarget) refuseLibraries(libraries);
  if (isUnwritten) return { start: 'continued', saved: found, final, ended, libraries };
  // An operator flushes a target to start again. An application can empty it too, by working off its only queue.
  const isNew = isEmpty && (found?.ledger === undefined || (await wasFlushedSince(found.edits, target)));
  return { start: isNew ? 'new' : 'doubtful', saved: isNew ? undefined : found, final, ended, libraries };
}

/** Returns the cutovers from this source to this target that are still in force. Throws a TribError. */
export function cutoversInForce({ source, target, scope }: Ends, checkpoint: Checkpoint): Promise<Cutover[]> {
  return filterAsync(checkpoint.cutovers, async (cutover) => {
    // An empty server at the address of an earlier target has nothing to lose.
    const mayLose = cutover.target === 'same' || (await hasKeys(new KeyLister(target, scope)));
    return mayLose && isInForce(cutover, source);
  });
}

/**
 * Throws a TribError ("unsafe") if the target still has keys from an earlier version of trib, which ignored
 * the database in the target's URL.
 */
function refuseIgnoredDatabase({ withoutDatabase: earlier }: Checkpoint, { target, scope }: Ends): void {
  if (earlier === undefined || !target.realDatabases.some(({ database }) => earlier.hasDatabase(database)))
    return;
  const [fromDb, { toDb }] = [sourceDbOf(earlier.selection), scope.selection];
  const place = fromDb === 'all' ? 'in the databases that they have on the source' : 'in database 0';
  throw otherDatabase(
    'unsafe',
    `An earlier version of trib has begun this sync, and took no database of the target from its URL. So its copies are ${place}.`,
    {
      fromDb: fromDb === 'all' ? undefined : fromDb,
      toDb: 0,
      aim: 'To continue it there',
    },
    [
      asAlternative(
        withFlag(
          `To begin a new copy in database ${toDb}, add --start-over. trib leaves the other databases as they are.`,
          '--start-over',
        ),
      ),
    ],
  );
}

/** After a release, only a ledger can show that the applications have left the target alone. */
function resumable(saved: Progress | undefined): Progress | undefined {
  if (saved?.cutover !== 'done') return saved;
  return saved.ledger && { ...saved, cutover: undefined, writes: undefined };
}

/** Refuses a sync after its cutover: a script that runs twice must not undo what applications have written since. */
export function cutoverIsFinal(scope?: Scope): TribError {
  const keys = scope?.hasPatterns ? ` of the ${scope.describe()}` : '';
  return targetInUse(`The cutover${keys} to this target is complete, so applications may be writing to it.`);
}

/**
 * For a run that would give up keys of the target. Throws a TribError ("unsafe") if a cutover has locked the source,
 * and no record says how it ended: it was killed, or ran on another machine.
 */
export async function refuseUnrecordedCutover(
  { source }: Ends,
  { final }: Admission,
  { hasKilledCutover }: Checkpoint,
): Promise<void> {
  if (!hasKilledCutover && (final.length > 0 || !(await isSourceLocked(source)))) return;
  const what = hasKilledCutover ? 'A cutover was cut short at its end' : 'A cutover has locked the source';
  throw targetInUse(`${what}, so applications may be writing to this target, which has keys.`);
}

function targetInUse(message: string): TribError {
  return new TribError('unsafe', message, {
    reason: 'data-at-risk',
    unchanged: true,
    hint: orWithFlag(
      'If they are back on the source, first run the command with --release, and without --cutover or --once. For a new start, add --start-over.',
      '--start-over',
    ),
  });
}

/** False if the masters do not tell. Throws a TribError. */
export async function isSourceLocked({ shards, pool }: DataSet): Promise<boolean> {
  const all = await Promise.all(shards.map((shard) => askSettings(pool.at(shard), lockSettings)));
  return all.some((settings) => settings !== undefined && isLocked(settings));
}

/**
 * A release from another machine shows on the process that was locked: it ends the lock and calls CLIENT UNPAUSE. A
 * restart or a CONFIG SET by hand ends only the lock.
 */
async function isInForce(
  { source: relation, isReleased, writes }: Cutover,
  source: DataSet,
): Promise<boolean> {
  if (relation === 'other' || isReleased) return false;
  if (!(await wasUnpausedSince(writes, source))) return true;
  for (const shard of source.shards) {
    if (!writes.some(({ master }) => master.startsWith(`${runIdOf(shard.info)} `))) continue;
    const settings = await askSettings(source.pool.at(shard), lockSettings);
    if (settings !== undefined && !isLocked(settings)) return false;
  }
  // It may have been released, and locked again by a cutover to another target.
  return !(await wasWrittenSince(writes, source));
}

async function librariesToGiveUp(ends: Ends, { found, libraries }: Checkpoint): Promise<string[]> {
  if (found?.libraries === 'all') return [];
  const differences = await compareLibraries(merged(await librariesOn(ends.source)), ends);
  return foreignLibraries(differences, new Set(libraries));
}
