/** Copies a list, set, sorted set or hash element by element, if it is too large for one DUMP or one RESTORE. */

import { type Command, NotNow, type Reply } from '../client/command.ts';
import { TribError } from '../core/errors.ts';
import { timeAsText } from '../core/int64.ts';
import { isWrongType } from '../protocol/text/server-replies.ts';
import { keysIn } from '../survey/slot-keys.ts';
import type { Answer, DataSet } from '../transfer/live/data-set.ts';
import { accepted, askWithExpiry, type SizedKey } from '../transfer/live/read-keys.ts';
import { nameOfKey } from '../transfer/live/scope.ts';
import { askFieldExpiries, askMemberExpiries, hasExpiry, lacksExpiries } from '../transfer/plain-values.ts';
import type { Copy } from './replay.ts';

const partBytes = 250_000;
const maxPartElements = 2000;

interface Collection {
  readonly count: string;
  readonly read: string;
  readonly write: string;
  readonly tolerates: NonNullable<Copy['tolerates']>;
}

const collections: Readonly<Record<string, Collection>> = {
  // Only the elements that the list had at the start are read.
  list: { count: 'LLEN', read: 'LRANGE', write: 'RPUSH', tolerates: ([name]) => name === 'rpush' },
  set: {
    count: 'SCARD',
    read: 'SSCAN',
    write: 'SADD',
    tolerates: ([name]) => name === 'sadd' || name === 'srem',
  },
  hash: {
    count: 'HLEN',
    read: 'HSCAN',
    write: 'HSET',
    tolerates: ([name = '']) => /^h(m?set|del)$/.test(name),
  },
  zset: {
    ...{ count: 'ZCARD', read: 'ZSCAN', write: 'ZADD' },
    tolerates: ([name, , score]) => name === 'zrem' || (name === 'zadd' && !Number.isNaN(Number(score))),
  },
};

/** `write` executes commands on the target. Returns undefined for other types. Throws a TribError. */
export async function copyInParts(
  source: DataSet,
  name: SizedKey,
  write: (commands: readonly Command[]) => Promise<void>,
): Promise<Copy | undefined> {
  const [typed] = await askWithExpiry(source, [name], 'TYPE');
  const collection = collections[String(typed?.reply)];
  if (collection === undefined) return undefined;
  const [start] = await askWithExpiry(source, [name], collection.count).catch(asReplaced(name));
  if (start === undefined) return undefined;
  const { expireAtMs, moment } = start;
  const key = Buffer.from(name.key, 'latin1');
  let { to } = moment;
  let lackedCommand: unknown;
  const ask = async (command: Command): Promise<Reply | undefined> => {
    if (command[0] === lackedCommand) return undefined;
    const [answer] = (await source.ask([name], () => [command])) as [Answer];
    to = answer.moment.to;
    if (to.id !== moment.from.id) throw new NotNow(`The key ${nameOfKey(name)} has moved.`);
    if (!lacksExpiries(command, answer.replies[0])) return accepted(answer, String(command[0]))[0];
    lackedCommand = command[0];
    return undefined;
  };
  const length = Number(start.reply);
  const each = Math.max(1, Math.min(maxPartElements, Math.floor((length * partBytes) / (name.bytes || 1))));
  let hasExpiringFields = false;
  const copy = async (): Promise<void> => {
    await write([['UNLINK', key]]);
    for await (const part of partsOf(collection, key, length, each, ask)) {
      if (part.length === 0) continue;
      if (collection.write === 'SADD' && hasExpiry(await ask(askMemberExpiries(key, part))))
        throw new TribError('unsafe', 'The set is too large to be copied whole, and its members expire');
      // ZSCAN returns each member before its score.
      const args = collection.write === 'ZADD' ? part.toReversed() : part;
      const expiries = collection.write === 'HSET' ? await fieldExpiries(key, part, ask) : [];
      hasExpiringFields ||= expiries.length > 0;
      await write([[collection.write, key, ...args], ...expiries]);
    }
    if (expireAtMs >= 0) await write([['PEXPIREAT', key, timeAsText(expireAtMs)]]);
  };
  await copy().catch(asReplaced(name));
  // A key that is emptied and filled again meanwhile loses its expiry on the source only.
  const isExact = expireAtMs === -1 && moment.from.offset === moment.to.offset;
  return {
    moment: { ...moment, to },
    expireAtMs,
    hasExpiringFields,
    ...(isExact && { tolerates: collection.tolerates }),
  };
}

type Ask = (command: Command) => Promise<Reply | undefined>;

async function* partsOf({ read }: Collection, key: Buffer, length: number, each: number, ask: Ask) {
  if (read === 'LRANGE') {
    for (let at = 0; at < length; at += each)
      yield keysIn(await ask([read, key, at, Math.min(length, at + each) - 1]));
    return;
  }
  let cursor = '0';
  do {
    const [next, part] = (await ask([read, key, cursor, 'COUNT', each])) as Reply[];
    cursor = String(next);
    yield keysIn(part);
  } while (cursor !== '0');
}

async function fieldExpiries(key: Buffer, pairs: readonly Buffer[], ask: Ask): Promise<Command[]> {
  const fields = pairs.filter((_, index) => index % 2 === 0);
  const times = await ask(askFieldExpiries(key, pairs));
  return fields.flatMap((field, index): Command[] => {
    const time = Array.isArray(times) ? Number(times[index]) : -1;
    if (time === -1) return [];
    return [time < 0 ? ['HDEL', key, field] : ['HPEXPIREAT', key, timeAsText(time), 'FIELDS', 1, field]];
  });
}

/** A client may replace the key by one of another type at any time. */
function asReplaced(name: SizedKey): (error: unknown) => never {
  return (error) => {
    const isReplaced = error instanceof Error && isWrongType(error.message);
    throw isReplaced ? new NotNow(`The key ${nameOfKey(name)} was replaced.`) : error;
  };
}
