import { describe, expect, it } from 'vitest';
import { Crc64 } from '../../../src/protocol/rdb/crc64.ts';
import { fc, forAll } from '../../helpers/data/for-all.ts';

/** Bitwise reference implementation. */
function slowCrc64(bytes: Uint8Array): bigint {
  let crc = 0n;
  for (const byte of bytes) {
    crc ^= BigInt(byte);
    for (let bit = 0; bit < 8; bit++) crc = crc & 1n ? (crc >> 1n) ^ 0x95ac9329ac4bc9b5n : crc >> 1n;
  }
  return crc;
}

const sumOf = (crc: Crc64): bigint => (BigInt(crc.high) << 32n) | BigInt(crc.low);

describe('CRC64', () => {
  it('has the check value of its definition', () => {
    expect(sumOf(new Crc64().update(Buffer.from('123456789')))).toBe(0xe9c6d914c4b8d9can);
  });

  it('equals a bitwise calculation, for any chunks', async () => {
    await forAll([fc.uint8Array({ maxLength: 200 }), fc.nat(200), fc.nat(200)], (bytes, a, b) => {
      const [first, second] = [Math.min(a, b, bytes.length), Math.min(Math.max(a, b), bytes.length)];
      const crc = new Crc64().update(bytes, 0, first).update(bytes, first, second).update(bytes, second);
      expect(sumOf(crc)).toBe(slowCrc64(bytes));
    });
  });
});
