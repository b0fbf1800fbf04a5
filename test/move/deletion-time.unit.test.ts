import { expect, it } from 'vitest';
import { DeletionTime } from '../../src/move/atomic/deletion-time.ts';
import { type Dialect, dialects } from '../../src/move/atomic/dialects.ts';
import { Portions } from '../../src/move/atomic/portions.ts';
import type { Ends } from '../../src/move/ends.ts';
import { parseInfo } from '../../src/protocol/text/info.ts';

const many = 50_000_000;

it('A small move is one migration, and a large one begins with half the size', () => {
  expect([90_000, many].map((keys) => new DeletionTime(keys, 0, 15_000).maxKeys)).toEqual([100_000, 50_000]);
});

it.each([
  ['200 ms', 30, 15_000, 200],
  ['as long as a longer fork', 900, 15_000, 900],
  ['at most a quarter of the node timeout', 900, 2000, 500],
])('A deletion comes to take %s', (_, forkMs, nodeTimeoutMs, aimMs) => {
  for (const msPerKey of [0.0005, 0.02]) {
    const time = new DeletionTime(many, 100, nodeTimeoutMs);
    for (let count = 0; count < 5; count++) time.learn(time.maxKeys, time.maxKeys * msPerKey, forkMs);
    expect(time.maxKeys * msPerKey).toBeCloseTo(aimMs, 0);
  }
});

it.each([
  ['a quick deletion', 50_000, 1, 100_000],
  ['a hiccup', 50_000, 60_000, 6250],
  ['a few keys', 10, 20, 50_000],
])('After %s, the size changes within limits', (_, keys, blockedMs, next) => {
  const time = new DeletionTime(many, 0, 15_000);
  time.learn(keys, blockedMs, 0);
  expect(time.maxKeys).toBe(next);
});

it('Redis deletes in the background, so its portions have one gigabyte, however many keys that is', async () => {
  const sourceInfo = parseInfo(
    `redis_version:8.8.0\nused_memory_dataset:${10 * 2 ** 30}\ndb0:keys=${100 * 2 ** 20}`,
  );
  const keys = new Map([0, 1, 2, 3, 4, 5].map((slot) => [slot, slot * 1_000_000]));
  const redis = dialects.find(({ brand }) => brand === 'redis') as Dialect;
  const portions = await Portions.of(redis, { sourceInfo } as Ends, keys);
  expect(portions.next(keys.keys(), 1)).toEqual([0, 1, 2, 3, 4]);
});
