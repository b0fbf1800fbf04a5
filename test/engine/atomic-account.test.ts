/** The account of a small atomic migration, after which some keys are not on the target. */
import { expect, it } from 'vitest';
import { defaultMoveOptions, reshard } from '../../src/index.ts';
import { keySlot } from '../../src/protocol/slots/key-slot.ts';
import { startCluster, type TestNode } from '../../src/testing/index.ts';
import { simulate } from '../sim/world/world.ts';
import { runToEnd } from './scene.ts';

const seed = 1;
const slot = keySlot('{b}');
const keysOf = (length: number) => Array.from({ length }, (_, index) => `{b}key${index}`);
const keys = keysOf(60);
/** The name of a key in the stream of the migration, up to "key". */
const migrated = /(?:SET|RESTORE)\r\n\$\d+\r\n\{b\}(?=key)/g;

interface Story {
  /** A command that a client sends to the source during the migration. */
  readonly onSource?: readonly string[];
  /** The commands that a client sends to the target as soon as that owns the slot. */
  readonly onTarget?: readonly string[][];
  /** The commands that it sends to the target after trib has looked for the keys there, as it does after a write. */
  readonly afterArrival?: readonly string[][];
  /** Happens to the target when trib has counted the keys, and looks for its sample a last time. */
  readonly afterCount?: (target: TestNode) => Promise<unknown>;
  /** Happens to the target when trib has printed its account, before the final survey. */
  readonly afterAccount?: (target: TestNode) => Promise<unknown>;
  /** The number of keys that the target drops. */
  readonly dropped?: number;
  /** The number of keys in the slot. */
  readonly size?: number;
  /** The number of keys in another slot of the source. */
  readonly staying?: number;
  /** The number of keys in other slots of the source that expire during the migration. */
  readonly expiring?: number;
  /** By default they have an expiry, which the import sets with PEXPIREAT. A client could delete a key with that. */
  readonly expiry?: readonly string[];
}

function moveWith({
  onSource,
  onTarget = [],
  afterArrival = [],
  afterCount,
  afterAccount,
  dropped = 0,
  size = keys.length,
  staying = 0,
  expiring = 0,
  expiry = ['EX', '3600'],
}: Story) {
  return simulate(seed, async (world) => {
    const cluster = await startCluster({ masters: 2 });
    const [source, target] = cluster.nodes as [TestNode, TestNode];
    await source.send(keysOf(size).map((key) => ['SET', key, 'v', ...expiry]));
    await source.send(Array.from({ length: staying }, (_, index) => ['SET', `{c}${index}`, 'v']));
    const client = async (): Promise<void> => {
      const brief = Array.from({ length: expiring }, (_, index) => `{c}brief${index}`);
      if (expiring > 0)
        await source.send(
          brief.flatMap((key) => [
            ['SET', key, 'v', 'PXAT', 1],
            ['GET', key],
          ]),
        );
      if (onSource !== undefined) await source.send([[...onSource]]);
      const isServed = () =>
        target.call('EXISTS', '{b}').then(
          (reply) => reply === 0,
          () => false,
        );
      while (!(await isServed()));
      await target.send([...onTarget]);
      if (afterArrival.length === 0) return;
      const lookups = async () =>
        /cmdstat_pttl:calls=(\d+)/.exec(`${await target.call('INFO', 'commandstats')}`)?.[1];
      while (Number((await lookups()) ?? 0) < size);
      await target.send([...afterArrival]);
    };
    let sending: Promise<void> | undefined;
    let failing: Promise<unknown> | undefined;
    let toDrop = dropped;
    world.network.watch((_, packet) => {
      if (packet.includes('SLOTSRANGE')) sending ??= client();
      if (packet.includes('ASKING')) failing ??= afterCount?.(target);
      for (const found of packet.latin1Slice().matchAll(migrated)) {
        // A dropped key arrives under another name.
        if (toDrop-- > 0) packet.write('nil', found.index + found[0].length);
      }
    });
    const { code, text, error } = await runToEnd(
      reshard({
        seeds: cluster.addresses,
        request: () => ({
          ranges: [{ first: slot, last: slot }],
          targetId: target.id,
          options: { ...defaultMoveOptions, engine: 'atomic' },
        }),
      }),
      (event) => event.type === 'accounted' && afterAccount?.(target),
    );
    expect(sending, 'the client').toBeDefined();
    await Promise.all([sending, failing]);
    return { code, text, data: error?.data?.summary };
  });
}

