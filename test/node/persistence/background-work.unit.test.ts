import { describe, expect, it } from 'vitest';
import { ConfigStore } from '../../../src/node/config/store.ts';
import { BackgroundWork } from '../../../src/node/persistence/background-work.ts';
import { KeyDelay } from '../../../src/node/persistence/key-delay.ts';
import { RdbEncoder } from '../../../src/node/persistence/rdb-encoder.ts';
import { reachedPoint, savePoints } from '../../../src/node/persistence/save-points.ts';
import { testKeyspace } from '../../helpers/fakes/keyspace.ts';

describe('BackgroundWork', () => {
  function scene() {
    const { databases, db, clock } = testKeyspace();
    const work = new BackgroundWork(clock);
    const encoder = () =>
      new RdbEncoder({
        config: new ConfigStore(),
        databases,
        nowMs: 1,
        functionCodes: [],
      });
    return {
      work,
      db,
      clock,
      begin: (kind: 'rdb' | 'aof' | 'sync') => work.begin(kind, databases, encoder()),
    };
  }

  it('runs one snapshot at a time', () => {
    const { work, begin } = scene();
    const first = begin('rdb');
    expect(work.kind).toBe('rdb');
    expect(() => begin('sync')).toThrow('other background work');
    work.end(first);
    expect(work.kind).toBeUndefined();
    const second = begin('sync');
    // Ending an old snapshot again has no effect.
    work.end(first);
    expect(work.kind).toBe('sync');
    work.end(second);
    expect(work.totalCount).toBe(2);
  });

  it('calls idle listeners in order until one starts new work', () => {
    const { work, begin, clock } = scene();
    const called: string[] = [];
    work.onIdle(() => called.push('rewrite'));
    work.onIdle(() => {
      called.push('save');
      begin('rdb');
    });
    work.onIdle(() => called.push('replicas'));
    work.end(begin('sync'));
    expect(called).toEqual([]);
    clock.advance(1);
    expect(called).toEqual(['rewrite', 'save']);
  });

  it('counts the bytes of copied entries', () => {
    const { work, db, begin } = scene();
    for (let n = 0; n < 10; n++) db.set(`key${n}`, 'x'.repeat(1000));
    const snapshot = begin('rdb');
    for (let n = 0; n < 4; n++) db.set(`key${n}`, 'changed');
    db.set('key0', 'changed again');
    db.set('new', 'not in the snapshot');
    expect(snapshot.keptBytes).toBeGreaterThan(4000);
    expect(snapshot.keptBytes).toBeLessThan(5000);
    for (const _piece of snapshot.pieces());
    expect(snapshot.keysWritten).toBe(10);
    expect(snapshot.keysTotal).toBe(10);
    work.end(snapshot);
    expect(work.lastKeptBytes).toEqual({ rdb: snapshot.keptBytes, aof: 0, sync: 0 });
  });
});

describe('save points', () => {
  it('require enough changes and enough time since the last save', () => {
    const points = savePoints('3600 1 300 100');
    expect(points).toEqual([
      { seconds: 3600, changes: 1 },
      { seconds: 300, changes: 100 },
    ]);
    expect(reachedPoint(points, 99, 3600)).toBeUndefined();
    expect(reachedPoint(points, 1, 3601)).toBe(points[0]);
    expect(reachedPoint(points, 100, 300)).toBeUndefined();
    expect(reachedPoint(points, 100, 301)).toBe(points[1]);
    expect(savePoints('')).toEqual([]);
  });
});

describe('KeyDelay', () => {
  it('adds up to whole milliseconds', () => {
    const delay = new KeyDelay(400);
    expect(delay.any).toBe(true);
    delay.addKeys(2);
    expect(delay.takeMs()).toBe(0);
    delay.addKeys(4);
    expect(delay.takeMs()).toBe(2);
    delay.addKeys(1);
    expect(delay.takeMs()).toBe(0);
  });

  it('treats negative values as fractions of a microsecond', () => {
    const delay = new KeyDelay(-10);
    delay.addKeys(10_000);
    expect(delay.takeMs()).toBe(1);
    expect(new KeyDelay(0).any).toBe(false);
  });
});
