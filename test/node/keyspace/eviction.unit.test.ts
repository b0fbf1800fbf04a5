import { describe, expect, it } from 'vitest';
import { Eviction, evictionLimitMs } from '../../../src/node/keyspace/eviction.ts';
import { EvictionPool } from '../../../src/node/keyspace/eviction-pool.ts';
import { type TestKeyspace, testKeyspace } from '../../helpers/fakes/keyspace.ts';

const KEYS = 40;

interface Scene {
  readonly keyspace: TestKeyspace;
  readonly eviction: Eviction;
  readonly logged: string[];
  readonly cyclesMs: number[];
  /** Number of keys in each database. */
  counts(): number[];
  /** Sets maxmemory to the current usage minus this many average keys. */
  limitTo(fewerKeys: number): void;
}

function scene(policy: string, options: { slotted?: boolean; databases?: number } = {}): Scene {
  const keyspace = testKeyspace(options);
  const { clock, config, stats, memorySum, databases } = keyspace;
  const logged: string[] = [];
  const cyclesMs: number[] = [];
  keyspace.setConfig('maxmemory-policy', policy);
  const eviction = new Eviction({
    ...{ clock, config, stats, memorySum },
    log: (_level, line) => logged.push(line),
    memory: {
      get usedBytes() {
        return memorySum.bytes + 1000;
      },
      ...{ startupBytes: 0, keyBytes: 0, clientBytes: 0, replicaBytes: 1000 },
      ...{ aofBytes: 0, scriptBytes: 0, cacheBytes: 0, notCountedBytes: 1000 },
    },
    pool: new EvictionPool({ ...keyspace, config }),
    mayEvict: () => !keyspace.state.loading,
    onCycle: (elapsedMs) => cyclesMs.push(elapsedMs),
  });
  return {
    ...{ keyspace, eviction, logged, cyclesMs },
    counts: () => databases.map(({ size }) => size),
    limitTo(fewerKeys) {
      const keys = databases.reduce((sum, { size }) => sum + size, 0);
      keyspace.setConfig('maxmemory', String(Math.floor((memorySum.bytes * (keys - fewerKeys)) / keys)));
    },
  };
}

/** Adds keys: `key0` has the oldest access and the latest expiry. Every other key has a time to live. */
function fill({ keyspace: { db, clock, access } }: Scene): void {
  for (let n = 0; n < KEYS; n++) {
    db.set(`key${n}`, 'value', n % 2 === 0 ? clock.nowMs() + 1_000_000 - n * 2000 : -1);
    clock.advance(1000);
    access.tick();
  }
}

const names = ({ keyspace: { db } }: Scene): string[] => [...db.entries()].map(({ key }) => key);
const isVolatile = (name: string): boolean => Number(name.slice(3)) % 2 === 0;

describe('the time limit of one run', () => {
  it.each([
    [0, 0],
    [1, 0.05],
    [10, 0.5],
    [11, 0.575],
    [20, 2.02],
    [100, Number.POSITIVE_INFINITY],
  ])('a tenacity of %i gives %f ms', (tenacity, limitMs) => {
    expect(evictionLimitMs(tenacity)).toBeCloseTo(limitMs, 2);
  });
});

describe.each([false, true])('eviction, slots: %s', (slotted) => {
  it('removes the least recently used keys (allkeys-lru)', () => {
    const it = scene('allkeys-lru', { slotted });
    // Large enough to sample all keys.
    it.keyspace.setConfig('maxmemory-samples', '400');
    fill(it);
    it.keyspace.db.lookupRead('key0');
    it.keyspace.clock.advance(1000);
    it.limitTo(10);
    it.keyspace.clock.advance(1);
    expect(it.eviction.makeRoom()).toBe('ok');
    const left = names(it);
    expect(left).toContain('key0');
    expect(left).toContain(`key${KEYS - 1}`);
    const lost = Array.from({ length: KEYS }, (_, n) => n).filter((n) => !left.includes(`key${n}`));
    expect(lost.length).toBeGreaterThanOrEqual(9);
    // Consecutive buckets may not include all keys, so only require that all evicted keys are from the older half.
    expect(Math.max(...lost)).toBeLessThan(KEYS / 2);
    expect(it.keyspace.stats.evictedKeys).toBe(lost.length);
  });
});

