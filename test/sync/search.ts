/**
 * One seed of the search: `trib sync` runs as a process from three shards to five while clients write and faults hit
 * both sides and trib itself. After the cutover, both sides must be equal.
 */
import { deepStrictEqual } from 'node:assert';
import { type Random, seededRandom } from '../../src/core/random.ts';
import type { TestCluster, TestNode } from '../../src/testing/index.ts';
import { trib } from '../helpers/programs/run.ts';
import { type RunningProgram, startTrib } from '../helpers/programs/running-program.ts';
import { until } from '../helpers/servers/servers.ts';
import type { Counts, Scenario } from '../sim/world/seeds.ts';
import { crash, otherMaster, pick, qualities, quickFailovers, untilHealthy } from './faults.ts';
import { type Engines, fromCluster, handOver, moveSlots } from './scene.ts';
import { Writers } from './writers.ts';

const faultsPerSeed = 4;

type Fault = (cluster: TestCluster, master: TestNode, random: Random, writers: Writers) => Promise<unknown>;

const onEitherSide: Readonly<Record<string, Fault>> = {
  failover: handOver,
  crash,
  'crash with lost writes': async (cluster, master, _, writers) => {
    const [replica] = cluster.replicasOf(master) as [TestNode];
    // A wrong password keeps it from reconnecting.
    await replica.call('CONFIG', 'SET', 'masterauth', 'wrong');
    await replica.call('CLIENT', 'KILL', 'TYPE', 'master');
    await writers.untilMore(300);
    await crash(cluster, master);
    await replica.call('CONFIG', 'SET', 'masterauth', '');
  },
  'restart of a replica': (cluster, master) => (cluster.replicasOf(master)[0] as TestNode).restart(),
  'reshard with MIGRATE': (cluster, master, random) =>
    moveSlots(master, otherMaster(cluster, master, random), 400, 'migrate'),
  'atomic reshard': (cluster, master, random) =>
    moveSlots(master, otherMaster(cluster, master, random), 700, 'auto'),
  'dropped links': async (cluster) => {
    for (const node of cluster.nodes)
      for (const type of ['replica', 'normal']) await node.call('CLIENT', 'KILL', 'TYPE', type);
  },
};

const onSource: Readonly<Record<string, Fault>> = {
  ...onEitherSide,
  FLUSHALL: (_, master) => master.call('FLUSHALL'),
  'new function': (cluster, _, random) => {
    const code = `#!lua name=lib\nredis.register_function('answer', function() return ${random.below(99)} end)`;
    return Promise.all(cluster.masters.map((master) => master.call('FUNCTION', 'LOAD', 'REPLACE', code)));
  },
};

export const syncUnderFaults: Scenario = {
  name: 'sync',
  run(world, seed) {
    world.network.quality = world.pick(qualities);
    return searchSync(seed, ['bundled', 'bundled'], (line) => world.log(line));
  },
};

/** Throws if trib has done something wrong. "questions": it asked for --replace-target, although nobody else writes to the target. */
export async function searchSync(
  seed: number,
  engines: Engines,
  log: (line: string) => void,
): Promise<Counts> {
  const random = seededRandom(seed);
  const config = { 'repl-backlog-size': pick(['16kb', '10mb'], random), ...quickFailovers };
  await using scene = await fromCluster(
    engines,
    { replicas: 1, config },
    { masters: 5, replicas: 1, config },
  );
  using writers = new Writers(scene.sourceNodes, seed);
  // Larger shards are copied from snapshots.
  await writers.start(pick([200, 3600], random));
  // A shard may be flushed and fail over while trib is down, which looks like a loss.
  const words = ['sync', ...scene.words, '--yes', '--allow-data-loss'];
  let running: RunningProgram | undefined;
  let questions = 0;
  // trib may say that it cannot check a large key, but never that another client has written.
  const hasAsked = (stderr = ''): boolean => {
    if (!stderr.includes('cannot show that nobody else has written')) return false;
    if (questions++ === 0) words.push('--replace-target');
    return true;
  };
  const kill = async (): Promise<void> => {
    const hasEnded = running?.hasEnded;
    running?.signal('SIGKILL');
    const ended = await running?.ended;
    running = undefined;
    if (hasEnded && !hasAsked(ended?.stderr)) throw new Error(`the sync ended by itself:\n${ended?.stderr}`);
  };
  try {
    for (let faults = 0; faults < faultsPerSeed; faults++) {
      running ??= startTrib([...words, ...pick([[], [], ['--rate', '4000']], random)]);
      const stage = pick(['>>> Sync', 'Following'], random);
      await until(
        () => running?.hasEnded === true || running?.stdout.includes(stage) === true,
        stage,
        60_000,
      );
      if (running.hasEnded) await kill();
      await writers.untilMore(random.below(100));
      const [side, faultsOfSide] = pick(
        [
          ['source', onSource],
          ['target', onEitherSide],
        ] as const,
        random,
      );
      const [name, fault] = pick(Object.entries(faultsOfSide), random);
      const [when, writes] = [pick(['before', 'during', 'never', 'never'], random), random.below(200)];
      const master = pick(scene[side].masters, random);
      log(`${side} ${master.address}: ${name}; kill -9 of trib: ${when}`);
      if (when === 'before') await kill();
      await Promise.all([
        fault(scene[side], master, random, writers),
        when === 'during' && writers.untilMore(writes).then(kill),
      ]);
      await untilHealthy(scene[side]);
    }
    await writers.untilMore(random.below(200));
    await kill();
    const first = await trib([...words, '--cutover']);
    const { code, stderr } = hasAsked(first.stderr) ? await trib([...words, '--cutover']) : first;
    if (code !== 0) throw new Error(`the cutover ended with ${code}:\n${stderr}`);
    await until(() => writers.refused > 0, 'the source to refuse a write');
    await writers.stop();
    deepStrictEqual((await scene.differences()).slice(0, 5), []);
    deepStrictEqual((await scene.verify()).differences.slice(0, 5), []);
  } finally {
    running?.signal('SIGKILL');
  }
  return { writes: writers.writes, questions };
}
