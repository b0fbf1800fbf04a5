/** Kills trib in the middle of a command, and lets `trib resume` or `trib fix` leave a healthy cluster with all keys. */
import { deepEqual, equal, ok } from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { check, defaultMoveOptions, reshard } from '../../../src/index.ts';
import { succeed } from '../../engine/scene.ts';
import { startTraffic } from '../../helpers/clients/traffic.ts';
import {
  type DatasetKey,
  inspectDataset,
  loadDataset,
  makeDataset,
  ownerPorts,
} from '../../helpers/data/dataset.ts';
import { slotTags } from '../../helpers/data/slot-tags.ts';
import { moveRange } from '../../helpers/programs/reshards.ts';
import { type Ran, trib } from '../../helpers/programs/run.ts';
import { type LiveCluster, type LiveClusterOptions, startCluster } from '../../helpers/servers/clusters.ts';
import type { Scenario } from '../../sim/world/seeds.ts';
import { startTrib } from '../../sim/world/trib.ts';
import type { World } from '../../sim/world/world.ts';

/** Runs trib, and kills it when it has sent `limit` units. If it ends by itself, `sent` is their number. */
export type Killer = (
  words: string[],
  env: Record<string, string>,
  limit: number,
) => Promise<Ran & { sent: number }>;

interface Trial extends Pick<LiveClusterOptions, 'engine' | 'replicas'> {
  readonly killer: Killer;
  /** Where trib is killed, as parts of a whole run. */
  readonly points: readonly number[];
}

type Recovery = 'resume' | 'fix';

interface Step {
  /** The command line, with the indexes of nodes: "@0" stands for an address, and "#0" for an ID. */
  readonly line: string;
  /** Throws unless the step is done. */
  readonly verify: () => Promise<void>;
}

/** The first slots of the first master; every other one has keys. */
const slots = 10;
const tags = slotTags();

export const moves = {
  reshard: `reshard @0 --from #0 --to #1 --slots ${slots} --yes`,
  'reshard by MIGRATE': `reshard @0 --from #0 --to #1 --slots ${slots} --engine migrate --yes`,
  // Ten slots of the first master, about half of them to each of the others.
  rebalance: 'rebalance @0 --weight #0=0.9972 --threshold 0 --yes',
  'rebalance by MIGRATE': 'rebalance @0 --weight #0=0.9972 --threshold 0 --engine migrate --yes',
  'drain by MIGRATE': 'drain @0 #0 --engine migrate --yes',
};

export async function crashMove(line: string, recovery: Recovery, trial: Trial): Promise<number> {
  const { engine, replicas = 0 } = trial;
  await using live = await startCluster(3 * (1 + replicas), { engine, replicas });
  const [port = 0] = live.ports;
  // The cost of a drain grows with its slots.
  if (line.startsWith('drain'))
    for (const [index, range] of ['300-2880', '2881-5460'].entries())
      equal((await trib([...moveRange(`127.0.0.1:${port}`, range, live.idOf(index + 1)), '--yes'])).code, 0);
  const layout = await ownerPorts(port);
  const traffic = startTraffic(
    port,
    2,
    20,
    (worker, index) => `{${tags[index % slots]}}traffic:${worker}:${index}`,
  );
  const steps = [{ line, verify: () => bringBack(live, layout) }];
  const died = await crashThrough(live, datasetInSlots(), steps, recovery, trial);
  const { writes, wrongReads, lostWrites, errors } = await traffic.stop();
  deepEqual([wrongReads, lostWrites, errors, writes > trial.points.length], [0, 0, [], true]);
  return died;
}

/** Each series ends with as many members as it began with. The last node starts as a spare. */
const memberships = {
  'add-node, reshard and del-node': (live: LiveCluster): Step[] => [
    {
      line: 'add-node @4 @0',
      verify: async () =>
        deepEqual(
          (await live.topology()).nodes.map(({ view }) => view?.lines.length),
          [5, 5, 5, 5, 5],
        ),
    },
    {
      line: 'reshard @0 --from #1 --to @4 --slots 40 --yes',
      verify: async () => equal(await slotCountOf(live, 4), 40),
    },
    { line: 'del-node @0 @4 --drain --yes', verify: () => verifyGone(live, 4) },
  ],
  'replace-node': (live: LiveCluster): Step[] =>
    [3, 4].map((old) => ({
      line: `replace-node @0 @${old} @${7 - old} --yes`,
      async verify() {
        await verifyGone(live, old);
        equal(await slotCountOf(live, 7 - old), 4096);
      },
    })),
};

async function slotCountOf(live: LiveCluster, index: number): Promise<number | undefined> {
  return (await live.topology()).nodes.find(({ address }) => address.port === live.ports[index])?.slotCount;
}

async function verifyGone(live: LiveCluster, index: number): Promise<void> {
  const sizes = [(await live.topology()).nodes.length, (await live.linesOf(index)).length];
  deepEqual([sizes, await slotCountOf(live, index)], [[4, 1], undefined]);
}

