/** Says whether a command that is run again resumes its earlier plan, leaves that alone, or is refused. */

import type { ClientPool } from '../../client/pool.ts';
import type { Topology } from '../../cluster/model/topology.ts';
import { viewsOf } from '../../cluster/model/topology.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { advice } from '../../core/advice.ts';
import { filterAsync } from '../../core/collections.ts';
import type { TribError } from '../../core/errors.ts';
import { say, type Text } from '../../core/text.ts';
import { withJoiningNodes } from '../../engine/joining-nodes.ts';
import { withNewIds } from '../../plan/after-wipe.ts';
import { whyStale } from '../../plan/assess.ts';
import { stillDurable } from '../../plan/earlier/carry-over.ts';
import { isContinued } from '../../plan/earlier/half-done.ts';
import { followFailovers, withSuccessions } from '../../plan/follow-failovers.ts';
import { barredBy } from '../../plan/hold-followers.ts';
import type { MoveOptions, Plan } from '../../plan/plan.ts';
import { describeRun, nameOfRun, refusalAfterLoss, refusalBesideStale } from './describe-run.ts';
import { lossesOf } from './earlier-losses.ts';
import { type EarlierRun, meaningOf, runsIn } from './meaning-of-run.ts';
import { SavedPlans, type Words } from './saved-plans.ts';

export interface RepeatableLine {
  /** The command and what it asks for, without the flags that only say how. They are saved with its plan. */
  readonly words?: Words;
  /** What must hold too for an earlier plan to be one of this request. */
  readonly isSame?: (plan: Plan, pool: ClientPool) => boolean | Promise<boolean>;
  /** If this returns false, the command ignores its earlier plan, and deletes it after it has succeeded. */
  readonly resumes?: (plan: Plan, topology: Topology) => boolean;
  /**
   * They replace those of the earlier plan: the operator may have changed a flag that has stopped its run.
   */
  readonly moveOptions?: MoveOptions;
  /** It names no state to reach, so a new plan would do the work a second time. */
  readonly isCumulative?: boolean;
}

export type Answer =
  /** `replaces`: the file of a plan that is useless once the new one has succeeded. */
  | { readonly is: 'first-run'; readonly warning?: Text; readonly replaces?: string }
  | { readonly is: 'repetition'; readonly run: EarlierRun; readonly note: Text }
  | { readonly is: 'refuse'; readonly error: TribError };

/**
 * Decides what a command does about its earlier plan. The first case that applies decides, also in a dry run.
 * No request is sent unless this machine has a plan of the same request.
 */
export async function answerTo(
  request: RepeatableLine,
  topology: Topology,
  pool: ClientPool,
  savedPlans = new SavedPlans(),
): Promise<Answer> {
  const { words, isSame = () => true, isCumulative = false } = request;
  const alike = savedPlans.ended().filter((one) => JSON.stringify(one.words) === JSON.stringify(words));
  const [run] = await filterAsync(runsIn(topology, alike), async ({ plan }) => isSame(plan, pool));
  if (run === undefined) return { is: 'first-run' };

  if (request.resumes?.(run.plan, topology) === false) return { is: 'first-run', replaces: run.file };
  const seeds = seedsOf(topology);
  const meaning = meaningOf(run, savedPlans, { keepsFailed: isCumulative });
  const hasRest = meaning.is !== 'finished';
  const losses = lossesOf(run, savedPlans);
  if (losses.length > 0) return { is: 'refuse', error: refusalAfterLoss(run, losses, seeds, hasRest) };
  if (meaning.neglect !== undefined) return besideEarlierRun(run, topology, { hasRest, isCumulative });

  const continues = isContinued(run.plan);
  const reasons = continues && !(isCumulative && !hasRest) ? await whyUnfit(run.plan, topology, pool) : [];
  if (reasons.length > 0 && isCumulative)
    return { is: 'refuse', error: refusalBesideStale(run, reasons, topology) };
  if (reasons.length > 0) return besideEarlierRun(run, topology, { hasRest, isCumulative });

  const what = continues ? describeRun(run) : nameOfRun(run);
  const options = stillDurable(request.moveOptions ?? run.plan.options, run.plan);
  const note = say`Continuing the ${hasRest ? 'unfinished' : 'earlier'} ${what}.`;
  return { is: 'repetition', run: { ...run, plan: { ...run.plan, options } }, note };
}

function besideEarlierRun(
  run: EarlierRun,
  topology: Topology,
  { hasRest, isCumulative }: { readonly hasRest: boolean; readonly isCumulative: boolean },
): Answer {
  const resume = isCumulative
    ? say` To finish the old one instead: ${advice`trib resume ${seedsOf(topology)}`}`
    : '';
  const warning = say`There is an unfinished ${describeRun(run)}. This run makes a new plan.${resume}`;
  // Only the plan knows which replicas it has barred from elections.
  const isUseless = !isCumulative && barredBy(run.plan, topology).length === 0;
  return { is: 'first-run', ...(hasRest && { warning }), ...(isUseless && { replaces: run.file }) };
}

/**
 * `trib apply FILE` repeats the run that has saved a copy of that plan. Throws a TribError
 * ("unsafe") after its loss.
 */
export function refuseFileAfterLoss(file: string, plan: Plan, savedPlans = new SavedPlans()): void {
  const kept = savedPlans.fileOf(file, plan);
  const run = kept === file ? undefined : savedPlans.ended().find((one) => one.file === kept);
  const losses = run === undefined ? [] : lossesOf(run, savedPlans);
  if (run !== undefined && losses.length > 0)
    throw refusalAfterLoss(run, losses, seedsOf(plan), run.failed?.isOver !== true);
}

/** Members that are half added are part of the plan. */
async function whyUnfit(given: Plan, found: Topology, pool: ClientPool): Promise<Text[]> {
  const saved = withNewIds(given, viewsOf(found));
  const topology = withSuccessions(await withJoiningNodes(saved, found, pool), saved);
  return whyStale(followFailovers(saved, topology), topology);
}
