/** Reads the keys of a cluster with ordinary commands, to compare servers that use different formats. */
import { RawConnection, type RawReply } from '../clients/raw-connection.ts';

export interface ReadableKey {
  /** The type, and the replies of all commands that show the value. */
  readonly value: string;
  /** Unix ms, rounded to seconds; -1 without an expiry. */
  readonly expireAtMs: number;
}

type Words = (string | Buffer | number)[];

const readers: Readonly<
  Record<string, { readonly commands: (key: Buffer) => Words[]; readonly itemOf?: number }>
> = {
  string: { commands: (key) => [['GET', key]] },
  list: { commands: (key) => [['LRANGE', key, 0, -1]] },
  set: { commands: (key) => [['SMEMBERS', key]], itemOf: 1 },
  hash: { commands: (key) => [['HGETALL', key]], itemOf: 2 },
  zset: { commands: (key) => [['ZRANGE', key, 0, -1, 'WITHSCORES']] },
  stream: {
    commands: (key) => [
      ['XRANGE', key, '-', '+'],
      ['XLEN', key],
      ['XPENDING', key, 'readers'],
      ['XADD', key, '1-1', 'too', 'old'],
    ],
  },
  array: {
    commands: (key) => [
      ['ARGETRANGE', key, 0, 100],
      ['ARNEXT', key],
    ],
  },
  vectorset: {
    commands: (key) => [
      ['VCARD', key],
      ['VEMB', key, 'a'],
    ],
  },
};

/** Returns the keys (latin1) of a database from all these ports. */
export async function readData(ports: readonly number[], database = 0): Promise<Map<string, ReadableKey>> {
  const data = new Map<string, ReadableKey>();
  for (const port of ports) {
    using connection = await RawConnection.open(port);
    if (database !== 0) await connection.text('SELECT', database);
    const keys = (await connection.call('KEYS', '*')) as Buffer[];
    for (const key of keys) data.set(key.toString('latin1'), await readKey(connection, key));
  }
  return data;
}

async function readKey(connection: RawConnection, key: Buffer): Promise<ReadableKey> {
  const [type, ttlMs] = await connection.pipeline([
    ['TYPE', key],
    ['PTTL', key],
  ]);
  const reader = readers[String(type)];
  if (reader === undefined) throw new Error(`no reader for the type ${String(type)}`);
  const replies = await connection.pipeline(reader.commands(key));
  const texts = replies.map((reply) => JSON.stringify(inOrder(reply, reader.itemOf ?? 0)));
  const fieldTimes = String(type) === 'hash' ? await fieldTimesOf(connection, key) : [];
  const expireAtMs = Number(ttlMs) === -1 ? -1 : Math.round((Date.now() + Number(ttlMs)) / 1000) * 1000;
  return { value: [String(type), ...texts, ...fieldTimes].join('\n'), expireAtMs };
}

/** Returns the expiry of each hash field, if the server supports it. */
async function fieldTimesOf(connection: RawConnection, key: Buffer): Promise<string[]> {
  const fields = ((await connection.call('HKEYS', key)) as Buffer[]).sort(Buffer.compare);
  const times = await connection.call('HPEXPIRETIME', key, 'FIELDS', fields.length, ...fields);
  if (!Array.isArray(times)) return [];
  return times.flatMap((time, index) =>
    Number(time) > 0 ? [`${String(fields[index])} expires at ${time}`] : [],
  );
}

/** Sorts unordered replies in groups of `itemOf` elements. 0: the order is significant. */
function inOrder(reply: RawReply, itemOf: number): PlainReply {
  const plain = plainOf(reply);
  if (itemOf === 0 || !Array.isArray(plain)) return plain;
  const items: PlainReply[] = [];
  for (let at = 0; at < plain.length; at += itemOf) items.push(plain.slice(at, at + itemOf));
  return items.sort((a, b) => (String(a) < String(b) ? -1 : 1));
}

export type PlainReply = string | number | null | PlainReply[];

/** Converts bytes to latin1 text, and errors to their code, because their texts differ between servers. */
export function plainOf(reply: RawReply): PlainReply {
  if (Array.isArray(reply)) return reply.map(plainOf);
  if (reply instanceof Error) return reply.message.split(' ', 1).join();
  return Buffer.isBuffer(reply) ? reply.toString('latin1') : reply;
}
