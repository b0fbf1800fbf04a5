/** Changes the members of a shard, lets one machine fail at a given request of trib, and judges. */
import { crc32 } from 'node:zlib';
import type { Random } from '../../../src/core/random.ts';
import { Application } from '../servers/application.ts';
import { Cluster, slotCount } from '../servers/cluster.ts';
import { Failure, type Stage, type Way } from '../servers/failure.ts';
import { families } from '../servers/families.ts';
import { followCheck, repair } from '../servers/operator.ts';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';
import { type Exit, simulate, type WorldOptions } from '../world/world.ts';
import { type Cast, type Job, jobs } from './jobs.ts';

const victims = ['master', 'replica', 'new node'] as const;
const ways: readonly Way[] = [
  'restarts at once',
  'restarts late',
  'stays dead',
  'loses power',
  'reboots',
  'freezes',
  'is cut off',
];

export interface Kind {
  readonly job: keyof typeof jobs;
  readonly victim: keyof Cast;
  readonly way: Way;
}

export interface Case extends Kind {
  readonly family: (typeof families)[number];
  /** With the default of 15 s, trib acts before the cluster has noticed the failure. */
  readonly nodeTimeoutMs: number;
  /** The request of trib after which it happens: "7" after the plan has begun, or "FORGET 2" for the second with that word. */
  readonly moment: string;
}

export const kinds: readonly Kind[] = Object.entries<Job>(jobs).flatMap(([job, { joins, isAlone }]) =>
  victims
    .filter((victim) => (victim === 'new node' ? joins !== undefined : victim === 'master' || !isAlone))
    .flatMap((victim) => ways.map((way) => ({ job: job as Kind['job'], victim, way }))),
);

/** "replace the master, new node, reboots, redis-7.0, 15000, FORGET 2" */
export function nameOf({ job, victim, way, family, nodeTimeoutMs, moment }: Case): string {
  return [job, victim, way, family, nodeTimeoutMs, moment].join(', ');
}

export function caseNamed(name: string): Case {
  const [job, victim, way, familyName, nodeTimeoutMs, moment] = name.split(', ');
  const kind = kinds.find((one) => one.job === job && one.victim === victim && one.way === way);
  const family = families.find((one) => one === familyName);
  if (kind === undefined || family === undefined || moment === undefined)
    throw new Error(`There is no case "${name}".`);
  return { ...kind, family, nodeTimeoutMs: Number(nodeTimeoutMs), moment };
}

export function drawCase(kind: Kind, moment: string, random: Random): Case {
  const family = families[random.below(families.length)] as Case['family'];
  return { ...kind, family, nodeTimeoutMs: random.below(2) === 0 ? 2000 : 15_000, moment };
}

/** The default of servers: a replica has its first copy on its disk. */
const config = { 'repl-diskless-load': 'disabled' };
/** The plan begins with the announcement of the job. */
const begin = /\nSETNAME\r/;
/** trib cannot notice a failure that comes between its last look and its next request. */
const lastLookMs = 2;

/** Returns what trib has done wrong; undefined if the job has ended before the moment. The name is the seed. */
export function tryCase(given: Case, options?: WorldOptions): Promise<string[] | undefined> {
  return simulate(
    crc32(nameOf(given)),
    async (world) => {
      const { family: version, nodeTimeoutMs } = given;
      const settings = { count: 7, version, nodeTimeoutMs, hasAof: false, databases: 1, config };
      await using cluster = await Cluster.start(world, settings);
      await cluster.form();
      const application = new Application(world, cluster, [0, 5461, 10_923]);
      await application.fill();
      return await new Change({ world, cluster, application }, given).run();
    },
    options,
  );
}

class Change {
  readonly #stage: Stage;
  readonly #case: Case;
  readonly #job: Job;
  readonly #cast: Cast;
  /** A master that never fails. */
  readonly #seed: string;
  #failure: Failure | undefined;
  #hasFailedAtHandOver = false;
  /** When trib has first sent a command that takes a replica out of its shard, and one that erases its data. */
  #removalMs = Number.POSITIVE_INFINITY;
  #erasureMs = Number.POSITIVE_INFINITY;

  constructor(stage: Stage, given: Case) {
    const [seed, master, , , replica, , spare] = stage.cluster.all as Server[];
    this.#stage = stage;
    this.#case = given;
    this.#job = jobs[given.job];
    this.#cast = { master, replica, 'new node': spare } as Cast;
    this.#seed = (seed as Server).address;
  }

