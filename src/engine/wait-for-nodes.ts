/** Waits, before an operation begins, for host names to resolve and for nodes to start and load their data. */

import { isTemporary } from '../client/command.ts';
import { bindQuestion } from '../client/dial.ts';
import { ClientPool } from '../client/pool.ts';
import { type Context, stillWaiting } from '../context/context.ts';
import type { OperationOptions } from '../context/options.ts';
import { orWithFlag } from '../core/advice.ts';
import { formatDuration } from '../core/duration.ts';
import { TribError } from '../core/errors.ts';
import { poll } from '../core/poll.ts';
import { say, sentences, type Text, withDetails } from '../core/text.ts';
import { note } from '../events/events.ts';
import { type Address, mention } from '../protocol/text/addresses.ts';
import { SharedAddress } from '../survey/addresses.ts';
import { findNodeAt } from '../survey/ask-node.ts';

export interface WaitForNodesOptions extends OperationOptions {
  /** How long to wait for the nodes to resolve, start and load their data. By default they must answer at once. */
  readonly waitForNodesMs?: number | undefined;
}

const pauseMs = 200;
/** A node that hangs must not use up the whole time. */
const replyTimeoutMs = 2000;

/**
 * Returns when all nodes answer at the same time, and `whatElse` finds nothing missing. Throws a TribError: "timeout"
 * with the missing nodes, and at once what waiting does not help with, such as a wrong password.
 */
export async function waitForNodes(
  addresses: readonly Address[],
  context: Context<WaitForNodesOptions>,
  whatElse: (pool: ClientPool) => Promise<Text[]> = async () => [],
): Promise<void> {
  const { clock, signal, emit } = context;
  const { waitForNodesMs } = context.options;
  if (waitForNodesMs === undefined) return;
  const limit = formatDuration(waitForNodesMs);
  const connectTimeoutMs = Math.min(
    context.pool.options.connectTimeoutMs,
    Math.max(replyTimeoutMs, waitForNodesMs),
  );
  using pool = new ClientPool(
    { ...context.pool.options, waiting: undefined, retryTimeoutMs: 0, connectTimeoutMs },
    clock,
  );
  let suspectsBind = false;
  const reasonsOf = (error: unknown): Text[] => {
    suspectsBind ||= error instanceof TribError && error.remedies.includes(bindQuestion);
    return temporaryReason(error);
  };
  const findMissing = async (): Promise<Text[]> => {
    suspectsBind = false;
    const asking = [...addresses.map((address) => whyLoading(pool, address)), whatElse(pool)];
    return (await Promise.all(asking.map((reasons) => reasons.catch(reasonsOf)))).flat();
  };
  await poll(findMissing, {
    clock,
    signal,
    timeoutMs: waitForNodesMs,
    pauseMs,
    until: (missing) => missing.length === 0,
    onWait: (missing, { count }) => {
      if (count === 1) emit(note(sentences(`Waiting up to ${limit} for nodes.`, ...missing)));
      stillWaiting(context, missing[0] as Text, missing.length);
    },
    giveUp: (missing) =>
      new TribError('timeout', withDetails(`Not all nodes are ready after ${limit}:`, missing), {
        unchanged: true,
        hint: [
          orWithFlag(
            'Check the names and the logs of these nodes, or raise --wait-for-nodes.',
            '--wait-for-nodes',
          ),
          ...(suspectsBind ? [bindQuestion] : []),
        ],
      }),
  });
}

/** Newer servers answer while they load; older ones make this throw. */
async function whyLoading(pool: ClientPool, { host, port }: Address): Promise<Text[]> {
  const { loadedPercent, address } = await findNodeAt(pool, { host, port }, { timeoutMs: replyTimeoutMs });
  if (loadedPercent === undefined) return [];
  return [say`${mention(address)} is loading its data (${Math.floor(loadedPercent)} %).`];
}

function temporaryReason(error: unknown): Text[] {
  // A node behind it has answered.
  if (error instanceof SharedAddress) return [];
  if (isTemporary(error)) return [error.text];
  throw error;
}
