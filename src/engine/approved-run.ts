/**
 * Carries out a plan that the operator has approved:
 *
 *     lock -> check again -> save the plan -> open the journal -> execute -> account -> release
 */

import { nodeById, type Topology } from '../cluster/model/topology.ts';
import type { Context } from '../context/context.ts';
import type { OperationOptions } from '../context/options.ts';
import { RulesInTransit } from '../context/rules-in-transit.ts';
import { sumOf } from '../core/collections.ts';
import { type Finished, type TribEvent, warning } from '../events/events.ts';
import { Guards } from '../guards/guards.ts';
import type { Original } from '../guards/stops.ts';
import { Lock } from '../jobs/lock.ts';
import type { MoveContext } from '../move/context.ts';
import { inventoriesOf } from '../move/journal/inventories.ts';
import type { Journal } from '../move/journal/journal.ts';
import { type LossListener, reportedLosses } from '../move/journal/losses.ts';
import { beginJournal } from '../move/journal/open.ts';
import { CopyBudget } from '../move/migrate/copy-budget.ts';
import { leftoverWarnings } from '../move/migrate/leftovers.ts';
import { type EarlierRuns, type Inherited, inheritJournal } from '../move/recovery/left-journals.ts';
import { reviewElections } from '../move/recovery/review.ts';
import { UnsavedMasters } from '../move/recovery/unsaved-masters.ts';
import { operationTraits } from '../plan/operation-traits.ts';
import type { Plan } from '../plan/plan.ts';
import type { PreflightResult } from '../plan/reports.ts';
import { countMovedSlots } from '../plan/slots-of-plan.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { askIndexesLeft } from '../preflight/ask-modules.ts';
import { mayEvict, whyStore } from '../preflight/caches.ts';
import { atomicOf } from '../preflight/choose-engine.ts';
import { unsettledRules } from '../preflight/compactions.ts';
import { type Facts, serversOf } from '../preflight/facts.ts';
import type { Inspector } from '../preflight/inspector.ts';
import { preflight } from '../preflight/rules.ts';
import { mayCrashAtExpiry } from '../preflight/server-bugs.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { hasAppendOnlyFile } from '../protocol/text/info.ts';
import { orphansIn } from '../steps/spare-copy.ts';
import { expiringHashesOn } from '../survey/key-presence.ts';
import { accountForKeys } from './account/account.ts';
import { noteRestarts } from './account/late-restarts.ts';
import { type StayingKeys, sampleStayingKeys } from './account/staying-keys.ts';
import { withLosses } from './account/with-losses.ts';
import { execute } from './executor.ts';
import type { SeenFailovers } from './failovers/undone-failovers.ts';
import { restartsOf } from './rolling-restart.ts';
import { Stalls } from './stalls/stalls.ts';
import { surveyAgain } from './survey-again.ts';
import type { Tally } from './tally.ts';

interface RunOptions extends OperationOptions, LossListener {
  /** The operator wants slots repaired although another process moves them. */
  readonly includeMoving?: boolean;
}

export type RunContext = Context<RunOptions>;

/** Says how a plan relates to earlier runs, and to the other plans of its own run. */
export interface Background extends EarlierRuns {
  /** Another plan follows, which reports what earlier runs have lost. */
  readonly hasNextPlan?: boolean;
  /** The plan finishes only the open slots of earlier moves, so their journals stay if they have a loss. */
  readonly leavesRest?: boolean;
  /** What the planner has to say of its choices. */
  readonly planNotes?: readonly TribEvent[] | undefined;
  /** The failovers since the plan was made. */
  readonly seenFailovers?: SeenFailovers | undefined;
}

/** What was known when the operator approved the plan. */
interface Approval {
  readonly facts: Facts;
  readonly topology: Topology;
  /** The results of the preflight that the operator has seen. */
  readonly approved: readonly PreflightResult[];
  readonly inspector: Inspector;
  readonly tally: Tally;
  readonly background: Background;
}

/** What the stages of one run share. */
interface ApprovedRun extends Approval {
  readonly plan: Plan;
  readonly context: RunContext;
  readonly journal: Journal;
  readonly unsavedMasters: UnsavedMasters;
  readonly lock: Lock;
  readonly guards: Guards;
  /** The operator has been told what the run has lost, if anything. */
  isReported: boolean;
}

