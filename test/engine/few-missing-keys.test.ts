/** The account of a small atomic migration, after which some keys are not on the target. */
import { expect, it } from 'vitest';
import { defaultMoveOptions, reshard } from '../../src/index.ts';
import { keySlot } from '../../src/protocol/slots/key-slot.ts';
import { startCluster, type TestNode } from '../../src/testing/index.ts';
import { simulate } from '../sim/world/world.ts';
import { runToEnd } from './scene.ts';

const seed = 1;
const slot = keySlot('{b}');
const keys = Array.from({ length: 60 }, (_, index) => `{b}key${index}`);
/** The name of a key in the stream of the migration, up to "key". */
const migrated = /(?:SET|RESTORE)\r\n\$\d+\r\n\{b\}(?=key)/g;

interface Story {
  /** A command that a client sends to the source during the migration. */
  readonly onSource?: readonly string[];
  /** The commands that a client sends to the target as soon as that owns the slot. */
  readonly onTarget?: readonly string[][];
  /** The number of keys that the target drops. */
  readonly dropped?: number;
}

function moveWith({ onSource, onTarget = [], dropped = 0 }: Story) {
  return simulate(seed, async (world) => {
    const cluster = await startCluster({ masters: 2 });
    const [source, target] = cluster.nodes as [TestNode, TestNode];
    // The import sets each expiry with PEXPIREAT, which a client could use to delete a key.
    await source.send(keys.map((key) => ['SET', key, 'v', 'EX', 3600]));
    const client = async (): Promise<void> => {
      if (onSource !== undefined) await source.send([[...onSource]]);
      const isServed = () =>
        target.call('EXISTS', '{b}').then(
          (reply) => reply === 0,
          () => false,
        );
      while (!(await isServed()));
      await target.send([...onTarget]);
    };
    let sending: Promise<void> | undefined;
    let toDrop = dropped;
    world.network.watch((_, packet) => {
      for (const found of packet.latin1Slice().matchAll(migrated)) {
        sending ??= client();
        // A dropped key arrives under another name.
        if (toDrop-- > 0) packet.write('nil', found.index + found[0].length);
      }
    });
    const { code, text } = await runToEnd(
      reshard({
        seeds: cluster.addresses,
        request: () => ({
          ranges: [{ first: slot, last: slot }],
          targetId: target.id,
          options: { ...defaultMoveOptions, engine: 'atomic' },
        }),
      }),
    );
    await sending;
    return { code, text };
  });
}

const eight = keys.slice(0, 8);

it.each<[string, Story]>([
  ['deletes eight keys with one command', { onTarget: [['UNLINK', ...eight]] }],
  [
    'takes eight jobs from its queue',
    { onSource: ['GETDEL', '{b}done'], onTarget: eight.map((key) => ['GETDEL', key]) },
  ],
  [
    'ends two sessions with PEXPIREAT',
    { onSource: ['SET', '{b}new', 'v'], onTarget: keys.slice(0, 2).map((key) => ['PEXPIREAT', key, '1']) },
  ],
])('A move succeeds if an application %s right after the hand-over', async (_, story) => {
  expect(await moveWith(story)).toMatchObject({ code: 0 });
});

it.each<[string, Story, string]>([
  [
    'one key of an idle cluster',
    { dropped: 1 },
    'At least 1 of the keys that were sent are not on their target',
  ],
  ['25 keys beside an application that deletes', { dropped: 25, onSource: ['DEL', '{b}done'] }, '25 of 60'],
])('A move fails if its target drops %s', async (_, story, message) => {
  expect(await moveWith(story)).toEqual({ code: 1, text: expect.stringContaining(message) });
});
