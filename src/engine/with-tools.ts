/** Runs an operation with its own connections, and ends it properly however its caller stops. */
import type { Topology } from '../cluster/topology.ts';
import { TribError } from '../core/errors.ts';
import { systemRandom } from '../core/random.ts';
import type { TribEvent } from '../runtime/events.ts';
import { Job } from '../runtime/jobs/job.ts';
import { withPaceChanges } from '../runtime/jobs/pace-events.ts';
import { nameJobsIn } from '../runtime/jobs/refuse-beside-jobs.ts';
import { openPool } from '../runtime/open-pool.ts';
import type { OperationOptions, Tools } from '../runtime/options.ts';
import { Pace } from '../runtime/pace.ts';

/**
 * A caller that leaves its loop interrupts the operation as Ctrl-C does: before the first change it ends at once;
 * later, the caller waits until the work in progress is finished and verified.
 */
export async function* withTools(
  options: OperationOptions,
  operation: (tools: Tools) => AsyncGenerator<TribEvent, void>,
): AsyncGenerator<TribEvent, void> {
  refuseWrongLoad(options);
  const left = new AbortController();
  const tools = openTools(options, left.signal);
  const { job, pool, pace } = tools;
  const events = withPaceChanges(operation(tools), pace);
  let topology: Topology | undefined;
  let hasBegun = false;
  try {
    for (let next = await events.next(); next.done !== true; next = await events.next()) {
      const event = next.value;
      if ('topology' in event) topology = event.topology;
      hasBegun ||= job.isAnnounced || event.type === 'file-started';
      job.saw(event);
      yield event;
    }
  } catch (error) {
    throw hasBegun || topology === undefined ? error : await nameJobsIn(error, tools, topology);
  } finally {
    left.abort();
    try {
      if (hasBegun) for await (const event of events) job.saw(event);
      else await events.return();
    } finally {
      job.close();
      pool.close();
    }
  }
}

function refuseWrongLoad({ maxLoadPercent: percent = 100 }: OperationOptions): void {
  if (!Number.isInteger(percent) || percent < 1 || percent > 100)
    throw new TribError('usage', `maxLoadPercent takes a whole number from 1 to 100, not ${percent}.`);
}

function openTools(options: OperationOptions, left: AbortSignal): Tools {
  const pool = openPool(options);
  const { clock } = pool;
  const random = options.random ?? systemRandom;
  const pace = options.pace ?? new Pace(undefined, clock);
  // The ID is no secret, and `random.hex` would load the crypto module for every command.
  const jobId = Array.from({ length: 16 }, () => random.below(16).toString(16)).join('');
  const signal = options.signal === undefined ? left : AbortSignal.any([left, options.signal]);
  return { pool, clock, random, pace, jobId, signal, job: new Job({ pool, clock, pace, jobId }) };
}