export async function* runApproved(
  approval: Approval,
  context: RunContext,
): AsyncGenerator<TribEvent, Finished> {
  const run = beginRun(approval, context);
  const { plan, tally } = run;
  // The limits are set before the lock is taken, because `trib pace` can see and change them from then on.
  context.pace?.start(plan.options, { movesSlots: countMovedSlots(plan) > 0 });
  try {
    yield* takeLock(run);
    const present = yield* checkAgain(run);
    if (context.signal.aborted) {
      yield { type: 'interrupted', left: plan.steps };
      return tally.finished('interrupted');
    }
    yield* savePlan(plan, context);
    const inherited = yield* openJournal(run, present.topology);
    const staying = await sampleStayingKeys(present, context);
    const stalls = yield* executeSteps(run, present);
    if (tally.isComplete) run.journal.folder?.forget(inherited.superseded);
    if (!leavesReportToNextPlan(run, inherited)) yield* account(run, present, staying, stalls);
    return tally.finished(tally.isComplete ? 'done' : 'interrupted');
  } finally {
    release(run);
  }
}

/** A repair may run beside other jobs, because it leaves their slots out. */
export function excludesOtherJobs(plan: Plan): boolean {
  return !operationTraits[plan.operation].runsBesideJobs && countMovedSlots(plan) > 0;
}

export async function* savePlan(plan: Plan, context: Context): AsyncGenerator<TribEvent, void> {
  const file = await context.options.savePlan?.(plan);
  if (file !== undefined) yield { type: 'plan-saved', file };
}

function beginRun(approval: Approval, context: RunContext): ApprovedRun {
  const { plan } = approval.facts;
  const journal = beginJournal(plan, context);
  return {
    ...approval,
    plan,
    context,
    journal,
    unsavedMasters: new UnsavedMasters(plan, journal, context, approval.background),
    lock: new Lock(plan, approval.topology, context),
    guards: guardsOf(approval.facts, context),
    isReported: false,
  };
}

function originalOf({ steps }: Plan): Original | undefined {
  if (steps.some(({ kind }) => kind === 'restore-files')) return 'backup';
  const isCopy = steps.some(
    (step) => step.kind === 'sync-keys' || (step.kind === 'import-keys' && step.copy),
  );
  return isCopy ? 'source' : undefined;
}

function guardsOf(facts: Facts, { pool, random }: Context): Guards {
  const { plan, flows } = facts;
  return new Guards(pool, {
    ...plan.options,
    random,
    mayEvict: (id) => mayEvict(facts, id),
    whyStore: (id) => whyStore(id, flows),
    original: originalOf(plan),
    skipsSample: flows.some(mayCrashAtExpiry),
    expiringHashes: expiringHashesOn(...serversOf(flows).map(({ info }) => info)),
    // A sync has no end, and deletes keys that it has written.
    keysFor: (id) =>
      plan.operation === 'sync'
        ? Number.POSITIVE_INFINITY
        : sumOf(flows, ({ target, keys }) => (target.id === id ? keys : 0)),
  });
}

const concurrentRunsUnknown = warning(
  'It is unknown whether another trib process changes these nodes. To let trib check that, allow CLIENT SETNAME and CLIENT LIST.',
);

async function* takeLock({ lock, context }: ApprovedRun): AsyncGenerator<TribEvent, void> {
  const ignoresLocks = context.options.includeMoving === true;
  await lock.announce();
  if (!ignoresLocks && !(await lock.refuseConcurrentRuns())) yield concurrentRunsUnknown;
  await lock.closeEarlierRuns({ ignoresLocks });
}

/**
 * The cluster may have changed while the operator read the plan. Returns the present facts, or throws a
 * refusal.
 */
async function* checkAgain(run: ApprovedRun): AsyncGenerator<TribEvent, Facts> {
  const { plan, facts, inspector, context } = run;
  const now = yield* surveyAgain(plan, run.topology, context.pool);
  // Without a question, a move has its lock moments after its preflight, which found no other job.
  const isFresh = context.options.approve === undefined && excludesOtherJobs(plan);
  const present = await (isFresh ? inspector.confirm(facts, now) : inspector.inspect(plan, now));
  yield* preflight(present, run.approved);
  return present;
}

