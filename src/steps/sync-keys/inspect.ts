/** Compares a target that has keys with its source and the ledger, and decides whether a sync may write to it. */

import type { Context } from '../../context/context.ts';
import { warning } from '../../context/events.ts';
import { counted } from '../../core/counted.ts';
import type { SyncKeys } from '../../plan/steps/sync-keys.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { retryUnavailable } from '../../transfer/live/retry-unavailable.ts';
import { idOfKey } from '../../transfer/live/scope.ts';
import type { KeyName } from '../../transfer/write/entries.ts';
import { type Admission, cutoverIsFinal, refuseUnrecordedCutover } from './admit.ts';
import type { Checkpoint, Progress } from './checkpoint.ts';
import type { Ends } from './ends.ts';
import { type Compared, Comparison } from './proof/comparison.ts';
import { type Excuses, Judge } from './proof/judge.ts';
import { Ledger } from './proof/ledger.ts';
import { type Losses, replaceHint } from './proof/losses.ts';
import { areEditsOwn, mayHaveMigrated } from './proof/write-counts.ts';
import { lossesSince } from './target.ts';

export interface Inspection {
  readonly request: SyncKeys;
  readonly ends: Ends;
  readonly checkpoint: Checkpoint;
  readonly admission: Admission;
  /** Gets every key of either side. */
  readonly onKeys?: (keys: readonly Compared[]) => void;
}

interface KeyCounts {
  onSource: number;
  onTarget: number;
  /** Those that only the target has. */
  deleted: number;
  /** Those of them that the last sync in the other direction has left out, or not reached. */
  neverCopied: number;
}

/** A source with so few keys for each one of the target has probably lost its data. */
const nearlyEmpty = 0.1;

/**
 * True if the earlier sync can continue; false if `replaceTarget` gives up keys of the target, which a warning has
 * named. Changes nothing. Throws a TribError ("unsafe"), or Interrupted.
 */
export async function inspect(inspection: Inspection, context: Context): Promise<boolean> {
  const { request, checkpoint, admission } = inspection;
  const { losses, keys, hasLedger } = await compare(inspection, context);
  if (admission.start === 'continued') return true;
  const isContinued = losses.isEmpty && admission.saved !== undefined;
  const objection = context.allowDataLoss ? undefined : objectionTo(keys, isContinued, checkpoint);
  if (!isContinued && !request.replaceTarget) {
    const hint = `Nothing was changed. ${hintOf(admission.saved, checkpoint.cutovers.length > 0)}`;
    throw losses.refusal(
      hasLedger ? losses.cause : headingOf(losses, keys.onTarget, inspection),
      objection === undefined ? hint : `${hint.replace(/\.$/, ' and --allow-data-loss.')}\n${objection}`,
    );
  }
  if (!isContinued && !request.startOver)
    await refuseUnrecordedCutover(inspection.ends, admission, checkpoint);
  if (objection !== undefined)
    throw losses.refusal(
      objection,
      'Nothing was changed. Check the direction, the patterns, and that the source still has its data. To delete these keys, add --allow-data-loss.',
    );
  if (!losses.isEmpty) context.emit(warning(losses.warning));
  return isContinued;
}

/** Why the deletions need `allowDataLoss`, if they do. */
function objectionTo(keys: KeyCounts, isContinued: boolean, checkpoint: Checkpoint): string | undefined {
  const { onSource, onTarget, deleted, neverCopied } = keys;
  if (neverCopied > 0 && !isContinued)
    return `The last sync in the other direction has not copied ${counted(neverCopied, 'key')} that this one would delete.`;
  if (deleted * 2 <= onTarget) return undefined;
  const most = `${deleted} of the ${counted(onTarget, 'key')} of the target would be deleted`;
  if (isContinued ? checkpoint.found?.cutover === 'done' : checkpoint.cutovers.length > 0)
    return `Applications were cut over to this target, and ${most}.`;
  // A sync that only continues follows its source, also through FLUSHALL.
  if (isContinued || onSource > onTarget * nearlyEmpty) return undefined;
  return `The source has only ${counted(onSource, 'key')}, and ${most}.`;
}

