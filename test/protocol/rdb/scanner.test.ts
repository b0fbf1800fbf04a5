import assert from 'node:assert';
import { describe, expect, it } from 'vitest';
import { ByteReader, ByteWriter, EndOfInputError } from '../../../src/core/bytes.ts';
import { Crc64 } from '../../../src/protocol/rdb/crc64.ts';
import { writeLength } from '../../../src/protocol/rdb/lengths.ts';
import { readModuleName } from '../../../src/protocol/rdb/modules.ts';
import { isSameObject } from '../../../src/protocol/rdb/raw-object.ts';
import type { RdbItem } from '../../../src/protocol/rdb/scanner.ts';
import { skipObject, walkOver } from '../../../src/protocol/rdb/skip.ts';
import { writeString } from '../../../src/protocol/rdb/strings.ts';
import { fc, forAll } from '../../helpers/data/for-all.ts';
import { check, keysOf, scan, seed } from './scanner.shared.ts';

/** Builds a file with its end and checksum. */
function fileOf(write: (writer: ByteWriter) => void, version = 10): Buffer {
  const writer = new ByteWriter();
  writer.latin1(`REDIS${String(version).padStart(4, '0')}`);
  write(writer);
  writer.u8(255);
  const crc = new Crc64().update(writer.bytes());
  return Buffer.from(writer.u32le(crc.low).u32le(crc.high).bytes());
}

type Part = (writer: ByteWriter) => void;

const text: fc.Arbitrary<Part> = fc
  .oneof(
    fc.string({ maxLength: 40 }),
    fc.integer({ min: -3_000_000_000, max: 3_000_000_000 }).map(String),
    fc.nat(300).map((count) => 'ab'.repeat(count)),
    fc.nat(20_000).map((count) => 'x'.repeat(count)),
  )
  .map((value) => (writer) => writeString(writer, Buffer.from(value), value.length % 2 === 0));
const length =
  (value: number): Part =>
  (writer) =>
    writeLength(writer, value);
const raw =
  (bytes: number): Part =>
  (writer) =>
    void writer.zeros(bytes);
const group = (...parts: readonly fc.Arbitrary<Part>[]): fc.Arbitrary<Part> =>
  fc.tuple(...parts).map((made) => (writer) => {
    for (const part of made) part(writer);
  });
const list = (part: fc.Arbitrary<Part>): fc.Arbitrary<Part> =>
  fc.array(part, { maxLength: 6 }).map((parts) => (writer) => {
    writeLength(writer, parts.length);
    for (const write of parts) write(writer);
  });
const anyLength = fc.oneof(fc.nat(), fc.maxSafeNat()).map(length);
const lengths = (count: number): fc.Arbitrary<Part> => group(...Array(count).fill(anyLength));
const score = fc.oneof(
  fc.constantFrom(253, 254, 255).map(
    (byte): Part =>
      (writer) =>
        void writer.u8(byte),
  ),
  fc.constantFrom('1.5', '-0', '17').map(
    (digits): Part =>
      (writer) => {
        writer.u8(digits.length).latin1(digits);
      },
  ),
);
const stream = (fields: number, groupFields: number, times: number): fc.Arbitrary<Part> => {
  const consumer = group(
    text,
    fc.constant(raw(8 * times)),
    fc.nat(4).map((ids) => (writer) => {
      writeLength(writer, ids);
      writer.zeros(16 * ids);
    }),
  );
  const pending = group(fc.constant(raw(24)), anyLength);
  return group(
    list(group(text, text)),
    lengths(fields),
    list(group(text, lengths(groupFields), list(pending), list(consumer))),
  );
};
const pairs = list(group(text, text));
const layouts: readonly (readonly [number, fc.Arbitrary<Part>])[] = [
  ...[0, 9, 10, 11, 12, 13, 16, 17, 20].map((type) => [type, text] as const),
  ...[1, 2, 14].map((type) => [type, list(text)] as const),
  [3, list(group(text, score))],
  [4, pairs],
  [5, list(group(text, fc.constant(raw(8))))],
  [18, list(group(fc.constantFrom(1, 2).map(length), text))],
  [15, stream(3, 2, 1)],
  [19, stream(8, 3, 1)],
  [21, stream(8, 3, 2)],
];

