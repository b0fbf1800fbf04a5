/** Sends a CLUSTER RESET to a replica, which deletes its keys in the main thread and answers nobody until that is done. */

import type { RequestOptions } from '../client/node-client.ts';
import type { NodeView } from '../cluster/model/topology.ts';
import type { Context } from '../context/context.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { DataWait, stallLimit } from '../data-wait/wait.ts';
import { mention } from '../protocol/text/addresses.ts';
import { allowanceFor } from '../protocol/text/data-work.ts';

/** Gives the request an allowance by the size of the data, unless the node has died. `node`: a view with its memory. Throws a TribError. */
export async function withTimeToFlush<Result>(
  node: NodeView,
  context: Context,
  send: (options: RequestOptions) => Promise<Result>,
): Promise<Result> {
  const { pool } = context;
  const { client } = context.options;
  if (node.keyCount === 0 || client?.replyTimeoutMs !== undefined) return send({});
  const blocksMs = allowanceFor(node.keyCount, node.memory?.usedBytes);
  const timeoutMs = stallLimit(context).timeoutMs + blocksMs;
  // The timeout of the request ends this wait.
  const limit = { timeoutMs: Number.POSITIVE_INFINITY, from: 'start' } as const;
  const wait = new DataWait(context, limit, () => [{ node, blocksMs }]);
  const giveUp = () =>
    new TribError(
      'timeout',
      say`${mention(node)} has not answered CLUSTER RESET, and accepts no connections.`,
    );
  return wait.during(send({ timeoutMs, blocks: true }), giveUp, async ({ elapsedMs }) => {
    if (elapsedMs > pool.options.replyTimeoutMs && !(await wait.isAlive(node))) throw giveUp();
  });
}
