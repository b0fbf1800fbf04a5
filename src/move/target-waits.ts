/** Waits for masters before they receive slots, and after they have received keys. */

import { isTemporary } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { type StepContext, stillWaiting, waitFor } from '../context/context.ts';
import { advice } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { formatAddress, mention } from '../protocol/text/addresses.ts';

/**
 * A master refuses clients for some seconds after it has joined, but takes slots anyway. Does not wait if the source
 * refuses clients too: the move may be part of the repair. Throws a TribError, or Interrupted.
 */
export async function untilTargetServes(
  source: NodeClient,
  target: NodeClient,
  context: StepContext,
): Promise<void> {
  const name = formatAddress(target.address);
  const isDown = async (client: NodeClient): Promise<boolean> =>
    String(await client.callOrFail(['CLUSTER', 'INFO'], { repeatable: true })).includes('cluster_state:fail');
  const giveUp = () =>
    new TribError(
      'timeout',
      say`${mention(name)} refuses clients (CLUSTERDOWN), so no slot was moved to it.`,
      {
        hint: say`To find the cause, run ${advice`trib check ${name}`}`,
      },
    );
  await waitFor(context, giveUp, async () => {
    if (!(await isDown(target)) || (await isDown(source))) return undefined;
    return stillWaiting(context, say`${mention(name)} does not serve clients yet`);
  });
}

/** Waits for the replicas of all masters that received keys. The account covers masters that have failed. */
export async function untilReplicated(context: StepContext): Promise<void> {
  const results = await Promise.allSettled(context.guards.all.map((guard) => guard.settle(context)));
  for (const result of results)
    if (result.status === 'rejected' && !isTemporary(result.reason)) throw result.reason;
}
