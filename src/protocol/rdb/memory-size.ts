/**
 * Estimates the memory that a key of an RDB file takes in a server, from the lengths of its parts.
 * The numbers were measured on the servers.
 */

import { ByteReader } from '../../core/bytes.ts';
import type { InfoFields } from '../text/info.ts';
import { serverHas, versionOf } from '../text/server-replies.ts';
import { readLength } from './lengths.ts';
import type { RawObject } from './raw-object.ts';
import type { RdbKey } from './scanner.ts';
import { readBytes, skipString } from './strings.ts';

/** Bytes for each key, for its expiry time, and for each element of a hash table. */
interface Overhead {
  readonly key: number;
  readonly expiry: number;
  readonly element: number;
  /** The bundled node keeps each entry of a listpack as an object of its own. */
  readonly unpacks?: true;
}

const overheads = new WeakMap<InfoFields, Overhead>();

function overheadOf(server: InfoFields): Overhead {
  if (serverHas(server, 'stores-javascript-objects'))
    return { key: 116, expiry: 48, element: 90, unpacks: true };
  const { brand, major, minor } = versionOf(server);
  // Valkey 8.1 and Redis 8.2 store the name of a key inside its object.
  if (major > 8 || (major === 8 && minor >= (brand === 'valkey' ? 1 : 2)))
    return { key: 32, expiry: 24, element: 16 };
  return { key: major < 7 || (major === 7 && minor === 0) ? 90 : 72, expiry: 36, element: 34 };
}

/** `server`: INFO of the server that is to hold the key. The value must be well-formed. */
export function estimateKeyBytes({ key, object, expireAtMs }: RdbKey, server: InfoFields): number {
  const overhead = overheads.get(server) ?? overheadOf(server);
  overheads.set(server, overhead);
  return (
    overhead.key +
    (expireAtMs === -1 ? 0 : overhead.expiry) +
    allocated(key.length) +
    valueBytes(object, overhead)
  );
}

const [SET, HASH, SORTED_SET, ZIPLIST_NODES, QUICKLIST] = [2, 4, 5, 14, 18];
/** Strings, and small collections that are one ziplist, listpack or intset. */
const singleStrings = new Set([0, 9, 10, 11, 12, 13, 16, 17, 20]);
const streams = new Set([15, 19, 21, 26, 27]);
const PACKED_NODE = 2;
const listpackCountAt = 4;
/** In the bundled node, by type: hash, sorted set, list, set. */
const unpackedEntryBytes: Readonly<Record<number, number>> = { 16: 40, 17: 56, 18: 26, 20: 98 };
const unpackedBytes = 280;
const skipListNodeBytes = 54;
const listNodeBytes = 48;
const streamBytes = 200;
/** For types that are not examined. */
const expansion = 3;

function valueBytes({ type, body }: RawObject, { element, unpacks }: Overhead): number {
  const reader = new ByteReader(body);
  const string = (): number => allocated(skipString(reader));
  const sumOf = (bytesOfItem: () => number): number => {
    let bytes = 0;
    for (let left = readLength(reader); left > 0; left--) bytes += bytesOfItem();
    return bytes;
  };
  const entryBytes = unpacks && unpackedEntryBytes[type];
  const packed = (): number => {
    if (entryBytes === undefined) return string();
    const listpack = readBytes(reader);
    return unpackedBytes + listpack.length + entryBytes * listpack.readUInt16LE(listpackCountAt);
  };
  if (singleStrings.has(type)) return packed();
  if (streams.has(type)) return streamBytes + sumOf(() => string() + string());
  switch (type) {
    case SET:
      return sumOf(() => element + string());
    case HASH:
      return sumOf(() => element + string() + string());
    case SORTED_SET:
      return sumOf(() => {
        const member = string();
        reader.take(Float64Array.BYTES_PER_ELEMENT);
        return element + skipListNodeBytes + member;
      });
    case ZIPLIST_NODES:
    case QUICKLIST:
      return sumOf(() => {
        const isPacked = type === QUICKLIST && readLength(reader) === PACKED_NODE;
        return listNodeBytes + (isPacked ? packed() : string());
      });
    default:
      return body.length * expansion;
  }
}

/** Size of a string with its header, rounded up to a size class of jemalloc: there are four for each power of two. */
function allocated(length: number): number {
  const bytes = length + (length < 32 ? 2 : 4);
  const step = Math.max(8, 2 ** (29 - Math.clz32(bytes)));
  return Math.ceil(bytes / step) * step;
}
