import { describe, expect, it } from 'vitest';
import { ByteReader, BytesError, ByteWriter } from '../../../src/core/bytes.ts';
import { readModuleName } from '../../../src/protocol/rdb/modules.ts';
import { objectFor, UnsupportedType } from '../../../src/protocol/rdb/older-formats.ts';
import {
  decodeObject,
  isSameObject,
  objectOfPayload,
  payloadOf,
  type RawObject,
} from '../../../src/protocol/rdb/raw-object.ts';
import { type RdbKey, RdbScanner } from '../../../src/protocol/rdb/scanner.ts';
import type { RdbValue } from '../../../src/protocol/rdb/values.ts';
import { type RecordedFile, recordedFile } from '../../fixtures/rdb/files.ts';
import { payloads } from './payloads.ts';

const LATER = 4_102_444_800_123;

function keysOf(name: RecordedFile, pieceBytes: number): Map<string, RdbKey> {
  const scanner = new RdbScanner();
  const bytes = recordedFile(name);
  const keys = new Map<string, RdbKey>();
  for (let at = 0; at < bytes.length; at += pieceBytes)
    for (const item of scanner.feed(bytes.subarray(at, at + pieceBytes)))
      if (item.kind === 'key') keys.set(item.key.key, item.key);
  scanner.end();
  return keys;
}

function objectOf(name: RecordedFile, key: string): RawObject {
  const object = keysOf(name, 10_000).get(key)?.object;
  if (object === undefined) throw new Error(`no key ${key}`);
  return object;
}

/** Returns [name, value, expiry in Unix ms] of each field. */
function fieldsOf(value: RdbValue): unknown {
  if (typeof value === 'string' || value.type !== 'hash') throw new Error('no hash');
  return [...value.entries].map((entry) => [...entry, value.expiries?.get(entry[0])]).sort();
}

const small = [
  ['f', 'v', LATER],
  ['g', 'w', undefined],
];

describe('RDB files of Redis 8 and Valkey 9', () => {
  it.each(['hashesOfRedis8', 'hashesOfValkey9'] as const)('include the expiry of hash fields: %s', (name) => {
    for (const pieceBytes of [10_000, 1, 7]) {
      const keys = keysOf(name, pieceBytes);
      const fields = (key: string): unknown => fieldsOf(decodeObject(keys.get(key)?.object as RawObject));
      expect(fields('small')).toEqual(small);
      expect(fields('table')).toEqual([
        ['a', '1', LATER],
        ['b', '2', LATER + 5000],
        ['c', '3', undefined],
      ]);
      expect(fields('persisted')).toEqual([['f', 'v', undefined]]);
      expect(keys.get('plain')?.expireAtMs).toBe(LATER);
    }
  });

  it('include the database of each key, and raw module values', () => {
    expect(keysOf('hashesOfValkey9', 10_000).get('elsewhere')?.db).toBe(2);
    const vectors = objectOf('hashesOfRedis8', 'vectors');
    expect(readModuleName(new ByteReader(vectors.body))).toBe('vectorset');
    expect(objectFor(10, vectors, 0)).toBe(vectors);
    expect(decodeObject(vectors)).toMatchObject({ type: 'vectorset', dimension: 3 });
  });

  it('are read without the keys of slots that were being imported', () => {
    const scanner = new RdbScanner();
    expect(scanner.feed(recordedFile('importing'))).toEqual([]);
    scanner.end();
  });
});

