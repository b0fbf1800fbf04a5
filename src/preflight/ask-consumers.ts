/** Finds out whether clients of a server block in XREADGROUP, also if they are between two calls. Only reads. */

import type { NodeClient } from '../client/node-client.ts';
import { systemClock } from '../core/clock.ts';
import { poll } from '../core/poll.ts';
import { parseClients } from '../protocol/text/client-list.ts';
import { commandStats, type InfoFields, infoNumber, parseInfo } from '../protocol/text/info.ts';

/** How long trib waits for the next call of a consumer that uses its connection for other commands too. */
const watchMs = 1000;

/** A client that has been silent for longer is not working on an entry. */
const longestJobSeconds = 600;

/**
 * True if clients block in XREADGROUP, also if they are between two calls. `info` includes the statistics of commands.
 * Servers do not report whether a call had BLOCK, so a consumer that is at work counts too. Throws a TribError.
 */
export async function hasConsumers(client: NodeClient, info: InfoFields): Promise<boolean> {
  if (isBlocked(info)) return true;
  if (callsIn(info) === 0) return false;
  const [list] = await client.pipeline([['CLIENT', 'LIST']], { repeatable: true });
  const isAtWork = parseClients(String(list)).some(
    ({ command, idleSeconds }) => ['xreadgroup', 'xack'].includes(command) && idleSeconds < longestJobSeconds,
  );
  const hasCalled = async (): Promise<boolean> => {
    const [text] = await client.pipeline([['INFO', 'clients', 'commandstats']], { repeatable: true });
    const now = parseInfo(String(text));
    return isBlocked(now) || callsIn(now) > callsIn(info);
  };
  return isAtWork || poll(hasCalled, { clock: systemClock, timeoutMs: watchMs });
}

/** Of the commands of Redis, only XREADGROUP is unblocked by the deletion of its key. */
function isBlocked(info: InfoFields): boolean {
  return (infoNumber(info, 'total_blocking_keys_on_nokey') ?? 0) > 0;
}

function callsIn(info: InfoFields): number {
  return commandStats(info).get('xreadgroup')?.calls ?? 0;
}
