/**
 * Reads keys from one server for a comparison: the payload of DUMP, and the expiry on that server's clock. DEBUG
 * DIGEST-VALUE is disabled by default since 7.0, and commands like HGETALL do not return all parts of a value.
 */
import { type Command, type Reply, ReplyError, refusal } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import type { Clock } from '../core/clock.ts';
import { objectOfPayload } from '../protocol/rdb/raw-object.ts';
import { isAccessDenied, isUnknownCommand, versionOf } from '../protocol/text/server-replies.ts';
import type { Copy } from './copy-difference.ts';
import { clockOf, type ServerClock } from './server-clock.ts';

/** For the throttle. */
export const commandsOfReading = ['DUMP', 'PEXPIRETIME', 'PTTL'] as const;

export interface Copies {
  /** For each key its state, or the command that the server has refused or redirected. */
  readonly copies: readonly (Copy | Unread)[];
  readonly serverClock: ServerClock;
}

export interface Unread {
  readonly command: string;
  readonly error: ReplyError;
}

/** `asking`: the node imports the slots of the keys. Throws a TribError. */
export async function readCopies(
  client: NodeClient,
  keys: readonly Buffer[],
  asking: boolean,
  clock: Clock,
): Promise<Copies> {
  const ask = (name: string): Promise<Reply[]> => askAbout(client, name, keys, asking);
  const info = await client.info('server');
  const serverClock = await clockOf(client, info, clock);
  const payloads = await ask('DUMP');
  const absolute = versionOf(info).major >= 7 ? await ask('PEXPIRETIME') : undefined;
  const isAbsolute = absolute !== undefined && !absolute.some(isUnavailable);
  const times = isAbsolute ? absolute : await ask('PTTL');
  const startMs = isAbsolute ? 0 : serverClock.nowMs();
  const copies = keys.map((_, index): Copy | Unread => {
    const [payload, time] = [payloads[index], times[index]];
    if (payload instanceof ReplyError) return { command: 'DUMP', error: payload };
    if (time instanceof ReplyError) return { command: isAbsolute ? 'PEXPIRETIME' : 'PTTL', error: time };
    if (!Buffer.isBuffer(payload) || time === -2) return { object: undefined, expireAtMs: -1 };
    return { object: objectOfPayload(payload), expireAtMs: time === -1 ? -1 : startMs + Number(time) };
  });
  return { copies, serverClock };
}

function isUnavailable(reply: Reply): boolean {
  return reply instanceof ReplyError && (isAccessDenied(reply.message) || isUnknownCommand(reply.message));
}

/** Runs a command that takes only a key. Throws a TribError. */
export async function askAbout(
  client: NodeClient,
  name: string,
  keys: readonly Buffer[],
  asking: boolean,
): Promise<Reply[]> {
  const commands = keys.flatMap((key): Command[] => (asking ? [['ASKING'], [name, key]] : [[name, key]]));
  const replies = await client.pipeline(commands, { repeatable: true });
  if (!asking) return replies;
  // Without ASKING the node would redirect, as if it did not have the key.
  const denied = replies.find((reply, index) => index % 2 === 0 && isUnavailable(reply));
  if (denied instanceof ReplyError) throw refusal(client.address, ['ASKING'], denied);
  return replies.filter((_, index) => index % 2 === 1);
}
