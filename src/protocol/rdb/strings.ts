/**
 * Reads and writes strings in RDB: plain, as an integer of 8, 16 or 32 bits, or compressed. Keys, values and auxiliary
 * fields all use this format. Source: Redis rdb.c rdbSaveRawString, rdbGenericLoadStringObject.
 */

import { constants } from 'node:buffer';
import { type ByteReader, BytesError, type ByteWriter } from '../../core/bytes.ts';
import { parseInt64 } from '../../core/int64.ts';
import { readLength, readLengthOrEncoding, writeLength } from './lengths.ts';
import { lzfCanExpandTo, lzfCompress, lzfDecompress } from './lzf.ts';

/** Special encodings, as returned by readLengthOrEncoding. */
const INT8 = -1;
const INT16 = -2;
const INT32 = -3;
const LZF = -4;
const ENCODED = 0xc0;

/** The longest string that can be read: V8's limit, slightly less than 512 MiB. */
const MAX_STRING_BYTES = constants.MAX_STRING_LENGTH;
/** Redis does not compress shorter strings. */
const MIN_COMPRESSED_BYTES = 21;

/** Reads a latin1 string. Throws BytesError. Never allocates more memory than the input can fill. */
export function readString(reader: ByteReader): string {
  const length = readLengthOrEncoding(reader);
  switch (length) {
    case INT8:
      return String(reader.i8());
    case INT16:
      return String(reader.i16le());
    case INT32:
      return String(reader.i32le());
    case LZF:
      return readCompressed(reader).latin1Slice();
  }
  return reader.latin1(checkedLength(length));
}

/** Reads a string as bytes, which may share memory with the input. */
export function readBytes(reader: ByteReader): Buffer {
  const start = reader.offset;
  const length = readLengthOrEncoding(reader);
  if (length === LZF) return readCompressed(reader);
  if (length >= 0) return reader.view(checkedLength(length));
  reader.offset = start;
  return Buffer.from(readString(reader), 'latin1');
}

/** Moves past a string without decoding it. Returns its length in bytes, without compression. Throws BytesError. */
export function skipString(reader: ByteReader): number {
  const length = readLengthOrEncoding(reader);
  if (length < LZF) throw new BytesError(`unknown string encoding ${-1 - length}`);
  // INT8, INT16 and INT32 take 1, 2 and 4 bytes.
  const storedBytes = length >= 0 ? length : length === LZF ? readLength(reader) : 1 << (INT8 - length);
  const plainBytes = length === LZF ? readLength(reader) : storedBytes;
  reader.take(storedBytes);
  return plainBytes;
}

function checkedLength(length: number): number {
  if (length < 0) throw new BytesError(`unknown string encoding ${-1 - length}`);
  if (length > MAX_STRING_BYTES) throw new BytesError(`a string of ${length} bytes is too long`);
  return length;
}

function readCompressed(reader: ByteReader): Buffer {
  const compressedLength = readLength(reader);
  const length = readLength(reader);
  if (length > MAX_STRING_BYTES || compressedLength > MAX_STRING_BYTES)
    throw new BytesError(`a compressed string of ${length} bytes is too long`);
  if (!lzfCanExpandTo(compressedLength, length))
    throw new BytesError(`${compressedLength} compressed bytes cannot hold ${length}`);
  const start = reader.take(compressedLength);
  const bytes = Buffer.allocUnsafe(length);
  lzfDecompress(reader.bytes, start, start + compressedLength, bytes);
  return bytes;
}

function writeInteger(writer: ByteWriter, value: number): void {
  if (value >= -0x80 && value <= 0x7f) writer.u8(ENCODED).u8(value & 0xff);
  else if (value >= -0x8000 && value <= 0x7fff) writer.u8(ENCODED | 1).u16le(value & 0xffff);
  else writer.u8(ENCODED | 2).u32le(value >>> 0);
}

/** Buffers for the input and output of a compression, reused between calls. */
let plain = Buffer.allocUnsafe(0);
let compressed = Buffer.allocUnsafe(0);
const KEPT_SCRATCH_BYTES = 1 << 20;

/** Writes nothing and returns false if compression saves less than four bytes. */
function writeCompressed(writer: ByteWriter, value: string | Uint8Array): boolean {
  const length = value.length;
  const limit = length - 4;
  if (compressed.length < length) {
    plain = Buffer.allocUnsafe(Math.max(length, 4096));
    compressed = Buffer.allocUnsafe(Math.max(length, 4096));
  }
  let input: Uint8Array = plain;
  if (typeof value === 'string') plain.latin1Write(value, 0, length);
  else input = value;
  const compressedLength = lzfCompress(input, length, compressed, limit);
  if (compressedLength > 0) {
    writer.u8(ENCODED | 3);
    writeLength(writer, compressedLength);
    writeLength(writer, length);
    writer.raw(compressed.subarray(0, compressedLength));
  }
  if (compressed.length > KEPT_SCRATCH_BYTES) {
    plain = Buffer.allocUnsafe(0);
    compressed = Buffer.allocUnsafe(0);
  }
  return compressedLength > 0;
}

/** Writes a latin1 string or bytes in the shortest encoding. `compress` corresponds to rdbcompression. */
export function writeString(writer: ByteWriter, value: string | Uint8Array, compress: boolean): void {
  const length = value.length;
  if (length <= 11) {
    const number = parseInt64(typeof value === 'string' ? value : Buffer.from(value).toString('latin1'));
    if (typeof number === 'number' && number >= -0x8000_0000 && number <= 0x7fff_ffff) {
      writeInteger(writer, number);
      return;
    }
  }
  if (compress && length >= MIN_COMPRESSED_BYTES && writeCompressed(writer, value)) return;
  writeLength(writer, length);
  if (typeof value === 'string') writer.latin1(value);
  else writer.raw(value);
}
