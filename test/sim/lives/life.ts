/**
 * The life of a cluster: `trib create`, and nine more commands without a pause, beside an application and under faults.
 *
 * Safety: a command that exits with 0 has done its work, and trib reports each key that a failure has cost.
 * Calm: under faults that pass, each command exits with 0, has no doubt, and asks for no --allow flag. No client gets CLUSTERDOWN.
 */

import { Application } from '../servers/application.ts';
import type { Cluster } from '../servers/cluster.ts';
import { Failure, type Stage } from '../servers/failure.ts';
import { followCheck, repair } from '../servers/operator.ts';
import type { Server } from '../servers/server.ts';
import { judge } from '../servers/verdict.ts';
import type { Scenario } from '../world/seeds.ts';
import { startTrib } from '../world/trib.ts';
import type { Child, Exit, World } from '../world/world.ts';
import { type Command, create, nextCommand } from './commands.ts';
import { type Faults, nodeFaults, passingFaults, powerFailure, tribFaults } from './faults.ts';
import { startNodes, usedSlots } from './nodes.ts';

const commandCount = 10;
const advisesRepair =
  /\breturn as (?:a|an empty) master\b.*trib fix|has restarted with old copies.*trib check/;
const unease = /.*(?:cannot tell|--allow-).*/;

/** A fault strikes at one of the first packets of trib that match one of these. */
const moments = [
  { pattern: /./, among: 60 },
  { pattern: /./, among: 300 },
  {
    pattern: /\n(?:SETSLOT|MIGRATE|MIGRATESLOTS|MEET|REPLICATE|FAILOVER|FORGET|RESET|ADDSLOTS\w*|SYNC|SET)\r/,
    among: 12,
  },
  { pattern: /\n(?:NODE|REPLICATE|FAILOVER|FORGET|SYNC)\r/, among: 4 },
];

/** The worst moment for a target to fail is when it takes its first slot. */
const handOver = { pattern: /\nNODE\r/, among: 1 };

export const lives: Scenario = {
  name: 'sim',
  async run(world) {
    world.network.quality = {
      latencyMs: world.pick([0.02, 0.02, 0.3, 2]),
      late: world.pick([0, 5, 30]),
      split: world.pick([0, 0, 100]),
    };
    world.diskMs = world.pick([0.2, 2, 20]);
    world.log(`network ${JSON.stringify(world.network.quality)}`);
    await using cluster = await startNodes(world);
    return await new Life(world, cluster).live();
  },
};

