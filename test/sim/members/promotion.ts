/** Promotes a replica beside an application, lets one machine fail at a given packet of the election, and looks for undone writes. */
import { crc32 } from 'node:zlib';
import type { Random } from '../../../src/core/random.ts';
import { runAs } from '../moves/run-as.ts';
import { Application, type Write } from '../servers/application.ts';
import { Cluster, slotCount } from '../servers/cluster.ts';
import { Failure, type Stage, type Way } from '../servers/failure.ts';
import { families } from '../servers/families.ts';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';
import { simulate, type WorldOptions } from '../world/world.ts';

const victims = ['master', 'replica', 'voter'] as const;
/** A quick restart empties the replicas of a master, with or without a planned failover. */
const ways: readonly Way[] = ['restarts late', 'stays dead', 'loses power', 'freezes', 'is cut off'];
/** With appendfsync everysec. */
const unsyncedMs = 2000;

export interface Kind {
  readonly victim: (typeof victims)[number];
  readonly way: Way;
}

export interface Case extends Kind {
  readonly family: (typeof families)[number];
  readonly nodeTimeoutMs: number;
  /** The number of the packet to or from a node of the shard, counted from CLUSTER FAILOVER; or "won" for the promotion. */
  readonly moment: string;
}

export const kinds: readonly Kind[] = victims.flatMap((victim) => ways.map((way) => ({ victim, way })));

/** "replica, freezes, redis-7.0, 15000, 12" */
export function nameOf({ victim, way, family, nodeTimeoutMs, moment }: Case): string {
  return [victim, way, family, nodeTimeoutMs, moment].join(', ');
}

export function caseNamed(name: string): Case {
  const [victim, way, familyName, nodeTimeoutMs, moment] = name.split(', ');
  const kind = kinds.find((one) => one.victim === victim && one.way === way);
  const family = families.find((one) => one === familyName);
  if (kind === undefined || family === undefined || moment === undefined)
    throw new Error(`There is no case "${name}".`);
  return { ...kind, family, nodeTimeoutMs: Number(nodeTimeoutMs), moment };
}

export function drawCase(kind: Kind, moment: string, random: Random): Case {
  const family = families[random.below(families.length)] as Case['family'];
  return { ...kind, family, nodeTimeoutMs: random.below(2) === 0 ? 2000 : 15_000, moment };
}

/** Returns what trib has done wrong; undefined if it has ended before the moment. The name is the seed. */
export function tryCase(given: Case, options?: WorldOptions): Promise<string[] | undefined> {
  return simulate(
    crc32(nameOf(given)),
    async (world) => {
      const { family: version, nodeTimeoutMs } = given;
      const settings = { count: 6, version, nodeTimeoutMs, hasAof: true, databases: 1 };
      await using cluster = await Cluster.start(world, settings);
      await cluster.form(6);
      const application = new Application(world, cluster, [5461]);
      await application.fill();
      await world.sleep(unsyncedMs);
      return await promote({ world, cluster, application }, given);
    },
    options,
  );
}

async function promote(stage: Stage, { victim, way, moment }: Case): Promise<string[] | undefined> {
  const { world, cluster, application } = stage;
  const [seed, master, voter] = cluster.all as [Server, Server, Server];
  const replica = cluster.replicasOf(master)[0] as Server;
  const ports = [master, replica].flatMap(({ port }) => [port, port + 10_000]);
  let [left, hasBegun] = [Number(moment), false];
  let failure: Failure | undefined;
  const strike = () => (failure = new Failure(stage, { master, replica, voter }[victim], way));
  // A listener can run as trib, whose timers end with it.
  const { owner } = world.scheduler;
  const unwatch = world.network.watch((to, packet) => {
    if (moment === 'won' && failure === undefined && slotCount(replica) > 0) runAs(owner, strike);
    hasBegun ||= packet.includes('\nFAILOVER\r');
    const isOfShard = ports.includes(to.localPort) || ports.includes(to.remotePort ?? 0);
    if (hasBegun && isOfShard && --left === 0)
      world.scheduler.after(world.network.latencyMs() / 2, strike, owner);
  });
  application.start();
  const { code, stderr } = await startTrib(world, [
    'failover',
    seed.address,
    replica.address,
    '--yes',
  ]).exited.finally(unwatch);
  const isPromoted = !replica.isRunning || slotCount(replica) > 0;
  // A failure at the last packet is still to come.
  await world.sleep(1);
  if (failure === undefined) return void (await application.stop());
  await failure.over;
  // A master that has failed keeps the mark for two node timeouts, and a replica can wait as long for its next election.
  await world.sleep(4 * cluster.nodeTimeoutMs);
  const illness = await cluster.untilWell();
  await application.stop();
  const { node, timeMs } = failure;
  // A new master that returns from a power failure empties its replicas of what it had not synced.
  const isUnsynced = (write: Write) =>
    way === 'loses power' && write.timeMs <= timeMs && write.timeMs > timeMs - unsyncedMs;
  application.excuse((write) => write.node === node || isUnsynced(write));
  const [harm] = illness === undefined ? await application.findHarm() : [];
  // A replica that fails just as it wins undoes later writes, as with a plain CLUSTER FAILOVER.
  const isReported = victim === 'replica' && code !== 0 && /undoes all later writes|may be lost/.test(stderr);
  const problems = {
    'false success': code === 0 && !isPromoted && 'the replica has no slots',
    undone: harm && !isReported && `${harm.text}, with exit code ${code}`,
    'not recovered': way !== 'stays dead' && illness,
  };
  return Object.entries(problems).flatMap(([kind, example]) => (example ? `${kind}: ${example}` : []));
}
