/**
 * Reads a string, list, set, sorted set or hash with ordinary commands, if DUMP returns it in an encoding that trib does
 * not know. A value stays as DUMP returned it if these commands would miss a part of it.
 */
import { type Command, type Reply, ReplyError } from '../client/command.ts';
import { encodeFor } from '../protocol/rdb/older-formats.ts';
import { objectOfPayload, type RawObject } from '../protocol/rdb/raw-object.ts';
import type { RdbValue } from '../protocol/rdb/values.ts';
import { isOpcode, REDIS_8_VERSION } from '../protocol/rdb/version.ts';
import { parseDouble } from '../protocol/text/double.ts';
import { isUnknownCommand } from '../protocol/text/server-replies.ts';
import { keysIn } from '../survey/slot-keys.ts';

export interface Unread {
  readonly command: string;
  readonly error: ReplyError;
}

export interface Plain {
  /** Undefined: the key no longer exists. */
  readonly object: RawObject | undefined;
  /** The same value as DUMP returned it. Absent if it has changed meanwhile, or can change by itself. */
  readonly original?: RawObject;
}

interface Dumped {
  readonly key: Buffer;
  readonly object: RawObject;
}

/** Sends one command for each key, and returns the replies in their order. */
type Ask<Key> = (requests: readonly { readonly of: Key; readonly command: Command }[]) => Promise<Reply[]>;

/** Yields commands and gets their replies, so that the keys of a batch share their round trips. */
type ValueReader = Generator<Command, Plain, Reply>;

/** By the reply to TYPE: a command, and its arguments after the key. */
const readCommands = new Map<string, readonly [string, ...string[]]>([
  ['string', ['GET']],
  ['list', ['LRANGE', '0', '-1']],
  ['set', ['SMEMBERS']],
  ['zset', ['ZRANGE', '0', '-1', 'WITHSCORES']],
  ['hash', ['HGETALL']],
]);

/** A payload that begins with an opcode has more than a value, such as the metadata of a module. */
export function mayBePlain(object: RawObject | undefined): object is RawObject {
  return object?.version !== undefined && !isOpcode(object.type);
}

/** Takes at most four round trips. If a key changes meanwhile, its parts may belong to different states. */
export async function readPlain<Key extends Dumped>(
  keys: readonly Key[],
  ask: Ask<Key>,
): Promise<Map<Key, Plain | Unread>> {
  const results = new Map<Key, Plain | Unread>();
  const advance = (of: Key, reading: ValueReader, reply: Reply) => {
    const next = reading.next(reply);
    if (next.done) results.set(of, next.value);
    return next.done ? [] : [{ of, reading, command: next.value }];
  };
  let waiting = keys.flatMap((key) => advance(key, readingOf(key), null));
  while (waiting.length > 0) {
    const replies = await ask(waiting);
    waiting = waiting.flatMap(({ of, reading, command }, index) => {
      const reply = replies[index] ?? null;
      if (lacksExpiries(command, reply)) return advance(of, reading, null);
      if (!(reply instanceof ReplyError)) return advance(of, reading, reply);
      results.set(of, { command: String(command[0]), error: reply });
      return [];
    });
  }
  return results;
}

/** `pairs`: each field before its value. */
export function askFieldExpiries(key: Buffer, pairs: readonly Buffer[]): Command {
  return ['HPEXPIRETIME', key, 'FIELDS', pairs.length / 2, ...pairs.filter((_, index) => index % 2 === 0)];
}

export function askMemberExpiries(key: Buffer, members: readonly Buffer[]): Command {
  return ['SPEXPIRETIME', key, 'MEMBERS', members.length, ...members];
}

/** True if the reply to one of these two commands shows that such elements cannot expire on this server. */
export function lacksExpiries([name]: Command, reply: Reply | undefined): boolean {
  return (
    /^[HS]PEXPIRETIME$/.test(String(name)) && reply instanceof ReplyError && isUnknownCommand(reply.message)
  );
}

export function hasExpiry(times: Reply | undefined): boolean {
  return Array.isArray(times) && times.some((time) => Number(time) >= 0);
}

function* readingOf({ key, object: dumped }: Dumped): ValueReader {
  const type = String(yield ['TYPE', key]);
  if (type === 'none') return { object: undefined };
  const [name, ...args] = readCommands.get(type) ?? [];
  if (name === undefined) return { object: dumped };
  const reply = yield [name, key, ...args];
  const items = Buffer.isBuffer(reply) ? [reply] : keysIn(reply);
  if (items.length === 0) return { object: undefined };
  // No format that trib can write has members that expire.
  if (type === 'set' && hasExpiry(yield askMemberExpiries(key, items))) return { object: dumped };
  const times = type === 'hash' ? yield askFieldExpiries(key, items) : null;
  const value = valueFrom(type, items, Array.isArray(times) ? times.map(Number) : []);
  if (value === undefined) return { object: undefined };
  const object = encodeFor(REDIS_8_VERSION, value, 0);
  const again = hasExpiry(times) ? null : yield ['DUMP', key];
  const isUnchanged = Buffer.isBuffer(again) && objectOfPayload(again)?.body.equals(dumped.body) === true;
  return isUnchanged ? { object, original: dumped } : { object };
}

/** `times`: as from HPEXPIRETIME. Undefined if no field is left. */
function valueFrom(type: string, items: readonly Buffer[], times: readonly number[]): RdbValue | undefined {
  const texts = items.map((item) => item.latin1Slice());
  if (type === 'string') return texts[0];
  if (type === 'list') return { type, size: texts.length, elements: texts };
  if (type === 'set') return { type, size: texts.length, members: texts };
  const pairs = Array.from(
    { length: texts.length / 2 },
    (_, at) => texts.slice(2 * at, 2 * at + 2) as [string, string],
  );
  if (type === 'zset') {
    const entries = pairs.map(([member, score]) => [member, parseDouble(score) ?? Number(score)] as const);
    return { type, size: entries.length, entries };
  }
  const entries = pairs.filter((_, at) => times[at] !== -2);
  const expiries = new Map(
    pairs.map(([field], at) => [field, times[at] ?? -1] as const).filter(([, ms]) => ms >= 0),
  );
  if (entries.length === 0) return undefined;
  return { type: 'hash', size: entries.length, entries, ...(expiries.size > 0 && { expiries }) };
}
