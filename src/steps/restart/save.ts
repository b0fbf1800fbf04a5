/** Saves the data of a master without replicas before its restart, in case it gets no time to save when it ends. */

import { ReplyError } from '../../client/command.ts';
import { orWithFlag, withFlag } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { say, type Text } from '../../core/text.ts';
import { DataWait } from '../../data-wait/wait.ts';
import { warningIfAccepted } from '../../events/events.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { savingWork } from '../../protocol/text/data-work.ts';
import type { InfoFields } from '../../protocol/text/info.ts';
import { hasOtherChild } from '../../protocol/text/server-replies.ts';
import type { Observer } from './observer.ts';

/** A master without replicas may get no time to save when it ends. Throws a TribError if the save fails. */
export async function save(observer: Observer): Promise<void> {
  const { context, name, node, limit } = observer;
  const client = context.pool.at(node);
  const giveUp = (reason: Text) =>
    new TribError('timeout', say`${reason}.`, {
      hint: withFlag('To wait longer, raise --restart-timeout.', '--restart-timeout'),
    });
  const untilIdle = async (): Promise<InfoFields> => {
    const wait = new DataWait(context, limit, () => [{ node, saves: true }]);
    let info: InfoFields = new Map();
    await wait.until(giveUp, async () => {
      info = await client.info('persistence');
      return savingWork(info) && wait.show(say`${mention(name)} is still saving its data`);
    });
    return info;
  };
  await untilIdle();
  const [reply] = await client.pipeline([['BGSAVE']]);
  const info = await untilIdle();
  // A save that the server has begun by itself meanwhile is as good, and an append only file needs none.
  const isRefused =
    reply instanceof ReplyError && !hasOtherChild(reply.message) && info.get('aof_enabled') !== '1';
  const refusal = isRefused && node.view?.keyCount !== 0 ? `refuses BGSAVE (${reply.code})` : undefined;
  const fault = info.get('rdb_last_bgsave_status') === 'err' ? 'cannot save its data' : refusal;
  if (fault === undefined) return;
  const remedy = fault === refusal ? 'Allow BGSAVE there' : 'See its log and its disk';
  const error = new TribError(
    'unsafe',
    say`${mention(name)} ${fault}, so a restart can lose its latest keys.`,
    {
      reason: 'data-at-risk',
      hint: orWithFlag(
        `It was not restarted. ${remedy}. To restart it anyway, add --allow-data-loss.`,
        '--allow-data-loss',
      ),
    },
  );
  context.emit(warningIfAccepted(context.options.allowDataLoss, error));
}
