/**
 * Ends the pause of writes that some releases keep on the former master after a planned failover. While it lasts,
 * writers there get no redirection, and the node applies nothing that its new master sends.
 */

import { asFailure, ifFailed } from '../../client/command.ts';
import { isLocked, lockSettings } from '../../cluster/settings/write-lock.ts';
import type { Context } from '../../context/context.ts';
import { TribError } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import { say } from '../../core/text.ts';
import { note } from '../../events/events.ts';
import type { NodeRef } from '../../plan/plan.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { fieldsOf } from '../../protocol/text/fields.ts';
import { serverHasBug } from '../../protocol/text/server-bugs.ts';
import { brandedVersion } from '../../protocol/text/server-replies.ts';
import { configGets } from '../../survey/ask-settings.ts';
import { answering } from './opinions.ts';

const stepsDownWithinMs = 2000;
const options = { ...answering, repeatable: true };

/** Throws no TribError: the failover has succeeded, and the pause also ends by itself. */
export async function endPause(former: NodeRef, { pool, clock, emit }: Context): Promise<void> {
  const client = pool.at(former);
  const info = await client.info('server', answering).catch(ifFailed(undefined));
  if (info === undefined || !serverHasBug(info, 'stays-paused-after-failover')) return;
  try {
    const isReplica = async () => (await client.info('replication', answering)).get('role') === 'slave';
    if (!(await poll(isReplica, { clock, timeoutMs: stepsDownWithinMs })))
      throw new TribError('timeout', 'It is not a replica yet.');
    // On these releases, a pause is part of the lock of a cutover.
    const settings = fieldsOf((await client.callAllOrFail(configGets(lockSettings), options)).flat());
    if (!isLocked(settings)) await client.callOrFail(['CLIENT', 'UNPAUSE'], options);
  } catch (error) {
    const message = say`${mention(former)} runs ${brandedVersion(info)}, which pauses its writers and its replication for 10 s after a failover. trib could not end that pause.`;
    emit(note(say`${message} ${asFailure(error).text}`));
  }
}
