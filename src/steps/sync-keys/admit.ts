/** Decides whether a sync may write to its target, and from where it continues. Changes nothing. */

import { TribError } from '../../core/errors.ts';
import type { SyncKeys } from '../../plan/steps/sync-keys.ts';
import { keyLines } from '../../transfer/keys-differ.ts';
import { KeyLister } from '../../transfer/live/list-keys.ts';
import { nameOfKey } from '../../transfer/live/scope.ts';
import type { KeyName } from '../../transfer/write/entries.ts';
import type { Progress } from './checkpoint.ts';
import type { Ends } from './ends.ts';
import { compareLibraries, librariesOn, merged } from './functions.ts';
import { SourceLock } from './lock.ts';
import { wasWrittenSince } from './other-writers.ts';

const maxExamples = 5;

/** "complete": the cutover that is asked for was done before. */
export type Start = 'new' | 'continued' | 'complete';

/** Throws a TribError ("unsafe") if the target has keys or functions that the sync would destroy. */
export async function admit(
  request: Pick<SyncKeys, 'until' | 'replaceTarget' | 'functions'>,
  ends: Ends,
  saved: Progress | undefined,
): Promise<Start> {
  const isCutOver = saved?.cutover === 'done';
  if (saved !== undefined && !isCutOver && !(await wasWrittenSince(saved.writes ?? [], ends.target)))
    return 'continued';
  const present = await someKeys(ends);
  // Even with --replace-target: a script that runs twice must not undo what applications have written since.
  if (isCutOver && present.length > 0 && (await isStillLocked(saved, ends))) {
    if (request.until === 'cutover') return 'complete';
    throw new TribError(
      'unsafe',
      'The cutover to this target is complete, so applications may be writing to it.',
      {
        hint: 'To start again, first run the command with --release.',
      },
    );
  }
  if (request.replaceTarget) return 'new';
  if (present.length > 0) {
    const since = isCutOver
      ? 'Applications may have written to the target since its cutover'
      : 'Another client has written to the target since the last sync';
    const heading =
      saved === undefined ? 'The target already has keys. The sync would' : `${since}. A new sync would`;
    const examples = keyLines(present.map(nameOfKey));
    const keep = saved === undefined ? ' To keep these keys, limit the sync to others with --match.' : '';
    throw new TribError('unsafe', [`${heading} overwrite or delete, among others:`, ...examples].join('\n'), {
      hint: `Nothing was changed.${keep} To give up the data of the target, add --replace-target.`,
    });
  }
  const differences = request.functions
    ? await compareLibraries(merged(await librariesOn(ends.source)), ends)
    : [];
  const names = new Set(differences.flatMap(({ kind, name }) => (kind === 'missing' ? [] : [name])));
  if (names.size === 0) return 'new';
  throw new TribError(
    'unsafe',
    `The target has function libraries that the sync would replace or delete: ${[...names].join(', ')}.`,
    { hint: 'Nothing was changed. To keep them, add --no-functions. To give them up, add --replace-target.' },
  );
}

async function someKeys({ target, scope }: Ends): Promise<KeyName[]> {
  const lister = new KeyLister(target, scope);
  for (let names = await lister.next(); names !== undefined; names = await lister.next())
    if (names.length > 0) return names.slice(0, maxExamples);
  return [];
}

/** The source may have been released, and locked again by a cutover to another target. */
async function isStillLocked({ writes = [] }: Progress, { source }: Ends): Promise<boolean> {
  return (await new SourceLock(source).holds()) && !(await wasWrittenSince(writes, source));
}