/** Takes the steps once undisturbed, and then once for each point. Returns how often trib was killed. */
async function crashThrough(
  live: LiveCluster,
  dataset: readonly DatasetKey[],
  steps: readonly Step[],
  recovery: Recovery,
  { killer, points }: Trial,
): Promise<number> {
  const [port = 0] = live.ports;
  await loadDataset(port, dataset);
  const env = { XDG_STATE_HOME: join(live.dir, 'state') };
  const lengths = new Map<Step, number>();
  let died = 0;
  for (const point of [Number.POSITIVE_INFINITY, ...points]) {
    for (const step of steps) {
      const words = step.line
        .replace(/@(\d)/g, (_, index) => live.addresses[index] ?? '')
        .replace(/#(\d)/g, (_, index) => live.idOf(index))
        .split(' ');
      const limit = Math.ceil(point * (lengths.get(step) ?? 1));
      const where = `${words[0]}, killed at ${limit} of ${lengths.get(step)}`;
      const succeeds = ({ code, stderr }: Ran): void => deepEqual([where, code, stderr], [where, 0, '']);
      const ran = await killer(words, env, limit);
      if (!lengths.has(step)) lengths.set(step, ran.sent);
      // The number of polls varies between runs, so a late point may lie beyond the end.
      if (ran.code !== null) succeeds(ran);
      else {
        died++;
        const recovered = await trib([recovery, live.addresses[0] ?? '', '--yes'], { env });
        // Before the plan is saved and after it is done, there is nothing to resume.
        if (!recovered.stderr.startsWith('There is nothing to resume.')) succeeds(recovered);
        else await step.verify().catch(async () => succeeds(await trib(words, { env })));
        // The plan that was given up must not be found at the next point.
        if (recovery === 'fix') rmSync(env.XDG_STATE_HOME, { recursive: true, force: true });
      }
      await succeed(check({ seeds: [{ host: '127.0.0.1', port }] }));
      const { lost, wrong, ttlChanged } = await inspectDataset(port, dataset);
      deepEqual({ where, lost, wrong, ttlChanged }, { where, lost: 0, wrong: 0, ttlChanged: 0 });
      await step.verify();
    }
  }
  ok(died > 0, 'trib was never killed');
  return died;
}

/** Moves every slot back to its original master. */
async function bringBack({ ports, ids }: LiveCluster, layout: readonly number[]): Promise<void> {
  const [port = 0] = ports;
  const now = await ownerPorts(port);
  for (const holder of ports.slice(1)) {
    const away = layout.filter((owner, slot) => owner === port && now[slot] === holder).length;
    const [sourceId = '', targetId = ''] = [ids.get(holder), ids.get(port)];
    const request = () => ({ slots: away, targetId, sourceIds: [sourceId], options: defaultMoveOptions });
    if (away > 0) await succeed(reshard({ seeds: [{ host: '127.0.0.1', port }], request }));
  }
  deepEqual(await ownerPorts(port), layout);
}

/** Keys with and without a time to live in every other slot. */
function datasetInSlots(): DatasetKey[] {
  const expireAtMs = Date.now() + 3_600_000;
  return Array.from({ length: slots / 2 }, (_, half) => half * 2).flatMap((slot) =>
    Array.from({ length: 25 }, (_, index) => ({
      key: Buffer.from(`{${tags[slot]}}:${index}`),
      value: Buffer.from(`value ${slot} ${index}`),
      slot,
      expireAtMs: index % 2 === 0 ? expireAtMs : undefined,
    })),
  );
}

/** Counts packets, which may end inside a command. Those that are on their way either arrive or are lost. */
function packetKiller(world: World): Killer {
  return async (words, env, limit) => {
    const { owner, exited, kill } = startTrib(world, words, { env });
    let sent = 0;
    const stop = world.network.watch((to) => {
      if (to.peer?.owner !== owner || ++sent !== limit) return;
      kill();
      if (world.pick([true, false]))
        for (const socket of world.network.sockets) if (socket.peer?.owner === owner) socket.reset();
    });
    return { ...(await exited.finally(stop)), sent };
  };
}

/** The seeds take turns. */
export const titles = [...Object.keys(moves), ...Object.keys(memberships)];

export const crashes: Scenario = {
  name: 'crash',
  async run(world, seed) {
    const title = titles[seed % titles.length] ?? '';
    world.network.quality = { latencyMs: 0.05, late: 0, split: world.pick([0, 300]) };
    const points = [0, 1, 2, 3].map((quarter) => (quarter + (1 + world.random.below(1000)) / 1000) / 4);
    const trial = { engine: 'bundled', killer: packetKiller(world), points } as const;
    if (title in moves) {
      const recovery = seed % 2 === 0 ? 'resume' : 'fix';
      const line = moves[title as keyof typeof moves];
      return { kills: await crashMove(line, recovery, { ...trial, replicas: world.pick([0, 1]) }) };
    }
    const live = await startCluster(4, {
      engine: 'bundled',
      spares: 1,
      directives: [['cluster-migration-barrier', '100']],
    });
    const steps = memberships[title as keyof typeof memberships](live);
    return { kills: await crashThrough(live, makeDataset(300, seed, Date.now()), steps, 'resume', trial) };
  },
};
