import { expect, it } from 'vitest';
import { DeletionTime } from '../../src/move/atomic/deletion-time.ts';
import { type AtomicDialect, dialects } from '../../src/move/atomic/dialects.ts';
import { SlotGroups } from '../../src/move/atomic/slot-groups.ts';
import type { Ends } from '../../src/move/ends.ts';
import { bulkArray } from '../../src/protocol/resp/encode.ts';
import { parseInfo } from '../../src/protocol/text/info.ts';
import { serve } from '../helpers/fakes/scripted-node.ts';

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

it('Without clients, a migration may grow faster, but not beyond the time for its deletion', () => {
  const nextAfter = (blockedMs: number): number => {
    const time = new DeletionTime(many, 0, 15_000);
    time.learn(50_000, blockedMs, 0, false);
    return time.maxKeys;
  };
  expect([1, 50, 400].map(nextAfter)).toEqual([400_000, 200_000, 25_000]);
});

it('Redis deletes in the background, so its portions have one gigabyte, however many keys that is', async () => {
  const sourceInfo = parseInfo(
    `redis_version:8.8.0\nused_memory_dataset:${10 * 2 ** 30}\ndb0:keys=${100 * 2 ** 20}`,
  );
  const keys = new Map([0, 1, 2, 3, 4, 5].map((slot) => [slot, slot * 1_000_000]));
  const redis = dialects.find(({ brand }) => brand === 'redis') as AtomicDialect;
  const portions = await SlotGroups.of(redis, { sourceInfo } as Ends, keys);
  expect(portions.next(keys.keys(), 1)).toEqual([0, 1, 2, 3, 4]);
});

/** Returns the portions of a Valkey source whose last fork took 300 ms. It has 1 GB in keys of 1 KB. */
async function keyGroupsOf(keysBySlot: readonly number[], version = '9.1.0'): Promise<SlotGroups> {
  const data = `used_memory_dataset:${2 ** 30} db0:keys=${2 ** 20}`;
  const fields = `valkey_version:${version} latest_fork_usec:300000 ${data}`;
  const { client } = await serve('7.2.4', fields, {
    'CONFIG GET': bulkArray(['cluster-node-timeout', '15000']),
  });
  const valkey = dialects.find(({ brand }) => brand === 'valkey') as AtomicDialect;
  const ends = { source: client, sourceInfo: await client.info() } as Ends;
  return SlotGroups.of(valkey, ends, new Map(keysBySlot.entries()));
}

it('A portion of Valkey grows until its deletion takes as long as the last fork', async () => {
  const keys = Array<number>(1000).fill(1000);
  const portions = await keyGroupsOf(keys);
  // The deletion of a slot takes 4 ms.
  await portions.learn([...keys.keys()].slice(0, 50), 200, true);
  expect(portions.next(keys.keys(), 1)).toHaveLength(75);
});

it('A slot that exceeds the limit is a portion of its own', async () => {
  expect((await keyGroupsOf([1_000_000, 1])).next([0, 1], 1)).toEqual([0]);
});

it.each([
  [0, 16],
  [0.2, 20],
  [0.5, 32],
])('With a share of %d of the time, a portion has %i MB', async (share, megabytes) => {
  const keys = Array<number>(50).fill(1024);
  expect((await keyGroupsOf(keys)).next(keys.keys(), share)).toHaveLength(megabytes);
});

it.each([
  [20, 20],
  [21, 16],
])('Of %i MB, a portion of 16 MB takes %i, since only a small rest joins it', async (all, megabytes) => {
  const keys = Array<number>(all).fill(1024);
  expect((await keyGroupsOf(keys)).next(keys.keys(), 0)).toHaveLength(megabytes);
});

it.each([
  ['9.0.3', [0, 1, 3, 5, 7, 8]],
  ['9.1.0', [0, 1, 3, 5, 7, 8, 10]],
])(
  'A portion has at most four ranges only where more overflow a buffer: Valkey %s',
  async (version, slots) => {
    expect((await keyGroupsOf([], version)).next([0, 1, 3, 5, 7, 8, 10], 1)).toEqual(slots);
  },
);

it('The weight of a portion grows with its data up to 16 MB', async () => {
  const portions = await keyGroupsOf([0, 4096, 100_000]);
  expect([0, 1, 2].map((slot) => portions.weightOf([slot]))).toEqual([0, 0.25, 1]);
});
