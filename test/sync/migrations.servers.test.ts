import { expect, it, onTestFailed } from 'vitest';
import { hasTurn, needs, runsSlowTests } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { trySeed } from '../sim/world/seeds.ts';
import { contentsOf } from './contents.ts';
import { type Engines, fromCluster, fromServer } from './scene.ts';
import { searchSync, syncUnderFaults } from './search.ts';
import { Writers } from './writers.ts';

const seed = 1;
const pairs: readonly Engines[] = [
  ['bundled', 'bundled'],
  ['redis-8.8', 'valkey-9'],
  ['valkey-9', 'redis-8.8'],
  ['redis-6.2', 'valkey-9'],
];

it(`moves three shards to five through simulated faults (seed ${seed})`, async () => {
  await trySeed(syncUnderFaults, seed);
});

for (const engines of pairs) {
  const isServer = engines[0] === 'redis-6.2';
  const title = `${isServer ? 'a single' : 'three shards of'} ${engines[0]} to five of ${engines[1]}`;
  const runs = (turn: number) =>
    runsSlowTests(engines[0]) && hasTurn(engines[0], turn, ['redis-8.8', 'valkey-9']);

  if (runs(1))
    it(`moves ${title} under writes, and loses none (seed ${seed})`, needs(...engines), async () => {
      const target = { masters: 5 };
      await using scene = await (isServer
        ? fromServer(engines, [], target)
        : fromCluster(engines, { replicas: 1 }, target));
      using writers = new Writers(scene.sourceNodes, seed);
      await writers.start(3600);
      await scene.follow();
      await writers.untilMore(engines[0] === 'bundled' ? 500 : 1500);
      await scene.stopFollowing();
      expect(await scene.sync({ until: 'cutover' })).toMatchObject({ isContinued: true });
      // On Redis 6.2, the writes that were waiting keep waiting.
      if (!isServer) await until(() => writers.refused > 0, 'the source to refuse a write');
      await writers.stop();

      expect(await scene.differences()).toEqual([]);
      const contents = await contentsOf(scene.target.nodes);
      expect(writers.acknowledged.length).toBeGreaterThan(10);
      expect(writers.acknowledged.filter((key) => !contents.has(`0 ${key}`))).toEqual([]);
      expect(await scene.verify()).toMatchObject({ differences: [], changing: [] });
      expect(scene.notes.join()).not.toMatch(/again(?! after a restart)|SCAN/);
    });

  if (isServer) continue;
  if (runs(0))
    it(`moves ${title} through faults (seed ${seed})`, needs(...engines), async () => {
      await searchSync(seed, engines, (line) => onTestFailed(() => console.info(line)));
    });
}
