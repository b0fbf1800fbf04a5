import { describe, expect, it } from 'vitest';
import { BatchSize } from '../../src/transfer/migrate/batch-size.ts';

describe('BatchSize', () => {
  it('lets commands go together only if they are known to fit into the pause', () => {
    const size = new BatchSize(undefined, 5);
    expect(size.fitTogether([1, 1])).toBe(false);
    size.learn(50, 2);
    const counts = [
      [50, 50],
      [50, 100],
      [1, 1, 1],
    ];
    expect(counts.map((each) => size.fitTogether(each))).toEqual([true, false, false]);
  });

  it('grows while full batches are fast, up to a limit', () => {
    const size = new BatchSize(undefined, 5);
    const first = size.keys;
    size.learn(first, 0.5);
    expect(size.keys).toBe(first * 2);
    for (let round = 0; round < 20; round++) size.learn(size.keys, 0.5);
    expect(size.keys).toBe(1000);
  });

  it('does not grow after small batches', () => {
    const size = new BatchSize(undefined, 5);
    const first = size.keys;
    size.learn(1, 0.1);
    expect(size.keys).toBe(first);
  });

  it('shrinks at once to what would have been fast enough, but not below one', () => {
    const size = new BatchSize(undefined, 5);
    size.learn(100, 500);
    expect(size.keys).toBe(1);
    const other = new BatchSize(undefined, 5);
    other.learn(100, 10);
    expect(other.keys).toBe(50);
  });

  it('shrinks for two slow batches beside clients, but not for one', () => {
    const size = new BatchSize(undefined, 5);
    for (const ms of [3, 15, 3, 10]) size.learn(100, ms, ms, true);
    expect(size.keys).toBe(100);
    size.learn(100, 10, 10, true);
    expect(size.keys).toBe(50);
  });

  it('approaches the allowed pause', () => {
    const size = new BatchSize(undefined, 50);
    size.learn(100, 15);
    expect(size.keys).toBe(200);
    size.learn(200, 40);
    expect(size.keys).toBe(200);
    size.learn(200, 160);
    expect(size.keys).toBe(100);
  });

  it('does not shrink for a long round trip, which would only cause more pauses', () => {
    const took = (keys: number): number => 2.4 + keys * 0.01;
    const size = new BatchSize(undefined, 2.5);
    const sizes: number[] = [];
    let left = 0;
    // A slot has 61 keys: with a smaller batch the rest is sent separately.
    const next = (): number => {
      if (left === 0) left = 61;
      const keys = Math.min(left, size.keys);
      left -= keys;
      return keys;
    };
    for (let round = 0; round < 100; round++) {
      const [first, second] = [next(), next()];
      size.learn(first, took(first) + took(second));
      size.learn(second, 0);
      sizes.push(size.keys);
    }
    // Based on time alone the size would fall to a single key.
    expect(Math.min(...sizes)).toBeGreaterThan(20);
    expect(Math.min(...sizes.slice(10))).toBeGreaterThan(40);
  });

  it('shrinks for large values with a long round trip', () => {
    const size = new BatchSize(undefined, 2.5);
    for (let round = 0; round < 30; round++) size.learn(round % 2 === 0 ? 60 : 20, 2.4);
    size.learn(60, 600);
    expect(size.keys).toBe(1);
  });

  it('keeps the size that the operator gave', () => {
    const size = new BatchSize(7, 5);
    size.learn(7, 0.1);
    size.learn(7, 1000);
    expect(size.keys).toBe(7);
  });
});
