/**
 * Reads and writes RDB lengths: 6, 14, 32 or 64 bits, depending on the two high bits of the first byte. If both bits
 * are set, the other six are the number of a special encoding. Source: Redis rdb.c rdbSaveLen, rdbLoadLenByRef.
 */
import { type ByteReader, BytesError, type ByteWriter } from '../../core/bytes.ts';

const LENGTH_32_BITS = 0x80;
const LENGTH_64_BITS = 0x81;

/**
 * Reads a length, or a special encoding as -1 - encoding (-1 to -64). Lengths above 2^53 are rounded: callers reject
 * them as too large anyway. Throws BytesError.
 */
export function readLengthOrEncoding(reader: ByteReader): number {
  const first = reader.u8();
  switch (first >> 6) {
    case 0:
      return first;
    case 1:
      return ((first & 0x3f) << 8) | reader.u8();
    case 3:
      return -1 - (first & 0x3f);
  }
  if (first === LENGTH_32_BITS) return reader.u32be();
  if (first === LENGTH_64_BITS) return reader.u32be() * 0x1_0000_0000 + reader.u32be();
  throw new BytesError(`unknown length encoding ${first}`);
}

/** Reads a length. Throws BytesError, also for a special encoding. */
export function readLength(reader: ByteReader): number {
  const length = readLengthOrEncoding(reader);
  if (length < 0) throw new BytesError(`string encoding ${-1 - length} instead of a length`);
  return length;
}

/** Reads a number that may need all 64 bits: parts of stream ids, counters. Throws BytesError. */
export function readLength64(reader: ByteReader): bigint {
  const start = reader.offset;
  if (reader.u8() === LENGTH_64_BITS) return reader.u64be();
  reader.offset = start;
  return BigInt(readLength(reader));
}

export function writeLength64(writer: ByteWriter, length: bigint): void {
  if (length <= 0xffff_ffffn) writeLength(writer, Number(length));
  else writer.u8(LENGTH_64_BITS).u64be(length);
}

export function writeLength(writer: ByteWriter, length: number): void {
  if (length < 1 << 6) writer.u8(length);
  else if (length < 1 << 14) writer.u16be((1 << 14) | length);
  else if (length <= 0xffff_ffff) writer.u8(LENGTH_32_BITS).u32be(length);
  else writer.u8(LENGTH_64_BITS).u64be(BigInt(length));
}
