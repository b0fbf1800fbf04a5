/** A server that starts with appendonly and without a complete append only file is empty, and ignores its snapshot. */

import { SaveStopped } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { type Context, reportingWait } from '../context/context.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { DataWait, stallLimit } from '../data-wait/wait.ts';
import { mention } from '../protocol/text/addresses.ts';

/**
 * Waits as long as the server's work on the file advances. Throws a SaveStopped, another TribError, or
 * Interrupted.
 */
export async function untilAppendOnlyFile(client: NodeClient, context: Context): Promise<void> {
  const name = mention(client.address);
  const isComplete = async (): Promise<boolean> => {
    const info = await client.info('persistence');
    const [isRunning, isDue] = ['in_progress', 'scheduled'].map(
      (state) => info.get(`aof_rewrite_${state}`) === '1',
    );
    if (info.get('aof_enabled') !== '1' || !(isRunning || isDue)) return true;
    // A server tries again for ever if its first file fails.
    if (!isRunning && info.get('aof_last_bgrewrite_status') === 'err')
      throw new TribError(
        'failed',
        say`${name} could not write its append only file. See its log and its disk.`,
      );
    return false;
  };
  const state = say`${name} is writing its append only file`;
  const wait = new DataWait(context, stallLimit(context), () => [{ node: client, saves: true }]);
  const report = reportingWait(context, state, wait);
  await wait.until(
    () => new SaveStopped(client.address),
    async (attempt) => {
      if (await isComplete()) return undefined;
      report(state, attempt);
      return state;
    },
  );
}