const eight = keys.slice(0, 8);

it.each<[string, Story]>([
  ['deletes eight keys with one command', { onTarget: [['UNLINK', ...eight]] }],
  ['deletes all sixty keys with one command', { expiry: [], onTarget: [['DEL', ...keys]] }],
  ['deletes them while others expire', { expiry: [], expiring: 5, onTarget: [['DEL', ...keys]] }],
  ['drains a queue of forty jobs', { onTarget: keysOf(40).map((key) => ['GETDEL', key]) }],
  ['deletes all twelve keys of the slot', { size: 12, onTarget: [['DEL', ...keys]] }],
  [
    'deletes sixty keys that have arrived',
    { onSource: ['SET', '{b}new', 'v'], expiry: [], afterArrival: [['DEL', ...keys]] },
  ],
  [
    'takes eight jobs from its queue',
    { onSource: ['GETDEL', '{b}done'], onTarget: eight.map((key) => ['GETDEL', key]) },
  ],
  [
    'ends two sessions with PEXPIREAT',
    { onSource: ['SET', '{b}new', 'v'], onTarget: keys.slice(0, 2).map((key) => ['PEXPIREAT', key, '1']) },
  ],
])('A move succeeds if an application %s after the hand-over', async (_, story) => {
  expect(await moveWith(story)).toMatchObject({ code: 0 });
});

it.each<[string, Story, string]>([
  [
    'one key of an idle cluster',
    { dropped: 1 },
    'At least 1 of the keys that were sent are not on their target',
  ],
  [
    'keys with an expiry that have arrived, while other keys stay',
    {
      onSource: ['SET', '{b}new', 'v'],
      size: 200,
      staying: 200,
      afterArrival: [['CLUSTER', 'FLUSHSLOT', `${slot}`]],
    },
    '200 of 200 sampled keys have vanished',
  ],
  ['25 keys while an application deletes one', { dropped: 25, onSource: ['GETDEL', '{b}done'] }, '25 of 60'],
  [
    'keys that have arrived, although no client has deleted one',
    { onSource: ['SET', '{b}new', 'v'], expiry: [], afterArrival: [['CLUSTER', 'FLUSHSLOT', `${slot}`]] },
    '60 of the keys that were sent are not on their target',
  ],
])('A move fails if its target drops %s', async (_, story, message) => {
  expect(await moveWith(story)).toMatchObject({ code: 1, text: expect.stringContaining(message) });
});

it.each<[string, NonNullable<Story['afterCount']>]>([
  ['dies', (target) => target.kill()],
  ['restarts empty', (target) => target.kill().then(() => target.restart({ data: false }))],
])('A move fails if its target %s after the keys were counted', async (_, afterCount) => {
  expect(await moveWith({ onSource: ['SET', '{b}new', 'v'], afterCount })).toMatchObject({ code: 1 });
});

it('A move succeeds if its target only closes its connections after the keys were counted', async () => {
  const afterCount = (target: TestNode) => target.call('CLIENT', 'KILL', 'TYPE', 'normal');
  expect(await moveWith({ onSource: ['SET', '{b}new', 'v'], afterCount })).toMatchObject({ code: 0 });
});

it('A move fails if the final survey shows that its target has restarted without its keys', async () => {
  expect(await moveWith({ afterAccount: (target) => target.restart({ data: false }) })).toEqual({
    code: 1,
    text: expect.stringContaining('has restarted since its keys were counted. It has 0 keys, and had 60.'),
    data: 'Unknown. A target has restarted, and has fewer keys than trib had counted on it.',
  });
});

it.each<[string, NonNullable<Story['afterAccount']>]>([
  ['restarted with its keys', (target) => target.restart()],
  ['lost its keys to a client', (target) => target.call('FLUSHALL')],
])('A move succeeds if the final survey shows that its target has %s', async (_, afterAccount) => {
  expect(await moveWith({ afterAccount })).toMatchObject({ code: 0 });
});
