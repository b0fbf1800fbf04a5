/**
 * Defines the options common to all operations. Runs an operation with its own connections, and announces it to the
 * cluster while it makes changes.
 */
import type { ClientOptions } from '../client/node-client.ts';
import type { ClientPool } from '../client/pool.ts';
import type { TlsSettings } from '../client/tls.ts';
import type { Topology } from '../cluster/topology.ts';
import type { Clock } from '../core/clock.ts';
import { type Random, systemRandom } from '../core/random.ts';
import type { Plan } from '../plan/plan.ts';
import type { Address, Credentials } from '../protocol/text/addresses.ts';
import { defaultJoinTimeoutMs, type StepContext } from './context.ts';
import type { TribEvent } from './events.ts';
import { Job } from './jobs/job.ts';
import { withPaceChanges } from './jobs/pace-events.ts';
import { nameJobsIn, refuseBesideJobs } from './jobs/refuse-beside-jobs.ts';
import { Pace } from './migrate/pace.ts';
import { openPool } from './open-pool.ts';

export interface OperationOptions {
  readonly credentials?: Credentials | undefined;
  /** Credentials of the external server from which keys are imported. */
  readonly sourceCredentials?: Credentials | undefined;
  /** Undefined: connect without TLS. */
  readonly tls?: TlsSettings | undefined;
  readonly client?: Partial<ClientOptions>;
  readonly clock?: Clock;
  readonly random?: Random;
  /** Aborted: finish work in progress and leave the rest. */
  readonly signal?: AbortSignal;
  /** Stop after the plan. */
  readonly dryRun?: boolean;
  /** Called with the plan before any change; without it the plan is approved. */
  readonly approve?: (plan: Plan, topology: Topology) => Promise<boolean>;
  /**
   * Saves the plan before its first effect, or the plan of a dry run if requested. Returns the file name if it should
   * be reported.
   */
  readonly savePlan?: (plan: Plan) => Promise<string | undefined>;
  readonly joinTimeoutMs?: number;
  /** Changes the pace of running moves. Each operation needs its own. */
  readonly pace?: Pace;
}

/** For operations on an existing cluster. */
export interface SeededOptions extends OperationOptions {
  /** Nodes of the cluster, tried in order. */
  readonly seeds: readonly Address[];
}

export interface Tools {
  readonly pool: ClientPool;
  readonly clock: Clock;
  readonly random: Random;
  readonly pace: Pace;
  /** ID of this run among the running jobs. */
  readonly jobId: string;
}

/** Runs an operation with its own connections, and closes them however it ends. */
export async function* withTools(
  options: OperationOptions,
  operation: (tools: Tools) => AsyncGenerator<TribEvent, void>,
): AsyncGenerator<TribEvent, void> {
  const pool = openPool(options);
  const { clock } = pool;
  const random = options.random ?? systemRandom;
  const pace = options.pace ?? new Pace(undefined, clock);
  // The ID is no secret, and `random.hex` would load the crypto module for every command.
  const jobId = Array.from({ length: 16 }, () => random.below(16).toString(16)).join('');
  const tools: Tools = { pool, clock, random, pace, jobId };
  const job = new Job(tools);
  let topology: Topology | undefined;
  let began = false;
  try {
    for await (const event of withPaceChanges(operation(tools), pace)) {
      if ('topology' in event) topology = event.topology;
      if (event.type === 'step-started') began = true;
      if (event.type === 'planned' && options.dryRun !== true && isHinderedByJobs(event.plan))
        await refuseBesideJobs(tools, event.topology);
      job.saw(event);
      yield event;
    }
  } catch (error) {
    throw began || topology === undefined ? error : await nameJobsIn(error, tools, topology);
  } finally {
    job.close();
    pool.close();
  }
}

/** True for plans that move slots. Repairs skip slots that others move. */
function isHinderedByJobs({ operation, steps }: Plan): boolean {
  return operation !== 'fix' && steps.some(({ kind }) => kind === 'move-slots');
}

export function stepContext(
  { pool, clock, pace }: Tools,
  options: OperationOptions,
  plan: Plan,
): Omit<StepContext, 'emit'> {
  pace.start(plan.options);
  return {
    pool,
    clock,
    signal: options.signal,
    moveOptions: plan.options,
    sourceCredentials: options.sourceCredentials,
    pace,
    joinTimeoutMs: options.joinTimeoutMs ?? defaultJoinTimeoutMs,
  };
}
