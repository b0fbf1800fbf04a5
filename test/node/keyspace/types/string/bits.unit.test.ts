import { describe, expect, it } from 'vitest';
import {
  countOnes,
  findBit,
  getBit,
  getField,
  setBit,
  setField,
} from '../../../../../src/node/keyspace/types/string/bits.ts';
import { fc, forAll } from '../../../../helpers/data/for-all.ts';

/** The bits as a text of "0" and "1". */
const bitsOf = (bytes: Uint8Array): string =>
  [...bytes].map((byte) => byte.toString(2).padStart(8, '0')).join('');

/** Views at various offsets in a larger buffer, so that words are not aligned. */
const view = fc
  .tuple(fc.uint8Array({ minLength: 5, maxLength: 60 }), fc.nat({ max: 4 }))
  .map(([bytes, skip]) => bytes.subarray(skip));

describe('bit functions', () => {
  it('count and find bits in any range', async () => {
    await forAll(
      [view, fc.nat(), fc.nat(), fc.constantFrom(0 as const, 1 as const)],
      { numRuns: 500 },
      (bytes, a, b, bit) => {
        const bits = bitsOf(bytes);
        const start = a % (bits.length + 1);
        const end = b % (bits.length + 1);
        const range = start < end ? bits.slice(start, end) : '';
        expect(countOnes(bytes, start, end)).toBe(range.replaceAll('0', '').length);
        const found = range.indexOf(String(bit));
        expect(findBit(bytes, bit, start, end)).toBe(found < 0 ? -1 : start + found);
      },
    );
  });

  it('read and write single bits and integers', async () => {
    await forAll(
      [view, fc.nat(), fc.integer({ min: 1, max: 64 }), fc.bigInt()],
      { numRuns: 500 },
      (bytes, place, width, value) => {
        const bits = bitsOf(bytes);
        const offset = place % bits.length;
        expect(getBit(bytes, offset)).toBe(Number(bits[offset]));
        const padded = bits.padEnd(offset + width, '0').slice(offset, offset + width);
        expect(getField(bytes, offset, width)).toBe(BigInt(`0b${padded}`));
        if (offset + width > bits.length) return;
        setField(bytes, offset, width, value);
        expect(getField(bytes, offset, width)).toBe(BigInt.asUintN(width, value));
        expect(bitsOf(bytes).slice(0, offset)).toBe(bits.slice(0, offset));
        expect(bitsOf(bytes).slice(offset + width)).toBe(bits.slice(offset + width));
        setBit(bytes, offset, 1);
        expect(getBit(bytes, offset)).toBe(1);
      },
    );
  });

  it('support offsets above 2^32', () => {
    expect(getBit(new Uint8Array(1), 2 ** 35)).toBe(0);
    expect(getField(new Uint8Array([0xff]), 2 ** 33, 8)).toBe(0n);
  });
});