  async run(): Promise<string[] | undefined> {
    const { world, cluster, application } = this.#stage;
    if (this.#job.isAlone)
      await startTrib(world, ['del-node', this.#seed, this.#cast.replica.address]).exited;
    await cluster.save();
    const keyCount = application.keysOn(cluster.all).size;
    const exit = await this.#change();
    const failure = this.#failure;
    if (failure === undefined) return undefined;
    const isTooLate = (timeMs: number): boolean => timeMs - failure.timeMs <= lastLookMs;
    const hasSucceeded = exit.code === 0 && !isTooLate(world.scheduler.timeMs);
    // A node answers a moment before its start has resolved.
    await world.sleep(1);
    const undone = hasSucceeded && this.#whyNotDone(exit);
    await failure.over;
    if (exit.code !== 0) await repair(this.#stage, ['resume', this.#seed]);
    const isLastCopy = (removalMs: number): boolean =>
      failure.way === 'stays dead' &&
      (isTooLate(removalMs) || (this.#job.isAlone === true && this.#case.victim === 'master'));
    const left = application.keysOn(cluster.all.filter(({ isUp }) => isUp)).size;
    const problems = {
      'false success': undone,
      erased:
        left < keyCount && !isLastCopy(this.#erasureMs) && `running nodes have ${left} of ${keyCount} keys`,
      // Without a replica, a shard is down for as long as its master.
      'not recovered': !isLastCopy(this.#removalMs) && (await this.#whyNotRecovered(exit)),
    };
    return Object.entries(problems).flatMap(([kind, example]) => (example ? `${kind}: ${example}` : []));
  }

  async #whyNotRecovered({ stderr }: Exit): Promise<string | undefined> {
    const { cluster, application } = this.#stage;
    await followCheck(this.#stage, this.#seed);
    // Servers do not elect a former master that has never reached its successor, so the operator must.
    if (this.#hasFailedAtHandOver && (await cluster.untilWell()) !== undefined) {
      if (stderr.includes('keep their owner')) return `trib has said: ${stderr}`;
      await repair(this.#stage, ['fix', this.#seed, '--fix-with-unreachable-masters', '--allow-data-loss']);
    }
    return (await cluster.untilWell()) ?? (await application.findHarm())[0]?.text;
  }

  #strike(): void {
    const { victim, way } = this.#case;
    const node = this.#cast[victim];
    const hasHeir = this.#stage.cluster.replicasOf(node).some(({ report }) => report?.linkUp);
    this.#hasFailedAtHandOver = victim === 'new node' && slotCount(node) > 0 && !hasHeir;
    this.#failure = new Failure(this.#stage, node, way);
  }

  async #change(): Promise<Exit> {
    const { world } = this.#stage;
    const { moment } = this.#case;
    const old = this.#job.leaves && this.#cast[this.#job.leaves];
    // The node that leaves waits for this client.
    const client = old && world.network.connect({ port: old.port }).on('error', () => {});
    const trib = startTrib(world, this.#job.args(this.#cast, this.#seed, this.#stage));
    const [count, word] = moment.split(' ').reverse();
    let [left, hasBegun] = [Number(count), false];
    const unwatch = world.network.watch((to, packet) => {
      if (to.peer?.owner !== trib.owner) return;
      const text = packet.latin1Slice();
      const isMoved = to.localPort === this.#cast.replica.port && text.includes('\nREPLICATE\r');
      const { timeMs } = world.scheduler;
      if (isMoved || text.includes('\nFORGET\r')) this.#removalMs = Math.min(this.#removalMs, timeMs);
      if (isMoved || text.includes('\nRESET\r')) this.#erasureMs = Math.min(this.#erasureMs, timeMs);
      hasBegun ||= begin.test(text);
      if (!hasBegun || !new RegExp(word ? `\n${word}\r` : '').test(text) || --left !== 0) return;
      world.scheduler.after(world.network.latencyMs() / 2, () => this.#strike());
    });
    return trib.exited.finally(() => {
      unwatch();
      client?.destroy();
    });
  }

  #whyNotDone({ stdout, stderr }: Exit): string | undefined {
    const { cluster } = this.#stage;
    const { joins, leaves } = this.#job;
    const node = this.#cast['new node'];
    const old = leaves && this.#cast[leaves];
    if (old && cluster.members.includes(old) && !(stdout + stderr).includes('so it was not reset'))
      return 'the old node is still a member';
    if (joins === undefined) return undefined;
    if (!node.isUp || !cluster.members.includes(node)) return 'the new node is gone';
    const isEmptyMaster = node.role === 'master' && slotCount(node) === 0;
    return joins === 'a shard' && isEmptyMaster ? 'the new node is a master without slots' : undefined;
  }
}
