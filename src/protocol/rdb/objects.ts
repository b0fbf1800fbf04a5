/**
 * Lists the RDB type numbers with their names and decoders, and encodes values. Types without a decoder are listed so
 * that the error can name them. Source: Redis rdb.h, Valkey rdb.h.
 */
import { type ByteReader, BytesError, type ByteWriter } from '../../core/bytes.ts';
import {
  readExpiringHash,
  readExpiringListpackHash,
  readValkeyHash,
  writeExpiringHash,
  writeValkeyHash,
} from './expiring-hashes.ts';
import {
  readListpackHash,
  readPlainHash,
  readZiplistHash,
  readZipmapHash,
  writeListpackHash,
  writePlainHash,
} from './hashes.ts';
import { readPlainList, readQuicklist, readZiplistList, readZiplistNodes, writeQuicklist } from './lists.ts';
import { readModuleName } from './modules.ts';
import { readIntset, readListpackSet, readPlainSet, writeIntset, writePlainSet } from './sets.ts';
import {
  readBinarySortedSet,
  readDecimalSortedSet,
  readListpackSortedSet,
  readZiplistSortedSet,
  writeBinarySortedSet,
  writeListpackSortedSet,
} from './sorted-sets.ts';
import { readStream } from './stream-reader.ts';
import { writeStream } from './stream-writer.ts';
import { readString, writeString } from './strings.ts';
import type { RdbCollection, RdbValue } from './values.ts';
import { readVectorSet, VECTOR_SET, writeVectorSet } from './vector-sets.ts';
import { byteOfType, type ExpiringHashFormat, VALKEY_TYPES } from './version.ts';

/** The encodings of Redis 7.0, and that of module values. */
export type RdbEncoding = 'quicklist' | 'intset' | 'listpack' | 'hashtable' | 'skiplist' | 'stream' | 'raw';

/** A value to encode: a string as text or bytes, or a collection with its encoding. It is only read during the call. */
export type RdbSource = string | Uint8Array | (RdbCollection & { readonly encoding: RdbEncoding });

export interface RdbTypeRow {
  /** The name shown to the operator: "hash (listpack)". */
  readonly name: string;
  /**
   * Reads the value after the type byte. Throws BytesError. Absent if the type is not supported, and for module values:
   * see `decoderOf`.
   */
  readonly decode?: (reader: ByteReader) => RdbValue;
}

export const STRING = 0;
export const PLAIN_SET = 2;
export const PLAIN_HASH = 4;
export const BINARY_SORTED_SET = 5;
export const MODULE_VALUE = 7;
const INTSET = 11;
const LISTPACK_HASH = 16;
const LISTPACK_SORTED_SET = 17;
const QUICKLIST = 18;
const STREAM = 19;
export const ARRAY = 28;
export const EXPIRING_HASH = { redis: 24, valkey: VALKEY_TYPES + 22 } as const;

/** Redis has four such types: two of release candidates, the final one, and its listpack. */
export function isExpiringHash(type: number): boolean {
  return (type >= 22 && type <= 25) || type === EXPIRING_HASH.valkey;
}

const expiringHash = 'hash with field expiry';
const expiringListpackHash = `${expiringHash} (listpack)`;

/** Indexed by type number. */
export const rdbTypes: ReadonlyMap<number, RdbTypeRow> = new Map<number, RdbTypeRow>([
  [STRING, { name: 'string', decode: readString }],
  [1, { name: 'list', decode: readPlainList }],
  [PLAIN_SET, { name: 'set', decode: readPlainSet }],
  [3, { name: 'sorted set', decode: readDecimalSortedSet }],
  [PLAIN_HASH, { name: 'hash', decode: readPlainHash }],
  [BINARY_SORTED_SET, { name: 'sorted set', decode: readBinarySortedSet }],
  [6, { name: 'module value' }],
  [MODULE_VALUE, { name: 'module value' }],
  [9, { name: 'hash (zipmap)', decode: readZipmapHash }],
  [10, { name: 'list (ziplist)', decode: readZiplistList }],
  [INTSET, { name: 'set (intset)', decode: readIntset }],
  [12, { name: 'sorted set (ziplist)', decode: readZiplistSortedSet }],
  [13, { name: 'hash (ziplist)', decode: readZiplistHash }],
  [14, { name: 'list (quicklist)', decode: readZiplistNodes }],
  [15, { name: 'stream', decode: (reader) => readStream(reader, 1) }],
  [LISTPACK_HASH, { name: 'hash (listpack)', decode: readListpackHash }],
  [LISTPACK_SORTED_SET, { name: 'sorted set (listpack)', decode: readListpackSortedSet }],
  [QUICKLIST, { name: 'list (quicklist)', decode: readQuicklist }],
  [STREAM, { name: 'stream', decode: (reader) => readStream(reader, 2) }],
  [20, { name: 'set (listpack)', decode: readListpackSet }],
  [21, { name: 'stream', decode: (reader) => readStream(reader, 3) }],
  [22, { name: expiringHash, decode: (reader) => readExpiringHash(reader, false) }],
  [23, { name: expiringListpackHash, decode: (reader) => readExpiringListpackHash(reader, false) }],
  [EXPIRING_HASH.redis, { name: expiringHash, decode: (reader) => readExpiringHash(reader, true) }],
  [25, { name: expiringListpackHash, decode: (reader) => readExpiringListpackHash(reader, true) }],
  [26, { name: 'stream', decode: (reader) => readStream(reader, 4) }],
  [27, { name: 'stream', decode: (reader) => readStream(reader, 5) }],
  [ARRAY, { name: 'Redis 8.8 array' }],
  [EXPIRING_HASH.valkey, { name: expiringHash, decode: readValkeyHash }],
]);

