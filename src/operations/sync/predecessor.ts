/** Finds the running sync that a cutover takes over from. */

import type { TribError } from '../../core/errors.ts';
import { Conflict } from '../../jobs/conflict.ts';
import type { SyncKeys } from '../../plan/steps/sync-keys.ts';
import { Checkpoint } from '../../sync/checkpoint.ts';
import type { Ends } from '../../sync/ends.ts';
import { runsOn } from '../../sync/hand-over.ts';

type Normal = Ends['scope']['selection'];

/**
 * Returns the job ID of the following sync that has the same source, target, keys and state folder. Throws a TribError
 * ("unsafe") if a following sync has another selection that may overlap this one.
 */
export async function findPredecessor(step: SyncKeys, ends: Ends): Promise<string | undefined> {
  if (step.until !== 'cutover') return undefined;
  let predecessor: string | undefined;
  for (const { jobId, functions, hasCopied, scope } of new Checkpoint(step, ends).followers) {
    if (!mayShareKeys(scope.selection, ends.scope.selection)) continue;
    const isRunning = await runsOn(ends.target, jobId);
    const isSame = ends.scope.isSameAs(scope.selection) && functions === step.functions;
    // Skip a sync that is still in its first copy, because its lock refuses this run anyway.
    if (isSame && !hasCopied) continue;
    if (isSame && !step.startOver && isRunning !== false) predecessor = jobId;
    else if (isRunning && isSame)
      throw refusal('A running sync follows this source.', 'To take over from it, leave out --start-over.');
    else if (isRunning)
      throw refusal(
        `A running sync follows this source with another selection: all ${scope.describe()}, ${functions ? 'with' : 'without'} functions.`,
        'To take over from it, add --cutover to its own line. Otherwise stop it first.',
      );
  }
  return predecessor;
}

function refusal(message: string, hint: string): TribError {
  return new Conflict(message, { reason: 'another-run-active', unchanged: true, hint });
}

/** False if the patterns begin differently, or one selection excludes the patterns of the other. */
function mayShareKeys(a: Normal, b: Normal): boolean {
  const startsOf = ({ match = ['*'] }: Normal, { exclude }: Normal): string[] =>
    match
      .filter((pattern) => !exclude?.includes(pattern))
      .map((pattern) => pattern.replace(/[*?[\\].*/s, ''));
  return startsOf(a, b).some((one) =>
    startsOf(b, a).some((other) => one.startsWith(other) || other.startsWith(one)),
  );
}