describe('eviction', () => {
  it.each(['volatile-lru', 'volatile-lfu', 'volatile-random', 'volatile-ttl'])(
    'keeps keys without a time to live (%s)',
    (policy) => {
      const it = scene(policy);
      fill(it);
      it.limitTo(KEYS - 1);
      expect(it.eviction.makeRoom()).toBe('failed');
      expect(names(it).some(isVolatile)).toBe(false);
      expect(it.counts()).toEqual([KEYS / 2]);
    },
  );

  it('removes the keys with the nearest expiry (volatile-ttl)', () => {
    const it = scene('volatile-ttl');
    it.keyspace.setConfig('maxmemory-samples', '400');
    fill(it);
    it.limitTo(5);
    it.keyspace.clock.advance(1);
    expect(it.eviction.makeRoom()).toBe('ok');
    const lost = Array.from({ length: KEYS }, (_, n) => `key${n}`).filter(
      (name) => !names(it).includes(name),
    );
    expect(lost).toEqual(['key30', 'key32', 'key34', 'key36', 'key38']);
  });

  it('removes the least frequently used keys (allkeys-lfu)', () => {
    const it = scene('allkeys-lfu');
    it.keyspace.setConfig('maxmemory-samples', '400');
    it.keyspace.setConfig('lfu-log-factor', '0');
    fill(it);
    for (let n = 10; n < KEYS; n++) for (let use = 0; use < 5; use++) it.keyspace.db.lookupRead(`key${n}`);
    it.limitTo(8);
    it.keyspace.clock.advance(1);
    expect(it.eviction.makeRoom()).toBe('ok');
    expect(names(it).filter((name) => Number(name.slice(3)) >= 10)).toHaveLength(KEYS - 10);
  });

  it.each(['allkeys-lru', 'allkeys-lfu', 'allkeys-random'])(
    'removes all keys if necessary (%s)',
    (policy) => {
      const it = scene(policy, { databases: 3 });
      fill(it);
      it.keyspace.databases[2]?.set('elsewhere', 'value');
      it.keyspace.setConfig('maxmemory-eviction-tenacity', '100');
      it.keyspace.setConfig('maxmemory', '1');
      expect(it.eviction.makeRoom()).toBe('running');
      expect(it.counts()).toEqual([0, 0, 0]);
      expect(it.keyspace.memorySum.bytes).toBe(0);
      it.keyspace.clock.advance(1);
      it.keyspace.db.set('key', 'value');
      expect(it.eviction.makeRoom()).toBe('ok');
      expect(it.counts()).toEqual([0, 0, 0]);
    },
  );

  it('removes keys from all databases in turn (allkeys-random)', () => {
    const it = scene('allkeys-random', { databases: 2 });
    for (const db of it.keyspace.databases) for (let n = 0; n < 50; n++) db.set(`key${n}`, 'value');
    it.limitTo(60);
    it.eviction.makeRoom();
    expect(it.counts()).toEqual([20, 20]);
  });

  it('removes nothing with noeviction or while loading', () => {
    const it = scene('noeviction');
    fill(it);
    it.limitTo(10);
    expect(it.eviction.makeRoom()).toBe('failed');
    it.keyspace.setConfig('maxmemory-policy', 'allkeys-lru');
    it.keyspace.state.loading = true;
    expect(it.eviction.makeRoom()).toBe('ok');
    expect(it.counts()).toEqual([KEYS]);
  });

  it('sends a notification, invalidates watched keys and propagates the deletion', () => {
    const it = scene('allkeys-lru');
    it.keyspace.db.set('key', 'value');
    it.keyspace.told.length = 0;
    it.keyspace.setConfig('maxmemory', '1');
    it.eviction.makeRoom();
    expect(it.keyspace.told).toEqual(['e evicted key', 'touched key', 'DEL key']);
  });

  it('stops at the time limit and continues later', () => {
    const it = scene('allkeys-random');
    it.keyspace.setConfig('maxmemory-eviction-tenacity', '0');
    fill(it);
    // The test clock does not advance during a run, so make it tick on each read: the run then
    // ends at its first check.
    const { clock } = it.keyspace;
    const read = clock.monotonicMs.bind(clock);
    let ticks = 0;
    clock.monotonicMs = () => read() + ticks++;
    it.keyspace.setConfig('maxmemory', '1');
    expect(it.eviction.makeRoom()).toBe('running');
    expect(it.counts()).toEqual([KEYS - 16]);
    expect(it.keyspace.stats.evictionExceededSinceMs).toBeGreaterThan(0);
    clock.advance(1);
    expect(it.counts()).toEqual([0]);
    expect(it.eviction.makeRoom()).toBe('ok');
    expect(it.keyspace.stats.evictionExceededSinceMs).toBe(0);
    expect(it.keyspace.stats.evictionExceededMs).toBeGreaterThan(0);
    expect(it.cyclesMs.length).toBeGreaterThanOrEqual(2);
    it.eviction.stop();
  });

  it('starts when maxmemory is set below the current usage, and logs a warning', () => {
    const it = scene('allkeys-random');
    it.keyspace.setConfig('maxmemory-eviction-tenacity', '100');
    fill(it);
    it.limitTo(10);
    expect(it.counts()).toEqual([KEYS]);
    expect(it.logged[0]).toMatch(
      /^WARNING: the new maxmemory value set via CONFIG SET \(\d+\) is smaller than/,
    );
    it.keyspace.clock.advance(1);
    expect(it.counts()[0]).toBeLessThan(KEYS - 8);
    it.keyspace.setConfig('maxmemory', '100000000');
    expect(it.logged).toHaveLength(1);
  });
});
