/**
 * Makes a node that was reset write its files again. CLUSTER RESET deletes the keys only from memory: after a restart
 * the node would load them and claim their slots.
 */

import { asFailure, ReplyError } from '../client/command.ts';
import type { Peer } from '../client/peer.ts';
import { type StepContext, uninterruptible } from '../context/context.ts';
import { DataWait, joinLimit } from '../context/data-wait/wait.ts';
import { warning } from '../context/events.ts';
import { TribError } from '../core/errors.ts';
import { withoutFullStop } from '../core/sentence.ts';
import { formatAddress } from '../protocol/text/addresses.ts';
import type { InfoFields } from '../protocol/text/info.ts';

const savingFields = ['rdb_bgsave_in_progress', 'aof_rewrite_in_progress', 'aof_rewrite_scheduled'];

/** Only warns if that fails, since the node has left its shard either way. */
export async function emptyFiles(node: Peer, context: StepContext): Promise<void> {
  const client = context.pool.at(node);
  let info: InfoFields = new Map();
  const untilIdle = () => {
    const wait = new DataWait(uninterruptible(context), joinLimit(context), () => [{ node, saves: true }]);
    return wait.until(
      () => new TribError('timeout', 'it is still saving'),
      async () => {
        wait.showProgress();
        info = await client.info('persistence');
        return savingFields.find((field) => info.get(field) === '1');
      },
    );
  };
  try {
    await untilIdle();
    const command = info.get('aof_enabled') === '1' ? 'BGREWRITEAOF' : 'SAVE';
    const [reply] = await client.pipeline([[command]]);
    if (reply instanceof ReplyError) throw new TribError('failed', `it refuses ${command}`);
    if (command === 'SAVE') return;
    await untilIdle();
    if (info.get('aof_last_bgrewrite_status') === 'err') throw new TribError('failed', `${command} failed`);
  } catch (error) {
    const file = info.get('aof_enabled') === '1' ? 'append only file' : 'RDB file';
    const message = `The ${file} of ${formatAddress(node.address)} may still have keys: ${withoutFullStop(asFailure(error).message)}. Delete that file before the node starts again.`;
    context.emit(warning(message));
  }
}
