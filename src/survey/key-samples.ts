/** Draws samples of keys and queries their sizes, in pipelines that are short enough not to block a server. */
import { type Command, isAbsent, type Reply, ReplyError } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import type { DatabaseKeys } from '../protocol/text/info.ts';
import { completeCounts, countKeysIn, keysIn, listKeys } from './slot-keys.ts';

const commandsAtOnce = 1000;
/** A full server is asked for at most this many names at once, because it evicts keys for a long reply. */
export const namesIfFull = 1000;
/** With the default pause, a larger key gets a MIGRATE of its own. */
const largestEstimatedBytes = 160_000;

/** `keys` stand for `count` keys of a database. If the server denies a command, the sample is empty. */
export interface KeySample {
  readonly database: number;
  readonly keys: readonly Buffer[];
  readonly count: number;
}

/**
 * At most `maxKeys` keys, from each slot in proportion to its number of keys. `known`: counts that need not
 * be asked. `isFull`: the node has no room for long replies. Throws a TribError.
 */
export async function sampleSlots(
  node: NodeClient,
  database: number,
  slots: readonly number[],
  maxKeys: number,
  known: ReadonlyMap<number, number> = new Map(),
  isFull = false,
): Promise<KeySample & { readonly keysBySlot: ReadonlyMap<number, number> }> {
  const client = node.in(database);
  const counts = await completeCounts(slots, known, (others) => inParts(client, others.map(countKeysIn)));
  const count = counts.reduce((sum, keys) => sum + keys, 0);
  const share = Math.min(1, maxKeys / count);
  let due = 0;
  const listings = slots.flatMap((slot, index) => {
    due += (counts[index] ?? 0) * share;
    const taken = Math.floor(due);
    due -= taken;
    return taken === 0 ? [] : { slot, keys: taken };
  });
  const lists = isFull
    ? await listFewAtOnce(client, listings)
    : await inParts(
        client,
        listings.map(({ slot, keys }) => listKeys(slot, keys)),
      );
  const keysBySlot = new Map(slots.map((slot, index) => [slot, counts[index] ?? 0]));
  return { database, keys: lists.flatMap(keysIn), count, keysBySlot };
}

/** Keeps each request to `namesIfFull` names, and so takes no more than these from one slot. */
async function listFewAtOnce(
  client: NodeClient,
  listings: readonly { readonly slot: number; readonly keys: number }[],
): Promise<Reply[]> {
  const requests: Command[][] = [];
  let names = Number.POSITIVE_INFINITY;
  for (const { slot, keys } of listings) {
    if (names + keys > namesIfFull) {
      requests.push([]);
      names = 0;
    }
    names += keys;
    requests.at(-1)?.push(listKeys(slot, Math.min(keys, namesIfFull)));
  }
  const replies: Reply[] = [];
  for (const request of requests) replies.push(...(await inParts(client, request)));
  return replies;
}

/**
 * About `maxKeys` keys in the order of SCAN, which is unrelated to their names and sizes. Throws a TribError. RANDOMKEY
 * is no alternative: many releases loop forever if all keys have expired while writes are paused (redis#13863).
 */
export async function sampleDatabase(
  server: NodeClient,
  { database, keys: count }: DatabaseKeys,
  maxKeys: number,
): Promise<KeySample> {
  const keys: Buffer[] = [];
  let cursor = '0';
  do {
    const [reply] = await inParts(server.in(database), [
      ['SCAN', cursor, 'COUNT', Math.min(maxKeys, commandsAtOnce)],
    ]);
    const [next = '0', found] = Array.isArray(reply) ? reply : [];
    cursor = String(next);
    keys.push(...keysIn(found));
  } while (cursor !== '0' && keys.length < maxKeys);
  return { database, keys, count: cursor === '0' ? keys.length : count };
}

/**
 * `usesScript`: for a master that `crashesAtExpiry`. A script that declares no key is never redirected, so the server
 * propagates the deletion of an expired key at its end. Unless `isExact`, the server estimates a collection from five elements.
 */
export function sizeQuestion(key: Buffer | string, usesScript: boolean, isExact = false): Command {
  if (usesScript)
    return [
      'EVAL_RO',
      `return redis.pcall('MEMORY', 'USAGE', ARGV[1]${isExact ? ", 'SAMPLES', 0" : ''})`,
      0,
      key,
    ];
  return isExact ? ['MEMORY', 'USAGE', key, 'SAMPLES', 0] : ['MEMORY', 'USAGE', key];
}

/** Builds a command that reads one key. `usesScript`: as for `sizeQuestion`. */
export function keyQuestion(command: 'PTTL' | 'DUMP', key: Buffer | string, usesScript: boolean): Command {
  return usesScript ? ['EVAL_RO', `return redis.pcall('${command}', ARGV[1])`, 0, key] : [command, key];
}

/** Reading all elements takes a small part of the time of their MIGRATE. A key above `limitBytes` is never sent, and not read either. */
export function needsExactSize(estimatedBytes: number, limitBytes: number): boolean {
  return estimatedBytes > largestEstimatedBytes && estimatedBytes <= limitBytes;
}

/**
 * Bytes of memory; 0 for a key that does not exist, undefined if the server refuses. `mayImport`: the node may hold
 * the keys in slots that it imports. Throws a TribError.
 */
export async function askSizes(
  client: NodeClient,
  keys: readonly Buffer[],
  mayImport: boolean,
  usesScript = false,
): Promise<(number | undefined)[]> {
  const questions = keys.map((key) => sizeQuestion(key, usesScript));
  let replies = await inParts(client, questions);
  if (mayImport && replies.some((reply) => reply instanceof ReplyError && reply.code === 'MOVED')) {
    const asked = await inParts(
      client,
      questions.flatMap((question) => [['ASKING'], question]),
    );
    replies = asked.filter((_, index) => index % 2 === 1);
  }
  return replies.map(sizeIn);
}

/** Reads the reply to `sizeQuestion`: 0 for a key that is not there, undefined if the server refuses. */
export function sizeIn(reply: Reply | undefined): number | undefined {
  return isAbsent(reply) ? 0 : reply instanceof ReplyError ? undefined : Number(reply);
}

async function inParts(client: NodeClient, commands: readonly Command[]): Promise<Reply[]> {
  const replies: Reply[] = [];
  for (let at = 0; at < commands.length; at += commandsAtOnce)
    replies.push(...(await client.pipeline(commands.slice(at, at + commandsAtOnce), { repeatable: true })));
  return replies;
}
