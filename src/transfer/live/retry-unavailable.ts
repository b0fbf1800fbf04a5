/** Repeats work that failed because a master was unavailable. */

import { isTemporary, NotNow } from '../../client/command.ts';
import type { Context } from '../../context/context.ts';
import { Interrupted, TribError } from '../../core/errors.ts';
import { type Attempt, retry } from '../../core/poll.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { transferPauseMs } from '../migrate/migrate.ts';
import type { DataSet } from './data-set.ts';

/** Shorter failures are normal while slots move. */
const reportAfterMs = 500;

/** Throws the last error after `joinTimeoutMs` unless a load advances, any other error at once, and Interrupted. `node` is for the event. */
export async function retryUnavailable<T>(
  { clock, emit, signal, joinTimeoutMs, crashes, pool }: Context,
  node: Address,
  work: (isRepeated: boolean) => Promise<T>,
): Promise<T> {
  if (signal.aborted) throw new Interrupted();
  // The time counts from the first failure: the work itself may take long.
  const tryOnce = ({ count, renew }: Attempt) => (count === 1 ? work(false).finally(renew) : work(true));
  return retry(tryOnce, {
    pauseMs: transferPauseMs,
    clock,
    signal,
    timeoutMs: () => (pool.options.waiting?.isLoadAdvancing ? Number.POSITIVE_INFINITY : joinTimeoutMs),
    isTemporary,
    giveUp: (error) =>
      error instanceof NotNow
        ? new TribError('connect', error.text, {
            hint: error.remedies,
            reason: error.reason,
            node: error.node,
          })
        : error,
    onWait: async ({ message }, { elapsedMs }) => {
      await crashes.afterFailure();
      if (elapsedMs > reportAfterMs) emit({ type: 'retrying', node, reason: message });
    },
  });
}

/** Like `retryUnavailable`, and looks for new masters before each further attempt. */
export function retryOn<T>(sets: readonly DataSet[], context: Context, work: () => Promise<T>): Promise<T> {
  return retryUnavailable(context, sets[0]?.shards[0]?.address as Address, async (isRepeated) => {
    if (isRepeated) await Promise.all(sets.map((data) => data.survey()));
    return work();
  });
}
