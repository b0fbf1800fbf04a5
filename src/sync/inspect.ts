/** Compares a target that has keys with its source and the ledger, and decides whether a sync may write to it. */

import type { Context } from '../context/context.ts';
import { asState, type Hint, orWithFlag } from '../core/advice.ts';
import { groupBy } from '../core/collections.ts';
import { counted } from '../core/counted.ts';
import { TribError } from '../core/errors.ts';
import { withoutFullStop } from '../core/sentence.ts';
import { joinText, say } from '../core/text.ts';
import { warning } from '../events/events.ts';
import type { SyncKeys } from '../plan/steps/sync-keys.ts';
import { retryOn } from '../transfer/live/retry-unavailable.ts';
import type { KeyName } from '../transfer/write/entries.ts';
import { type Admission, cutoverIsFinal, refuseUnrecordedCutover } from './admit.ts';
import type { Checkpoint, EarlierRun } from './checkpoint.ts';
import { sparingOthers } from './databases.ts';
import type { Ends } from './ends.ts';
import { type Compared, Comparison } from './proof/comparison.ts';
import { EarlierCopies } from './proof/earlier-copies.ts';
import { Losses, replaceAdvice } from './proof/losses.ts';
import { findSourceLoss, movedMarks, type SourceLoss, sourceLossHint } from './proof/source-loss.ts';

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
  /** Those of them that applications have probably not deleted on the source. */
  kept?: { readonly why: string; readonly count: number };
  /** Keys of the target that no earlier run covers. */
  unknown: number;
}

/** A source with at most this share of the target's number of keys has probably lost its data. */
const nearlyEmpty = 0.1;

/**
 * True if the earlier sync can continue; false if all keys must be copied: they are the copies of other runs, or
 * `replaceTarget` gives them up, and a warning has named them. Changes nothing. Throws a TribError ("unsafe"), or Interrupted.
 */
export async function inspect(inspection: Inspection, context: Context): Promise<boolean> {
  const { request, checkpoint, admission } = inspection;
  const { losses, keys, copiesOfRuns } = await compare(inspection, context);
  if (admission.start === 'continued') return true;
  const hasOnlyCopies = losses.isEmpty && keys.unknown === 0;
  const isContinued =
    hasOnlyCopies && admission.saved !== undefined && copiesOfRuns.every(({ run }) => run.kind === 'own');
  const hasLedger = keys.unknown === 0 && copiesOfRuns.some(({ ledger }) => !ledger.isEmpty);
  const objection = context.options.allowDataLoss ? undefined : objectionTo(keys, isContinued, checkpoint);
  // The feeds of a sync that continues look for these themselves.
  const ofSource = isContinued ? [] : await sourceLosses(copiesOfRuns, losses, inspection, context);
  const lost = ofSource.map(({ losses: its, cause }) => its.refusal(cause, '').text);
  if (!hasOnlyCopies && !request.replaceTarget) {
    const heading = hasLedger ? losses.cause : headingOf(losses, keys.unknown, inspection);
    const { scope, source } = inspection.ends;
    const remedy = hintOf(inspection, objection, lost.length > 0);
    const hint = sparingOthers(remedy, scope.selection, losses.databases, source.databases);
    throw losses.refusal(joinText([...lost, heading]), hint, { unchanged: true });
  }
  if (!isContinued && !request.startOver)
    await refuseUnrecordedCutover(inspection.ends, admission, checkpoint);
  if (objection !== undefined)
    throw losses.refusal(
      objection,
      orWithFlag(
        'Check the direction, the patterns, and that the source still has its data. To delete these keys, add --allow-data-loss.',
        '--allow-data-loss',
      ),
      { unchanged: true },
    );
  if (lost.length > 0 && !request.replaceTarget && !context.options.allowDataLoss)
    throw new TribError('unsafe', joinText(lost), {
      reason: 'data-at-risk',
      unchanged: true,
      hint: sourceLossHint,
    });
  for (const { losses: its, cause } of ofSource) context.emit(warning(say`${cause} ${its.warning}`));
  if (!losses.isEmpty) context.emit(warning(losses.warning));
  return isContinued;
}

