/**
 * Reads sets of the RDB types 2 (plain), 11 (intset) and 20 (listpack), and writes types 2 and 11.
 * Source: Redis rdb.c rdbLoadObject, rdbSaveObject; intset.c intsetValidateIntegrity.
 */
import { type ByteReader, BytesError, ByteWriter } from '../../core/bytes.ts';
import { type Int64, parseInt64 } from '../../core/int64.ts';
import { MAX_MAP_SIZE, readDistinct } from './distinct.ts';
import { readLength, writeLength } from './lengths.ts';
import { ListpackReader } from './listpack.ts';
import { readBytes, readString, writeString } from './strings.ts';
import type { RdbSet } from './values.ts';

/** The header of an intset: bytes per integer, number of integers; 4 bytes each. */
const INTSET_HEADER_BYTES = 8;
const INT16_BYTES = 2;
const INT32_BYTES = 4;
const INT64_BYTES = 8;

/** Keeps `members`. `count` is the number of members read, which is larger if there are duplicates. */
function setOf(members: ReadonlySet<string>, count: number): RdbSet {
  if (members.size !== count) throw new BytesError('a set with a duplicate member');
  if (count === 0) throw new BytesError('an empty set');
  return { type: 'set', size: count, members };
}

/** The members are an array if there are more than `mapSize`, otherwise a Set. */
export function readPlainSet(reader: ByteReader, mapSize = MAX_MAP_SIZE): RdbSet {
  const count = readLength(reader);
  if (count > mapSize)
    return { type: 'set', size: count, members: readDistinct(reader, count, mapSize, (member) => member) };
  const members = new Set<string>();
  for (let left = count; left > 0; left--) members.add(readString(reader));
  return setOf(members, count);
}

export function readListpackSet(reader: ByteReader): RdbSet {
  const listpack = new ListpackReader(readBytes(reader));
  const members = new Set<string>();
  let count = 0;
  for (; !listpack.done; count++) members.add(listpack.text());
  return setOf(members, count);
}

export function readIntset(reader: ByteReader): RdbSet {
  const bytes = readBytes(reader);
  if (bytes.length < INTSET_HEADER_BYTES) throw new BytesError('intset: no header');
  const width = bytes.readUInt32LE(0);
  const count = bytes.readUInt32LE(4);
  if (width !== INT16_BYTES && width !== INT32_BYTES && width !== INT64_BYTES)
    throw new BytesError(`intset: numbers of ${width} bytes`);
  if (INTSET_HEADER_BYTES + count * width !== bytes.length)
    throw new BytesError(`intset: ${count} numbers of ${width} bytes in ${bytes.length}`);
  if (count === 0) throw new BytesError('an empty set');
  const members: string[] = [];
  let before: Int64 | undefined;
  for (let at = INTSET_HEADER_BYTES; at < bytes.length; at += width) {
    const value = width === INT64_BYTES ? bytes.readBigInt64LE(at) : bytes.readIntLE(at, width);
    if (before !== undefined && value <= before) throw new BytesError('intset: numbers out of order');
    before = value;
    members.push(String(value));
  }
  return { type: 'set', size: count, members };
}

/** Writes type 2. */
export function writePlainSet(writer: ByteWriter, set: RdbSet, compress: boolean): void {
  writeLength(writer, set.size);
  for (const member of set.members) writeString(writer, member, compress);
}

/** Writes type 11. The members must be canonical 64-bit integers in ascending order. */
export function writeIntset(writer: ByteWriter, set: RdbSet, compress: boolean): void {
  const numbers: Int64[] = [];
  for (const member of set.members) numbers.push(parseInt64(member) ?? 0);
  const width = Math.max(widthOf(numbers[0] ?? 0), widthOf(numbers.at(-1) ?? 0));
  const intset = new ByteWriter(INTSET_HEADER_BYTES + numbers.length * width);
  intset.u32le(width).u32le(numbers.length);
  for (const number of numbers) {
    if (width === INT64_BYTES) intset.i64le(BigInt(number));
    else if (width === INT32_BYTES) intset.u32le(Number(number) >>> 0);
    else intset.u16le(Number(number) & 0xffff);
  }
  writeString(writer, intset.bytes(), compress);
}

function widthOf(number: Int64): number {
  if (number >= -0x8000 && number <= 0x7fff) return INT16_BYTES;
  return number >= -0x8000_0000 && number <= 0x7fff_ffff ? INT32_BYTES : INT64_BYTES;
}
