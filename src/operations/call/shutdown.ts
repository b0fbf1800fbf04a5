/** Sends SHUTDOWN, to which a server that obeys does not reply. */

import { asFailure, ConnectionBroke, type Reply } from '../../client/command.ts';
import { isRefused } from '../../client/dial.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { Clock } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import { say } from '../../core/text.ts';

const evidenceMs = 2000;

/**
 * A connection can break for other reasons. So the node counts as stopped only if its port refuses connections, or if it
 * is back with another run ID. Throws a TribError.
 */
export async function shutDown(
  client: NodeClient,
  send: () => Promise<Reply>,
  clock: Clock,
  timeoutMs: number | undefined,
): Promise<Reply> {
  const before = await client.connect(timeoutMs);
  const hasStopped = (): Promise<boolean> =>
    client.connect(evidenceMs).then(
      ({ runId }) => runId !== before.runId,
      (error: unknown) => isRefused(asFailure(error)),
    );
  try {
    return await send();
  } catch (error) {
    if (error instanceof TribError && error.code === 'timeout')
      throw new TribError(
        'timeout',
        say`${error.text} It may still be saving its data, so do not kill it. See its log.`,
        error.asCause,
      );
    if (!(error instanceof ConnectionBroke)) throw error;
    if (await poll(hasStopped, { clock, timeoutMs: evidenceMs })) return Buffer.from('Stopped.');
    throw new TribError(
      'connect',
      say`${error.text} Nothing shows that the node has stopped.`,
      error.asCause,
    );
  }
}
