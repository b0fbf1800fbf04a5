/** Takes over the target at the start of a run: from then on, every key in scope is in the ledger or in the watch. */

import type { StepContext } from '../context/context.ts';
import { unlessSystemError } from '../core/expected-errors.ts';
import { digestsOf, librariesOn } from './functions.ts';
import { type Inspection, inspect } from './inspect.ts';
import type { Compared } from './proof/comparison.ts';
import { Ledger, removeLedger } from './proof/ledger.ts';
import { editedState, stateOf } from './proof/verdict.ts';

export interface TakenOver {
  /** False if all keys must be copied. */
  readonly isContinued: boolean;
  readonly ledger: Ledger;
  /** Digests of the function libraries that the sync may replace. */
  readonly libraries: readonly string[];
}

/** True if `takeOver` has to read all keys. Earlier versions kept no ledger. */
export function needsInspection({ start, saved }: Inspection['admission']): boolean {
  return start === 'doubtful' || (start === 'continued' && saved?.ledger === undefined);
}

/** Writes nothing to the target. Throws like `inspect`. */
export async function takeOver(inspection: Inspection, context: StepContext): Promise<TakenOver> {
  const { request, ends, checkpoint, admission } = inspection;
  const { dir, found } = checkpoint;
  const { saved } = admission;
  const fresh = new Ledger(dir);
  // After a cutover and the way back, keys can be equal to the source without being in the ledger.
  const kept = found?.cutover === 'done' ? undefined : saved?.ledger;
  const keepsAll = request.replaceTarget || kept === undefined || checkpoint.since.length > 0;
  const adopt = (keys: readonly Compared[]): void => {
    for (const key of keys)
      if (key.change !== 'return') fresh.record(key, key.copy ? stateOf(key.copy) : editedState(true));
    // The first round warns about a folder that cannot be written.
    unlessSystemError(() => fresh.save());
  };
  let isContinued = saved !== undefined;
  try {
    if (needsInspection(admission))
      isContinued = await inspect({ ...inspection, ...(keepsAll && { onKeys: adopt }) }, context);
  } catch (error) {
    removeLedger(dir, fresh.state);
    throw error;
  }
  const adoptsLibraries = request.replaceTarget || saved?.libraries === 'all';
  const present = request.functions && adoptsLibraries ? digestsOf(await librariesOn(ends.target)) : [];
  const libraries = [...checkpoint.libraries, ...present];
  if (request.startOver)
    for (const cutover of admission.final)
      if (ends.scope.isSameAs(cutover.scope.selection)) unlessSystemError(cutover.release);
  for (const cutover of admission.ended) unlessSystemError(cutover.forgetAddress);
  if (isContinued && kept !== undefined) {
    removeLedger(dir, fresh.state);
    return { isContinued, ledger: new Ledger(dir, kept), libraries };
  }
  fresh.confirm();
  fresh.nextRound();
  return { isContinued, ledger: fresh, libraries };
}
