/** Moves a few slots, lets one machine fail at a given request of trib, recovers as an operator would, and judges. */
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { Application, type Harm } from '../servers/application.ts';
import { Cluster } from '../servers/cluster.ts';
import { Failure, type Stage } from '../servers/failure.ts';
import { followCheck, repair } from '../servers/operator.ts';
import type { Server } from '../servers/server.ts';
import { type Bounds, faultOfSlots } from '../servers/true-endings.ts';
import { judge } from '../servers/verdict.ts';
import { startTrib } from '../world/trib.ts';
import { type Child, type Exit, simulate, type WorldOptions } from '../world/world.ts';
import { type Case, nameOf, type Variant } from './cases.ts';

/** The source has the highest config epoch of the masters with slots, so the target must raise its own. */
const [first, last] = [10_923, 10_927];
/** One of the moving slots is empty, unless the target is new: then even its first slot has keys. */
const fullSlots = [first, first + 1, first + 2, last];
const plannedSlots = Array.from({ length: last - first + 1 }, (_, at) => first + at);
const stayingSlots = [0, 5461, 16_383];
const nodeTimeoutMs = 2000;
const lagMs = 150;
/** Only a wait that has run into --join-timeout takes longer. */
const longestWaitMs = 40_000;
const clusterCronMs = 100;
/** The plan begins with the announcement of the job. */
const begin = /\nSETNAME\r/;
const setAsideFile = /(?<=their copies are in )\S+\.rdb/g;
const promoteByHand = /Promote \S+: `trib fix \S+ --fix-with-unreachable-masters`/;

/** Returns what trib has done wrong; undefined if the move has ended before the moment. The name is the seed. */
export function tryCase(given: Case, options?: WorldOptions): Promise<string[] | undefined> {
  const has = (variant: Variant): boolean => given.variants.includes(variant);
  return simulate(
    crc32(nameOf(given)),
    async (world) => {
      await using cluster = await Cluster.start(world, {
        count: has('new target') ? 8 : 6,
        version: given.family,
        nodeTimeoutMs,
        hasAof: has('aof'),
        databases: has('two databases') ? 2 : 1,
        config: has('slow loading') ? { 'key-load-delay': '10000' } : {},
      });
      await cluster.form();
      const moving = has('new target') ? [...fullSlots, first + 3] : fullSlots;
      const application = new Application(world, cluster, [...moving, ...stayingSlots]);
      await application.fill();
      await cluster.save();
      application.busySlots = moving;
      if (has('writes')) application.start();
      return await new SmallMove({ world, cluster, application }, given).run();
    },
    options,
  );
}

class SmallMove {
  readonly #stage: Stage;
  readonly #case: Case;
  /** A master that never fails. */
  readonly #seed: string;
  readonly #source: Server;
  readonly #target: Server;
  readonly #replica: Server;
  readonly #targetIds: readonly string[];
  #failure: Failure | undefined;
  #isTargetDownAtExit = false;
  /** The requests with which trib has put keys back. */
  readonly #putBack: string[] = [];

  constructor(stage: Stage, given: Case) {
    const { all } = stage.cluster;
    this.#stage = { ...stage, watch: (exited) => this.#judgeSlots(exited) };
    this.#case = given;
    this.#seed = (all[0] as Server).address;
    this.#source = all[2] as Server;
    this.#target = all[this.#has('new target') ? 3 : 1] as Server;
    this.#replica = stage.cluster.replicasOf(this.#target)[0] as Server;
    this.#targetIds = [this.#target.id, this.#replica.id];
  }