describe('raw RDB values', () => {
  it.each(layouts)('of type %i are skipped up to their end', async (type, part) => {
    await forAll([part, fc.nat()], { seed, numRuns: 60 }, (write, cutSeed) => {
      const writer = new ByteWriter();
      write(writer);
      const body = Buffer.from(writer.bytes());
      const reader = new ByteReader(Buffer.concat([body, Buffer.from([7, 7, 7])]));
      skipObject(reader, type);
      expect(reader.offset).toBe(body.length);
      const cut = cutSeed % body.length;
      expect(() => skipObject(new ByteReader(body.subarray(0, cut)), type)).toThrow(EndOfInputError);
    });
  });

  it.each(layouts)('of type %i are skipped in parts, without going back', async (type, part) => {
    await forAll(
      [part, fc.array(fc.integer({ min: 1, max: 50 }), { minLength: 1 })],
      { seed, numRuns: 25 },
      (write, steps) => {
        const writer = new ByteWriter();
        write(writer);
        const body = Buffer.from(writer.bytes());
        const walk = walkOver(type);
        let [at, seen] = [0, 0];
        for (let turn = 0; ; turn++) {
          seen = Math.min(body.length, seen + (steps[turn % steps.length] ?? 1));
          const reader = new ByteReader(body.subarray(0, seen), at);
          try {
            walk?.advance(reader);
            expect([seen, reader.offset]).toEqual([body.length, body.length]);
            return;
          } catch (error) {
            if (!(error instanceof EndOfInputError)) throw error;
            assert(seen < body.length && reader.offset >= at);
            at = reader.offset;
          }
        }
      },
    );
  });

  it('of hashes are equal in any order of the fields, but not with a changed byte', () => {
    const hash = (order: readonly number[], last = 'v'): Buffer => {
      const writer = new ByteWriter();
      writeLength(writer, order.length);
      for (const n of order) {
        writeString(writer, Buffer.from(`field ${n}`), true);
        writeString(writer, Buffer.from(n === 3 ? last : String(n)), true);
      }
      return Buffer.from(writer.bytes());
    };
    const [a, b, c] = [hash([1, 2, 3]), hash([3, 1, 2]), hash([3, 1, 2], 'w')];
    expect(isSameObject({ type: 4, body: a }, { type: 4, body: b })).toBe(true);
    expect(isSameObject({ type: 4, body: a }, { type: 4, body: c })).toBe(false);
    expect(isSameObject({ type: 1, body: a }, { type: 1, body: b })).toBe(false);
  });

  it.each([0, 1, 2, 4, 5, 14, 16, 18, 19])(
    'of type %i are equal with compressed and uncompressed strings',
    (type) => {
      const text = 'the same again and again, '.repeat(20);
      const body = (compress: boolean, last = text): Buffer => {
        const writer = new ByteWriter();
        const strings = (...values: readonly string[]): void => {
          for (const value of values) writeString(writer, Buffer.from(value), compress);
        };
        if ([1, 2, 4, 14].includes(type)) writeLength(writer, type === 4 ? 1 : 2);
        if (type === 18 || type === 5 || type === 19) writeLength(writer, 1);
        if (type === 18) writeLength(writer, 2);
        strings(...([1, 2, 4, 14, 19].includes(type) ? [`${text}first`, last] : [last]));
        if (type === 5) writer.f64le(1.5);
        if (type === 19) for (const field of [1, 2, 3, 4, 5, 6, 7, 8, 0]) writeLength(writer, field);
        return Buffer.from(writer.bytes());
      };
      const [plain, packed, other] = [body(false), body(true), body(true, `${text}?`)];
      expect(plain.length).toBeGreaterThan(packed.length);
      expect(isSameObject({ type, body: plain }, { type, body: packed })).toBe(true);
      expect(isSameObject({ type, body: plain }, { type, body: other })).toBe(false);
    },
  );
});