/**
 * Names a value for the operator: "hash (listpack)", "value of the module type vectorset". The reader is at the
 * value.
 */
export function nameOfValue(type: number, reader: ByteReader): string {
  if (type === MODULE_VALUE) return `value of the module type ${readModuleName(reader)}`;
  return rdbTypes.get(type)?.name ?? `value of the unknown type ${byteOfType(type)}`;
}

/**
 * Returns the function that reads the value after its type number, or undefined if the type is not supported. The
 * reader is at the value.
 */
export function decoderOf(type: number, reader: ByteReader): RdbTypeRow['decode'] {
  if (type !== MODULE_VALUE) return rdbTypes.get(type)?.decode;
  const start = reader.offset;
  const name = readModuleName(reader);
  reader.offset = start;
  return name === VECTOR_SET ? readModuleValue : undefined;
}

function readModuleValue(reader: ByteReader): RdbValue {
  readModuleName(reader);
  return readVectorSet(reader);
}

/** Reads the value after its type number. Throws BytesError, also for a type without a decoder. */
export function readObject(reader: ByteReader, type: number): RdbValue {
  const row = rdbTypes.get(type);
  if (row === undefined) throw new BytesError(`unknown type ${byteOfType(type)}`);
  const decode = decoderOf(type, reader);
  if (decode === undefined) throw new BytesError(`values of the type ${row.name} are not supported`);
  return decode(reader);
}

/** Returns the type number that `writeObject` uses. */
export function typeOf(value: RdbSource, format: ExpiringHashFormat = 'valkey'): number {
  if (typeof value === 'string' || value instanceof Uint8Array) return STRING;
  switch (value.type) {
    case 'list':
      return QUICKLIST;
    case 'set':
      return value.encoding === 'intset' ? INTSET : PLAIN_SET;
    case 'hash':
      if (value.expiries !== undefined) return EXPIRING_HASH[format];
      return value.encoding === 'listpack' ? LISTPACK_HASH : PLAIN_HASH;
    case 'zset':
      return value.encoding === 'listpack' ? LISTPACK_SORTED_SET : BINARY_SORTED_SET;
    case 'stream':
      return STREAM;
    case 'vectorset':
      return MODULE_VALUE;
  }
}

/** Writes a value without its type number. `compress` corresponds to rdbcompression. */
export function writeObject(
  writer: ByteWriter,
  value: RdbSource,
  compress: boolean,
  format: ExpiringHashFormat = 'valkey',
): void {
  if (typeof value === 'string' || value instanceof Uint8Array) {
    writeString(writer, value, compress);
    return;
  }
  switch (value.type) {
    case 'list':
      writeQuicklist(writer, value, compress);
      break;
    case 'set':
      if (value.encoding === 'intset') writeIntset(writer, value, compress);
      else writePlainSet(writer, value, compress);
      break;
    case 'hash':
      if (value.expiries !== undefined)
        (format === 'redis' ? writeExpiringHash : writeValkeyHash)(writer, value, compress);
      else if (value.encoding === 'listpack') writeListpackHash(writer, value, compress);
      else writePlainHash(writer, value, compress);
      break;
    case 'zset':
      if (value.encoding === 'listpack') writeListpackSortedSet(writer, value, compress);
      else writeBinarySortedSet(writer, value, compress);
      break;
    case 'stream':
      writeStream(writer, value, compress);
      break;
    case 'vectorset':
      writeVectorSet(writer, value, compress);
      break;
  }
}
