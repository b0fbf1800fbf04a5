/** Kills masters in the middle of an operation, which must go on with their replicas and lose no confirmed write. */
import { deepEqual, equal, ok, rejects } from 'node:assert/strict';
import { messageOf } from '../../../src/core/errors.ts';
import type { Random } from '../../../src/core/random.ts';
import * as library from '../../../src/index.ts';
import { fillSlots } from '../../helpers/data/filled-slots.ts';
import { during, linesAt, type Scene, startScene } from '../../helpers/faults/plans-under-failover.ts';
import { signalled, trib } from '../../helpers/programs/run.ts';
import type { TestEngine } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';
import type { Scenario } from '../../sim/world/seeds.ts';

type Story = (scene: Scene, random: Random) => Promise<void>;

const options = { ...library.defaultMoveOptions, engine: 'migrate' } as const;
const seedsOf = ({ live }: Scene) => live.ports.slice(0, 6).map((port) => ({ host: '127.0.0.1', port }));
const countsIn = (holders: ReadonlyMap<number, number>): number[] => [...holders.values()].sort();

const onlyDoubt = /^trib cannot tell whether keys were lost in [^\n]* It found none missing,/;

/** Moves with the default settings, which keep copies between masters with replicas. */
const reshardWithout =
  (victim: 0 | 2): Story =>
  async (scene, random) => {
    const [source, , target] = scene.masters;
    await fillSlots(scene.live, 200, 25);
    await scene.live.call(0, 'WAIT', 1, 1000);
    const moves = { ...library.defaultMoveOptions, keysPerSecond: 6000 };
    const request = () => ({ slots: 200, targetId: target.id, sourceIds: [source.id], options: moves });
    await during(library.reshard({ seeds: seedsOf(scene).slice(1, 2), request }), [
      {
        when: 20 + random.below(140),
        act: () => scene.kill(scene.masters[victim]),
        undo: () => scene.start(scene.masters[victim]),
      },
      { when: 200, act: async () => {} },
    ]).catch((error: unknown) => {
      // No offset places the batch in flight, and the writers could have created its keys anew. `finish` compares them.
      if (victim === 0 || !onlyDoubt.test(messageOf(error))) throw error;
    });
    deepEqual(countsIn(await scene.finish()), [5261, 5462, 5661]);
  };

/** The master that gives slots is killed during the first step, and one that receives slots during the second. */
const bothEnds = ({ kill, start, masters }: Scene, random: Random, slotsOfStep: number) => [
  { when: 1 + random.below(slotsOfStep / 2), act: () => kill(masters[0]) },
  {
    when: slotsOfStep + 100 + random.below(slotsOfStep / 2),
    act: () => kill(masters[2]),
    undo: () => start(masters[2]),
  },
];

const stories = {
  'a reshard loses its source': reshardWithout(0),
  'a reshard loses its target': reshardWithout(2),

  async 'a drain loses its source and a target'(scene, random) {
    const request = () => ({ nodeId: scene.masters[0].id, options });
    await during(library.drain({ seeds: seedsOf(scene), request }), bothEnds(scene, random, 2730));
    const holders = await scene.finish();
    deepEqual([countsIn(holders), holders.has(scene.masters[1].port)], [[8192, 8192], true]);
  },

  async 'a rebalance loses its source and a target'(scene, random) {
    const weights = new Map([[scene.masters[0].id, 0.5]]);
    const request = () =>
      ({ by: 'slots', weights, thresholdPercent: 0, useEmptyMasters: false, options }) as const;
    await during(library.rebalance({ seeds: seedsOf(scene), request }), bothEnds(scene, random, 1092));
    deepEqual(countsIn(await scene.finish()), [3277, 6553, 6554]);
  },

  async 'a topology file loses its source and a target'(scene, random) {
    const nodes = seedsOf(scene).map(
      (address): library.LayoutNode => ({
        address,
        zone: undefined,
        role: scene.masters.some(({ port }) => port === address.port) ? 'master' : 'replica',
        replicaOf: undefined,
        weight: address.port === scene.masters[0].port ? 1 : 2,
      }),
    );
    const applying = library.applyLayout({
      layout: { masters: 3, replicas: 1, nodes },
      moveOptions: options,
    });
    // All slots move, but the file names the dead nodes too.
    await rejects(
      during(applying, bothEnds(scene, random, 1092)),
      /The steps are done, but .*\n.* does not answer/,
    );
    deepEqual(countsIn(await scene.finish()), [3277, 6553, 6554]);
  },

  async 'a replaced node dies before the new one has its data'(scene) {
    const [old] = scene.masters;
    const newNode = { host: '127.0.0.1', port: scene.live.ports[6] ?? 0 };
    await during(library.replaceNode({ seeds: seedsOf(scene), newNode, oldId: () => old.id }), [
      { when: 'take-over', act: () => scene.kill(old) },
    ]);
    equal((await scene.finish()).get(newNode.port), 5461);
    ok((await linesAt(newNode.port)).every(({ id }) => id !== old.id));
  },

  async 'a master fails between the kill of trib and trib resume'({ masters, kill, finish }, random) {
    const [source, witness] = masters;
    const seed = `127.0.0.1:${source.port}`;
    const words = ['drain', seed, source.id, '--yes', '--engine', 'migrate', '--events'];
    const slots = 500 + random.below(1000);
    const killed = await signalled(words, 'SIGKILL', (stdout) => stdout.split('"slot-moved"').length > slots);
    equal(killed.code, null);
    await kill(source);
    const isReplaced = async (): Promise<boolean> =>
      (await linesAt(witness.port)).some(
        ({ id, slots }) => slots.length > 0 && masters.every((one) => one.id !== id),
      );
    await until(isReplaced, 'the failover');
    const { code, stdout, stderr } = await trib(['resume', seed, '--yes']);
    deepEqual([code, stderr], [0, '']);
    ok(stdout.includes(`${seed} failed over to 127.0.0.1:`), stdout);
    equal((await finish()).size, 2);
  },
} satisfies Record<string, Story>;

export type Title = keyof typeof stories;
export const titles = Object.keys(stories) as Title[];

export async function tell(title: Title, engine: TestEngine, random: Random): Promise<void> {
  const scene = await startScene(engine, title.startsWith('a replaced') ? 1 : 0);
  try {
    await stories[title](scene, random);
  } finally {
    await scene.live.stop();
  }
}

/** The stories take turns. */
export const failovers: Scenario = {
  name: 'failovers',
  async run(world, seed) {
    const title = titles[seed % titles.length] as Title;
    world.log(title);
    // Clients hardly rest, so their cost grows with the speed of the network.
    world.network.quality = { latencyMs: world.pick([2, 4]), late: 0, split: world.pick([0, 50]) };
    await tell(title, 'bundled', world.random);
    return {};
  },
};
