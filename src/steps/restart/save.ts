/** Saves the data of a master without replicas before its restart, in case it gets no time to save when it ends. */
import { ReplyError } from '../../client/command.ts';
import { TribError } from '../../core/errors.ts';
import { parseInfo } from '../../protocol/text/info.ts';
import { poll } from '../../runtime/context.ts';
import type { Observer } from './observer.ts';

/** Throws a TribError if the save fails. */
export async function save(observer: Observer): Promise<void> {
  const { context, name, node, timeoutMs } = observer;
  const client = context.pool.at(node);
  let status: string | undefined;
  const untilIdle = (): Promise<void> =>
    poll(
      { ...context, joinTimeoutMs: timeoutMs },
      async () => {
        const info = parseInfo(String(await client.demand(['INFO', 'persistence'], { repeatable: true })));
        status = info.get('rdb_last_bgsave_status');
        const isBusy =
          info.get('rdb_bgsave_in_progress') === '1' || info.get('aof_rewrite_in_progress') === '1';
        return isBusy ? `${name} is still saving its data` : undefined;
      },
      (reason) =>
        new TribError('timeout', `${reason}.`, { hint: 'To wait longer, raise --restart-timeout.' }),
    );
  await untilIdle();
  const [reply] = await client.pipeline([['BGSAVE']]);
  if (reply instanceof ReplyError)
    observer.warn(`${name} refused BGSAVE (${reply.code}), so it keeps only what it saves by itself.`);
  await untilIdle();
  if (status !== 'err' || observer.context.allowDataLoss === true) return;
  throw new TribError('unsafe', `${name} cannot save its data, so it was not restarted.`, {
    hint: 'See its log and its disk. To restart it anyway, add --allow-data-loss.',
  });
}
