import { describe, expect, it } from 'vitest';
import type { Database } from '../../../src/node/keyspace/database.ts';
import { ExpiringHash } from '../../../src/node/keyspace/types/hash/expiring-hash.ts';
import { Hash } from '../../../src/node/keyspace/types/hash/hash.ts';
import { valueHost } from '../../helpers/data/values.ts';
import { type TestKeyspace, testKeyspace } from '../../helpers/fakes/keyspace.ts';

const host = valueHost({ 'hash-max-listpack-entries': 8, 'hash-max-listpack-value': 64 });

/** Adds a hash whose fields expire after these milliseconds; 0 means never. */
function addHash(
  { db, clock }: TestKeyspace,
  key: string,
  fields: Readonly<Record<string, number>>,
): ExpiringHash {
  const hash = new ExpiringHash(
    host,
    Hash.from(new Map(Object.keys(fields).map((field) => [field, 'v'])), 0, host),
  );
  for (const [field, ttlMs] of Object.entries(fields))
    if (ttlMs > 0) hash.setExpiry(field, clock.nowMs() + ttlMs);
  db.set(key, hash);
  return hash;
}

describe('fields with a time to live', () => {
  it('are hidden once expired, then deleted, reported and propagated by a master', () => {
    const keyspace = testKeyspace();
    const { db, clock, told, stats, activeExpiry } = keyspace;
    const hash = addHash(keyspace, 'h', { a: 100, b: 200, c: 0 });
    addHash(keyspace, 'gone', { a: 100 });
    clock.advance(101);
    expect([hash.get('a'), hash.get('b'), hash.size, hash.visibleSize]).toEqual([undefined, 'v', 3, 2]);
    expect([...hash.fields()]).toEqual(['b', 'c']);
    told.length = 0;
    activeExpiry.cycle();
    expect(told).toEqual([
      ...['h hexpired gone', 'g del gone', 'touched gone', 'HDEL gone a'],
      ...['h hexpired h', 'touched h', 'HDEL h a'],
    ]);
    expect([stats.expiredFields, db.size, db.expiring.fields?.hashCount]).toEqual([2, 1, 1]);
    clock.advance(100);
    activeExpiry.cycle();
    expect([[...hash.entries()], db.expiring.fields?.hashCount]).toEqual([[['c', 'v']], 0]);
  });

  it('are only hidden on a replica, and visible for its master', () => {
    const keyspace = testKeyspace();
    const hash = addHash(keyspace, 'h', { a: 100 });
    keyspace.state.replica = true;
    keyspace.clock.advance(101);
    keyspace.activeExpiry.cycle();
    expect([hash.size, hash.get('a'), hash.delete('a')]).toEqual([1, undefined, false]);
    keyspace.state.servingMaster = true;
    expect([hash.get('a'), hash.delete('a'), hash.size]).toEqual(['v', true, 0]);
  });

  it('and keys stay in import mode until it ends', () => {
    const keyspace = testKeyspace();
    const { db, clock, state, activeExpiry } = keyspace;
    addHash(keyspace, 'h', { a: 100 });
    db.set('key', 'value', clock.nowMs() + 100);
    state.importing = true;
    clock.advance(101);
    activeExpiry.cycle();
    expect(db.size).toBe(2);
    state.importing = false;
    activeExpiry.cycle();
    expect(db.size).toBe(0);
  });

  it('follow their key when it is renamed, replaced, moved and deleted', () => {
    const keyspace = testKeyspace({ databases: 2 });
    const { db, databases } = keyspace;
    const other = databases[1] as Database;
    addHash(keyspace, 'h', { a: 100 });
    db.moveTo('h', db, 'renamed');
    db.moveTo('renamed', other, 'moved');
    expect([db.expiring.fields?.hashCount, other.expiring.fields?.hashCount]).toEqual([0, 1]);
    db.swap(other);
    expect([db.expiring.fields?.hashCount, other.expiring.fields?.hashCount]).toEqual([1, 0]);
    db.set('moved', 'text');
    expect(db.expiring.fields?.hashCount).toBe(0);
    addHash(keyspace, 'h', { a: 100 });
    db.delete('h');
    expect(db.expiring.fields?.hashCount).toBe(0);
    addHash(keyspace, 'h', { a: 100 });
    db.clear();
    expect(db.expiring.fields).toBeUndefined();
  });

  it('expire in a data set that replaced another one', () => {
    const keyspace = testKeyspace();
    const { db, clock, activeExpiry } = keyspace;
    const temporary = db.makeTemporary();
    const hash = addHash({ ...keyspace, db: temporary }, 'h', { a: 100, b: 0 });
    clock.advance(101);
    expect(hash.get('a')).toBe('v');
    db.replaceBy(temporary);
    expect(hash.get('a')).toBeUndefined();
    activeExpiry.cycle();
    expect([...hash.fields()]).toEqual(['b']);
  });

  it('are hidden and propagated in a data set that had none when it replaced another one', () => {
    const keyspace = testKeyspace();
    const { db, clock, told, activeExpiry } = keyspace;
    db.replaceBy(db.makeTemporary());
    const hash = addHash(keyspace, 'h', { a: 100, b: 0 });
    clock.advance(101);
    expect(hash.get('a')).toBeUndefined();
    activeExpiry.cycle();
    expect(told).toContain('HDEL h a');
  });

  it('stay when their time to live was removed before they expired', () => {
    const keyspace = testKeyspace();
    const hash = addHash(keyspace, 'h', { a: 100, b: 100, c: 300 });
    hash.persist('a');
    hash.set('b', 'new');
    keyspace.clock.advance(200);
    keyspace.activeExpiry.cycle();
    expect([hash.size, keyspace.stats.expiredFields]).toEqual([3, 0]);
    keyspace.clock.advance(200);
    keyspace.activeExpiry.cycle();
    expect([...hash.fields()]).toEqual(['a', 'b']);
  });
});
