/** The account of a run during which hashes lose their last field by expiry. */

import { describe, expect, it, onTestFinished } from 'vitest';
import type { Command } from '../../src/client/command.ts';
import { delay, systemClock } from '../../src/core/clock.ts';
import { withSpotCheck } from '../../src/move/atomic/sample.ts';
import type { MoveContext } from '../../src/move/context.ts';
import type { Ends } from '../../src/move/ends.ts';
import { keySlot } from '../../src/protocol/slots/key-slot.ts';
import type { InProcessNode } from '../../src/testing/in-process/node.ts';
import { startCluster, type TestNode } from '../../src/testing/index.ts';
import { stepContext, testPool } from '../helpers/fakes/step-context.ts';
import { simulated } from '../sim/world/vitest.ts';
import { withPause } from './account.shared.ts';
import { Scene, type SceneOptions } from './scene.ts';

simulated();

const lifeMs = 5000;
const expire = () => delay(systemClock, lifeMs + 1000);
const times = (count: number, make: (index: number) => Command[]): Command[] =>
  Array.from({ length: count }, (_, index) => make(index)).flat();

describe.each<Pick<SceneOptions, 'command'>>([
  { command: 'reshard' },
  { command: 'import' },
  { command: 'restore' },
])('$command', (options) => {
  /** Moves strings ("key"), plain hashes and hashes whose fields expire ("brief"), beside keys that stay. */
  async function run(meanwhile: (scene: Scene) => Promise<unknown>) {
    const scene = await Scene.start(
      { engine: 'bundled', version: 'redis-7.4', keys: 300, valueBytes: 9, ...options },
      onTestFinished,
    );
    await scene.source.send(
      times(300, (index) => [
        ['HSET', scene.keyOf(index, 'plain'), 'a', 1],
        ['HSET', scene.keyOf(index, 'brief'), 'a', 1, 'b', 2],
        ['HPEXPIRE', scene.keyOf(index, 'brief'), lifeMs, 'FIELDS', 2, 'a', 'b'],
      ]),
    );
    await scene.prepare();
    await scene.target.send(times(1000, (index) => [['SET', `{b}${index}`, 1]]));
    return withPause(scene, () => meanwhile(scene));
  }

  /** Removes keys as a bug would, so that the statistics of the target do not account for them. */
  async function drop({ target }: Scene, name: string): Promise<void> {
    const keys = (await target.call('KEYS', `*}${name}*`)) as string[];
    expect(keys.length).toBeGreaterThan(20);
    for (const key of keys) (target as InProcessNode).parts.databases[0]?.delete(key);
  }

  it('raises no alarm', async () => {
    const { code, text, account } = await run(expire);
    expect([code, account?.doubt], text).toEqual([0, undefined]);
    expect(account?.found).toBeLessThan(Number(account?.sent));
  });

  it.each(['key', 'plain'])('reports the absence of other keys (%s)', async (name) => {
    const { code, text } = await run(async (scene) => {
      await expire();
      await drop(scene, name);
    });
    expect([code, text]).toEqual([
      1,
      expect.stringMatching(new RegExp(`sampled keys have vanished.*\\}${name}`)),
    ]);
    expect(text).not.toContain('brief');
  });

  it('reports the absence of such hashes if no field has expired', async () => {
    const { code, text } = await run((scene) => drop(scene, 'brief'));
    expect([code, text]).toEqual([
      1,
      expect.stringMatching(/sampled hashes are missing|are not on their target/),
    ]);
  });
});

it('The sample of an atomic migration tells such hashes from other keys that do not arrive', async () => {
  await using cluster = await startCluster({ masters: 1 });
  const source = cluster.nodes[0] as TestNode;
  await source.send(
    times(20, (index) => [
      ['HSET', `{b}plain${index}`, 'a', 1],
      ['HSET', `{b}brief${index}`, 'a', 1],
      ['HPEXPIRE', `{b}brief${index}`, lifeMs, 'FIELDS', 1, 'a'],
    ]),
  );
  const pool = testPool();
  // One node is both ends, so the keys seem to change their owner at once.
  const node = pool.at({ id: source.id, address: { host: source.host, port: source.port } });
  const context = stepContext(pool);
  const { spotCheck } = context.guards.of(node);
  spotCheck.expiringHashes = 'all but listpacks';
  const ends = { source: node, target: node } as Ends;
  await withSpotCheck(ends, new Map([[keySlot('b'), 40]]), context as MoveContext, async () => {
    await expire();
    // A DEL would explain the absence of the key.
    (source as InProcessNode).parts.databases[0]?.delete('{b}plain0');
  });
  expect([spotCheck.of.any.emptied, spotCheck.missing.map(({ key }) => String(key))]).toEqual([
    20,
    ['{b}plain0'],
  ]);
});
