/** How a move counts keys and measures their sizes, and when it asks a server again. */

import { expect, it } from 'vitest';
import { NotNow } from '../../src/client/command.ts';
import { KeyList } from '../../src/client/key-list.ts';
import { delay, systemClock } from '../../src/core/clock.ts';
import { array, bulk } from '../../src/protocol/resp/encode.ts';
import { parseInfo } from '../../src/protocol/text/info.ts';
import { countKeys } from '../../src/survey/slot-keys.ts';
import { Throttle } from '../../src/throttle/throttle.ts';
import type { Measured } from '../../src/transfer/migrate/key-sizes.ts';
import { SizeGuard } from '../../src/transfer/migrate/size-guard.ts';
import { serve } from '../helpers/fakes/scripted-node.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

const slots = Array.from({ length: 100 }, (_, slot) => slot);
const ofOwned = array(
  slots.slice(2).map((slot) => array([`:${slot}\r\n`, array([bulk('key-count'), ':7\r\n'])])),
);

it.each([
  ['only those that the node does not own', '8.2.0', ofOwned, 2],
  ['all if SLOT-STATS is denied', '8.2.0', '-NOPERM no\r\n', 100],
  ['all on a release without SLOT-STATS', '8.0.0', ofOwned, 100],
])('Slots are counted one by one: %s', async (_, version, stats, single) => {
  const { client } = await serve(version, 'db0:keys=700', {
    'CLUSTER SLOT-STATS': stats,
    'CLUSTER COUNTKEYSINSLOT': ':1\r\n',
  });
  expect(await countKeys(client, slots)).toEqual(slots.map((slot) => (slot < single ? 1 : 7)));
});

it('A size that was asked ahead counts until it is a second old', async () => {
  const replies = { MEMORY: ':100\r\n', CONFIG: array([]) };
  const { client, requests, context } = await serve('7.2.9', 'used_memory_dataset:1000', replies);
  const guard = await SizeGuard.of({ source: client, stream: client }, context);
  const keys = slots.map((slot) => Buffer.from(`key:${slot}`));
  const [measured] = (await guard.measure([KeyList.of(keys)], 0)) as [Measured];
  expect((await guard.cut(measured, 0, keys.length, 50)).count).toBe(keys.length);
  expect(requests.filter((line) => line.startsWith('MEMORY'))).toHaveLength(100);
  replies.MEMORY = ':299000000\r\n';
  await delay(systemClock, 1001);
  expect((await guard.cut(measured, 0, keys.length, 50)).stays?.why).toBe('too large');
});

it.each([
  [300e6, 'too large'],
  [160e6, undefined],
])('A collection of %i bytes whose first elements are small is measured as a whole', async (bytes, why) => {
  const { client, context } = await serve('7.2.9', '', {
    'MEMORY USAGE uneven SAMPLES 0': `:${bytes}\r\n`,
    MEMORY: ':8000000\r\n',
    CONFIG: array([]),
  });
  const guard = await SizeGuard.of({ source: client, stream: client }, context);
  const keys = [Buffer.from('uneven')];
  expect((await guard.fit(keys)).stays?.why).toBe(why);
  expect((await guard.fit(keys)).neededMs > 15_000).toBe(why === undefined);
});

it('A key does not pass for small because the cluster is down', async () => {
  const { client, context } = await serve('7.2.9', '', {
    MEMORY: '-CLUSTERDOWN The cluster is down\r\n',
    CONFIG: array([]),
  });
  const guard = await SizeGuard.of({ source: client, stream: client }, context);
  await expect(guard.fit([Buffer.from('large')])).rejects.toBeInstanceOf(NotNow);
});

it.each([
  [300e6, 1],
  [100e6, 0],
])('A source of %i bytes that denies sizes gets %i warning', async (bytes, warnings) => {
  const { client, context, events } = await serve('7.2.9', `used_memory_dataset:${bytes}`, {
    MEMORY: '-NOPERM no\r\n',
    CONFIG: array([]),
  });
  const guard = await SizeGuard.of({ source: client, stream: client }, context);
  for (const key of ['a', 'b']) await guard.fit([Buffer.from(key)]);
  expect(events).toHaveLength(warnings);
});

it('A master that waits for its turn keeps its clients until a reading shows none', async () => {
  const { client } = await serve('7.2.9', '');
  const throttle = new Throttle(systemClock, () => 0.15);
  const read = (calls: number) =>
    throttle.noteStatistics(client, parseInfo(`cmdstat_get:calls=${calls},usec=1,rejected_calls=0`));
  read(1);
  read(2);
  await delay(systemClock, 60_000);
  expect(throttle.trafficOn([client])).toBe('single keys');
  read(2);
  expect(throttle.trafficOn([client])).toBe('none');
});
