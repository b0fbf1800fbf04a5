/**
 * Reads and writes binary data with bounds checks. Reading past the end throws a BytesError, so decoders of
 * untrusted bytes need no checks of their own.
 */

/** The input is truncated or invalid. */
export class BytesError extends Error {
  override readonly name: string = 'BytesError';
}

/** The input is truncated. On a stream, the missing bytes may still arrive. */
export class EndOfInputError extends BytesError {
  override readonly name = 'EndOfInputError';
  /** Bytes by which the input was too short for the read. */
  readonly missingBytes: number;

  constructor(wantedBytes: number, offset: number, leftBytes: number) {
    // Most chunks of a stream end with one, and a stack trace is slow.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    super(`${wantedBytes} bytes wanted at ${offset}, ${leftBytes} left`);
    Error.stackTraceLimit = stackTraceLimit;
    this.missingBytes = wantedBytes - leftBytes;
  }
}

export class ByteReader {
  readonly bytes: Buffer;
  offset: number;
  readonly end: number;

  constructor(bytes: Buffer, offset = 0, end = bytes.length) {
    if (offset < 0 || offset > end || end > bytes.length) throw new BytesError('range outside the input');
    this.bytes = bytes;
    this.offset = offset;
    this.end = end;
  }

  get remaining(): number {
    return this.end - this.offset;
  }

  /** Advances by `length` bytes and returns their start offset. Throws BytesError at the end of the input. */
  take(length: number): number {
    const start = this.offset;
    const left = this.end - start;
    if (length > left) throw new EndOfInputError(length, start, left);
    if (length < 0) throw new BytesError(`a length of ${length} at ${start}`);
    this.offset = start + length;
    return start;
  }

  u8(): number {
    return this.bytes.readUInt8(this.take(1));
  }
  u16be(): number {
    return this.bytes.readUInt16BE(this.take(2));
  }
  u32be(): number {
    return this.bytes.readUInt32BE(this.take(4));
  }
  u64be(): bigint {
    return this.bytes.readBigUInt64BE(this.take(8));
  }
  u32le(): number {
    return this.bytes.readUInt32LE(this.take(4));
  }
  i8(): number {
    return this.bytes.readInt8(this.take(1));
  }
  i16le(): number {
    return this.bytes.readInt16LE(this.take(2));
  }
  i32le(): number {
    return this.bytes.readInt32LE(this.take(4));
  }
  i64le(): bigint {
    return this.bytes.readBigInt64LE(this.take(8));
  }
  f64le(): number {
    return this.bytes.readDoubleLE(this.take(8));
  }
  /** Reads `length` bytes as latin1: one character per byte. */
  latin1(length: number): string {
    const start = this.take(length);
    return this.bytes.latin1Slice(start, start + length);
  }
  /** Returns a view of `length` bytes that shares memory with the input. */
  view(length: number): Buffer {
    const start = this.take(length);
    return this.bytes.subarray(start, start + length);
  }
}

/** A growing buffer. Numbers that do not fit throw a RangeError (from Buffer). */
export class ByteWriter {
  #buffer: Buffer;
  #length = 0;

  constructor(initialCapacity = 256) {
    this.#buffer = Buffer.allocUnsafe(initialCapacity);
  }

  get length(): number {
    return this.#length;
  }

  /** Reserves `count` more bytes and returns their start offset. */
  #grow(count: number): number {
    const start = this.#length;
    const needed = start + count;
    if (needed > this.#buffer.length) {
      const larger = Buffer.allocUnsafe(Math.max(needed, this.#buffer.length * 2));
      this.#buffer.copy(larger, 0, 0, start);
      this.#buffer = larger;
    }
    this.#length = needed;
    return start;
  }

  u8(value: number): this {
    const at = this.#grow(1);
    this.#buffer.writeUInt8(value, at);
    return this;
  }
  u16be(value: number): this {
    const at = this.#grow(2);
    this.#buffer.writeUInt16BE(value, at);
    return this;
  }
  u32be(value: number): this {
    const at = this.#grow(4);
    this.#buffer.writeUInt32BE(value, at);
    return this;
  }
  u64be(value: bigint): this {
    const at = this.#grow(8);
    this.#buffer.writeBigUInt64BE(value, at);
    return this;
  }
  u16le(value: number): this {
    const at = this.#grow(2);
    this.#buffer.writeUInt16LE(value, at);
    return this;
  }
  u32le(value: number): this {
    const at = this.#grow(4);
    this.#buffer.writeUInt32LE(value, at);
    return this;
  }
  i64le(value: bigint): this {
    const at = this.#grow(8);
    this.#buffer.writeBigInt64LE(value, at);
    return this;
  }
  f64le(value: number): this {
    const at = this.#grow(8);
    this.#buffer.writeDoubleLE(value, at);
    return this;
  }
  latin1(text: string): this {
    const at = this.#grow(text.length);
    this.#buffer.latin1Write(text, at, text.length);
    return this;
  }
  raw(bytes: Uint8Array): this {
    const at = this.#grow(bytes.length);
    this.#buffer.set(bytes, at);
    return this;
  }
  zeros(count: number): this {
    const at = this.#grow(count);
    this.#buffer.fill(0, at, at + count);
    return this;
  }
  /** Empties the buffer and reuses its memory: views returned by `bytes` are overwritten. */
  clear(): void {
    this.#length = 0;
  }
  /** Returns a view of the written bytes, valid until the next write. */
  bytes(): Buffer {
    return this.#buffer.subarray(0, this.#length);
  }
}