describe('conversion to other RDB versions', () => {
  it.each(['small', 'table', 'persisted'])('converts the hash %s between Redis 8 and Valkey 9', (key) => {
    const [ofRedis, ofValkey] = [objectOf('hashesOfRedis8', key), objectOf('hashesOfValkey9', key)];
    expect(isSameObject(ofRedis, ofValkey)).toBe(true);
    for (const [version, types] of [
      [12, [4, 24]],
      [80, [4, 22]],
    ] as const) {
      for (const object of [ofRedis, ofValkey]) {
        const payload = payloadOf(objectFor(version, object, 0) as RawObject);
        expect(types).toContain(payload[0]);
        expect(payload.readUInt16LE(payload.length - 10)).toBeLessThanOrEqual(version);
        expect(isSameObject(objectOfPayload(payload) as RawObject, object)).toBe(true);
      }
    }
  });

  it('drops expired fields, and rejects others if the server has no field expiry', () => {
    const table = objectOf('hashesOfRedis8', 'table');
    expect(() => objectFor(11, table, 0)).toThrow(UnsupportedType);
    expect(fieldsOf(decodeObject(objectFor(12, table, LATER) as RawObject))).toEqual([
      ['b', '2', LATER + 5000],
      ['c', '3', undefined],
    ]);
    const rest = objectFor(9, table, LATER + 5000) as RawObject;
    expect([rest.type, fieldsOf(decodeObject(rest))]).toEqual([4, [['c', '3', undefined]]]);
    const writer = new ByteWriter().raw(Buffer.from('\x01\x01f\x01v', 'latin1')).i64le(5n);
    const over = { type: 0x100 + 22, body: Buffer.from(writer.bytes()) };
    expect(objectFor(80, over, 5)).toBeUndefined();
  });

  it.each(payloads.map((each) => [each.name, each] as const))(
    'preserves the value in every older version: %s',
    (_name, { type, body, typeName }) => {
      const object = { type, body };
      for (const version of [6, 7, 8, 9, 10, 11, 12, 80]) {
        if (typeName === 'stream' && version < 9) {
          expect(() => objectFor(version, object, 0)).toThrow('streams');
          continue;
        }
        const written = objectFor(version, object, 0) as RawObject;
        expect(payloadOf(written).readUInt16LE(1 + written.body.length)).toBeLessThanOrEqual(version);
        if (typeName === 'stream' && type !== 15 && version === 9) expect(written.type).toBe(15);
        else expect(isSameObject(written, object)).toBe(true);
      }
    },
  );
});

describe('isSameObject', () => {
  it('distinguishes values with different field expiries', () => {
    const [table, body] = [objectOf('hashesOfRedis8', 'table'), objectOf('hashesOfValkey9', 'table').body];
    const later = Buffer.from(body);
    const at = later.indexOf(Buffer.from('7bd8c32cbb030000', 'hex'));
    later[at] = (later[at] as number) + 1;
    expect(isSameObject(table, { type: 0x100 + 22, body })).toBe(true);
    expect(isSameObject(table, { type: 0x100 + 22, body: later })).toBe(false);
    expect(isSameObject(table, { type: 0x100 + 22, body: later }, LATER + 1)).toBe(true);
    expect(isSameObject(objectOf('hashesOfRedis8', 'small'), objectOf('hashesOfRedis8', 'persisted'))).toBe(
      false,
    );
  });

  it('compares values of unknown types byte by byte', () => {
    const [body, other] = [Buffer.from('\x01a'), Buffer.from('\x01b')];
    expect(isSameObject({ type: 99, body }, { type: 99, body: Buffer.from(body) })).toBe(true);
    expect(isSameObject({ type: 99, body }, { type: 99, body: other })).toBe(false);
    expect(isSameObject({ type: 22, body }, { type: 0x100 + 22, body })).toBe(false);
  });

  it('throws only BytesError for hashes with field expiry and a changed byte', () => {
    for (const object of [
      objectOf('hashesOfRedis8', 'table'),
      objectOf('hashesOfRedis8', 'small'),
      objectOf('hashesOfValkey9', 'table'),
    ])
      for (let at = 0; at < object.body.length; at++)
        for (const flip of [0x01, 0x10, 0x80, 0xff]) {
          const body = Buffer.from(object.body);
          body[at] = (body[at] as number) ^ flip;
          try {
            expect(decodeObject({ type: object.type, body })).toMatchObject({ type: 'hash' });
          } catch (error) {
            expect(error).toBeInstanceOf(BytesError);
          }
        }
  });
});
