/** Saves the data of a master without replicas before its restart, in case it gets no time to save when it ends. */

import { ReplyError } from '../../client/command.ts';
import { joinLimits } from '../../context/context.ts';
import { TribError } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import type { Observer } from './observer.ts';

/** A master without replicas may get no time to save when it ends. Throws a TribError if the save fails. */
export async function save(observer: Observer): Promise<void> {
  const { context, name, node, timeoutMs } = observer;
  const client = context.pool.at(node);
  const askPersistence = () => client.info('persistence');
  const untilIdle = () =>
    poll(askPersistence, {
      ...joinLimits(context),
      timeoutMs,
      until: (info) =>
        info.get('rdb_bgsave_in_progress') !== '1' && info.get('aof_rewrite_in_progress') !== '1',
      giveUp: () =>
        new TribError('timeout', `${name} is still saving its data.`, {
          hint: 'To wait longer, raise --restart-timeout.',
        }),
    });
  await untilIdle();
  const [reply] = await client.pipeline([['BGSAVE']]);
  if (reply instanceof ReplyError)
    observer.warn(`${name} refused BGSAVE (${reply.code}), so it keeps only what it saves by itself.`);
  const status = (await untilIdle()).get('rdb_last_bgsave_status');
  if (status !== 'err' || observer.context.allowDataLoss === true) return;
  throw new TribError('unsafe', `${name} cannot save its data, so it was not restarted.`, {
    hint: 'See its log and its disk. To restart it anyway, add --allow-data-loss.',
  });
}