/** Finds copies whose originals the source has lost. The sync must not delete or overwrite them. */
async function sourceLosses(
  copiesOfRuns: readonly EarlierCopies[],
  foreign: Losses,
  { ends, checkpoint }: Inspection,
  context: Context,
): Promise<SourceLoss[]> {
  const found: (SourceLoss | undefined)[] = [];
  for (const earlierCopies of copiesOfRuns) {
    const isExplained = (key: KeyName) =>
      foreign.isExample(key) || copiesOfRuns.find(({ run }) => run.scope.has(key)) !== earlierCopies;
    const search = { ends, checkpoint, signal: context.signal, isExplained };
    const moved = await retryOn([ends.source], context, () => movedMarks(earlierCopies.sourceMarks, search));
    for (const mark of [...earlierCopies.sourceMarks, ...moved])
      found.push(await retryOn([ends.source, ends.target], context, () => findSourceLoss(mark, search)));
  }
  return found.filter((loss) => loss !== undefined);
}

/** Why the deletions need `allowDataLoss`, if they do. */
function objectionTo(keys: KeyCounts, isContinued: boolean, checkpoint: Checkpoint): string | undefined {
  const { onSource, onTarget, deleted, neverCopied } = keys;
  if (neverCopied > 0 && !isContinued)
    return `The last sync in the other direction has not copied ${counted(neverCopied, 'key')} that this one would delete.`;
  if (keys.kept !== undefined)
    return `${keys.kept.why}, and ${counted(keys.kept.count, 'key')} of the target would be deleted.`;
  // A source that has replaced the deleted keys by new ones, as a queue does, was not flushed.
  if (deleted * 2 <= onTarget || (isContinued && onSource * 2 > onTarget)) return undefined;
  const most = `${deleted} of the ${counted(onTarget, 'key')} of the target would be deleted`;
  if (isContinued ? checkpoint.found?.cutover === 'done' : checkpoint.isTargetInUse)
    return `Applications were cut over to this target, and ${most}.`;
  // A sync that only continues follows its source, also through FLUSHALL.
  if (isContinued || onSource > onTarget * nearlyEmpty) return undefined;
  return `The source has only ${counted(onSource, 'key')}, and ${most}.`;
}

function whyKept(
  { run, hasSourceDropped }: EarlierCopies,
  { request, ends }: Inspection,
): string | undefined {
  if (hasSourceDropped) return 'The source has been flushed or has evicted keys';
  // After a cutover, operators delete the migrated keys on the source. Another sync must not repeat that on the target.
  const isAnother = run.kind === 'other' && (request.startOver || !ends.scope.isSameAs(run.scope.selection));
  return isAnother && run.progress?.cutover === 'done'
    ? 'Applications were cut over to this target'
    : undefined;
}

function isNeverCopied(key: KeyName, { checkpoint: { opposite }, ends }: Inspection): boolean {
  if (opposite === undefined) return false;
  const { scope, isCopied } = opposite;
  return !isCopied || scope.selection.fromDb !== ends.scope.selection.toDb || !scope.has(key);
}

/** The latest first. A new start drops the progress of its last run, but still knows the copies. */
function runsOf({
  request,
  ends: { scope },
  checkpoint: { since, found },
  admission,
}: Inspection): EarlierRun[] {
  const isDropped = request.startOver === true && found?.ledger !== undefined;
  return [
    ...since,
    { kind: isDropped ? 'other' : 'own', scope, progress: isDropped ? found : admission.saved },
  ];
}

