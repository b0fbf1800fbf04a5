/**
 * Converts values to a format that the target server can read: unchanged if possible, otherwise decoded and encoded
 * again. `version` is the RDB version that the server's RESTORE accepts; 80 and above are Valkey's.
 */

import { BytesError, ByteWriter } from '../../core/bytes.ts';
import { withoutEmptyNodes } from './empty-nodes.ts';
import { writeExpiringHash, writeValkeyHash } from './expiring-hashes.ts';
import { writePlainHash } from './hashes.ts';
import { writeLength } from './lengths.ts';
import {
  ARRAY,
  BINARY_SORTED_SET,
  EXPIRING_HASH,
  isExpiringHash,
  PLAIN_HASH,
  PLAIN_SET,
  STRING,
} from './objects.ts';
import { decodeObject, type RawObject } from './raw-object.ts';
import { writePlainSet } from './sets.ts';
import { payloadVersionOf } from './skip.ts';
import { writeBinarySortedSet, writeDecimalSortedSet } from './sorted-sets.ts';
import { writeStream } from './stream-writer.ts';
import { writeString } from './strings.ts';
import type { RdbHash, RdbStream, RdbValue } from './values.ts';
import { byteOfType, isOpcode, readsRdbVersion, VALKEY_RDB_VERSION } from './version.ts';

/** Types that only older servers write. */
const PLAIN_LIST = 1;
const DECIMAL_SORTED_SET = 3;

/** The first RDB versions with each feature. */
const FIRST_WITH_BINARY_SCORES = 8;
const FIRST_WITH_FIELD_EXPIRY = 12;

const REDIS_8_8_VERSION = 14;

/** The target server does not support the values that the message names, such as "streams". */
export class UnsupportedType extends BytesError {
  override readonly name = 'UnsupportedType';
  /** The servers that support them. */
  readonly supportedBy: string;

  constructor(values: string, supportedBy: string) {
    super(values);
    this.supportedBy = supportedBy;
  }
}

/**
 * Returns the value in a format of `version`, or undefined if all fields of a hash have expired at `nowMs` (Unix ms).
 * Throws UnsupportedType, or another BytesError for a malformed value.
 */
export function objectFor(version: number, object: RawObject, nowMs: number): RawObject | undefined {
  if (object.version !== undefined) {
    if (readsRdbVersion(version, object.version)) return object;
    const values = isOpcode(object.type) ? 'keys with metadata (opcode' : 'values in a newer format (type';
    throw new UnsupportedType(
      `${values} ${byteOfType(object.type)})`,
      `a server that reads RDB version ${object.version}`,
    );
  }
  // A server may reject a hash with expired fields, so these are always decoded and filtered.
  if (!isExpiringHash(object.type) && readsType(version, object.type))
    return version === REDIS_8_8_VERSION ? withoutEmptyNodes(object) : object;
  if (object.type === ARRAY) throw new UnsupportedType('arrays', 'Redis 8.8 or newer');
  const value = withoutExpired(decodeObject(object), nowMs);
  return value === undefined ? undefined : encodeFor(version, value, nowMs);
}

/** Throws UnsupportedType. */
export function encodeFor(version: number, value: RdbValue, nowMs: number): RawObject {
  const writer = new ByteWriter();
  const type = writeFor(version, value, writer, nowMs);
  return { type, body: Buffer.from(writer.bytes()) };
}

export function readsArrays(version: number): boolean {
  return readsType(version, ARRAY);
}

function readsType(version: number, type: number): boolean {
  return readsRdbVersion(version, payloadVersionOf(type));
}

function withoutExpired(value: RdbValue, nowMs: number): RdbValue | undefined {
  if (typeof value === 'string' || value.type !== 'hash' || value.expiries === undefined) return value;
  const expiries = new Map([...value.expiries].filter(([, expireAtMs]) => expireAtMs > nowMs));
  if (expiries.size === value.expiries.size) return value;
  const { entries, expiries: before } = value;
  const left = [...entries].filter(([field]) => !before.has(field) || expiries.has(field));
  if (left.length === 0) return undefined;
  const hash: RdbHash = { type: 'hash', size: left.length, entries: left };
  return expiries.size === 0 ? hash : { ...hash, expiries };
}

/** Writes the value and returns its type. */
function writeFor(version: number, value: RdbValue, writer: ByteWriter, nowMs: number): number {
  if (typeof value === 'string') {
    writeString(writer, value, false);
    return STRING;
  }
  switch (value.type) {
    case 'list':
      writeLength(writer, value.size);
      for (const element of value.elements) writeString(writer, element, false);
      return PLAIN_LIST;
    case 'set':
      writePlainSet(writer, value, false);
      return PLAIN_SET;
    case 'hash':
      return writeHash(version, value, writer);
    case 'zset':
      if (version < FIRST_WITH_BINARY_SCORES) {
        writeDecimalSortedSet(writer, value);
        return DECIMAL_SORTED_SET;
      }
      writeBinarySortedSet(writer, value, false);
      return BINARY_SORTED_SET;
    case 'stream':
      return writeOlderStream(version, value, writer, nowMs);
    case 'vectorset':
      throw new UnsupportedType('vector sets', 'Redis 8');
  }
}

/** The types of Redis 8.6, 7.2, 7.0 and 5.0. */
const streamFormats = [
  { type: 26, generation: 4 },
  { type: 21, generation: 3 },
  { type: 19, generation: 2 },
  { type: 15, generation: 1 },
] as const;

function writeOlderStream(version: number, stream: RdbStream, writer: ByteWriter, nowMs: number): number {
  const format = streamFormats.find(({ type }) => readsType(version, type));
  if (format === undefined) throw new UnsupportedType('streams', 'Redis 5.0 or newer');
  const { type, generation } = format;
  if (stream.groups.some(({ released }) => released !== undefined))
    throw new UnsupportedType('streams with entries that XNACK released', 'Redis 8.8 or newer');
  if (generation < 4 && remembersMessages(stream, nowMs))
    throw new UnsupportedType('streams with idempotent producers (XADD IDMP)', 'Redis 8.6 or newer');
  writeStream(writer, stream, false, generation);
  return type;
}

function remembersMessages({ idempotency }: RdbStream, nowMs: number): boolean {
  if (idempotency === undefined) return false;
  const sinceMs = nowMs - idempotency.seconds * 1000;
  return idempotency.producers.some(({ messages }) => messages.some(({ id }) => id.ms > sinceMs));
}

function writeHash(version: number, hash: RdbHash, writer: ByteWriter): number {
  if (hash.expiries === undefined) {
    writePlainHash(writer, hash, false);
    return PLAIN_HASH;
  }
  if (version < FIRST_WITH_FIELD_EXPIRY)
    throw new UnsupportedType('hashes whose fields have times to live', 'Redis 7.4 or newer, or Valkey 9');
  if (version >= VALKEY_RDB_VERSION) {
    writeValkeyHash(writer, hash, false);
    return EXPIRING_HASH.valkey;
  }
  writeExpiringHash(writer, hash, false);
  return EXPIRING_HASH.redis;
}
