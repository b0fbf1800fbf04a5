/**
 * The path of every plan, whichever command has surveyed the cluster and made it. This file completes the
 * plan, shows it with its preflight, and asks for approval. approved-run.ts has the stages that follow.
 */

import { answeringNodes, type Topology } from '../cluster/model/topology.ts';
import { withOptions } from '../context/context.ts';
import { sumOf } from '../core/collections.ts';
import type { Finished, TribEvent } from '../events/events.ts';
import { Lock } from '../jobs/lock.ts';
import { refuseBesideJobs, refuseBesideSync } from '../jobs/refuse-beside-jobs.ts';
import { refuseBesideUnfinished } from '../move/recovery/left-journals.ts';
import { unansweredWarnings } from '../move/recovery/unanswered.ts';
import { earlierSaves } from '../move/recovery/unsaved-masters.ts';
import type { Plan } from '../plan/plan.ts';
import { countMovedSlots } from '../plan/slots-of-plan.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { estimateCost } from '../preflight/cost.ts';
import { isWritten } from '../preflight/facts.ts';
import { Inspector } from '../preflight/inspector.ts';
import { preflight } from '../preflight/rules.ts';
import {
  type Background,
  excludesOtherJobs,
  type RunContext,
  runApproved,
  savePlan,
} from './approved-run.ts';
import { completePlan } from './complete-plan.ts';
import { withSetups } from './new-nodes.ts';
import { untilReplicasSync } from './new-replicas.ts';
import { requireRestartMeans } from './rolling-restart.ts';
import { Tally } from './tally.ts';

/**
 * Returns the last event, so that the operation can survey the cluster again before it. The events of the steps go to
 * `context.emit`: thousands come at once, and each generator that passed them on would cost time.
 */
export async function* runPlan(
  given: Plan,
  topology: Topology,
  context: RunContext,
  background: Background = {},
): AsyncGenerator<TribEvent, Finished> {
  const failures = context.observer.watchFailFlags(answeringNodes(topology), context.emit);
  try {
    return yield* approveAndRun(given, topology, context, background);
  } finally {
    failures.stop();
  }
}

async function* approveAndRun(
  given: Plan,
  topology: Topology,
  context: RunContext,
  background: Background,
): AsyncGenerator<TribEvent, Finished> {
  const tally = new Tally(given, context.clock);
  const isDry = context.options.dryRun === true;
  if (!isDry) requireRestartMeans(given, context.options);
  // Spares the operator a question whose answer the lock would overrule.
  if (!isDry && excludesOtherJobs(given)) await refuseBesideJobs(context, topology);
  if (stepsOf(given.steps, 'import-keys').some(({ copy }) => !copy))
    await refuseBesideSync(context, topology);

  const unanswered = await unansweredWarnings(given, topology, context);
  const inspector = new Inspector(context);
  const early = await completePlan(given, topology, inspector, context, background);
  const synced = await untilReplicasSync(early, context);
  const ready =
    synced === undefined ? early : await completePlan(given, synced, inspector, context, background);
  const facts = await withSetups(ready, inspector, context);
  const { plan } = facts;
  const keysToMove = sumOf(facts.flows.filter(isWritten), ({ keys }) => keys);
  const { cost, notes } = await estimateCost(facts, inspector.loads, context);
  yield {
    type: 'planned',
    plan,
    topology,
    ...(countMovedSlots(plan) > 0 && { keysToMove }),
    ...(cost && { cost }),
  };
  yield* background.planNotes ?? [];
  yield* unanswered;
  yield* refuseBesideUnfinished(plan, topology, context, background);
  if (plan.steps.length === 0) {
    if (isDry || !background.left?.length) return tally.finished('done');
    return yield* runApproved(
      { facts, topology, approved: [], inspector, tally, background },
      withOptions(context, { savePlan: undefined }),
    );
  }
  const approved = yield* preflight(facts);
  yield* earlierSaves(plan, topology, context);
  yield* notes;
  if (isDry) {
    yield* savePlan(plan, context);
    return tally.finished('planned');
  }

  if (!context.signal.aborted && context.options.approve !== undefined) {
    await refuseLocked(plan, topology, context);
    if (!(await context.options.approve(plan, topology))) return tally.finished('declined');
  }
  return yield* runApproved({ facts, topology, approved, inspector, tally, background }, context);
}

/**
 * Looks for the locks of other runs without taking one. They also show a run whose user may not use Pub/Sub.
 */
export async function refuseLocked(plan: Plan, topology: Topology, context: RunContext): Promise<void> {
  if (context.options.includeMoving === true) return;
  const lock = new Lock(plan, topology, context);
  await lock.refuseConcurrentRuns().finally(() => lock.release());
}
