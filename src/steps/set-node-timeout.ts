/**
 * Sets the node timeout of one node, both at runtime and in its configuration file, if it has one. A failed node is
 * reported and does not prevent the change on others. Source: redis-cli.c clusterManagerCommandSetTimeout.
 */

import { asFailure } from '../client/command.ts';
import type { StepContext } from '../context/context.ts';
import { say } from '../core/text.ts';
import { warning } from '../events/events.ts';
import type { SetNodeTimeout } from '../plan/steps/set-node-timeout.ts';
import { mention } from '../protocol/text/addresses.ts';
import { whyNoRewrite } from '../protocol/text/server-bugs.ts';
import { untilAppendOnlyFile } from '../routines/append-only-file.ts';
import { rewriteConfig } from '../routines/rewrite-config.ts';

/** The reply of a node that has the timeout but no configuration file to save it. */
export const notSaved = 'OK until the next restart: it has no configuration file';

export async function setNodeTimeout(
  { node, timeoutMs }: SetNodeTimeout,
  context: StepContext,
): Promise<'done'> {
  const { pool, emit } = context;
  const set = ['CONFIG', 'SET', 'cluster-node-timeout', timeoutMs];
  const report = (ok: boolean, reply: string): void =>
    emit({ type: 'replied', node: node.address, ok, reply });
  try {
    const client = pool.at(node);
    const harm = whyNoRewrite(await client.info('server'));
    await client.callOrFail(set, { repeatable: true });
    if (harm !== undefined) {
      report(true, 'OK until the next restart');
      emit(warning(say`${mention(node.address)} loses the new timeout at the next restart: ${harm}.`));
      return 'done';
    }
    report(true, (await rewriteConfig(client, () => untilAppendOnlyFile(client, context))) ? 'OK' : notSaved);
  } catch (error) {
    report(false, asFailure(error).message);
  }
  return 'done';
}
