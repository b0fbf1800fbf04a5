/** Reads the present state of keys from their masters. Each function throws a TribError. */
import { type Command, NotNow, type Reply, ReplyError, refusal } from '../../client/command.ts';
import { objectOfPayload } from '../../protocol/rdb/raw-object.ts';
import { versionOf } from '../../protocol/text/server-replies.ts';
import { mayBePlain, type Plain, readPlain } from '../plain-values.ts';
import { millisecondsOf } from '../server-clock.ts';
import { absent, type Entry, type KeyName } from '../write/entries.ts';
import type { Answer, DataSet, Moment } from './data-set.ts';
import { nameOfKey } from './scope.ts';

export interface SizedKey extends KeyName {
  /** In memory; undefined if the server denies MEMORY USAGE. */
  readonly bytes: number | undefined;
}

export interface ReadKey extends Entry, Plain {
  readonly moment: Moment;
}

/** DUMP of a larger collection would block its master for too long, and take too much memory here. */
export const maxDumpBytes = 32_000_000;
/** Limits the values in memory, here and in the output buffer of the server. */
const maxReadBytes = 4_000_000;
const assumedBytes = 40_000;

export async function sizesOf(data: DataSet, names: readonly KeyName[]): Promise<SizedKey[]> {
  const answers = await data.askEach(names, ['MEMORY', 'USAGE']);
  return names.map(({ db, key }, index) => {
    const size = answers[index]?.replies[0] ?? 0;
    return { db, key, bytes: typeof size === 'number' ? size : undefined };
  });
}

/** Splits keys into groups that can be read at once. */
export function keyGroupsOf<Key extends SizedKey>(keys: readonly Key[], maxKeys = keys.length): Key[][] {
  const keyGroups: Key[][] = [];
  let bytes = 0;
  for (const key of keys) {
    const last = keyGroups.at(-1);
    const size = key.bytes ?? assumedBytes;
    const fits = last !== undefined && last.length < maxKeys && bytes + size <= maxReadBytes;
    bytes = fits ? bytes + size : size;
    if (fits) last.push(key);
    else keyGroups.push([key]);
  }
  return keyGroups;
}

/** Those of the keys that do not exist. */
export async function absentFrom(data: DataSet, names: readonly KeyName[]): Promise<KeyName[]> {
  const answers = await data.askEach(names, ['EXISTS']);
  return names.filter((_, index) => accepted(answers[index] as Answer, 'EXISTS')[0] !== 1);
}

/** Values with their expiries. If a key changes meanwhile, the two may belong to different states. */
export async function readKeys(data: DataSet, names: readonly KeyName[]): Promise<ReadKey[]> {
  const answers = await askWithExpiry(data, names, 'DUMP');
  const keys = names.map((name, index): ReadKey => {
    const { reply, expireAtMs, moment } = answers[index] as Expiring;
    if (!Buffer.isBuffer(reply) || expireAtMs === -2) return { ...absent(name), moment };
    return { db: name.db, key: name.key, object: objectOfPayload(reply), expireAtMs, moment };
  });
  return keys.some(({ object }) => mayBePlain(object)) ? inKnownEncodings(data, keys) : keys;
}

/** The moment of a key that is read again lasts until its last command, so that no write is replayed twice. */
async function inKnownEncodings(data: DataSet, keys: readonly ReadKey[]): Promise<ReadKey[]> {
  const unknown = keys.flatMap((read, index) => {
    const { key, object, moment } = read;
    return mayBePlain(object)
      ? [{ key: Buffer.from(key, 'latin1'), object, read, index, to: moment.to }]
      : [];
  });
  const results = await readPlain(unknown, async (requests) => {
    const names = requests.map(({ of: { read }, command }) => ({ db: read.db, key: read.key, command }));
    const answers = await data.ask(names, (_, { command }) => [command]);
    return requests.map(({ of }, index) => {
      const { moment, replies } = answers[index] as Answer;
      if (moment.to.id !== of.to.id) throw new NotNow(`The key ${nameOfKey(of.read)} has moved.`);
      of.to = moment.to;
      return replies[0] ?? null;
    });
  });
  const all = [...keys];
  for (const [{ read, index, to }, result] of results) {
    if ('error' in result) {
      if (result.error.code === 'WRONGTYPE') throw new NotNow(`The key ${nameOfKey(read)} was replaced.`);
      throw refusal(read.moment.address, [result.command], result.error);
    }
    all[index] = { ...(result.object ? read : absent(read)), ...result, moment: { ...read.moment, to } };
  }
  return all;
}

interface Expiring {
  readonly reply: Reply | undefined;
  /** As from PEXPIRETIME. */
  expireAtMs: number;
  readonly moment: Moment;
}

const maxClockReads = 10;

/** Runs a command that takes only a key, and reads the absolute expiry of that key. */
export async function askWithExpiry(
  data: DataSet,
  names: readonly KeyName[],
  command: string,
): Promise<Expiring[]> {
  const isAbsolute = data.shards.every(({ info }) => versionOf(info).major >= 7);
  const expiry = isAbsolute ? 'PEXPIRETIME' : 'PTTL';
  const answers = await data.askEach(names, [command], [expiry]);
  const found = answers.map((answer): Expiring => {
    const [reply, time = -2] = accepted(answer, command, expiry);
    return { reply, expireAtMs: Number(time), moment: answer.moment };
  });
  if (isAbsolute) return found;
  // Before Redis 7.0: PTTL gives the exact time if the clock shows the same millisecond before and after it.
  const timed = (key: Buffer): Command[] => [['TIME'], ['PTTL', key], ['TIME']];
  let left = names
    .map(({ db, key }, index) => ({ db, key, state: found[index] as Expiring }))
    .filter(({ state }) => state.expireAtMs >= 0);
  for (let reads = 0; left.length > 0 && reads < maxClockReads; reads++) {
    const times = await data.ask(left, timed);
    left = left.filter(({ state }, index) => {
      const [before, ttl, after] = accepted(times[index] as Answer, 'TIME', 'PTTL');
      state.expireAtMs = Number(ttl) + (Number(ttl) < 0 ? 0 : millisecondsOf(before));
      return millisecondsOf(before) !== millisecondsOf(after);
    });
  }
  return found;
}

/** The replies to the named commands, unless one is an error. */
export function accepted({ replies, moment }: Answer, ...commands: readonly string[]): readonly Reply[] {
  const index = replies.findIndex((reply) => reply instanceof ReplyError);
  if (index < 0) return replies;
  throw refusal(moment.address, [commands[index] ?? commands[0] ?? ''], replies[index] as ReplyError);
}
