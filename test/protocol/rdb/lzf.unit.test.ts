import { describe, expect, it } from 'vitest';
import { BytesError } from '../../../src/core/bytes.ts';
import { seededRandom } from '../../../src/core/random.ts';
import { lzfCanExpandTo, lzfCompress, lzfDecompress } from '../../../src/protocol/rdb/lzf.ts';
import { fc, forAll } from '../../helpers/data/for-all.ts';

/** Returns undefined if the result is not at least `gain` bytes smaller. */
function compress(input: Uint8Array, gain = 4): Buffer | undefined {
  const output = Buffer.alloc(input.length + 8);
  const length = lzfCompress(input, input.length, output, input.length - gain);
  expect(output.subarray(Math.max(0, input.length - gain) + 4).every((byte) => byte === 0)).toBe(true);
  return length === 0 ? undefined : output.subarray(0, length);
}

function decompress(input: Uint8Array, length: number): Buffer {
  const output = Buffer.alloc(length);
  lzfDecompress(input, 0, input.length, output);
  return output;
}

/** Data with repetitions at many distances and lengths. */
const repetitive = fc
  .array(fc.record({ piece: fc.uint8Array({ minLength: 1, maxLength: 12 }), times: fc.nat(60) }), {
    minLength: 1,
    maxLength: 40,
  })
  .map((parts) =>
    Buffer.concat(parts.flatMap(({ piece, times }) => Array<Buffer>(times + 1).fill(Buffer.from(piece)))),
  );

describe('LZF', () => {
  it('decompresses what it compressed', async () => {
    await forAll([fc.oneof(repetitive, fc.uint8Array({ minLength: 5, maxLength: 400 }))], (input) => {
      const compressed = compress(input);
      if (compressed === undefined) return;
      expect(compressed.length).toBeLessThanOrEqual(input.length - 4);
      expect(lzfCanExpandTo(compressed.length, input.length)).toBe(true);
      expect(decompress(compressed, input.length).equals(Buffer.from(input))).toBe(true);
    });
  });

  it('uses back references up to the maximum distance', () => {
    const marker = Buffer.from('0123456789abcdef');
    const noise = (length: number): Buffer => {
      const random = seededRandom(length);
      return Buffer.from(Array.from({ length }, () => random.below(256)));
    };
    for (const gap of [8000, 8192 - 16, 8192 - 15, 9000]) {
      const input = Buffer.concat([Buffer.from('x'), marker, noise(gap), marker, Buffer.alloc(600)]);
      const compressed = compress(input);
      expect(compressed && decompress(compressed, input.length).equals(input)).toBe(true);
    }
  });

  it('does not compress data that would not get smaller', () => {
    expect(compress(Buffer.from(Array.from({ length: 256 }, (_, index) => index)))).toBeUndefined();
    expect(compress(Buffer.alloc(0), 0)).toBeUndefined();
  });

  it('rejects truncated streams, references outside the output, and wrong lengths', () => {
    const input = Buffer.from('abcabcabcabcabcabcabcabcabc, and then abcabcabcabc');
    const compressed = compress(input) as Buffer;
    for (let length = 0; length < compressed.length; length++)
      expect(() => decompress(compressed.subarray(0, length), input.length)).toThrow(BytesError);
    expect(() => decompress(compressed, input.length + 1)).toThrow(BytesError);
    expect(() => decompress(compressed, input.length - 1)).toThrow(BytesError);
    expect(() => decompress(Buffer.from([0x20, 0x00]), 3)).toThrow(BytesError);
  });

  it('throws only BytesError for random data', async () => {
    await forAll([fc.uint8Array({ maxLength: 60 }), fc.nat(600)], (bytes, length) => {
      try {
        decompress(bytes, length);
      } catch (error) {
        expect(error).toBeInstanceOf(BytesError);
      }
    });
  });

  it('detects lengths that no compressed string can expand to', () => {
    expect(lzfCanExpandTo(3, 264)).toBe(true);
    expect(lzfCanExpandTo(10, 2 ** 40)).toBe(false);
  });
});
