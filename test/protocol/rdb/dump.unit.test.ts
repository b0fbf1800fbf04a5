import { describe, expect, it } from 'vitest';
import { BytesError, ByteWriter } from '../../../src/core/bytes.ts';
import { Crc64 } from '../../../src/protocol/rdb/crc64.ts';
import { isDumpIntact, readDump, writeDump } from '../../../src/protocol/rdb/dump.ts';
import { fc, forAll } from '../../helpers/data/for-all.ts';
import { dumps } from './recorded.ts';

function dump(value: string | Uint8Array, compress = true): Buffer {
  const writer = new ByteWriter(16);
  writeDump(writer, value, compress);
  return writer.bytes();
}

/** Adds a valid footer to any body. */
function withFooter(body: Uint8Array, version = 10): Buffer {
  const writer = new ByteWriter().raw(body).u16le(version);
  const crc = new Crc64().update(writer.bytes());
  return writer.u32le(crc.low).u32le(crc.high).bytes();
}

const bytesOf = (base64: string): Buffer => Buffer.from(base64, 'base64');

describe('DUMP payloads', () => {
  it.each(dumps)('of redis-server are decoded, and encoded identically: %s', (_name, value, payload) => {
    expect(isDumpIntact(bytesOf(payload))).toBe(true);
    expect(readDump(bytesOf(payload))).toBe(value);
    expect(dump(value).toString('base64')).toBe(payload);
    expect(dump(Buffer.from(value, 'latin1')).toString('base64')).toBe(payload);
  });

  it('decode to what was encoded, compressed or not', async () => {
    const text = fc.uint8Array({ maxLength: 300 }).map((bytes) => Buffer.from(bytes).toString('latin1'));
    const number = fc.integer().map(String);
    await forAll([fc.oneof(text, number, fc.string({ maxLength: 30 })), fc.boolean()], (value, compress) => {
      const latin1 = Buffer.from(value).toString('latin1');
      const payload = dump(latin1, compress);
      expect(isDumpIntact(payload)).toBe(true);
      expect(readDump(payload)).toBe(latin1);
    });
  });

  it('use the longer length encodings', () => {
    for (const length of [63, 64, 16383, 16384, 70_000]) {
      const value = 'v'.repeat(length);
      expect(readDump(dump(value, false))).toBe(value);
    }
  });

  it('are accepted with versions 6 to 12 and 80, and rejected with others', () => {
    for (const version of [6, 9, 10, 11, 12, 80]) {
      const payload = withFooter(Buffer.from('\x00\x05hello', 'latin1'), version);
      expect(isDumpIntact(payload)).toBe(true);
      expect(readDump(payload)).toBe('hello');
    }
    for (const version of [13, 79, 81])
      expect(isDumpIntact(withFooter(Buffer.from('\x00\x05hello', 'latin1'), version))).toBe(false);
  });

  it('are not intact with a changed byte or if truncated', () => {
    for (const [, , base64] of dumps) {
      const payload = bytesOf(base64);
      for (let at = 0; at < payload.length; at += Math.ceil(payload.length / 300)) {
        const flipped = Buffer.from(payload);
        flipped[at] = (flipped[at] as number) ^ 0x40;
        expect(isDumpIntact(flipped)).toBe(false);
        expect(isDumpIntact(payload.subarray(0, at))).toBe(false);
      }
    }
  });

  it('with a random body and a valid footer decode or throw a BytesError', async () => {
    await forAll([fc.uint8Array({ minLength: 0, maxLength: 40 })], (body) => {
      try {
        expect(readDump(withFooter(body))).not.toBeUndefined();
      } catch (error) {
        expect(error).toBeInstanceOf(BytesError);
      }
    });
  });

  it.each([
    ['a length of 2^40', [0, 0x81, 0, 0, 1, 0, 0, 0, 0, 0, 1, 2, 3]],
    ['a length of 4 GiB', [0, 0x80, 0xff, 0xff, 0xff, 0xff, 1, 2]],
    ['compressed bytes that cannot expand that far', [0, 0xc3, 2, 0x80, 0x1f, 0xff, 0xff, 0xff, 1, 2]],
    ['an unknown string encoding', [0, 0xc4, 0]],
    ['an unknown length encoding', [0, 0x82, 0]],
    ['an encoding in place of a compressed length', [0, 0xc3, 0xc0, 1, 1]],
    ['no value after the type', [0]],
    ['no type', []],
    ['an unknown type', [99, 1, 2]],
  ])('are rejected with %s', (_name, body) => {
    expect(() => readDump(withFooter(Buffer.from(body)))).toThrow(BytesError);
  });

  it.each([6, 7])('of the unsupported type %i are rejected with its name', (type) => {
    expect(() => readDump(withFooter(Buffer.from([type, 1, 1, 97])))).toThrow(
      'values of the type module value are not supported',
    );
  });
});
