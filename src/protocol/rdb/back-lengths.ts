/** Converts the listpacks of a value between the two forms of their trailing lengths (redis#16078). Pure. */

import { ByteReader, ByteWriter } from '../../core/bytes.ts';
import { readLength, writeLength } from './lengths.ts';
import { LEAST_AMBIGUOUS_BYTES, withBackLengths } from './listpack.ts';
import { rdbTypes } from './objects.ts';
import type { RawObject } from './raw-object.ts';
import { readBytes, skipString } from './strings.ts';

/** Hashes, sorted sets and sets that are one listpack. trib decodes hashes with expiring fields in any case. */
const singleListpacks = [16, 17, 20];
const [QUICKLIST, PACKED_NODE] = [18, 2];
/** LZF cannot compress such an entry further. */
const leastBodyBytes = 128;

/** Returns the value with short or with usual lengths. It is the same object if nothing differs. Throws BytesError. */
export function withLengthForm(object: RawObject, isShort: boolean): RawObject {
  const { type, body } = object;
  if (body.length < leastBodyBytes || object.version !== undefined) return object;
  const isSingle = singleListpacks.includes(type);
  const isStream = rdbTypes.get(type)?.name === 'stream';
  if (!isSingle && !isStream && type !== QUICKLIST) return object;
  const reader = new ByteReader(body);
  const parts: Uint8Array[] = [];
  let copied = 0;
  for (let left = isSingle ? 1 : readLength(reader); left > 0; left--) {
    // A node of a stream begins with its ID, and one of a list with its kind.
    if (isStream) skipString(reader);
    const isPacked = type !== QUICKLIST || readLength(reader) === PACKED_NODE;
    const start = reader.offset;
    if (skipString(reader) < LEAST_AMBIGUOUS_BYTES || !isPacked) continue;
    reader.offset = start;
    const listpack = readBytes(reader);
    const changed = withBackLengths(listpack, isShort);
    if (changed === listpack) continue;
    const length = new ByteWriter();
    writeLength(length, changed.length);
    parts.push(body.subarray(copied, start), length.bytes(), changed);
    copied = reader.offset;
  }
  return parts.length === 0 ? object : { type, body: Buffer.concat([...parts, body.subarray(copied)]) };
}

/** True if the value has an entry that releases write differently. Throws BytesError. */
export function hasEitherForm(object: RawObject): boolean {
  return withLengthForm(object, true) !== object || withLengthForm(object, false) !== object;
}