/** Takes over what earlier runs have left, and records the state against which a later restart is judged. */
async function* openJournal(
  { plan, journal, unsavedMasters, context, background }: ApprovedRun,
  topology: Topology,
): AsyncGenerator<TribEvent, Inherited> {
  yield* unsavedMasters.inherit(topology);
  const inherited = await inheritJournal(journal, plan, topology, context, background);
  context.pool.directory.forgetRestarts();
  reviewElections(journal, topology);
  journal.beginInventories(inventoriesOf(plan.steps, topology));
  return inherited;
}

/** A step that fails leaves its error in the tally, because the keys are counted before it is thrown. */
async function* executeSteps(run: ApprovedRun, present: Facts): AsyncGenerator<TribEvent, Stalls> {
  const { plan, approved, lock, tally, journal, background } = run;
  const running = contextOfSteps(run, present);
  const volatileIds = present.flows
    .filter(({ step, target }) => step.kind === 'move-slots' && !hasAppendOnlyFile(target.info))
    .map(({ target }) => target.id);
  const stalls = new Stalls({ plan, topology: present.topology, approved, lock, tally }, running);
  tally.failure = await stalls.execute((rest, own) =>
    execute(rest, own, volatileIds, background.seenFailovers),
  );
  yield* unsettledRules(running.rulesInTransit?.pending ?? [], plan).map(warning);
  if (!tally.isComplete) yield* leftoverWarnings(journal);
  return stalls;
}

function contextOfSteps(run: ApprovedRun, present: Facts): Omit<MoveContext, 'failovers'> {
  const { plan, guards, journal, context } = run;
  const { topology } = present;
  return {
    ...context,
    emit: (event) => {
      run.tally.add(event);
      if (event.type === 'step-finished') run.unsavedMasters.keep();
      context.emit(event);
    },
    plan,
    moveOptions: plan.options,
    guards,
    journal,
    restarts: restartsOf(plan, topology, run.inspector),
    orphans: orphansIn(topology),
    received: SlotSet.fromRanges([
      ...stepsOf(plan.steps, 'move-slots').flatMap(({ slots }) => slots),
      ...(run.background.earlierTargets ?? []).flatMap(({ id }) => nodeById(topology, id)?.slots ?? []),
    ]),
    atomic: atomicOf(present),
    copyBudget: present.copying && new CopyBudget(present.copying),
    rulesInTransit: present.flows.some((flow) => flow.compactions) ? new RulesInTransit() : undefined,
  };
}

/** This plan has only recovered from earlier runs, and the one that follows reports their losses. */
function leavesReportToNextPlan({ background, tally, journal }: ApprovedRun, { left }: Inherited): boolean {
  const hasLosses = journal.lossReports.length + journal.reported.length > 0;
  return background.hasNextPlan === true && left.length > 0 && tally.isComplete && hasLosses;
}

/** Counts the keys, and then throws the error of a step together with the losses. */
async function* account(
  run: ApprovedRun,
  present: Facts,
  staying: StayingKeys,
  stalls: Stalls,
): AsyncGenerator<TribEvent, void> {
  const { plan, tally, guards, journal, context } = run;
  const { reported } = journal;
  yield* await noteRestarts(plan, present.topology, journal, context.pool);
  const records = { tally, guards, staying, journal };
  const losses = yield* stalls.read(() => accountForKeys(present, records, context));
  const failure = withLosses(tally.failure, losses);
  run.isReported = true;
  context.options.onLosses?.(
    reportedLosses(reported, losses.errors, failure),
    tally.isComplete ? plan : undefined,
  );
  if (failure !== undefined) throw failure;
  for (const message of await askIndexesLeft(present, context.pool)) yield warning(message);
}

/**
 * Ends the run however it went. The journal, and the records of targets that have not saved, stay for as long
 * as a later run needs them: until the whole move is done and the operator has been told of its losses.
 */
function release({
  tally,
  unsavedMasters,
  journal,
  guards,
  lock,
  context,
  background,
  isReported,
}: ApprovedRun): void {
  // If this plan has only closed open slots, the run that moves the rest has to repeat the verdict.
  const isPlanDone = tally.isComplete && background.leavesRest !== true;
  // Such a repair has nothing to pass on if it has inherited no journal and no record from an earlier run.
  const isOver = isPlanDone || (tally.isComplete && !background.left?.length && !unsavedMasters.hasEarlier);
  if (isReported && isOver && !context.signal.aborted) unsavedMasters.remove();
  else unsavedMasters.leave({ isReported });
  journal.close({ isReported, isPlanDone });
  guards.close();
  lock.release();
}
