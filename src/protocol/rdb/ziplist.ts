/**
 * Reads ziplists, the encoding of small collections before listpacks. Each entry begins with the length of the
 * previous one.
 * Source: Redis ziplist.c (zipEntrySafe, ziplistValidateIntegrity).
 */
import { BytesError } from '../../core/bytes.ts';
import { MAX_PACKED_ENTRIES } from './listpack.ts';

const HEADER_BYTES = 10;
const END = 0xff;
const COUNT_UNKNOWN = 0xffff;
/** First byte of an entry if the length of the previous entry is in the next four bytes. */
const LONG_PREVIOUS = 0xfe;

const STRING_14_BITS = 0x40;
const STRING_32_BITS = 0x80;
const FIRST_INTEGER = 0xc0;
const INTEGER_8_BITS = 0xfe;
/** The size of an integer, by its encoding. */
const integerBytes: ReadonlyMap<number, number> = new Map([
  [INTEGER_8_BITS, 1],
  [0xc0, 2],
  [0xf0, 3],
  [0xd0, 4],
  [0xe0, 8],
]);
/** 0xf1 to 0xfd encode the integers 0 to 12 without further bytes. */
const FIRST_IMMEDIATE = 0xf1;

/** Returns all entries as latin1 text. Throws BytesError. */
export function readZiplist(bytes: Buffer): string[] {
  const last = checkedEnd(bytes);
  const tail = bytes.readUInt32LE(4);
  const entries: string[] = [];
  let at = HEADER_BYTES;
  let previous = 0;
  while (bytes[at] !== END) {
    const isLong = bytes[at] === LONG_PREVIOUS;
    const start = at + (isLong ? 5 : 1);
    // An entry has at least one byte before the end mark.
    if (start >= last) throw cutOff();
    if ((isLong ? bytes.readUInt32LE(at + 1) : bytes[at]) !== previous)
      throw new BytesError('ziplist: wrong length of the previous entry');
    const next = readEntry(bytes, start, last, entries);
    if (bytes[next] === END && at !== tail)
      throw new BytesError('ziplist: wrong offset of the last entry in the header');
    previous = next - at;
    at = next;
    if (entries.length > MAX_PACKED_ENTRIES) throw new BytesError('ziplist: too many entries');
  }
  if (at !== last) throw new BytesError('ziplist: end mark before the end');
  const count = bytes.readUInt16LE(8);
  if (count !== COUNT_UNKNOWN && count !== entries.length)
    throw new BytesError(`ziplist: ${entries.length} entries, ${count} in the header`);
  return entries;
}

/** The offset of the end mark. Throws BytesError. */
function checkedEnd(bytes: Buffer): number {
  const last = bytes.length - 1;
  if (last < HEADER_BYTES) throw new BytesError('ziplist: no header');
  if (bytes.readUInt32LE(0) !== bytes.length) throw new BytesError('ziplist: wrong length in the header');
  if (bytes[last] !== END) throw new BytesError('ziplist: no end mark');
  return last;
}

/** Adds the entry whose encoding is at `at`, and returns the offset of the next entry. */
function readEntry(bytes: Buffer, at: number, last: number, entries: string[]): number {
  const encoding = bytes[at] as number;
  if (encoding < FIRST_INTEGER) return readText(bytes, at, last, entries);
  if (encoding >= FIRST_IMMEDIATE && encoding < INTEGER_8_BITS) {
    entries.push(String(encoding - FIRST_IMMEDIATE));
    return at + 1;
  }
  const width = integerBytes.get(encoding);
  if (width === undefined) throw new BytesError(`ziplist: unknown encoding ${encoding}`);
  const next = at + 1 + width;
  if (next > last) throw cutOff();
  entries.push(String(width === 8 ? bytes.readBigInt64LE(at + 1) : bytes.readIntLE(at + 1, width)));
  return next;
}

function readText(bytes: Buffer, at: number, last: number, entries: string[]): number {
  const encoding = bytes[at] as number;
  let start = at + 1;
  let length = encoding & 0x3f;
  if (encoding >= STRING_32_BITS) {
    if (encoding !== STRING_32_BITS) throw new BytesError(`ziplist: unknown encoding ${encoding}`);
    start = at + 5;
    if (start > last) throw cutOff();
    length = bytes.readUInt32BE(at + 1);
  } else if (encoding >= STRING_14_BITS) {
    start = at + 2;
    length = (length << 8) | (bytes[at + 1] as number);
  }
  const next = start + length;
  if (next > last) throw cutOff();
  entries.push(bytes.latin1Slice(start, next));
  return next;
}

function cutOff(): BytesError {
  return new BytesError('ziplist: an entry exceeds the ziplist');
}
