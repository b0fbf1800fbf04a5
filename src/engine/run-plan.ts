/**
 * The path of every plan, whichever command has surveyed the cluster and made it:
 *
 *     preflight -> approve -> claim -> survey and preflight again -> execute under guards -> verify -> report
 */

import type { Topology } from '../cluster/topology.ts';
import type { Plan } from '../plan/plan.ts';
import { countMovedSlots } from '../plan/slots-of-plan.ts';
import type { Finished, TribEvent } from '../runtime/events.ts';
import { Guards } from '../runtime/guards/guards.ts';
import { refuseBesideJobs } from '../runtime/jobs/refuse-beside-jobs.ts';
import { accessOf, type OperationOptions, type Tools } from '../runtime/options.ts';
import { Claim } from './claim.ts';
import { completePlan } from './complete-plan.ts';
import { execute } from './executor.ts';
import { untilReplicasSync } from './new-replicas.ts';
import { atomicOf } from './preflight/choose-engine.ts';
import { Inspector } from './preflight/inspector.ts';
import { askWeakenings } from './preflight/resilience.ts';
import { mayEvict } from './preflight/room.ts';
import { preflight } from './preflight/rules.ts';
import { requireRestartMeans, restartsOf } from './restarts.ts';
import { surveyAgain } from './survey-again.ts';
import { Tally } from './tally.ts';
import { sampleStayingKeys } from './verify/staying-keys.ts';
import { verify, withLosses } from './verify/verify.ts';

interface RunOptions extends OperationOptions {
  /** The operator wants slots repaired although another process moves them. */
  readonly includeMoving?: boolean;
}

/** Yields all events but the last, which it returns, so that the operation can survey the cluster again before it. */
export async function* runPlan(
  given: Plan,
  topology: Topology,
  tools: Tools,
  options: RunOptions,
): AsyncGenerator<TribEvent, Finished> {
  const tally = new Tally(given, tools.clock);
  const isDry = options.dryRun === true;
  if (!isDry) requireRestartMeans(given, options);
  // Spares the operator a question whose answer the claim would overrule.
  if (!isDry && given.operation !== 'fix' && countMovedSlots(given) > 0)
    await refuseBesideJobs(tools, topology);

  const inspector = new Inspector(tools, options);
  const early = await completePlan(given, topology, inspector, tools, options);
  const synced = yield* untilReplicasSync(early, tools);
  const facts = synced === undefined ? early : await completePlan(given, synced, inspector, tools, options);
  const { plan } = facts;
  yield { type: 'planned', plan, topology };
  if (plan.steps.length === 0) return tally.finished('done');
  const approved = yield* preflight(facts);
  if (isDry) {
    yield* save(plan, options);
    return tally.finished('planned');
  }

  if (!tools.signal.aborted && options.approve !== undefined && !(await options.approve(plan, topology)))
    return tally.finished('declined');

  const claim = new Claim(plan, topology, tools);
  const guards = new Guards(tools.pool, {
    ...plan.options,
    random: tools.random,
    mayEvict: (id) => mayEvict(plan, id),
    // A sync has no end, and deletes keys that it has written.
    keysFor: (id) =>
      plan.operation === 'sync'
        ? Number.POSITIVE_INFINITY
        : facts.flows.reduce((sum, { target, keys }) => sum + (target.id === id ? keys : 0), 0),
  });
  try {
    await claim.announce();
    if (options.includeMoving !== true && !(await claim.refuseRivals())) yield rivalsUnknown;

    const present = await inspector.inspect(plan, yield* surveyAgain(plan, topology, tools.pool));
    yield* preflight(present, approved);
    if (tools.signal.aborted) {
      yield { type: 'interrupted', left: plan.steps };
      return tally.finished('interrupted');
    }
    yield* save(plan, options);

    const staying = await sampleStayingKeys(present, tools.pool);
    const { pace } = tools;
    pace.start(plan.options);
    const restarts = restartsOf(plan, present.topology, inspector, options);
    const means = { moveOptions: plan.options, pace, guards, restarts, atomic: atomicOf(present) };
    yield* tally.record(execute(plan, { ...accessOf(tools, options), ...means }));

    const failure = withLosses(tally.failure, yield* verify(present, { tally, guards, staying }, tools.pool));
    if (failure !== undefined) throw failure;
    if (tally.isComplete)
      for (const message of await askWeakenings(present, tools.pool))
        yield { type: 'note', severity: 'warning', message };
    return tally.finished(tally.isComplete ? 'done' : 'interrupted');
  } finally {
    guards.close();
    claim.release();
  }
}

async function* save(plan: Plan, { savePlan }: OperationOptions): AsyncGenerator<TribEvent, void> {
  const file = await savePlan?.(plan);
  if (file !== undefined) yield { type: 'plan-saved', file };
}

const rivalsUnknown: TribEvent = {
  type: 'note',
  severity: 'warning',
  message:
    'It is unknown whether another trib process changes these nodes. To let trib check that, allow CLIENT SETNAME and CLIENT LIST.',
};
