import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../../src/core/random.ts';
import { ExpiringHash, type FieldClock } from '../../../../../src/node/keyspace/types/hash/expiring-hash.ts';
import { Hash } from '../../../../../src/node/keyspace/types/hash/hash.ts';
import { hashType } from '../../../../../src/node/keyspace/types/hash/row.ts';
import type { ExpiringHashFormat } from '../../../../../src/protocol/rdb/version.ts';
import { fc, forAll } from '../../../../helpers/data/for-all.ts';
import { throughRdb, valueHost } from '../../../../helpers/data/values.ts';

const host = valueHost({ 'hash-max-listpack-entries': 8, 'hash-max-listpack-value': 6 });

interface ModelField {
  readonly value: string;
  /** -1 without an expiry. */
  readonly expireAtMs: number;
}

const clockAt = (hiddenBeforeMs: number): FieldClock => ({ hiddenBeforeMs, countHashes: () => {} });

const field = fc.constantFrom('', '0', 'a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'long field', '\x00\xff');
const value = fc.constantFrom('', '1', 'x', 'long value', '\r\n');
const time = fc.integer({ min: 1, max: 40 });
const step = fc.oneof(
  { weight: 5, arbitrary: fc.record({ do: fc.constant('set' as const), field, value }) },
  { weight: 3, arbitrary: fc.record({ do: fc.constant('update' as const), field, value }) },
  { weight: 6, arbitrary: fc.record({ do: fc.constant('expire' as const), field, time }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('persist' as const), field }) },
  { weight: 3, arbitrary: fc.record({ do: fc.constant('delete' as const), field }) },
  {
    weight: 3,
    arbitrary: fc.record({ do: fc.constantFrom('wait' as const, 'remove expired' as const), time }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ do: fc.constantFrom('copy' as const, 'redis' as const, 'valkey' as const) }),
  },
);

describe('ExpiringHash', () => {
  it('behaves like a Map whose fields have expiries, also after copy and RDB in both formats', async () => {
    await forAll([fc.array(step, { maxLength: 80 })], { numRuns: 300 }, (steps) => {
      let nowMs = 1;
      let hash = new ExpiringHash(host, new Hash(host));
      hash.clock = clockAt(nowMs);
      const model = new Map<string, ModelField>();
      const isHidden = ({ expireAtMs }: ModelField): boolean => expireAtMs >= 0 && expireAtMs < nowMs;
      const visible = (name: string): ModelField | undefined => {
        const found = model.get(name);
        return found === undefined || isHidden(found) ? undefined : found;
      };
      for (const each of steps) {
        switch (each.do) {
          case 'set':
            expect(hash.set(each.field, each.value)).toBe(visible(each.field) === undefined);
            model.set(each.field, { value: each.value, expireAtMs: -1 });
            break;
          case 'update': {
            const expireAtMs = visible(each.field)?.expireAtMs ?? -1;
            expect(hash.update(each.field, each.value)).toBe(visible(each.field) === undefined);
            model.set(each.field, { value: each.value, expireAtMs });
            break;
          }
          case 'expire': {
            const found = visible(each.field);
            if (found === undefined) break;
            hash.setExpiry(each.field, nowMs + each.time);
            model.set(each.field, { ...found, expireAtMs: nowMs + each.time });
            break;
          }
          case 'persist': {
            const found = visible(each.field);
            if (found === undefined) break;
            expect(hash.persist(each.field)).toBe(found.expireAtMs >= 0);
            model.set(each.field, { ...found, expireAtMs: -1 });
            break;
          }
          case 'delete':
            expect(hash.delete(each.field)).toBe(visible(each.field) !== undefined);
            if (visible(each.field) !== undefined) model.delete(each.field);
            break;
          case 'wait':
            nowMs += each.time;
            hash.clock = clockAt(nowMs);
            break;
          case 'remove expired': {
            const expired = [...model].filter(([, found]) => isHidden(found)).map(([name]) => name);
            expect(hash.removeExpired(nowMs, 100).sort()).toEqual(expired.sort());
            for (const name of expired) model.delete(name);
            break;
          }
          default:
            if (model.size > 0) hash = each.do === 'copy' ? hash.copy() : reloaded(hash, each.do);
            hash.clock = clockAt(nowMs);
        }
        expectSame(hash, model, isHidden);
      }
    });
  });

  it('counts its memory up to the bytes of an empty one', () => {
    const hash = new ExpiringHash(host, new Hash(host));
    const empty = hash.memoryBytes;
    for (let n = 0; n < 100; n++) hash.set(`f${n}`, 'value');
    for (let n = 0; n < 50; n++) hash.setExpiry(`f${n}`, 1 + n);
    const full = hash.memoryBytes;
    const copy = hash.copy();
    expect(full).toBeGreaterThan(empty);
    expect(copy.memoryBytes).toBe(full);
    hash.removeExpired(1000, 1000);
    for (let n = 50; n < 100; n++) hash.delete(`f${n}`);
    expect(hash.memoryBytes).toBe(empty);
  });
});

function reloaded(hash: ExpiringHash, format: ExpiringHashFormat): ExpiringHash {
  const read = throughRdb(hashType, hash, host, true, format);
  return read.expiring ?? new ExpiringHash(host, read);
}

function expectSame(
  hash: ExpiringHash,
  model: ReadonlyMap<string, ModelField>,
  isHidden: (found: ModelField) => boolean,
): void {
  const fields = [...model].filter(([, found]) => !isHidden(found));
  const pairs = fields.map(([name, found]) => [name, found.value]).sort();
  expect([hash.size, hash.visibleSize]).toEqual([model.size, fields.length]);
  expect([...hash.entries()].map((entry) => [...entry]).sort()).toEqual(pairs);
  const scanned: string[] = [];
  let cursor = 0;
  do cursor = hash.scan(cursor, (name) => scanned.push(name));
  while (cursor !== 0);
  expect(new Set(scanned)).toEqual(new Set(fields.map(([name]) => name)));
  for (const [name, { value: text, expireAtMs }] of fields)
    expect([hash.get(name), hash.expiryOf(name)]).toEqual([text, expireAtMs]);
  const expiries = [...model.values()].map(({ expireAtMs }) => expireAtMs).filter((timeMs) => timeMs >= 0);
  expect(hash.earliestMs).toBe(expiries.length === 0 ? -1 : Math.min(...expiries));
  if (fields.length > 0) expect(fields.map(([name]) => name)).toContain(hash.fieldSampler(seededRandom(1))());
}
