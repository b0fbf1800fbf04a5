/**
 * Reads and writes listpacks, the compact encoding of small collections. Each entry ends with its own length, which
 * Redis uses to read backwards; this reader only validates it.
 * Source: Redis listpack.c (lpEncodeGetType, lpEncodeBacklen, lpValidateIntegrity).
 */
import { BytesError, ByteWriter } from '../../core/bytes.ts';
import { type Int64, narrow, parseInt64 } from '../../core/int64.ts';
import { TextCache } from '../../core/text-cache.ts';

const HEADER_BYTES = 6;
/** Size of an empty listpack: the header and the end mark. */
export const EMPTY_LISTPACK_BYTES = HEADER_BYTES + 1;
const END = 0xff;
/** The header's count if there are too many entries for 16 bits. */
const COUNT_UNKNOWN = 0xffff;
/** No server creates larger listpacks, and a Map could not hold more entries. */
export const MAX_PACKED_ENTRIES = 1 << 24;

// First bytes of entries. The first four encodings have part of the value or length in their lower bits.
const STRING_6_BITS = 0x80;
const INTEGER_13_BITS = 0xc0;
const STRING_12_BITS = 0xe0;
const STRING_32_BITS = 0xf0;
const INTEGER_16_BITS = 0xf1;
const INTEGER_24_BITS = 0xf2;
const INTEGER_32_BITS = 0xf3;
const INTEGER_64_BITS = 0xf4;

/** Hashes of one kind have the same field names, so that their strings are shared. */
const texts = new TextCache();

/** Entry lengths from which the length behind the entry takes one more byte. */
const BACK_LENGTH_LIMITS = [128, 16_383, 2_097_151, 268_435_455];

function backLengthBytes(length: number): number {
  let bytes = 1;
  for (const limit of BACK_LENGTH_LIMITS) if (length >= limit) bytes++;
  return bytes;
}

/** The smallest listpack that can have an entry for which releases differ. */
export const LEAST_AMBIGUOUS_BYTES = 16_383;

/** At exactly these lengths, the first byte of the usual trailing length is 0, and some releases leave it out (redis#16078). */
function isAmbiguous(length: number): boolean {
  return length >= LEAST_AMBIGUOUS_BYTES && BACK_LENGTH_LIMITS.includes(length);
}

/** Returns the listpack with short or with usual trailing lengths. It is the same buffer if nothing differs. Throws BytesError. */
export function withBackLengths(bytes: Buffer, areShort: boolean): Buffer {
  const reader = new ListpackReader(bytes);
  while (!reader.done) reader.skip();
  const differing = reader.ambiguous.filter((at) => (bytes[at] === 0) === areShort);
  if (differing.length === 0) return bytes;
  const parts = differing.flatMap((at, index) => [
    ...(areShort ? [] : [Buffer.of(0)]),
    Buffer.of(areShort ? 0x7f : 0xff),
    bytes.subarray(at + (areShort ? 2 : 1), differing[index + 1]),
  ]);
  const changed = Buffer.concat([bytes.subarray(0, differing[0]), ...parts]);
  changed.writeUInt32LE(changed.length, 0);
  return changed;
}

/** Reads entries in order. Throws BytesError, never EndOfInputError, because the whole listpack is already there. */
export class ListpackReader {
  /** Where the trailing lengths of the entries so far begin, if releases write them differently. */
  readonly ambiguous: number[] = [];
  readonly #bytes: Buffer;
  readonly #endMark: number;
  readonly #countInHeader: number;
  #at = HEADER_BYTES;
  #count = 0;

  constructor(bytes: Buffer) {
    if (bytes.length < EMPTY_LISTPACK_BYTES) throw new BytesError('listpack: no header');
    if (bytes.readUInt32LE(0) !== bytes.length) throw new BytesError('listpack: wrong length in the header');
    if (bytes[bytes.length - 1] !== END) throw new BytesError('listpack: no end mark');
    this.#bytes = bytes;
    this.#endMark = bytes.length - 1;
    this.#countInHeader = bytes.readUInt16LE(4);
  }

