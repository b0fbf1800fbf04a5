/** Says what is left of a run, and which command continues it. */

import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { advice, type Remedy, remediesOf } from '../../core/advice.ts';
import { compareTexts } from '../../core/compare-texts.ts';
import { counted } from '../../core/counted.ts';
import { nextCommands } from '../../core/next.ts';
import { remediesFor } from '../../core/render.ts';
import { type AdvisedCommand, say, type Text } from '../../core/text.ts';
import { reasonOfShortfall, seeCluster, wordsOfShortfall } from '../../engine/outcome/shortfall.ts';
import type { Finished } from '../../events/events.ts';
import { leavesJournal } from '../../move/journal/open.ts';
import { hasTraits, operationTraits } from '../../plan/operation-traits.ts';
import type { Step } from '../../plan/plan.ts';
import { countMovedSlots } from '../../plan/slots-of-plan.ts';
import { lineWithAccess, readerOf } from '../access/advised-access.ts';
import { isWorthResuming } from '../runs/left-of-plan.ts';
import { unfinishedIn } from '../runs/meaning-of-run.ts';
import { firstToResume } from '../runs/saved-plans.ts';
import type { Session } from '../session.ts';
import type { StopTexts } from '../views/output.ts';
import { type Words, wordsOfSuccess } from './completed.ts';
import { commandToContinue, howLines } from './continuation.ts';
import { otherWays } from './other-ways.ts';
import type { RunRecord } from './run-record.ts';

export interface EndedRun {
  readonly record: RunRecord;
  readonly session: Session;
  readonly texts?: StopTexts | undefined;
}

/** The ending after a signal. `message`: what an exit at once leaves behind. */
export function wordsOfStop(
  run: EndedRun,
  left: readonly Step[],
  message: Text = whatIsLeft(run, left),
): Words {
  return { message, hint: [howToContinue(run, left, 'To continue')[0] ?? seeCluster(run.record.seeds())] };
}

/** The ending after a signal for which the run has finished its work in progress. */
export function wordsOfPause(run: EndedRun, left: readonly Step[]): Words {
  const { message, hint } = wordsOfStop(run, left);
  return { message, hint: [...remediesOf(hint), ...otherWays(run.record)] };
}

/** The ending of a run without an error; undefined for a plain success. */
export function wordsOfEnd({ record }: EndedRun): Words | undefined {
  const { observed, finished, cluster, keptFile } = record;
  if (finished?.outcome !== 'done') return undefined;
  if (!finished.ok) return wordsOfShortfall(observed, record.seeds());
  const isEventful = observed.isEventful || record.earlierMove(true) === 'checked';
  if (!isEventful || finished.operation === 'sync') return undefined;
  const words = wordsOfSuccess(observed, record.seeds(), record.setAsideFiles);
  // A repair finishes only the open slots of a move.
  const hasRest =
    hasTraits(finished.operation) &&
    operationTraits[finished.operation].finishesOtherPlans &&
    cluster !== undefined &&
    unfinishedIn(cluster, record.savedPlans).some(
      ({ file, plan }) => file !== keptFile && countMovedSlots(plan) > 0,
    );
  return hasRest ? { ...words, hint: howToResume(record) } : words;
}

/** For the last event of a run that has not succeeded, although it has no error. */
export function reasonAndNext(run: EndedRun, { outcome, ok }: Finished): Pick<Finished, 'reason' | 'next'> {
  const { record, session } = run;
  const isStopped = outcome === 'interrupted';
  const words = isStopped ? wordsOfPause(run, record.left) : ok ? undefined : wordsOfEnd(run);
  if (words === undefined) return {};
  const next = nextCommands(words.message, remediesFor(readerOf(session.sides), words.hint));
  return { reason: isStopped ? 'interrupted' : reasonOfShortfall(record.observed), next };
}

export function howToResume(record: RunRecord): Text {
  return say`To finish the move that was interrupted: ${advice`trib resume ${record.seeds()}`}`;
}

export function whatIsLeft({ record, texts }: EndedRun, left: readonly Step[]): string {
  if (texts?.repeat !== undefined) return texts.repeat.whatIsLeft;
  const slots = record.slotsIn(left);
  if (slots > 0) return `Stopped: ${counted(record.movedSlots, 'slot')} moved, ${slots} left.`;
  if (!canResume(record, left)) return 'Stopped: all changes are made, so there is nothing to resume.';
  return `Stopped: ${counted(left.length, 'step')} left.`;
}

/** Empty if nothing is left. `aim`: the words before the command, if they are not the usual ones after an error. */
export function howToContinue(run: EndedRun, left: readonly Step[], aim?: Text): Remedy[] {
  const { record, session, texts } = run;
  if (texts?.repeat !== undefined && record.plan !== undefined)
    return [{ text: texts.repeat.how(record.plan) }];
  const words =
    record.planFile === undefined
      ? 'The plan was not saved, so the rest needs a new one. To close the open slots first'
      : (aim ?? 'To continue once the cause is removed');
  const lines = howLines(words, commandFor(run, left), session);
  return lines.map((text) => ({ text, isPlain: aim === undefined }));
}

export function commandsToContinue(run: EndedRun, left: readonly Step[]): string[] {
  const line = commandFor(run, left);
  return line === undefined ? [] : [lineWithAccess(line, run.session.sides)];
}

function commandFor({ record, texts }: EndedRun, left: readonly Step[]): AdvisedCommand | undefined {
  const { plan, planFile: file, savedPlans } = record;
  if (plan === undefined || !canResume(record, left)) return undefined;
  const flags = texts?.resumeWords ?? [];
  if (file === undefined) {
    const isMove = left.some(({ kind }) => kind === 'move-slots');
    return isMove ? commandToContinue(record.seeds(), undefined, flags, 'fix') : undefined;
  }
  const all = [{ file, plan }, ...savedPlans.others(file, plan)].sort((a, b) => compareTexts(b.file, a.file));
  const isFirst = file === record.keptFile && firstToResume(all)?.file === file;
  return commandToContinue(seedsOf(plan), isFirst ? undefined : file, flags);
}

/** `trib resume` finds nothing to do if only waits are left, unless a cluster has not formed or moved keys are unchecked. */
function canResume(record: RunRecord, left: readonly Step[]): boolean {
  const { plan } = record;
  if (plan === undefined || left.length === 0) return false;
  if (left.some(isWorthResuming) || plan.operation === 'create') return true;
  // A resumed plan no longer has the moves that are done.
  return (leavesJournal(plan) || !record.isOwnPlan || record.isRepetition) && record.hasJournal;
}