  async run(): Promise<string[] | undefined> {
    const { world, cluster, application } = this.#stage;
    world.network.watch((to, packet) => {
      if (to.peer?.owner !== to.owner && packet.includes('\nRESTORE-ASKING\r'))
        this.#putBack.push(packet.latin1Slice());
    });
    const move = await this.#move();
    if (move === undefined) return undefined;
    const exits = [move];
    const hasJournal = move.code !== null || !this.#has('no journal');
    const stateDir = join(world.dir, 'state', 'trib');
    if (!hasJournal) rmSync(stateDir, { recursive: true, force: true });
    const hasPlan = existsSync(stateDir) && readdirSync(stateDir).some((name) => name.endsWith('.json'));
    if (move.code !== 0)
      exits.push(...(await repair(this.#stage, [hasJournal ? 'resume' : 'fix', this.#seed])));
    exits.push(...(await followCheck(this.#stage, this.#seed)));
    // Valkey's slots have stayed open until the dead target was removed, or the cluster needed a repair first.
    if (
      hasJournal &&
      /cannot end while the former target|no longer fits|Afterwards, continue/.test(
        `${exits[1]?.stdout}${exits[1]?.stderr}`,
      )
    )
      exits.push(...(await repair(this.#stage, ['resume', this.#seed])));
    // Claims may still be on their way.
    await world.sleep(nodeTimeoutMs);
    await application.stop();
    const illness = (await cluster.untilWell()) ?? this.#whyUnfinished(hasPlan || move.code === 0, move);
    if (illness !== undefined) return [`not recovered: ${illness}`];
    if (this.#failure !== undefined) application.excuse(this.#failure.hasLost);
    const text = exits.map(({ stdout, stderr }) => stdout + stderr).join('');
    // The copy of a key whose loss no server proves must be in the file that trib names. An idle promoted replica proves all.
    const isProven =
      !this.#has('writes') && this.#failure?.promotion !== undefined && this.#case.way === 'stays dead';
    const isLeftInFile = (key: string): boolean =>
      !isProven && [...text.matchAll(setAsideFile)].some(([file]) => readFileSync(file).includes(key));
    const isUnavoidable = (key: string): boolean =>
      // Copies do not help if they are gone, or if a client has created the key anew before they were put back.
      (this.#has('no copies') ||
        this.#case.engine === 'atomic' ||
        !hasJournal ||
        isLeftInFile(key) ||
        harms.some((harm) => harm.key === key && harm.kind === 'outdated')) &&
      this.#failure?.node === this.#target &&
      this.#failure.hadToLose(key, !this.#case.victim.startsWith('trib'));
    const isProvablyDeleted = (harm: Harm): boolean =>
      hasJournal &&
      this.#failure?.node === this.#target &&
      (this.#failure.hasKeptDeletion(harm) ||
        (harm.deletion?.node === this.#source &&
          this.#putBack.some((request) => request.includes(`\n${harm.key}\r`))));
    const replaced = application.replacedSince(this.#failure?.timeMs ?? world.scheduler.timeMs);
    const harms = await application.findHarm();
    return [
      ...application.failures,
      ...judge(harms, exits, {
        isTargetDown: this.#isTargetDownAtExit,
        isIdle: !this.#has('writes'),
        hasJournal,
        mayDoubtCounts:
          this.#case.engine === 'atomic' &&
          this.#failure?.isFailedOverAfterRestart === true &&
          move.code === null,
        isUnavoidable,
        isProvablyDeleted,
        isLostAndReplaced: (key) => replaced.includes(key) && this.#failure?.hadToLose(key, true) === true,
      }),
      ...this.#outages(text),
    ];
  }

  #has(variant: Variant): boolean {
    return this.#case.variants.includes(variant);
  }

  /** Resolves when both trib and the failure have ended. */
  async #move(): Promise<Exit | undefined> {
    const { world, cluster, application } = this.#stage;
    const { engine, moment } = this.#case;
    const args = ['--range', `${first}-${last}`, '--to', this.#target.address, '--engine', engine, '--yes'];
    const trib = startTrib(world, [
      'reshard',
      this.#seed,
      ...args,
      ...(this.#has('durable') ? ['--durable'] : []),
      ...(this.#has('no copies') ? ['--no-durable'] : []),
    ]);
    const [count, word] = moment.split(' ').reverse();
    let [left, hasBegun] = [Number(count), false];
    let striking: Promise<void> | undefined;
    const unwatch = world.network.watch((to, packet) => {
      if (to.peer?.owner !== trib.owner) return;
      const text = packet.latin1Slice();
      if (world.random.below(4) === 0) application.writeOnce();
      hasBegun ||= begin.test(text);
      if (!hasBegun || !new RegExp(word ? `\n(?:${word})\r` : '').test(text) || --left !== 0) return;
      striking = this.#strike(trib);
    });
    const exit = await this.#judgeSlots(trib.exited).finally(unwatch);
    const tookMs = world.scheduler.timeMs - (this.#failure?.overMs ?? world.scheduler.timeMs);
    if (tookMs > longestWaitMs)
      application.failures.push(`stall: it ended ${Math.round(tookMs / 1000)} s after the failure`);
    this.#isTargetDownAtExit = !this.#target.isUp && this.#replica.role === 'replica';
    const open = this.#failure === undefined && exit.code === 0 ? cluster.whyNotWhole : undefined;
    if (open !== undefined) application.failures.push(`false success: ${open}`);
    await striking;
    return striking && exit;
  }

  async #judgeSlots(exited: Promise<Exit>): Promise<Exit> {
    const before = this.#slotsAtTarget();
    const exit = await exited;
    const fault = faultOfSlots(exit, { planned: plannedSlots.length, before, after: this.#slotsAtTarget() });
    if (fault !== undefined) this.#stage.application.failures.push(`wrong ending: ${fault}`);
    return exit;
  }

  /** At least those on which all nodes agree and that none has open; at most those that any node sees there. */
  #slotsAtTarget(): Bounds {
    const views = this.#stage.cluster.members.map(({ core }) => core.state);
    const ids = this.#targetIds;
    const isSeenThere = (slot: number) =>
      views.some((view) => ids.some((id) => view.node(id)?.slots.has(slot)));
    const isSettled = (slot: number) =>
      ids.some((id) => views.every((view) => view.node(id)?.slots.has(slot))) &&
      !views.some(({ importing, migrating }) => importing.has(slot) || migrating.has(slot));
    return { least: plannedSlots.filter(isSettled).length, most: plannedSlots.filter(isSeenThere).length };
  }

  async #strike(trib: Child): Promise<void> {
    const { world } = this.#stage;
    const { victim, way } = this.#case;
    if (this.#has('lag')) this.#target.stallReplication();
    if (this.#has('lag') || !this.#has('early'))
      await world.sleep(this.#has('lag') ? lagMs : world.network.latencyMs() / 2);
    if (victim.startsWith('trib and') && way === 'loses power') world.network.silence(trib.owner);
    if (victim.startsWith('trib')) trib.kill();
    if (victim === 'trib then target') await world.sleep(1000);
    const ofTarget = victim.startsWith('replica') ? this.#replica : this.#target;
    const node = victim.endsWith('source') ? this.#source : ofTarget;
    if (victim !== 'trib') this.#failure = new Failure(this.#stage, node, way);
    await this.#failure?.over;
    this.#target.dropStalled();
  }

  #whyUnfinished(mustHaveMoved: boolean, { stdout, stderr }: Exit): string | undefined {
    const { cluster } = this.#stage;
    // Also without a move, Valkey replaces a master without slots, and that returns as an empty master.
    const isLeftOver =
      (stdout + stderr).includes(`${this.#target.address} failed over to`) &&
      this.#target.isUp &&
      this.#target.parts.databases.every(({ size }) => size === 0) &&
      fullSlots.every((slot) => cluster.ownersOf(slot)[0] !== this.#target);
    const masters = cluster.masters.filter(
      (node) => (node === this.#target && !isLeftOver) || node === this.#replica,
    );
    // Only a plan shows that two masters were one shard.
    if (masters.length > 1 && mustHaveMoved) return 'the shard of the target has split';
    const isMoved = fullSlots.every((slot) => cluster.ownersOf(slot)[0] === masters[0]);
    return mustHaveMoved && !isMoved ? 'slots have not moved' : undefined;
  }

  /** Only a failed master may take the cluster down, and only until an election can have ended. */
  #outages(text: string): string[] {
    const failure = this.#failure;
    const isOfMaster = failure !== undefined && failure.node !== this.#replica;
    let limitMs = isOfMaster ? failure.timeMs + 3 * nodeTimeoutMs : 0;
    // A master that returns with a first slot of which nobody has heard is still marked as failed, until the next PING.
    const backMs = this.#has('new target') && failure?.node === this.#target ? failure.overMs : undefined;
    const isAtReturn = (timeMs: number): boolean =>
      backMs !== undefined && Math.abs(timeMs - backMs) <= clusterCronMs;
    // One that has won its shard back by its epoch is marked as failed for up to twice the node timeout more.
    // So is one that returns with slots which trib, being dead, has not given to its successor.
    const hasOwnSlots = failure?.hasUnannouncedSlots === true && this.#case.victim.startsWith('trib');
    if (failure?.promotion !== undefined && (failure.isMasterAgain || hasOwnSlots))
      limitMs = (failure.overMs ?? 0) + 2 * nodeTimeoutMs;
    // A replica that has not heard of the first slot of its master does not stand for election, so the operator must promote it.
    if (failure?.hasNoHeir === true && this.#case.victim.startsWith('trib') && promoteByHand.test(text))
      limitMs = Math.max(limitMs, (failure.promotion?.timeMs ?? 0) + nodeTimeoutMs);
    const down = this.#stage.application.downs.find(
      ({ timeMs, node }) => timeMs > limitMs && node !== failure?.node && !isAtReturn(timeMs),
    );
    return down ? [`outage: CLUSTERDOWN on ${down.node?.address} at ${(down.timeMs / 1000).toFixed(4)}`] : [];
  }
}
