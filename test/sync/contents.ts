/** Reads all data of a cluster or server with the commands of each type. Shares no code with `trib verify`. */
import { RawConnection, type RawReply } from '../helpers/clients/raw-connection.ts';
import type { Words } from './client.ts';

type Plain = string | number | null | Plain[];
type Ask = (...words: Words) => Promise<Plain[]>;
type Nodes = readonly { readonly port: number }[];

/** A line for each key or function library that differs. */
export async function differences(source: Nodes, target: Nodes): Promise<string[]> {
  const [wanted, found] = [await contentsOf(source), await contentsOf(target)];
  return [...new Set([...wanted.keys(), ...found.keys()])]
    .filter((name) => wanted.get(name) !== found.get(name))
    .map((name) => `${name}: ${wanted.get(name)?.slice(0, 600)} / ${found.get(name)?.slice(0, 600)}`);
}

export async function contentsOf(nodes: Nodes): Promise<Map<string, string>> {
  const contents = new Map<string, string>();
  const libraries = new Set<string>();
  for (const { port } of nodes) {
    using connection = await RawConnection.open(port).catch(() => undefined);
    if (connection === undefined) continue;
    const info = await connection.text('INFO');
    if (info.includes('role:master')) {
      for (const [, db = ''] of info.matchAll(/^db(\d+):/gm)) {
        await connection.text('SELECT', db);
        for (const [key, text] of await keysOn(connection))
          contents.set(`${db} ${key}`, (contents.get(`${db} ${key}`) ?? '') + text);
      }
      const list = await connection.call('FUNCTION', 'LIST', 'WITHCODE');
      const codes = Array.isArray(list)
        ? list.map((library) => fieldsOf(plain(library))['library_code'])
        : [];
      if (!/myself.*connected\r?\n/.test(String(await connection.call('CLUSTER', 'NODES'))))
        libraries.add(codes.sort().join());
    }
  }
  return contents.set('functions', [...libraries].join(' or '));
}

async function keysOn(connection: RawConnection): Promise<[string, string][]> {
  const ask: Ask = async (...words) => plain(await connection.call(...words)) as Plain[];
  const keys = (await connection.call('KEYS', '*')) as Buffer[];
  const entries = keys.map(async (key): Promise<[string, string][]> => {
    const type = String(await ask('TYPE', key));
    const value = JSON.stringify(await valueAt(key, type, ask));
    const text = `${type} ${await expiryOf(key, connection)} ${value}`;
    return value === '[]' ? [] : [[key.toString('latin1'), text]];
  });
  return (await Promise.all(entries)).flat();
}

async function valueAt(key: Buffer, type: string, ask: Ask): Promise<unknown> {
  switch (type) {
    case 'none':
      return [];
    case 'string':
      return ask('GET', key);
    case 'list':
      return ask('LRANGE', key, 0, -1);
    case 'set':
      return (await ask('SMEMBERS', key)).sort();
    case 'zset':
      return (await ask('ZRANGE', key, 0, -1, 'WITHSCORES')).map((word, at) =>
        at % 2 ? Number(word) : word,
      );
    case 'hash': {
      const pairs = Object.entries(fieldsOf(await ask('HGETALL', key))).sort();
      const names = pairs.map(([name]) => Buffer.from(name, 'latin1'));
      const times = await ask('HPEXPIRETIME', key, 'FIELDS', names.length, ...names).catch(() => []);
      return pairs.map((pair, index) => [...pair, times[index] ?? -1]);
    }
    default: {
      const stream = fieldsOf(await ask('XINFO', 'STREAM', key, 'FULL', 'COUNT', 0));
      const groups = (stream['groups'] as Plain[]).map(fieldsOf).map((group) => {
        const consumers = (group['consumers'] as Plain[]).map((consumer) => fieldsOf(consumer)['name']);
        return [group['name'], group['last-delivered-id'], consumers, group['pending']];
      });
      return [stream['last-generated-id'], groups, stream['entries']];
    }
  }
}

async function expiryOf(key: Buffer, connection: RawConnection): Promise<number> {
  const time = await connection.call('PEXPIRETIME', key);
  if (typeof time === 'number') return time;
  const ms = (reply: unknown): number => {
    const [seconds = 0, microseconds = 0] = String(reply).split(',').map(Number);
    return seconds * 1000 + Math.floor(microseconds / 1000);
  };
  for (;;) {
    const [before, ttl, after] = await connection.pipeline([['TIME'], ['PTTL', key], ['TIME']]);
    if (ttl === -1) return ttl;
    if (ms(before) === ms(after)) return ms(before) + Number(ttl);
  }
}

function fieldsOf(reply: Plain): Record<string, Plain> {
  const words = reply as Plain[];
  return Object.fromEntries(words.flatMap((word, at) => (at % 2 ? [] : [[word, words[at + 1]]])));
}

function plain(reply: RawReply): Plain {
  if (reply instanceof Error) throw reply;
  if (Array.isArray(reply)) return reply.map(plain);
  return Buffer.isBuffer(reply) ? reply.toString('latin1') : reply;
}
