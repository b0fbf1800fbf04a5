/**
 * A move is interrupted and abandoned. Then come deletions, clean restarts, planned failovers and other commands, but nothing
 * fails. No key may change, and there is no alarm.
 */
import { Application } from '../servers/application.ts';
import { Cluster } from '../servers/cluster.ts';
import { families } from '../servers/families.ts';
import type { Server } from '../servers/server.ts';
import type { Scenario } from '../world/seeds.ts';
import { startTrib } from '../world/trib.ts';
import type { World } from '../world/world.ts';

const slots = Array.from({ length: 12 }, (_, slot) => slot);
const eventCount = 8;
const alarm = /.*(?:were lost|was lost|cannot tell|missing|Put back|old copies|is back).*/;
/** After kill -9 the journal stays, and `fix` says so if no server can prove what became of a key that is gone. */
const alarmAfterKill = /^(?!.*cannot tell).*(?:were lost|was lost|Put back|old copies|is back).*/m;

export const abandoned: Scenario = {
  name: 'abandoned',
  async run(world) {
    await using cluster = await Cluster.start(world, {
      ...{ count: 6, nodeTimeoutMs: 5000, databases: 1 },
      version: world.pick(families),
      hasAof: world.random.below(3) === 0,
    });
    await cluster.form();
    const application = new Application(world, cluster, slots);
    await application.fill();
    await cluster.save();
    application.start();
    const signal = world.pick(['SIGINT', 'SIGINT', 'SIGKILL'] as const);
    const story = new Story(world, cluster, application, signal === 'SIGINT' ? alarm : alarmAfterKill);
    await story.interruptMove(signal);
    for (let count = 0; count < eventCount; count++) {
      const [name, event] = world.pick(Object.entries(story.events));
      world.log(`EVENT: ${name}`);
      await event();
      await cluster.untilQuiet();
    }
    await story.run('fix', '--yes');
    await application.stop();
    const [harm] = await application.findHarm();
    if (harm !== undefined) throw new Error(harm.text);
    return { [signal]: 1, doubts: story.doubts };
  },
};

class Story {
  doubts = 0;
  readonly #world: World;
  readonly #cluster: Cluster;
  readonly #application: Application;
  readonly #alarm: RegExp;

  constructor(world: World, cluster: Cluster, application: Application, pattern: RegExp) {
    this.#world = world;
    this.#cluster = cluster;
    this.#application = application;
    this.#alarm = pattern;
  }

  readonly events: Record<string, () => Promise<unknown>> = {
    'writes and deletions': () => this.#world.sleep(5000),
    'a clean restart': () => this.#whileClosed(() => this.#restart(this.#world.pick(this.#cluster.masters))),
    'a planned failover': () => this.#whileClosed(() => this.#world.pick(this.#cluster.replicas).failover()),
    fix: () => this.run('fix', '--yes'),
    'fix without approval': () => this.run('fix'),
    'an idle rebalance': () => this.run('rebalance', '--threshold', '10'),
    'a move of the same slots': () => this.run(...this.#moveTo(this.#world.pick(this.#cluster.masters))),
    check: () => this.run('check'),
  };

  async interruptMove(signal: 'SIGINT' | 'SIGKILL'): Promise<void> {
    const world = this.#world;
    const [command, ...args] = this.#moveTo(this.#cluster.all[1] as Server);
    const flags = world.pick([['--rate=50'], ['--rate=50', '--durable'], []]);
    const trib = startTrib(world, [command, this.#seed, ...args, ...flags]);
    let left = 1 + world.random.below(flags.length === 0 ? 1 : 8);
    const unwatch = world.network.watch((to, packet) => {
      if (to.peer?.owner === trib.owner && packet.includes('\nMIGRATE') && --left === 0) trib.kill(signal);
    });
    await trib.exited.finally(unwatch);
    await world.sleep(1000);
  }

  async run(command: string, ...args: string[]): Promise<void> {
    const { stdout, stderr } = await startTrib(this.#world, [command, this.#seed, ...args]).exited;
    const [line] = this.#alarm.exec(stdout + stderr) ?? [];
    if (line !== undefined) throw new Error(`trib ${command} raises an alarm: ${line}`);
    if ((stdout + stderr).includes('cannot tell')) this.doubts++;
  }

  get #seed(): string {
    return this.#world.pick(this.#cluster.masters).address;
  }

  #moveTo({ address }: Server): [string, ...string[]] {
    return ['reshard', '--range', `0-${slots.length - 1}`, '--to', address, '--yes'];
  }

  /** A failover of Redis drops open slots, which is a failure. */
  async #whileClosed(event: () => Promise<unknown>): Promise<void> {
    if (this.#cluster.whyNotWhole === undefined) await event();
  }

  async #restart(node: Server): Promise<void> {
    await this.#application.stop();
    await this.#cluster.save();
    await node.crash();
    await node.boot();
    await this.#cluster.untilQuiet();
    this.#application.start();
  }
}
