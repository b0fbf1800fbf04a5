/** Has a target write the keys that it has received to its files. Their source deletes them from its own at its next save. */

import { ReplyError } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { redisCli } from '../../cluster/remedy.ts';
import { type StepContext, stillWaiting } from '../../context/context.ts';
import { inMessage } from '../../core/advice.ts';
import { delay } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { hasAppendOnlyFile, type InfoFields, infoNumber } from '../../protocol/text/info.ts';
import { hasOtherChild } from '../../protocol/text/server-replies.ts';
import { askSettings } from '../../survey/ask-settings.ts';

/** With appendfsync everysec, a write may wait two seconds for an earlier fsync. */
const fsyncWithinMs = 2100;
const busyPauseMs = 100;
const reportAfterMs = 1000;
const childFields = ['rdb_bgsave_in_progress', 'aof_rewrite_in_progress'];

export class NotSaved extends TribError {
  /** The server has not tried. */
  readonly isRefused: boolean;

  constructor({ address }: NodeClient, reason: string, isRefused = false) {
    super('failed', `${formatAddress(address)} has not saved the moved keys: ${reason}.`, {
      hint: `It would lose them in a restart. ${isRefused ? 'If it is to keep its data, run BGSAVE there.' : 'See its log, and run BGSAVE there.'}`,
    });
    this.isRefused = isRefused;
  }
}

/** Any save that fails has this effect with stop-writes-on-bgsave-error. */
function writesStopped({ address }: NodeClient): TribError {
  return new TribError(
    'failed',
    `The keys have moved, but ${formatAddress(address)} refuses all writes now (MISCONF), because the BGSAVE that trib ran there has failed.`,
    {
      hint: `See its log and the free space of its disk. The next BGSAVE that succeeds ends this. To accept writes without a snapshot: ${inMessage(redisCli({ address }, 'config', 'set', 'stop-writes-on-bgsave-error', 'no'))}`,
    },
  );
}

/**
 * Writes a snapshot if the target has save points and no append only file. With --durable, also waits for the disk of an append
 * only file. Returns false if that is needed, but the operator has interrupted. Throws a NotSaved or another TribError.
 */
export function saveTarget(target: NodeClient, context: StepContext): Promise<boolean> {
  return context.guards.of(target).saving.run(async () => {
    const [info, settings] = await Promise.all([
      target.info('persistence'),
      askSettings(target, ['save', 'appendfsync']),
    ]);
    if (context.signal.aborted && infoNumber(info, 'rdb_changes_since_last_save') === 0) return true;
    // A server without save points would load that snapshot at any later restart.
    if (!hasAppendOnlyFile(info) && settings === undefined)
      throw new NotSaved(
        target,
        'it denies CONFIG GET, so trib cannot tell whether it keeps snapshots',
        true,
      );
    if (!hasAppendOnlyFile(info)) return !settings?.get('save') || writeFile(target, 'BGSAVE', context);
    const policy = settings?.get('appendfsync');
    if (context.moveOptions.durable !== true || policy === 'always') return true;
    if (policy === 'no') return writeFile(target, 'BGREWRITEAOF', context);
    await delay(context.clock, fsyncWithinMs);
    const synced = await untilIdle(target, ['aof_pending_bio_fsync', 'aof_rewrite_in_progress'], context);
    if (synced?.get('aof_last_write_status') === 'err')
      throw new NotSaved(target, 'it cannot write its append only file');
    return synced !== undefined;
  });
}

async function writeFile(
  target: NodeClient,
  command: 'BGSAVE' | 'BGREWRITEAOF',
  context: StepContext,
): Promise<boolean> {
  // A save that is running lacks the latest keys.
  while (!context.signal.aborted) {
    const [reply] = await target.pipeline([[command]], { repeatable: true });
    const isBusy = hasOtherChild(reply instanceof ReplyError ? reply.message : String(reply));
    if (reply instanceof ReplyError && !isBusy)
      throw new NotSaved(target, `it refuses ${command} (${reply.message})`, true);
    const after = await untilIdle(target, childFields, context);
    if (after === undefined) return false;
    if (isBusy) await delay(context.clock, busyPauseMs);
    else if (
      after.get(command === 'BGSAVE' ? 'rdb_last_bgsave_status' : 'aof_last_bgrewrite_status') !== 'err'
    )
      return true;
    else if (command === 'BGSAVE' && (await stopsWrites(target))) throw writesStopped(target);
    else throw new NotSaved(target, `${command} failed`);
  }
  return false;
}

async function stopsWrites(target: NodeClient): Promise<boolean> {
  const name = 'stop-writes-on-bgsave-error';
  return (await askSettings(target, [name]))?.get(name) === 'yes';
}

/** Takes as long as the server needs. Returns its INFO persistence, or undefined after an interruption. */
async function untilIdle(
  target: NodeClient,
  fields: readonly string[],
  context: StepContext,
): Promise<InfoFields | undefined> {
  const isIdle = (info: InfoFields): boolean => fields.every((field) => !infoNumber(info, field));
  const info = await poll(() => target.info('persistence'), {
    clock: context.clock,
    signal: context.signal,
    until: isIdle,
    onWait: (_, { elapsedMs }) =>
      elapsedMs > reportAfterMs &&
      stillWaiting(context, `${formatAddress(target.address)} is saving the moved keys`),
  });
  return isIdle(info) ? info : undefined;
}