describe('RdbScanner', () => {
  const small = fileOf((writer) => {
    writer.u8(250);
    writeString(writer, Buffer.from('redis-ver'), false);
    writeString(writer, Buffer.from('7.0.15'), false);
    writer.u8(245);
    writeString(writer, Buffer.from('#!lua name=lib\nreturn 1'), false);
    writer.u8(254).u8(0).u8(251).u8(2).u8(1);
    writer.u8(252).i64le(1_800_000_000_123n).u8(249).u8(5).u8(0);
    writeString(writer, Buffer.from('a'), false);
    writeString(writer, Buffer.from('first'), false);
    writer.u8(253).u32le(1_700_000_000).u8(248).u8(9).u8(1);
    writeString(writer, Buffer.from('12'), false);
    writeLength(writer, 2);
    writeString(writer, Buffer.from('x'), false);
    writeString(writer, Buffer.from('y'), false);
    writer.u8(254).u8(3).u8(0);
    writeString(writer, Buffer.from('elsewhere'), false);
    writeString(writer, Buffer.from('1'), false);
  });
  const shown = (items: readonly RdbItem[]): unknown =>
    items.map((item) =>
      item.kind === 'function'
        ? item.code
        : { ...item.key, object: [item.key.object.type, item.key.object.body.toString('hex')] },
    );

  it('returns each key with its metadata', () => {
    expect(shown(scan(small))).toEqual([
      '#!lua name=lib\nreturn 1',
      {
        db: 0,
        key: 'a',
        object: [0, '056669727374'],
        expireAtMs: 1_800_000_000_123,
        idleSeconds: -1,
        frequency: 5,
      },
      {
        db: 0,
        key: '12',
        object: [1, '0201780179'],
        expireAtMs: 1_700_000_000_000,
        idleSeconds: 9,
        frequency: -1,
      },
      { db: 3, key: 'elsewhere', object: [0, 'c001'], expireAtMs: -1, idleSeconds: -1, frequency: -1 },
    ]);
  });

  it('returns the same items for any chunk size', () => {
    for (let pieceBytes = 1; pieceBytes < small.length; pieceBytes++)
      expect(shown(scan(small, pieceBytes))).toEqual(shown(scan(small)));
  });

  it('rejects truncated, corrupt and extended files', () => {
    for (let cut = 0; cut < small.length; cut++) {
      expect(() => scan(small.subarray(0, cut), 7)).toThrow(/ended early/);
      expect(() => check(small.subarray(0, cut))).toThrow(/ends early|no RDB file|checksum/);
    }
    for (let at = 0; at < small.length; at++) {
      const damaged = Buffer.from(small);
      damaged[at] = (damaged[at] as number) ^ 0x10;
      expect(() => scan(damaged, 11)).toThrow();
      expect(() => check(damaged, 11)).toThrow();
    }
    expect(() => scan(Buffer.concat([small, Buffer.from('more')]))).toThrow(/after its end/);
    expect(() => check(Buffer.concat([small, Buffer.from('more')]))).toThrow(/checksum/);
    for (let pieceBytes = 1; pieceBytes < 40; pieceBytes++) expect(check(small, pieceBytes)).toBe(true);
  });

  it('returns module values, whose type has a name', () => {
    const id = [...'ReJSON-RL'].reduce(
      (sum, character) => (sum << 6n) | BigInt(nameCharacters.indexOf(character)),
      0n,
    );
    const file = fileOf((writer) => {
      writer.u8(7);
      writeString(writer, Buffer.from('doc'), false);
      writer
        .u8(0x81)
        .u64be((id << 10n) | 3n)
        // An integer, a string, a float, a double, the end mark.
        .latin1('\x02\x07\x05\x03abc\x03ffff\x04dddddddd\x00');
    });
    for (const pieceBytes of [file.length, 1]) {
      const [key] = keysOf(scan(file, pieceBytes));
      const body = key?.object.body ?? Buffer.alloc(0);
      expect([key?.key, body.length]).toEqual(['doc', 9 + 2 + 5 + 5 + 9 + 1]);
      expect(readModuleName(new ByteReader(body))).toBe('ReJSON-RL');
    }
    expect(() => scan(fileOf((writer) => writer.u8(6).u8(1).u8(65)))).toThrow('cannot be restored');
    expect(() => scan(fileOf(() => {}, 15))).toThrow('RDB version 15 is not supported');
  });

  it('returns a large value from many chunks in linear time', () => {
    const body = new ByteWriter();
    writeLength(body, 200_000);
    for (let n = 0; n < 200_000; n++) writeString(body, Buffer.from(`element ${n}`), false);
    const file = fileOf((writer) => {
      writer.u8(1);
      writeString(writer, Buffer.from('long'), false);
      writer.raw(body.bytes());
    });
    // 31,000 chunks: parsing from the start of the value at each would take 3,000,000,000 steps.
    const [item] = keysOf(scan(file, 100));
    expect(item?.object.body.equals(body.bytes())).toBe(true);
  });

  it('rejects a length that exceeds the file', () => {
    const lying = fileOf((writer) => {
      writer.u8(0);
      writeString(writer, Buffer.from('k'), false);
      writer
        .u8(0x81)
        .u64be(1n << 50n)
        .latin1('short');
    });
    expect(() => scan(lying, 3)).toThrow(/ended early/);
  });
});

const nameCharacters = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';
