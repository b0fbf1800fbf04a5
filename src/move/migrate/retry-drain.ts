/** Repeats the work on an open slot after temporary errors, such as a target that loads data or a lost connection. */

import { isTemporary, NotNow, ReplyError } from '../../client/command.ts';
import type { StepContext } from '../../context/context.ts';
import { answerOrFailover } from '../../context/context.ts';
import type { TribError } from '../../core/errors.ts';
import { type Attempt, retry } from '../../core/poll.ts';
import { say, type Text } from '../../core/text.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';
import {
  cannotSend,
  isBroken,
  transferPauseMs,
  transferTimeoutMs,
  whatToCheck,
} from '../../transfer/migrate/migrate.ts';
import { Outgrown } from '../../transfer/migrate/sender.ts';
import type { DrainEnds } from './drain-ends.ts';

/**
 * Runs `work`, and retries it after temporary errors. `usualMs` is how long it normally retries without
 * progress. Throws a TribError.
 */
export function retryDrain<Result>(
  work: (attempt: Attempt) => Promise<Result>,
  ends: DrainEnds,
  context: StepContext,
  usualMs?: number,
): Promise<Result> {
  const { source, targetForSource, lost, targetServes } = ends;
  const { clock, emit } = context;
  return retry<Result, TribError>(work, {
    clock,
    pauseMs: transferPauseMs,
    timeoutMs: ({ cause }) => transferTimeoutMs(context, cause, usualMs),
    isTemporary: (error): error is TribError => isTemporary(error) && lost?.signal.aborted !== true,
    onWait: (error) =>
      error instanceof Outgrown ||
      emit({
        type: 'retrying',
        node: source.address,
        reason: error.text,
        waitsFor: awaitedAfter(error, ends, context),
      }),
    giveUp: (error, waitedMs) => {
      if (!(error instanceof NotNow)) return error;
      const state = targetServes ? 'Its keys were not moved.' : 'The source keeps these keys.';
      const ifBroken = say`Check whether it can reach ${mention(targetForSource)}, and whether that node is at its maxclients.`;
      const hint = say`${whatToCheck(error, ifBroken)} ${state}`;
      return cannotSend(source.address, targetForSource, waitedMs, error.text, hint);
    },
  });
}

/** Undefined if the error says it best. */
function awaitedAfter(error: TribError, ends: DrainEnds, context: StepContext): Text | undefined {
  const { source, target } = ends;
  const { plan } = context;
  if (!(error instanceof NotNow)) {
    const isOfTarget = error.node === formatAddress(target.address);
    return answerOrFailover(isOfTarget ? target : source, plan);
  }
  if (!(error.cause instanceof ReplyError)) return undefined;
  const { timeoutMs } = context.moveOptions;
  if (isBroken(error.cause) && timeoutMs < 1000)
    return say`a batch to arrive within --timeout, which is only ${timeoutMs} ms`;
  if (isBroken(error.cause)) return answerOrFailover(target, plan);
  return error.cause.code === 'CLUSTERDOWN' ? 'the cluster to serve clients again' : undefined;
}