function isNeverCopied(key: KeyName, { opposite }: Checkpoint): boolean {
  if (opposite === undefined) return false;
  const { scope, isCopied } = opposite;
  return !isCopied || scope.selection.fromDb !== undefined || !scope.has(key);
}

async function compare({ request, ends, checkpoint, admission, onKeys }: Inspection, context: Context) {
  const { target } = ends;
  const { saved, final } = admission;
  const node = target.shards[0]?.address as Address;
  const ledger = new Ledger(checkpoint.dir, saved?.ledger);
  const refused = new Set(saved?.left.keys.map(idOfKey));
  const statistics = { areEditsOwn: true, mayBeShifted: saved?.left.copy.length !== 0 };
  const count = async (): Promise<void> => {
    statistics.areEditsOwn &&= await areEditsOwn(saved?.edits, target);
    statistics.mayBeShifted ||= await mayHaveMigrated(saved?.marks.map(({ runId }) => runId) ?? [], target);
  };
  const excuses = (): Excuses => {
    const { older, gone } = lossesSince(saved?.marks ?? [], target.shards);
    for (const slots of [older, gone]) slots.addAll(SlotSet.fromRanges(saved?.lost ?? []));
    return { older, gone, isRefused: (name) => refused.has(idOfKey(name)), ...statistics };
  };
  const judge = new Judge(ledger, target, excuses);
  const keys: KeyCounts = { onSource: 0, onTarget: 0, deleted: 0, neverCopied: 0 };
  const use = async (compared: readonly Compared[]): Promise<void> => {
    const taken = !request.startOver && final.find(({ scope }) => compared.some((key) => scope.has(key)));
    if (taken) throw cutoverIsFinal(taken.scope);
    await judge.add(compared);
    // Without a ledger, any key that the target lacks may be one that applications have deleted since the cutover.
    for (const key of ledger.isEmpty ? compared : [])
      if (key.change === 'return' && checkpoint.cutovers.some(({ scope }) => scope.has(key)))
        judge.losses.add('return', key, false);
    keys.onSource += compared.filter(({ change }) => change !== 'delete').length;
    keys.onTarget += compared.filter(({ change }) => change !== 'return').length;
    const deleted = compared.filter(({ change }) => change === 'delete');
    keys.deleted += deleted.length;
    keys.neverCopied += deleted.filter((key) => isNeverCopied(key, checkpoint)).length;
    onKeys?.(compared);
  };
  const comparison = new Comparison(ends);
  const resurvey = (): Promise<unknown> => Promise.all([ends.source.survey(), target.survey()]);
  const advance = async (isRepeated: boolean): Promise<boolean> => {
    if (isRepeated) await resurvey();
    return comparison.advance(use);
  };
  await retryUnavailable(context, node, () => resurvey().then(count));
  while (await retryUnavailable(context, node, advance));
  await retryUnavailable(context, node, async () => {
    await resurvey();
    await count();
    await judge.finish();
  });
  return { losses: judge.losses, keys, hasLedger: !ledger.isEmpty };
}

function headingOf(losses: Losses, count: number, { checkpoint }: Inspection): string {
  const heading =
    checkpoint.cutovers.length > 0
      ? 'Applications may have written to the target since its cutover.'
      : 'The target already has keys, and trib cannot show that they are its copies.';
  if (!losses.isEmpty) return heading;
  return `${heading} Its ${counted(count, 'key')} would be overwritten or deleted as the source changes; none differs now.`;
}

function hintOf(saved: Progress | undefined, wasCutOver: boolean): string {
  if (saved !== undefined || wasCutOver) return replaceHint;
  return 'To keep these keys, leave them out with --match or --exclude. To give up the data of the target, add --replace-target.';
}