  /** True after the last entry. Throws if the number of entries differs from the header's. */
  get done(): boolean {
    if (this.#bytes[this.#at] !== END) return false;
    if (this.#at !== this.#endMark) throw new BytesError('listpack: end mark before the end');
    if (this.#countInHeader !== COUNT_UNKNOWN && this.#countInHeader !== this.#count)
      throw new BytesError(`listpack: ${this.#count} entries, ${this.#countInHeader} in the header`);
    return true;
  }

  /** Returns the next entry as latin1 text, even if it is encoded as an integer. */
  text(): string {
    const bytes = this.#bytes;
    const at = this.#at;
    const first = this.#first();
    if (first < STRING_6_BITS) {
      this.#advance(1);
      return String(first);
    }
    if (first < INTEGER_13_BITS) return this.#string(at + 1, first & 0x3f);
    if (first >= STRING_12_BITS && first < STRING_32_BITS)
      return this.#string(at + 2, ((first & 0x0f) << 8) | (bytes[at + 1] as number));
    if (first === STRING_32_BITS) {
      if (at + 5 > this.#endMark) throw cutOff();
      return this.#string(at + 5, bytes.readUInt32LE(at + 1));
    }
    return String(this.#integer(first));
  }

  /** Moves past the next entry, without decoding a long one. */
  skip(): void {
    if (this.#first() !== STRING_32_BITS) this.text();
    else if (this.#at + 5 > this.#endMark) throw cutOff();
    else this.#advance(5 + this.#bytes.readUInt32LE(this.#at + 1));
  }

  /** Returns the next entry as an integer. Throws if it is not one. */
  integer(): Int64 {
    const first = this.#first();
    if (first < STRING_6_BITS) {
      this.#advance(1);
      return first;
    }
    const isText = first < INTEGER_13_BITS || (first >= STRING_12_BITS && first <= STRING_32_BITS);
    const value = isText ? parseInt64(this.text()) : this.#integer(first);
    if (value === undefined) throw new BytesError('listpack: text instead of a number');
    return value;
  }

  #first(): number {
    const first = this.#bytes[this.#at] as number;
    if (first === END) throw new BytesError('listpack: an entry is missing');
    return first;
  }

  #string(start: number, length: number): string {
    const end = start + length;
    this.#advance(end - this.#at);
    return texts.text(this.#bytes, start, end);
  }

  #integer(first: number): Int64 {
    const bytes = this.#bytes;
    const at = this.#at + 1;
    if (first < STRING_12_BITS) {
      this.#advance(2);
      const value = ((first & 0x1f) << 8) | (bytes[at] as number);
      return value >= 1 << 12 ? value - (1 << 13) : value;
    }
    switch (first) {
      case INTEGER_16_BITS:
        this.#advance(3);
        return bytes.readInt16LE(at);
      case INTEGER_24_BITS:
        this.#advance(4);
        return bytes.readIntLE(at, 3);
      case INTEGER_32_BITS:
        this.#advance(5);
        return bytes.readInt32LE(at);
      case INTEGER_64_BITS:
        this.#advance(9);
        return narrow(bytes.readBigInt64LE(at)) as Int64;
      default:
        throw new BytesError(`listpack: unknown encoding ${first}`);
    }
  }

  /** Moves past an entry of `length` bytes. Throws if it ends outside the listpack or its trailing length is wrong. */
  #advance(length: number): void {
    const bytes = this.#bytes;
    let backBytes = backLengthBytes(length);
    if (isAmbiguous(length)) {
      this.ambiguous.push(this.#at + length);
      if (bytes[this.#at + length] !== 0) backBytes--;
    }
    const next = this.#at + length + backBytes;
    if (next > this.#endMark) throw cutOff();
    let rest = length;
    for (let place = next - 1; place >= next - backBytes; place--) {
      // All bytes but the first have the high bit set.
      const mark = place === next - backBytes ? 0 : 0x80;
      if (bytes[place] !== ((rest & 0x7f) | mark))
        throw new BytesError('listpack: wrong trailing length of an entry');
      rest >>>= 7;
    }
    this.#at = next;
    if (++this.#count > MAX_PACKED_ENTRIES) throw new BytesError('listpack: too many entries');
  }
}

function cutOff(): BytesError {
  return new BytesError('listpack: an entry exceeds the listpack');
}

/** Size of an integer entry. */
export function integerBytes(value: Int64): number {
  if (typeof value === 'bigint' || value < -0x8000_0000 || value > 0x7fff_ffff) return 10;
  if (value >= 0 && value < 1 << 7) return 2;
  if (value >= -(1 << 12) && value < 1 << 12) return 3;
  if (value >= -0x8000 && value <= 0x7fff) return 4;
  return value >= -0x80_0000 && value <= 0x7f_ffff ? 5 : 6;
}

/** Size of a text entry. */
export function textBytes(text: string): number {
  const value = parseInt64(text);
  if (value !== undefined) return integerBytes(value);
  const { length } = text;
  const own = length + (length < 1 << 6 ? 1 : length < 1 << 12 ? 2 : 5);
  return own + backLengthBytes(own);
}

export class ListpackWriter {
  readonly #writer = new ByteWriter();
  #count = 0;

  constructor() {
    this.#writer.zeros(HEADER_BYTES);
  }

  /** Total size, with header and end mark. */
  get byteLength(): number {
    return this.#writer.length + 1;
  }

  /** Appends a text, encoded as an integer if it is the canonical form of one. */
  text(text: string): void {
    const value = parseInt64(text);
    if (value !== undefined) {
      this.integer(value);
      return;
    }
    const writer = this.#writer;
    const { length } = text;
    if (length < 1 << 6) {
      writer.u8(STRING_6_BITS | length).latin1(text);
      this.#endEntry(1 + length);
    } else if (length < 1 << 12) {
      writer.u16be((STRING_12_BITS << 8) | length).latin1(text);
      this.#endEntry(2 + length);
    } else {
      writer.u8(STRING_32_BITS).u32le(length).latin1(text);
      this.#endEntry(5 + length);
    }
  }

  integer(value: Int64): void {
    const writer = this.#writer;
    if (typeof value === 'bigint' || value < -0x8000_0000 || value > 0x7fff_ffff) {
      writer.u8(INTEGER_64_BITS).i64le(BigInt(value));
      this.#endEntry(9);
    } else if (value >= 0 && value < 1 << 7) {
      writer.u8(value);
      this.#endEntry(1);
    } else if (value >= -(1 << 12) && value < 1 << 12) {
      writer.u16be((INTEGER_13_BITS << 8) | (value & 0x1fff));
      this.#endEntry(2);
    } else if (value >= -0x8000 && value <= 0x7fff) {
      writer.u8(INTEGER_16_BITS).u16le(value & 0xffff);
      this.#endEntry(3);
    } else if (value >= -0x80_0000 && value <= 0x7f_ffff) {
      writer
        .u8(INTEGER_24_BITS)
        .u16le(value & 0xffff)
        .u8((value >> 16) & 0xff);
      this.#endEntry(4);
    } else {
      writer.u8(INTEGER_32_BITS).u32le(value >>> 0);
      this.#endEntry(5);
    }
  }

  /** Appends the trailing length of an entry of `length` bytes. */
  #endEntry(length: number): void {
    for (let shift = (backLengthBytes(length) - 1) * 7, mark = 0; shift >= 0; shift -= 7, mark = 0x80)
      this.#writer.u8(((length >>> shift) & 0x7f) | mark);
    this.#count++;
  }

  /** Completes and returns the listpack. The writer cannot be used afterwards. */
  finish(): Buffer {
    const bytes = this.#writer.u8(END).bytes();
    bytes.writeUInt32LE(bytes.length, 0);
    bytes.writeUInt16LE(Math.min(this.#count, COUNT_UNKNOWN), 4);
    return bytes;
  }
}
