/**
 * The life of a cluster: `trib create`, and nine more commands without a pause, beside an application and under faults.
 *
 * Safety: a command that exits with 0 has done its work, and no acknowledged write is lost unless docs/safety.md says so.
 * Calm: under faults that pass, each command exits with 0, has no doubt, and asks for no --allow flag.
 */
import type { Scenario } from '../world/seeds.ts';
import { startTrib } from '../world/trib.ts';
import type { Child, Exit, World } from '../world/world.ts';
import { Application, usedSlots } from './application.ts';
import { Cluster, type Node } from './cluster.ts';
import { type Command, create, nextCommand } from './commands.ts';
import { nodeFaults, passingFaults, powerFailure, tribFaults } from './faults.ts';

const commandCount = 10;
const unease = /.*(?:cannot tell|--allow-).*/;
/** After the failure of a target, trib looks for the keys that no replica had confirmed. */
const keyInFlight = /(?<=\nEXISTS\r\n\$\d+\r\n)\S+/g;
const reportedLoss =
  /\b(?:are|is|were|was|may be) (?:lost|missing)\b(?!: no replica)|different values|two values/;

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
    const cluster = await Cluster.start(world);
    try {
      return await new Life(world, cluster).live();
    } finally {
      await cluster.stop();
    }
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
    this.#application = new Application(world, cluster);
  }

  async live(): Promise<Record<string, number>> {
    const [world, cluster, application] = [this.#world, this.#cluster, this.#application];
    const isHarsh = world.random.below(2) === 0;
    await this.#calmly(create(cluster));
    await application.start();
    for (let count = 2; count < commandCount; count++) {
      const command = nextCommand({ world, cluster, application, seed: this.#seed });
      application.busySlots = command.slots?.length ? command.slots : usedSlots;
      if (isHarsh && world.random.below(3) === 0) {
        await this.#harshly(command);
        await this.#removeStaleCopies();
      } else await this.#calmly(command);
    }
    await this.#untilQuiet();
    await application.stop();
    await this.#succeed('check', this.#seed);
    const differences = await application.differences();
    if (differences.length > 0)
      throw new Error(`The application was harmed:\n${differences.slice(0, 5).join('\n')}`);
    return { ...this.#counts, writes: application.writeCount };
  }

  get #seed(): string {
    return this.#world.pick(this.#cluster.members).address;
  }

  async #calmly(command: Command): Promise<void> {
    const { deletionCount } = this.#application;
    const exit = await this.#run(command, this.#world.random.below(2) === 0 ? passingFaults : {});
    const { code, stdout, stderr } = exit;
    const [name] = command.args;
    if (code !== 0) throw new Error(`trib ${name} exited with ${code}: ${stderr.trim().split('\n')[0]}`);
    const [doubt] = unease.exec(stdout + stderr) ?? [];
    // Only the application knows why keys of so small a sample are missing.
    if (doubt?.includes('sampled keys') && this.#application.deletionCount > deletionCount)
      this.#counts.doubtsAfterDeletions++;
    else if (doubt !== undefined) throw new Error(`trib ${name} is uneasy: ${doubt}`);
    this.#verify(command, exit, false);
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
    const hitsNode = faults !== tribFaults;
    const exit = await this.#run(command, faults);
    if (hitsNode) await this.#followAdvice(exit);
    if (exit.code === 0) return this.#verify(command, exit, hitsNode);
    this.#counts.stopped++;
    const exits = [exit];
    // `fix` finishes only moves.
    if (!['reshard', 'rebalance'].includes(command.args[0] as string) || world.random.below(2) === 0)
      exits.push(await this.#trib('resume', this.#seed, '--yes').exited);
    if (!hitsNode && exits[1]?.stdout.includes('[OK]') && exits[1].code === 0)
      this.#verify(command, exit, false);
    exits.push(await this.#trib('fix', this.#seed, '--yes').exited);
    if (hitsNode && exits.some(({ stdout, stderr }) => reportedLoss.test(stdout + stderr))) {
      this.#counts.reportedLosses++;
      this.#application.excuseSlots(command.slots ?? []);
      await this.#trib('fix', this.#seed, '--replace', '--yes').exited;
    }
    await this.#untilQuiet();
    await this.#succeed('check', this.#seed);
  }

  /** A replica that missed a move and was promoted still has the moved keys. `check` must say so. */
  async #removeStaleCopies(): Promise<void> {
    const holds = ({ parts, core }: Node, slot: number) =>
      !core.state.myself.slots.has(slot) &&
      parts.databases.some((database) => database.countInSlot(slot) > 0);
    const stale = usedSlots.filter((slot) => this.#cluster.masters.some((node) => holds(node, slot)));
    if (stale.length === 0) return;
    const { stdout } = await this.#trib('check', this.#seed).exited;
    if (!stdout.includes('deleted since come back')) throw new Error('trib check missed stale copies.');
    await this.#succeed('fix', this.#seed, '--search-multiple-owners', '--replace', '--yes');
    this.#application.excuseDeletions(stale, this.#cluster.all, 0);
  }

  /** Waits for the nodes to return, and then does what trib has asked for if a removal could not reach them. */
  async #followAdvice({ stdout, stderr }: Exit): Promise<void> {
    const cluster = this.#cluster;
    const [, notReset] = /(\S+) does not answer, so it was not reset/.exec(stdout + stderr) ?? [];
    await cluster.all.find(({ address }) => address === notReset)?.call('CLUSTER', 'RESET', 'SOFT');
    const [, notTold, removed] =
      /(\S+) is unreachable. When it returns, it may add (\S+)/.exec(stdout + stderr) ?? [];
    // It exits with 2 if no node knows the removed one any more.
    if (notTold && removed) await this.#trib('del-node', notTold, removed, '--yes').exited;
    await this.#untilQuiet();
  }

  #verify(command: Command, { stdout, stderr }: Exit, hadFailover: boolean): void {
    const problem = command.whyNotDone(hadFailover, stdout + stderr) ?? this.#cluster.whyNotWhole;
    if (problem !== undefined) throw new Error(`trib ${command.args[0]} exited with 0, but ${problem}.`);
  }

  /** Runs a command under one of the faults, and resolves when both are over. The application writes most while trib works. */
  async #run(command: Command, faults: typeof passingFaults): Promise<Exit> {
    const [world, cluster, application] = [this.#world, this.#cluster, this.#application];
    const { network, random } = world;
    const trib = this.#trib(...command.args);
    const { pattern, among } = faults === powerFailure ? handOver : world.pick(moments);
    let packetsLeft = Object.keys(faults).length === 0 ? -1 : random.below(among);
    let fault: Promise<void> | undefined;
    const [startMs, sent] = [world.scheduler.timeMs, new Map<unknown, string>()];
    let excuse = (): void => {};
    const strike = (port: number): void => {
      const [name, cause] = world.pick(Object.entries(faults));
      const addressee = cluster.all.find((node) => node.port === port) as Node;
      const node = world.pick([addressee, addressee, world.pick(cluster.all)]);
      world.log(`FAULT: ${name}, ${node.role} ${node.address}`);
      this.#counts[faults === passingFaults ? 'passingFaults' : 'otherFaults']++;
      const own = command.slots?.filter((slot) => cluster.ownersOf(slot).includes(node)) ?? [];
      const successors = cluster.replicasOf(node);
      excuse = () => application.excuseDeletions(own, successors, startMs);
      fault = cause({ world, cluster, application, trib, node });
    };
    const unwatch = network.watch((to, packet) => {
      if (to.peer?.owner !== trib.owner) return;
      if (random.below(8) === 0) application.writeOnce();
      if (fault !== undefined && faults !== passingFaults)
        sent.set(to, (sent.get(to) ?? '') + packet.latin1Slice());
      if (packetsLeft < 0 || !pattern.test(packet.latin1Slice()) || packetsLeft-- > 0) return;
      // Before the node reads the packet, or while its reply is on the way.
      if (random.below(2) === 0) strike(to.localPort);
      else world.scheduler.after(network.latencyMs() / 2, () => strike(to.localPort));
    });
    const exit = await trib.exited;
    unwatch();
    excuse();
    await world.sleep(network.quality.latencyMs);
    await fault;
    if ((exit.stdout + exit.stderr).includes('in flight when'))
      for (const key of [...sent.values()].join('').match(keyInFlight) ?? [])
        application.excuseRewritten(key, startMs);
    return exit;
  }

  #trib(...args: string[]): Child {
    this.#counts.commands++;
    return startTrib(this.#world, args);
  }

  async #succeed(...args: string[]): Promise<void> {
    const { code } = await this.#trib(...args).exited;
    if (code !== 0) throw new Error(`trib ${args[0]} exited with ${code}.`);
  }

  async #untilQuiet(): Promise<void> {
    for (let waitedMs = 0; !this.#cluster.isQuiet; waitedMs += 200) {
      if (waitedMs > 120_000) throw new Error('The cluster does not recover.');
      await this.#world.sleep(200);
    }
  }
}