class Life {
  readonly #world: World;
  readonly #cluster: Cluster;
  readonly #application: Application;
  readonly #counts = {
    commands: 0,
    passingFaults: 0,
    otherFaults: 0,
    stopped: 0,
    reportedLosses: 0,
    doubtsAfterDeletions: 0,
  };

  constructor(world: World, cluster: Cluster) {
    this.#world = world;
    this.#cluster = cluster;
    this.#application = new Application(world, cluster, usedSlots);
  }

  async live(): Promise<Record<string, number>> {
    const [world, cluster, application] = [this.#world, this.#cluster, this.#application];
    const isHarsh = world.random.below(2) === 0;
    await this.#calmly(create(cluster));
    await application.fill();
    application.start();
    for (let count = 2; count < commandCount; count++) {
      const command = nextCommand({ world, cluster, application, seed: this.#seed });
      application.busySlots = command.slots?.length ? command.slots : usedSlots;
      await (isHarsh && world.random.below(3) === 0 ? this.#harshly(command) : this.#calmly(command));
    }
    await this.#judge([]);
    await this.#succeed('check', this.#seed);
    return { ...this.#counts, writes: application.writeCount };
  }

  get #stage(): Stage {
    return { world: this.#world, cluster: this.#cluster, application: this.#application };
  }

  get #seed(): string {
    return this.#world.pick(this.#cluster.members).address;
  }

  async #calmly(command: Command): Promise<void> {
    const { deletionCount } = this.#application;
    const { exit } = await this.#run(command, this.#world.random.below(2) === 0 ? passingFaults : {});
    const { code, stdout, stderr } = exit;
    const [name] = command.args;
    if (code !== 0) throw new Error(`trib ${name} exited with ${code}: ${stderr.trim().split('\n')[0]}`);
    const [doubt] = unease.exec(stdout + stderr) ?? [];
    // Only the application knows why keys of so small a sample are missing.
    if (doubt?.includes('sampled keys') && this.#application.deletionCount > deletionCount)
      this.#counts.doubtsAfterDeletions++;
    else if (doubt !== undefined) throw new Error(`trib ${name} is uneasy: ${doubt}`);
    this.#verify(command, exit, false);
    // A node that has left the cluster has no slots to offer.
    const down = this.#application.downs
      .splice(0)
      .find(({ node }) => this.#cluster.owners.includes(node as Server));
    if (down !== undefined) throw new Error(`${down.node?.address} has answered CLUSTERDOWN.`);
  }

  /** Ends with a healthy cluster, after `resume` or `fix` if that is needed. */
  async #harshly(command: Command): Promise<void> {
    const world = this.#world;
    const faults = world.pick([
      nodeFaults,
      nodeFaults,
      tribFaults,
      command.slots?.length ? powerFailure : nodeFaults,
    ]);
    await this.#judge([]);
    await this.#cluster.save();
    const { exit, failure, wasWholeBefore } = await this.#run(command, faults);
    const exits = [exit];
    if (failure !== undefined) await this.#followAdvice(exit);
    // `fix` finishes only moves.
    const resumes =
      !['reshard', 'rebalance'].includes(command.args[0] as string) || world.random.below(2) === 0;
    if (exit.code !== 0) {
      this.#counts.stopped++;
      if (resumes) exits.push(...(await repair(this.#stage, ['resume', this.#seed])));
      for (const resumed of exits.slice(1)) await this.#followAdvice(resumed);
      if (failure === undefined && exits[1]?.stdout.includes('[OK]') && exits[1].code === 0)
        this.#verify(command, exit, false);
      exits.push(...(await repair(this.#stage, ['fix', this.#seed])));
    } else if (failure?.way !== 'stays dead') {
      await this.#cluster.untilQuiet();
      // A node that had failed learns of new members by gossip.
      if (failure !== undefined) await this.#cluster.untilAllKnowEachOther();
      // A source that restarts from an old snapshot opens slots by itself. The advised repair must keep the result.
      if (wasWholeBefore || advisesRepair.test(exit.stdout + exit.stderr))
        exits.push(...(await followCheck(this.#stage, this.#seed)));
      this.#verify(command, exit, failure !== undefined);
    }
    exits.push(...(await followCheck(this.#stage, this.#seed)));
    if (failure?.way === 'stays dead') await this.#replaceMachine(failure);
    exits.push(...(await this.#removeStaleCopies()));
    await this.#judge(exits, failure, resumes || exit.code !== null);
    const { stdout } = await this.#succeed('check', this.#seed);
    // After `fix`, a reported loss blocks later moves of these slots until the operator gives that move up.
    if (!resumes && stdout.includes('did not finish')) await this.#succeed('resume', this.#seed, '--forget');
    if (stdout.includes('that are closed on its master')) await this.#succeed('fix', this.#seed, '--yes');
    this.#application.downs.length = 0;
  }

  /** Compares every key with what the application has written, and the harm with what trib has said in `exits`. */
  async #judge(exits: readonly Exit[], failure?: Failure, hasJournal = true): Promise<void> {
    const application = this.#application;
    await this.#cluster.untilQuiet();
    await application.stop();
    if (failure !== undefined) application.excuse(failure.hasLost);
    const harms = await application.findHarm();
    const isUnavoidable = (key: string): boolean => failure?.hadToLose(key, exits[0]?.code !== null) === true;
    const problems = [
      ...application.failures,
      ...judge(harms, exits, {
        isIdle: false,
        hasJournal,
        isUnavoidable,
      }),
    ];
    if (problems.length > 0) throw new Error(problems.join('\n'));
    if (harms.length > 0) this.#counts.reportedLosses++;
    application.start();
  }

  /** Removes a dead node from the cluster, and starts an empty one in its place. */
  async #replaceMachine({ node, id }: Failure): Promise<void> {
    const [knower] = this.#cluster.knowersOf(id);
    if (knower !== undefined) await this.#succeed('del-node', knower.address, id, '--yes');
    await node.boot({ without: 'all files' });
  }

  /** A replica that missed a move and was promoted still has the moved keys. `check` must say so. */
  async #removeStaleCopies(): Promise<Exit[]> {
    const holds = ({ parts, core }: Server, slot: number) =>
      !core.state.myself.slots.has(slot) &&
      parts.databases.some((database) => database.countInSlot(slot) > 0);
    const stale = usedSlots.filter((slot) => this.#cluster.masters.some((node) => holds(node, slot)));
    if (stale.length === 0) return [];
    const check = await this.#trib('check', this.#seed).exited;
    if (!check.stdout.includes('deleted since come back')) throw new Error('trib check missed stale copies.');
    return [check, await this.#succeed('fix', this.#seed, '--search-multiple-owners', '--replace', '--yes')];
  }

  /** Does what trib has asked for if a removal could not reach them. */
  async #followAdvice({ stdout, stderr }: Exit): Promise<void> {
    const cluster = this.#cluster;
    const [, notReset] =
      /(\S+) (?:does not answer, so it|left the cluster but) was not reset/.exec(stdout + stderr) ?? [];
    const returned = cluster.members.find(({ address }) => address === notReset);
    if (returned !== undefined) await this.#resetByHand(returned);
    const [, notTold, removed] =
      /(\S+) is unreachable. When it returns, it may add (\S+)/.exec(stdout + stderr) ?? [];
    // It exits with 2 if no node knows the removed one any more.
    if (notTold && removed) await this.#trib('del-node', notTold, removed, '--yes').exited;
  }

  /** A node that has just returned may still load its data, or be about to follow its successor. */
  async #resetByHand(node: Server): Promise<void> {
    try {
      if (node.role === 'master') await node.call('FLUSHALL');
      await node.call('CLUSTER', 'RESET', 'SOFT');
    } catch (error) {
      if (!/LOADING|READONLY/.test(String(error))) throw error;
      await this.#world.sleep(10);
      await this.#resetByHand(node);
    }
  }

  #verify(command: Command, { stdout, stderr }: Exit, hadFailover: boolean): void {
    const problem = command.whyNotDone(hadFailover, stdout + stderr) ?? this.#cluster.whyNotWhole;
    if (problem !== undefined) throw new Error(`trib ${command.args[0]} exited with 0, but ${problem}.`);
  }

  /**
   * Runs a command under one of the faults, and resolves when both are over. The application writes most while trib works.
   * `wasWholeBefore`: trib had exited with a whole cluster before the machine failed.
   */
  async #run(
    command: Command,
    faults: Faults<unknown>,
  ): Promise<{ exit: Exit; failure?: Failure; wasWholeBefore?: boolean }> {
    const [world, cluster, application] = [this.#world, this.#cluster, this.#application];
    const { network, random } = world;
    const trib = this.#trib(...command.args);
    const { pattern, among } = faults === powerFailure ? handOver : world.pick(moments);
    let packetsLeft = Object.keys(faults).length === 0 ? -1 : random.below(among);
    let fault: Promise<unknown> | undefined;
    const strike = (port: number): void => {
      const [name, cause] = world.pick(Object.entries(faults));
      const addressee = cluster.all.find((node) => node.port === port) as Server;
      const node = world.pick([addressee, addressee, world.pick(cluster.all)]);
      world.log(`FAULT: ${name}, ${node.role} ${node.address}`);
      this.#counts[faults === passingFaults ? 'passingFaults' : 'otherFaults']++;
      fault = cause({ world, cluster, application, trib, node });
    };
    const unwatch = network.watch((to, packet) => {
      if (to.peer?.owner !== trib.owner) return;
      if (random.below(8) === 0) application.writeOnce();
      if (packetsLeft < 0 || !pattern.test(packet.latin1Slice()) || packetsLeft-- > 0) return;
      // Before the node reads the packet, or while its reply is on the way.
      if (random.below(2) === 0) strike(to.localPort);
      else world.scheduler.after(network.latencyMs() / 2, () => strike(to.localPort));
    });
    const exit = await trib.exited;
    unwatch();
    const [endMs, wasWhole] = [world.scheduler.timeMs, cluster.whyNotWhole === undefined];
    await world.sleep(network.quality.latencyMs);
    const failure = await fault;
    return failure instanceof Failure
      ? { exit, failure, wasWholeBefore: wasWhole && failure.timeMs > endMs }
      : { exit };
  }

  #trib(...args: string[]): Child {
    this.#counts.commands++;
    return startTrib(this.#world, args);
  }

  async #succeed(...args: string[]): Promise<Exit> {
    const exit = await this.#trib(...args).exited;
    if (exit.code !== 0) throw new Error(`trib ${args[0]} exited with ${exit.code}.`);
    return exit;
  }
}
