/**
 * Verifies the checksum, the header and the end of an RDB file while its bytes stream through. It does not parse the
 * contents, so it works for files of every version. Source: Redis rdb.c rdbSaveRio.
 */
import { Crc64 } from './crc64.ts';
import { RdbError } from './errors.ts';
import { opcodes } from './opcodes.ts';
import { FIRST_VERSION_WITH_CHECKSUM, MAGIC_BYTES, versionInMagic } from './version.ts';

const CHECKSUM_BYTES = 8;

/** A diskless transfer ends with so many hexadecimal digits (rdb.c rdbSaveRioWithEOFMark). */
const MARK_BYTES = 40;
/** How many bytes `markBytesIn` needs. */
export const MARKED_END_BYTES = 1 + CHECKSUM_BYTES + MARK_BYTES;

/**
 * The length of the mark that `redis-cli --rdb -` leaves behind the checksum, since it cannot truncate a pipe; 0 if
 * there is none. `end`: the last bytes of a file. Those of a file without a mark include the EOF opcode, which is no digit.
 */
export function markBytesIn(end: Buffer): number {
  const isMarked =
    end.at(-MARKED_END_BYTES) === opcodes.eof && /^[0-9a-f]+$/.test(end.subarray(-MARK_BYTES).latin1Slice());
  return isMarked ? MARK_BYTES : 0;
}

export class RdbFileChecksum {
  readonly #crc = new Crc64();
  #magic: Buffer = Buffer.alloc(0);
  /** The last 8 bytes received, which may be the checksum. */
  #tail: Buffer = Buffer.alloc(0);
  #lastSummed = 0;
  #bytes = 0;

  /** Does not keep `chunk`. Throws RdbError if this is not an RDB file. */
  feed(chunk: Buffer): void {
    this.#bytes += chunk.length;
    if (this.#magic.length < MAGIC_BYTES) {
      this.#magic = Buffer.concat([this.#magic, chunk.subarray(0, MAGIC_BYTES - this.#magic.length)]);
      if (this.#magic.length === MAGIC_BYTES && this.version === undefined) throw notAnRdb();
    }
    if (chunk.length < CHECKSUM_BYTES) {
      const both = Buffer.concat([this.#tail, chunk]);
      const summed = Math.max(0, both.length - CHECKSUM_BYTES);
      this.#sum(both, summed);
      this.#tail = both.subarray(summed);
      return;
    }
    this.#sum(this.#tail, this.#tail.length);
    this.#sum(chunk, chunk.length - CHECKSUM_BYTES);
    this.#tail = Buffer.from(chunk.subarray(-CHECKSUM_BYTES));
  }

  /** The RDB version; undefined before the first 9 bytes have arrived, or if they are invalid. */
  get version(): number | undefined {
    return versionInMagic(this.#magic.latin1Slice());
  }

  /**
   * Call this after the last chunk. Returns false if the file has no checksum, as with `rdbchecksum no`.
   * Throws RdbError if the file is truncated or its checksum is wrong.
   */
  end(): boolean {
    const { version } = this;
    if (version === undefined) throw notAnRdb();
    if (version < FIRST_VERSION_WITH_CHECKSUM) {
      if (this.#tail.at(-1) !== opcodes.eof) throw endsEarly(this.#bytes);
      return false;
    }
    if (this.#bytes <= MAGIC_BYTES + CHECKSUM_BYTES) throw endsEarly(this.#bytes);
    const low = this.#tail.readUInt32LE(0);
    const high = this.#tail.readUInt32LE(4);
    const unknown = low === 0 && high === 0;
    if (!unknown && (low !== this.#crc.low || high !== this.#crc.high))
      throw new RdbError('its checksum is wrong: it is cut short or damaged');
    if (this.#lastSummed !== opcodes.eof) throw endsEarly(this.#bytes);
    return !unknown;
  }

  #sum(bytes: Buffer, end: number): void {
    if (end === 0) return;
    this.#crc.update(bytes, 0, end);
    this.#lastSummed = bytes[end - 1] as number;
  }
}

function notAnRdb(): RdbError {
  return new RdbError('it is no RDB file: it does not begin with REDIS or VALKEY and a version');
}

function endsEarly(bytes: number): RdbError {
  return new RdbError(`it ends early, after ${bytes} bytes`);
}
