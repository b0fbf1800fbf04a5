/**
 * Converts values between RDB files and DUMP payloads without decoding them, and compares them.
 * Source: Redis cluster.c createDumpPayload.
 */

import { ByteReader } from '../../core/bytes.ts';
import { Crc64 } from './crc64.ts';
import { DUMP_FOOTER_BYTES } from './dump.ts';
import { unlessMalformed } from './malformed.ts';
import { decoderOf, PLAIN_HASH, PLAIN_SET, rdbTypes, readObject, STRING } from './objects.ts';
import { isSameValue } from './same-value.ts';
import { payloadVersionOf, skipObject } from './skip.ts';
import { readBytes, readString } from './strings.ts';
import type { RdbValue } from './values.ts';
import { byteOfType, familyOfVersion, typeOfByte } from './version.ts';

/** A value's type number, as in rdbTypes, and its encoded bytes. */
export interface RawObject {
  readonly type: number;
  readonly body: Buffer;
  /** Only for a type that trib does not know: the RDB version of its payload, which gives the number its meaning. */
  readonly version?: number;
}

/** Builds the payload for RESTORE. */
export function payloadOf(object: RawObject): Buffer {
  const payload = Buffer.allocUnsafe(payloadBytes(object));
  writePayload(object, payload, 0);
  return payload;
}

export function payloadBytes({ body }: RawObject): number {
  return 1 + body.length + DUMP_FOOTER_BYTES;
}

/** Returns the offset after the payload. */
export function writePayload({ type, body, version }: RawObject, into: Buffer, start: number): number {
  into[start] = byteOfType(type);
  into.set(body, start + 1);
  const end = into.writeUInt16LE(version ?? payloadVersionOf(type), start + 1 + body.length);
  const crc = new Crc64().update(into, start, end);
  into.writeUInt32LE(crc.low, end);
  return into.writeUInt32LE(crc.high, end + 4);
}

/** Splits a DUMP payload, without checking its checksum. Returns undefined if it is too short. */
export function objectOfPayload(payload: Buffer): RawObject | undefined {
  if (payload.length < 1 + DUMP_FOOTER_BYTES) return undefined;
  const version = payload.readUInt16LE(payload.length - DUMP_FOOTER_BYTES);
  const type = typeOfByte(payload[0] as number, familyOfVersion(version));
  const body = payload.subarray(1, -DUMP_FOOTER_BYTES);
  return rdbTypes.has(type) ? { type, body } : { type, body, version };
}

/** Throws BytesError if the value is malformed or of an unsupported type. */
export function decodeObject({ type, body }: RawObject): RdbValue {
  return readObject(new ByteReader(body), type);
}

/**
 * True if both are the same value with the same field expiries, regardless of the encoding. Fields that expired
 * before `nowMs` are ignored. Values of unsupported types are equal if their strings and the bytes between them are;
 * unreadable values only if all bytes are.
 */
export function isSameObject(a: RawObject, b: RawObject, nowMs = 0): boolean {
  if (a.type === b.type && a.body.equals(b.body)) return true;
  return unlessMalformed(false, () => {
    if (a.type === STRING && b.type === STRING) return bytesOf(a).equals(bytesOf(b));
    if (a.type === b.type && canonical(a) === canonical(b)) return true;
    return isDecoded(a) && isDecoded(b) && isSameValue(decodeObject(a), decodeObject(b), nowMs);
  });
}

/** The content of a string. Throws BytesError. */
export function bytesOf({ body }: RawObject): Buffer {
  return readBytes(new ByteReader(body));
}

export function isDecoded({ type, body }: RawObject): boolean {
  return decoderOf(type, new ByteReader(body)) !== undefined;
}

/** Returns the same text for equal values, whatever the order of set members or hash fields. */
function canonical({ type, body }: RawObject): string {
  const reader = new ByteReader(body);
  /** Strings with their lengths, and the bytes between them. */
  const parts: string[] = [];
  let between = 0;
  skipObject(reader, type, () => {
    if (reader.offset > between) parts.push(body.latin1Slice(between, reader.offset));
    const text = readString(reader);
    parts.push(`${text.length}:${text}`);
    between = reader.offset;
  });
  parts.push(body.latin1Slice(between));
  const stringsEach = type === PLAIN_SET ? 1 : type === PLAIN_HASH ? 2 : 0;
  return stringsEach === 0 ? parts.join('') : sortedItems(parts, stringsEach);
}

/** Sorts the items. `strings` are the strings of all items, without any bytes between them. */
function sortedItems([count = '', ...strings]: readonly string[], stringsEach: number): string {
  const items: string[] = [];
  for (let at = 0; at + stringsEach <= strings.length; at += stringsEach)
    items.push(strings.slice(at, at + stringsEach).join(''));
  return count + items.sort().join('');
}
