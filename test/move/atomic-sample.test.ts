/** The sample of an atomic migration whose source is a full cache. */
import { expect, it } from 'vitest';
import { delay, systemClock } from '../../src/core/clock.ts';
import { withSpotCheck } from '../../src/move/atomic/sample.ts';
import type { Ends } from '../../src/move/ends.ts';
import { keySlot } from '../../src/protocol/slots/key-slot.ts';
import { startCluster, type TestNode } from '../../src/testing/index.ts';
import { stepContext, testPool } from '../helpers/fakes/step-context.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

type Commands = string[][];

const evictAll: Commands = [
  ['CONFIG', 'SET', 'maxmemory-policy', 'allkeys-random', 'maxmemory', '1'],
  ['PING'],
  ['CONFIG', 'SET', 'maxmemory', '0'],
];
const evictOthers: Commands = [
  ...Array.from({ length: 100 }, (_, index) => ['SET', `other:${index}`, 'html', 'EX', '600']),
  ['CONFIG', 'SET', 'maxmemory-policy', 'volatile-random', 'maxmemory', '1'],
  ['PING'],
  ['CONFIG', 'SET', 'maxmemory', '0'],
];
const flush: Commands = [['FLUSHALL']];

/** Samples 60 keys, which the commands remove during the migration. The source has evicted others before. */
async function spotCheckAfter(commands: Commands, evictedBefore = 0, policy = 'allkeys-random') {
  await using cluster = await startCluster({ masters: 1 });
  const source = cluster.nodes[0] as TestNode;
  const keysOf = (length: number) => Array.from({ length }, (_, index) => `page:${index}`);
  const write = (keys: string[]): Commands => keys.map((key) => ['SET', key, 'html']);
  await source.send([...write(keysOf(evictedBefore)), ...evictAll]);
  expect(await source.call('INFO', 'stats')).toContain(`evicted_keys:${evictedBefore}\r`);
  const keys = keysOf(60);
  await source.send([...write(keys), ['CONFIG', 'SET', 'maxmemory-policy', policy]]);
  const pool = testPool();
  // One node is both ends, so the keys seem to change their owner at once.
  const node = pool.at({ id: source.id, address: { host: source.host, port: source.port } });
  const context = stepContext(pool);
  const counts = new Map(keys.map((key) => [keySlot(key), 1]));
  await withSpotCheck({ source: node, target: node } as Ends, counts, context, async () => {
    await source.send(commands);
  });
  const { spotCheck, loss } = context.guards.of(node);
  const { missing, evictedOnSource } = spotCheck;
  return { missing: missing.length, evictedOnSource: evictedOnSource.any, hasFoundLoss: loss !== undefined };
}

it.each([
  [false, 'the source has evicted them', evictAll],
  [true, 'they are gone for another reason', flush],
])('Keys that do not arrive are a loss: %s, if %s', async (hasFoundLoss, _, commands) => {
  expect(await spotCheckAfter(commands)).toMatchObject({ missing: 60, hasFoundLoss });
});

it('Evictions from before the migration do not excuse missing keys', async () => {
  expect(await spotCheckAfter(flush, 100)).toEqual({ missing: 60, evictedOnSource: 0, hasFoundLoss: true });
  expect(await spotCheckAfter(evictAll, 100)).toEqual({
    missing: 60,
    evictedOnSource: 60,
    hasFoundLoss: false,
  });
});

it('A reset of the statistics during the migration counts as no eviction', async () => {
  expect(await spotCheckAfter([...flush, ['CONFIG', 'RESETSTAT']], 100)).toMatchObject({
    evictedOnSource: 0,
  });
});

it('Evictions under a volatile policy do not excuse keys without an expiry', async () => {
  expect(await spotCheckAfter([...evictOthers, ...flush], 0, 'volatile-random')).toEqual({
    missing: 60,
    evictedOnSource: 100,
    hasFoundLoss: true,
  });
});

it('The checks end with the migration, even if the sample is empty and the target answers late', async () => {
  await using cluster = await startCluster({ masters: 2 });
  const [source, target] = cluster.nodes as [TestNode, TestNode];
  await source.call('SET', '{b}job', 'x');
  const pool = testPool();
  const [from, to] = [source, target].map(({ id, host, port }) => pool.at({ id, address: { host, port } }));
  const ends = { source: from, target: to } as Ends;
  await withSpotCheck(ends, new Map([[keySlot('b'), 1]]), stepContext(pool), async () => {
    await source.call('DEL', '{b}job');
    await delay(systemClock, 200);
    await target.call('CLIENT', 'PAUSE', 300, 'ALL');
    await delay(systemClock, 200);
  });
  await delay(systemClock, 1000);
  await source.call('CONFIG', 'RESETSTAT');
  await delay(systemClock, 2000);
  expect(await source.call('INFO', 'commandstats')).not.toContain('cmdstat_info');
});
