/** The context of a step that a test runs without a plan. */

import { onTestFinished } from 'vitest';
import { type ClientOptions, defaultClientOptions } from '../../../src/client/options.ts';
import { ClientPool } from '../../../src/client/pool.ts';
import { Learned } from '../../../src/context/learned.ts';
import { Observer } from '../../../src/context/observer.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { seededRandom } from '../../../src/core/random.ts';
import { CrashWatch } from '../../../src/guards/crash-watch.ts';
import { Guards } from '../../../src/guards/guards.ts';
import { Job } from '../../../src/jobs/job.ts';
import type { MoveContext } from '../../../src/move/context.ts';
import { Journal } from '../../../src/move/journal/journal.ts';
import { defaultMoveOptions } from '../../../src/plan/plan.ts';
import { mastersIn } from '../../../src/plan/steps/kinds.ts';
import { SlotSet } from '../../../src/protocol/slots/slot-set.ts';
import { survey } from '../../../src/survey/survey.ts';
import { Pace } from '../../../src/throttle/pace.ts';

/** A pool that is closed after the test. */
export function testPool(options: Partial<ClientOptions> = {}): ClientPool {
  const pool = new ClientPool({ ...defaultClientOptions, ...options }, systemClock);
  onTestFinished(() => pool.close());
  return pool;
}

/** The guards are real, and no master fails over. */
export function stepContext(pool: ClientPool, given: Partial<MoveContext> = {}): MoveContext {
  const random = seededRandom(1);
  const jobId = 'test';
  const guards = new Guards(pool, { mayEvict: () => false, keysFor: () => 0, random });
  onTestFinished(() => guards.close());
  const observer = new Observer(pool);
  onTestFinished(() => observer.close());
  return {
    options: {},
    learned: new Learned(),
    pace: undefined,
    pool,
    clock: pool.clock,
    emit: () => {},
    handled: async () => {},
    signal: new AbortController().signal,
    random,
    jobId,
    job: new Job({ pool, clock: pool.clock, jobId }, new Pace(undefined, pool.clock)),
    crashes: new CrashWatch(pool.clock),
    observer,
    elapsedMs: () => 0,
    plan: { operation: 'reshard', steps: [] },
    moveOptions: defaultMoveOptions,
    joinTimeoutMs: 2000,
    isJoinTimeoutGiven: true,
    guards,
    journal: new Journal(),
    failovers: {
      protect: () => {},
      demotes: async () => false,
      surveyFor: (step) =>
        survey(
          pool,
          mastersIn(step).map(({ address }) => address),
        ),
      watch: () => () => {},
      followFailure: async (step) => step,
    },
    restarts: {
      topology: { seed: { host: '', port: 0 }, nodes: [] },
      earlier: [],
      copied: new Set<string>(),
      vet: async () => [],
    },
    orphans: new Set(),
    received: new SlotSet(),
    ...given,
  };
}
