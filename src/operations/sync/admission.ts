/** Tells before the approval whether a sync may write to its target, and what it would destroy there. */

import type { Context } from '../../context/context.ts';
import { note, warning } from '../../context/events.ts';
import type { SyncKeys } from '../../plan/steps/sync-keys.ts';
import { type Admission, admit, continuing } from '../../sync/admit.ts';
import { Checkpoint } from '../../sync/checkpoint.ts';
import type { Ends } from '../../sync/ends.ts';
import { inspect } from '../../sync/inspect.ts';
import { refuseSourceLoss } from '../../sync/proof/source-loss.ts';

/** Throws a TribError ("unsafe"). */
export async function admitPlanned(step: SyncKeys, ends: Ends, context: Context): Promise<Admission> {
  const { dryRun, approve } = context;
  const warn = (message: string): void => context.emit(warning(message));
  const checkpoint = new Checkpoint(step, ends);
  for (const file of checkpoint.unreadable)
    warn(`Cannot read ${file}, which may record a cutover. It is ignored.`);
  const admission = await admit(step, ends, checkpoint);
  const { start, saved, libraries } = admission;
  if (libraries.length > 0)
    warn(`On the target, function libraries will be replaced or deleted: ${libraries.join(', ')}.`);
  // The step inspects the target anyway. Do it here too only for a dry run, a first run, or before asking about
  // --replace-target.
  const isNeeded = dryRun || (step.replaceTarget ? approve !== undefined : saved === undefined);
  const inspection = { request: step, ends, checkpoint, admission };
  const isContinued =
    start === 'doubtful' && isNeeded ? await inspect(inspection, context) : start === 'continued';
  if (!dryRun || !isContinued || !step.readsStream) return admission;
  if (!context.allowDataLoss)
    await refuseSourceLoss(saved?.feeds ?? [], [], { ends, checkpoint, signal: context.signal });
  context.emit(note(continuing));
  return admission;
}
