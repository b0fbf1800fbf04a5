/**
 * Encodes the commands that write keys. Writes them straight into one buffer: an array and a payload for each key
 * would take longer than the server needs to execute them. Pure.
 */

import type { EncodedCommands } from '../../client/command.ts';
import { LONGEST_SAFE_TTL_MS, timeAsText } from '../../core/int64.ts';
import { objectFor } from '../../protocol/rdb/older-formats.ts';
import { payloadBytes, writePayload } from '../../protocol/rdb/raw-object.ts';
import { ARRAY, BULK, endLine, writeBulk, writeHeader } from '../../protocol/resp/write-request.ts';
import { takesRestoreOptions } from '../../protocol/text/server-replies.ts';
import type { Copy } from '../copy-difference.ts';

export interface KeyName {
  readonly db: number;
  /** Latin1, one character per byte. */
  readonly key: string;
}

/** The state that a key is to have. */
export interface Entry extends KeyName, Copy {
  readonly idleSeconds?: number;
  readonly frequency?: number;
}

export interface Encoding {
  /** The newest that every master accepts. */
  readonly payloadVersion: number;
  /** Overwrite keys that exist. */
  readonly replace: boolean;
  /** Unix ms on the servers' clock. Before Redis 5.0, RESTORE takes only the remaining time to live. */
  readonly nowMs: () => number;
}

/** The purpose of the connections that write keys. A sync tells its own writes by their connection. */
export const writingLane = 'restore';

export function absent({ db, key }: KeyName): Entry {
  return { db, key, object: undefined, expireAtMs: -1 };
}

/** The entry in a format of `payloadVersion`, without what has expired. Throws like `objectFor`. */
export function entryFor(payloadVersion: number, entry: Entry, nowMs: number): Entry {
  if (entry.object === undefined) return entry;
  if (entry.expireAtMs !== -1 && entry.expireAtMs <= nowMs) return absent(entry);
  const object = objectFor(payloadVersion, entry.object, nowMs);
  return object === entry.object ? entry : { ...entry, object };
}

/** Groups keys by their node and their database. Nodes are compared by identity. */
export function groupByPlace<Name extends KeyName, Node>(
  names: readonly Name[],
  nodeOf: (name: Name) => Node,
): [Node, Name[]][] {
  const groups = new Map<Node, Name[][]>();
  for (const name of names) {
    const node = nodeOf(name);
    const byDatabase = groups.get(node) ?? [];
    if (byDatabase.length === 0) groups.set(node, byDatabase);
    byDatabase[name.db] ??= [];
    byDatabase[name.db]?.push(name);
  }
  return [...groups].flatMap(([node, byDatabase]) =>
    byDatabase.flatMap((group): [Node, Name[]][] => [[node, group]]),
  );
}

export function bytesOf({ object }: Entry): number {
  return object === undefined ? 0 : payloadBytes(object);
}

export function commandOf({ object }: Entry): string {
  return object === undefined ? 'UNLINK' : 'RESTORE';
}

/** Enough for all words of ASKING and RESTORE but key and payload. */
const framingBytes = 200;
const noWords: readonly string[] = [];

/** `asking`: ASKING precedes each command. */
export function encodeEntries(
  entries: readonly Entry[],
  { payloadVersion, replace, nowMs }: Encoding,
  asking: boolean,
): EncodedCommands {
  const takesOptions = takesRestoreOptions(payloadVersion);
  const into = Buffer.allocUnsafe(
    entries.reduce((sum, entry) => sum + framingBytes + entry.key.length + bytesOf(entry), 0),
  );
  let at = 0;
  for (const entry of entries) {
    const { key, object, expireAtMs } = entry;
    if (asking) at = writeBulk(into, writeHeader(into, at, ARRAY, 1), 'ASKING');
    const options = takesOptions ? optionsOf(entry) : noWords;
    at = writeHeader(into, at, ARRAY, object === undefined ? 2 : (replace ? 5 : 4) + options.length);
    at = writeBulk(into, writeBulk(into, at, commandOf(entry)), key);
    if (object === undefined) continue;
    const ttl = ttlOf(expireAtMs, takesOptions, nowMs);
    at = writeHeader(into, writeBulk(into, at, ttl), BULK, payloadBytes(object));
    at = endLine(into, writePayload(object, into, at));
    for (const word of options) at = writeBulk(into, at, word);
    if (replace) at = writeBulk(into, at, 'REPLACE');
  }
  return { name: 'RESTORE', length: entries.length * (asking ? 2 : 1), bytes: into.subarray(0, at) };
}

function ttlOf(expireAtMs: number, isAbsolute: boolean, nowMs: () => number): string {
  if (expireAtMs === -1) return '0';
  // The server adds its clock to a remaining time, which must not overflow.
  return timeAsText(
    isAbsolute ? expireAtMs : Math.max(1, Math.min(expireAtMs, LONGEST_SAFE_TTL_MS) - nowMs()),
  );
}

/** Arguments of RESTORE for the expiry and the usage of a key. */
function optionsOf({ expireAtMs, idleSeconds = -1, frequency = -1 }: Entry): readonly string[] {
  const usage =
    frequency >= 0 ? ['FREQ', `${frequency}`] : idleSeconds >= 0 ? ['IDLETIME', `${idleSeconds}`] : noWords;
  return expireAtMs === -1 ? usage : ['ABSTTL', ...usage];
}
