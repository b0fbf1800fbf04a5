/** Waits, before an operation begins, for host names to resolve and for nodes to start and load their data. */

import { ClientPool } from '../client/pool.ts';
import { delay } from '../core/clock.ts';
import { formatDuration } from '../core/duration.ts';
import { TribError } from '../core/errors.ts';
import { type Address, formatAddress } from '../protocol/text/addresses.ts';
import { SharedAddress } from '../survey/addresses.ts';
import { findNodeAt } from '../survey/ask-node.ts';
import { NodeRefuses } from '../survey/outage.ts';
import type { Context } from './context.ts';
import type { TribEvent } from './events.ts';
import { note } from './events.ts';

export interface WaitForNodesOptions {
  /** How long to wait for the nodes to resolve, start and load their data. By default they must answer at once. */
  readonly waitForNodesMs?: number | undefined;
}

const lookEveryMs = 200;
/** A node that hangs must not use up the whole time. */
const patienceMs = 2000;

/**
 * Returns when all nodes answer at the same time, and `whatElse` finds nothing missing. Throws a TribError: "timeout"
 * with the missing nodes, and at once what waiting does not cure, such as a wrong password.
 */
export async function* waitForNodes(
  addresses: readonly Address[],
  context: Context & WaitForNodesOptions,
  whatElse: (pool: ClientPool) => Promise<string[]> = async () => [],
): AsyncGenerator<TribEvent, void> {
  const { clock, waitForNodesMs } = context;
  if (waitForNodesMs === undefined) return;
  const deadlineMs = clock.monotonicMs() + waitForNodesMs;
  const connectTimeoutMs = Math.min(
    context.pool.options.connectTimeoutMs,
    Math.max(patienceMs, waitForNodesMs),
  );
  const pool = new ClientPool({ ...context.pool.options, patienceMs: 0, connectTimeoutMs }, clock);
  try {
    for (let isFirst = true; ; isFirst = false) {
      const looks = [...addresses.map((address) => whyLoading(pool, address)), whatElse(pool)];
      const missing = (await Promise.all(looks.map((look) => look.catch(temporaryReason)))).flat();
      const [example] = missing;
      if (example === undefined) return;
      const limit = formatDuration(waitForNodesMs);
      if (clock.monotonicMs() >= deadlineMs)
        throw new TribError('timeout', [`Not all nodes are ready after ${limit}:`, ...missing].join('\n  '), {
          hint: 'Nothing was changed. Check the names and the logs of these nodes, or raise --wait-for-nodes.',
        });
      if (isFirst) yield note([`Waiting up to ${limit} for nodes.`, ...missing].join(' '));
      yield { type: 'waiting', missing: missing.length, example };
      await pause(context, lookEveryMs);
    }
  } finally {
    pool.close();
  }
}

/** Newer servers answer while they load; older ones make this throw. */
async function whyLoading(pool: ClientPool, { host, port }: Address): Promise<string[]> {
  const { loadedPercent, address } = await findNodeAt(pool, { host, port }, { timeoutMs: patienceMs });
  if (loadedPercent === undefined) return [];
  return [`${formatAddress(address)} is loading its data (${Math.floor(loadedPercent)} %).`];
}

function temporaryReason(error: unknown): string[] {
  // A node behind it has answered.
  if (error instanceof SharedAddress) return [];
  if (isOccupied(error)) return [error.message];
  if (error instanceof TribError && (error.code === 'connect' || error.code === 'timeout'))
    return [error.message];
  throw error;
}

/** True for the error of a node that runs, and will answer later: it loads its data, for example. */
export function isOccupied(error: unknown): error is NodeRefuses {
  return error instanceof NodeRefuses && error.refusal !== 'not-clustered';
}

/** For waits outside a plan. Throws a TribError ("interrupted") if the operation was aborted. */
export async function pause({ clock, signal }: Context, ms: number): Promise<void> {
  await delay(clock, ms);
  if (signal.aborted) throw new TribError('interrupted', 'Interrupted while waiting.');
}
