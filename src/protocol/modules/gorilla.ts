/**
 * Decodes a compressed chunk of RedisTimeSeries. A timestamp is stored as the change of its distance from the previous
 * one, and a value as its XOR with the previous one, as in Facebook's Gorilla.
 */
import { BytesError } from '../../core/bytes.ts';

/** A timestamp and a double, little-endian, as in a chunk that is not compressed. */
export const SAMPLE_BYTES = 16;

/** The width of a change of distance, by the number of 1 bits before it. */
const changeBits = [0, 5, 8, 11, 15, 32, 64];

/** `timestamp` and `valueBits` are those of the first sample. Throws BytesError. */
export function decodeSamples(data: Buffer, count: number, timestamp: bigint, valueBits: bigint): Buffer {
  // Each further sample takes at least two bits.
  if (count > 1 + data.length * 4) throw new BytesError('a chunk is too short for its samples');
  const samples = Buffer.alloc(count * SAMPLE_BYTES);
  const view = new DataView(samples.buffer, samples.byteOffset, samples.length);
  const bits = new Bits(data);
  let [time, value, distance] = [timestamp, valueBits, 0n];
  let [leading, width] = [0, 0];
  for (let at = 0; at < samples.length; at += SAMPLE_BYTES) {
    if (at > 0) {
      distance += readChange(bits);
      time += distance;
      if (bits.few(1) === 1) {
        if (bits.few(1) === 1) [leading, width] = [bits.few(5), bits.few(6) + 1];
        value ^= bits.many(width) << BigInt(64 - leading - width);
      }
    }
    view.setBigUint64(at, time, true);
    view.setBigUint64(at + 8, value, true);
  }
  return samples;
}

function readChange(bits: Bits): bigint {
  let ones = 0;
  while (ones < changeBits.length - 1 && bits.few(1) === 1) ones++;
  const width = changeBits[ones] as number;
  return width === 0 ? 0n : BigInt.asIntN(width, bits.many(width));
}

/** Reads bits from the lowest of each byte upwards. */
class Bits {
  readonly #data: Buffer;
  #at = 0;

  constructor(data: Buffer) {
    this.#data = data;
  }

  /** At most 32. */
  few(count: number): number {
    if (this.#at + count > this.#data.length * 8) throw new BytesError('a chunk ends inside a sample');
    let result = 0;
    for (let done = 0; done < count;) {
      const skipped = this.#at & 7;
      const taken = Math.min(8 - skipped, count - done);
      result |= (((this.#data[this.#at >>> 3] as number) >> skipped) & ((1 << taken) - 1)) << done;
      done += taken;
      this.#at += taken;
    }
    return result >>> 0;
  }

  /** At most 64. */
  many(count: number): bigint {
    const low = BigInt(this.few(Math.min(32, count)));
    return count <= 32 ? low : low | (BigInt(this.few(count - 32)) << 32n);
  }
}
