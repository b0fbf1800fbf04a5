/**
 * Reads keys from one server for a comparison: the payload of DUMP, and the expiry on that server's clock. DEBUG
 * DIGEST-VALUE is disabled by default since 7.0, and commands like HGETALL do not return all parts of a value.
 */
import { type Command, isBarred, type Reply, ReplyError, refusal } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import type { Clock } from '../core/clock.ts';
import { objectOfPayload } from '../protocol/rdb/raw-object.ts';
import { isRedirection, versionOf } from '../protocol/text/server-replies.ts';
import type { Copy } from './copy-difference.ts';
import { mayBePlain, readPlain, type Unread } from './plain-values.ts';
import { clockOf, type ServerClock } from './server-clock.ts';

/** For the throttle. */
export const commandsOfReading = ['DUMP', 'PEXPIRETIME', 'PTTL'] as const;

export interface Copies {
  /** For each key its state, or the command that the server has refused or redirected. */
  readonly copies: readonly (Copy | Unread)[];
  readonly serverClock: ServerClock;
}

/** `asking`: the node imports the slots of the keys. Throws a TribError. */
export async function readCopies(
  client: NodeClient,
  keys: readonly Buffer[],
  asking: boolean,
  clock: Clock,
): Promise<Copies> {
  const ask = (questions: readonly Command[]) => askAbout(client, questions, asking);
  const askEach = (name: string) => ask(keys.map((key) => [name, key]));
  const info = await client.info('server');
  const serverClock = await clockOf(client, info, clock);
  const payloads = await askEach('DUMP');
  const absolute = versionOf(info).major >= 7 ? await askEach('PEXPIRETIME') : undefined;
  const isAbsolute = absolute !== undefined && !absolute.some(isBarred);
  const times = isAbsolute ? absolute : await askEach('PTTL');
  const startMs = isAbsolute ? 0 : serverClock.nowMs();
  const copies = keys.map((_, index): Copy | Unread => {
    const [payload, time] = [payloads[index], times[index]];
    if (payload instanceof ReplyError) return { command: 'DUMP', error: payload };
    if (time instanceof ReplyError) return { command: isAbsolute ? 'PEXPIRETIME' : 'PTTL', error: time };
    if (!Buffer.isBuffer(payload) || time === -2) return { object: undefined, expireAtMs: -1 };
    return { object: objectOfPayload(payload), expireAtMs: time === -1 ? -1 : startMs + Number(time) };
  });
  const unknown = copies.flatMap((copy, index) =>
    'object' in copy && mayBePlain(copy.object)
      ? [{ ...copy, object: copy.object, key: keys[index] as Buffer, index }]
      : [],
  );
  const results = await readPlain(unknown, (requests) => ask(requests.map(({ command }) => command)));
  for (const [{ index, expireAtMs }, result] of results) {
    if ('object' in result) copies[index] = { object: result.object, expireAtMs };
    // After any other error, equal bytes can still show that two copies are equal.
    else if (isRedirection(result.error.message)) copies[index] = result;
  }
  return { copies, serverClock };
}

/** `asking`: ASKING precedes each command. Throws a TribError. */
export async function askAbout(
  client: NodeClient,
  questions: readonly Command[],
  asking: boolean,
): Promise<Reply[]> {
  const commands = asking ? questions.flatMap((question): Command[] => [['ASKING'], question]) : questions;
  const replies = await client.pipeline(commands, { repeatable: true });
  if (!asking) return replies;
  // Without ASKING the node would redirect, as if it did not have the key.
  const denied = replies.find((reply, index) => index % 2 === 0 && isBarred(reply));
  if (denied instanceof ReplyError) throw refusal(client.address, ['ASKING'], denied);
  return replies.filter((_, index) => index % 2 === 1);
}