/** Each key is judged by the latest run that covers it. Returns the runs that have judged any. */
async function compare(inspection: Inspection, context: Context) {
  const { request, ends, checkpoint, admission, onKeys } = inspection;
  const { source, target } = ends;
  const { final } = admission;
  const losses = new Losses();
  const copiesOfRuns = runsOf(inspection).map(
    (run) => new EarlierCopies(run, checkpoint.dir, target, losses),
  );
  const used = new Set<EarlierCopies>();
  const keys: KeyCounts = { onSource: 0, onTarget: 0, deleted: 0, neverCopied: 0, unknown: 0 };
  const judge = async (earlierCopies: EarlierCopies, compared: readonly Compared[]): Promise<void> => {
    const { run, ledger } = earlierCopies;
    await earlierCopies.judge.add(compared);
    if (run.progress === undefined)
      keys.unknown += compared.filter(({ change }) => change !== 'return').length;
    const why = !request.replaceTarget && whyKept(earlierCopies, inspection);
    for (const key of compared) {
      // Without a ledger, any key that the target lacks may be one that applications have deleted since the cutover.
      if (key.change === 'return' && ledger.isEmpty && checkpoint.cutovers.some((one) => one.covers(key)))
        losses.add('return', key, false);
      if (key.change === 'delete' && why) keys.kept = { why, count: (keys.kept?.count ?? 0) + 1 };
    }
  };
  const use = async (compared: readonly Compared[]): Promise<void> => {
    const taken = !request.startOver && final.find((one) => compared.some((key) => one.covers(key)));
    if (taken) throw cutoverIsFinal(taken.scope);
    const earlierCopiesOf = (key: KeyName) =>
      copiesOfRuns.find(({ run }) => run.scope.has(key)) as EarlierCopies;
    for (const [earlierCopies, its] of groupBy(compared, earlierCopiesOf)) {
      used.add(earlierCopies);
      await judge(earlierCopies, its);
    }
    keys.onSource += compared.filter(({ change }) => change !== 'delete').length;
    keys.onTarget += compared.filter(({ change }) => change !== 'return').length;
    const deleted = compared.filter(({ change }) => change === 'delete');
    keys.deleted += deleted.length;
    keys.neverCopied += deleted.filter(
      (key) => earlierCopiesOf(key).run.kind !== 'opposite' && isNeverCopied(key, inspection),
    ).length;
    onKeys?.(compared);
  };
  const readStatistics = async (): Promise<void> => {
    await Promise.all([source.survey(), target.survey()]);
    for (const earlierCopies of copiesOfRuns) await earlierCopies.readStatistics(source);
  };
  const comparison = new Comparison(ends);
  await retryOn([target], context, readStatistics);
  while (await retryOn([target, source], context, () => comparison.advance(use)));
  await retryOn([target], context, async () => {
    await readStatistics();
    for (const earlierCopies of used) await earlierCopies.judge.finish();
  });
  return { losses, keys, copiesOfRuns: copiesOfRuns.filter((earlierCopies) => used.has(earlierCopies)) };
}

function headingOf(losses: Losses, count: number, { checkpoint }: Inspection): string {
  const heading =
    checkpoint.cutovers.length > 0
      ? 'Applications may have written to the target since its cutover.'
      : 'The target already has keys, and trib cannot show that they are its copies.';
  if (!losses.isEmpty) return heading;
  return `${heading} Its ${counted(count, 'key')} would be overwritten or deleted as the source changes; none differs now.`;
}

function hintOf(
  { admission, checkpoint }: Inspection,
  objection: string | undefined,
  hasSourceLost: boolean,
): Hint {
  const remedy =
    admission.saved !== undefined || checkpoint.cutovers.length > 0
      ? replaceAdvice
      : 'To keep these keys, leave them out with --match or --exclude. To give up the data of the target, add --replace-target.';
  const flags = objection === undefined ? remedy : `${withoutFullStop(remedy)} and --allow-data-loss.`;
  const direction =
    checkpoint.opposite?.isCutOver === false && checkpoint.found === undefined
      ? 'Check the direction: the last sync went the other way, and ended without a cutover. '
      : '';
  return [
    orWithFlag(
      say`${direction}${flags}`,
      `--replace-target${objection === undefined ? '' : ' --allow-data-loss'}`,
    ),
    ...(objection === undefined ? [] : [asState(objection)]),
    ...(hasSourceLost ? ['That also gives up the copies of what the source may have lost.'] : []),
  ];
}
