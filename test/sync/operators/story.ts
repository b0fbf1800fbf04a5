/**
 * One seed of the search over what operators do: syncs, cutovers, releases and the way back in any order, between and
 * under faults and the writes of applications.
 */
import { until } from '../../helpers/servers/servers.ts';
import type { Scenario } from '../../sim/world/seeds.ts';
import type { World } from '../../sim/world/world.ts';
import { qualities } from '../faults.ts';
import { Application, allTypes, keysWith } from './application.ts';
import { Oracle, wrongEnd } from './oracle.ts';
import { type Flag, type Request, Run } from './run.ts';
import { clusterSide, serverSide } from './side.ts';

const actionsPerSeed = 8;
const hangMs = 90_000;
const advisedFlags: readonly Flag[] = ['--start-over', '--allow-data-loss', '--replace-target'];
const endings = ['--once', '--cutover'] as const;
const actions = [
  ...endings,
  ...endings,
  'follow',
  'follow',
  'split',
  '--release',
  'fault',
  'fault',
  'fault',
] as const;
/** About as many as trib sends in a round that copies a key. */
const packetsPerRound = 16;

export const cutovers: Scenario = {
  name: 'cutovers',
  async run(world) {
    const oneIn = (count: number): boolean => world.random.below(count) === 0;
    world.network.quality = world.pick(qualities);
    // With few keys, writes meet more often.
    const keys = keysWith(oneIn(2) ? allTypes : [world.pick(allTypes)]);
    const a = await (oneIn(3) ? serverSide('A') : clusterSide('A', oneIn(3), keys));
    const b = await clusterSide('B', oneIn(3), keys);
    for (const { name, shape, nodes } of [a, b])
      world.log(`${name} is ${shape}: ${nodes.map(({ port }) => port)}`);
    const story = new Story(world, new Application(world, a, 0), new Application(world, b, 1), keys);
    await story.tell();
    return story.counts;
  },
};

class Story {
  readonly counts: Record<string, number> = {};
  readonly #world: World;
  readonly #a: Application;
  readonly #b: Application;
  readonly #keys: readonly string[];
  readonly #usualPrefix: string;
  /** Whether applications also write to the side that they should not use. */
  readonly #hasStrays: boolean;
  /** The side that applications should use. */
  #live: Application;

  constructor(world: World, a: Application, b: Application, keys: readonly string[]) {
    [this.#a, this.#b, this.#live] = [a, b, a];
    this.#world = world;
    this.#keys = keys;
    this.#usualPrefix = world.pick(['', '', 'a:']);
    this.#hasStrays = this.#oneIn(2);
  }

  async tell(): Promise<void> {
    await this.#a.write(
      this.#keys.filter(() => !this.#oneIn(4)),
      ['add'],
    );
    for (let left = actionsPerSeed; left > 0; left--) {
      if (!this.#oneIn(3)) await this.#writer().write(this.#someKeys());
      const action = this.#world.pick(left === 1 ? endings : actions);
      if (action === 'fault') await this.#fault();
      else if (action === 'split') await this.#splitTraffic();
      else if (action === '--release')
        await this.#release(this.#oneIn(4) ? this.#live : this.#other(this.#live));
      else await this.#sync(action);
    }
  }

  #oneIn(count: number): boolean {
    return this.#world.random.below(count) === 0;
  }

  #count(name: string, count = 1): void {
    this.counts[name] = (this.counts[name] ?? 0) + count;
  }

  #other(application: Application): Application {
    return application === this.#a ? this.#b : this.#a;
  }

  #writer(): Application {
    return this.#hasStrays && this.#oneIn(3) ? this.#other(this.#live) : this.#live;
  }

  #someKeys(): string[] {
    return Array.from({ length: this.#world.pick([1, 2, 6]) }, () => this.#world.pick(this.#keys));
  }

  async #fault(): Promise<void> {
    const application = this.#world.pick([this.#a, this.#b]);
    const fault = this.#world.pick(await application.side.faults());
    this.#world.log(`fault of ${application.side.name}: ${fault.name}`);
    await fault.cause(this.#world.random);
    await application.lookAfter(fault);
  }

  async #release(source: Application): Promise<void> {
    const ends = { source: source.side, target: this.#other(source).side };
    const request: Request = { mode: '--release', ...ends, prefix: '', flags: [] };
    const run = new Run(this.#world, request);
    await this.#untilEnd(run);
    refuse(wrongEnd(run, request));
    if (this.#oneIn(2)) this.#live = source;
  }

  /** Runs a sync, and often follows the advice of a refusal. */
  async #sync(mode: Request['mode']): Promise<void> {
    const isBack = this.#a.side.isCluster && this.#oneIn(this.#live === this.#b ? 2 : 10);
    const target = isBack ? this.#a : this.#b;
    const source = this.#other(target);
    const prefix = this.#oneIn(5) ? this.#world.pick(['', 'a:', 'b:']) : this.#usualPrefix;
    const flags: Flag[] = this.#oneIn(5) ? ['--replace-target'] : [];
    if (target === this.#other(this.#live) && isBack && !this.#oneIn(3)) await this.#release(target);
    for (let attempts = 0; attempts < 4; attempts++) {
      const request = { mode, source: source.side, target: target.side, prefix, flags };
      const { code, output } = await this.#run(request, target, this.#useAsUsual);
      if (code === 0 && mode === '--cutover') this.#live = target;
      if (code !== 5 || this.#oneIn(4)) return;
      const advised = advisedFlags.find((flag) => output.includes(flag) && !flags.includes(flag));
      if (advised === undefined) return;
      if (advised === '--start-over' && this.#oneIn(2)) await this.#release(source);
      else flags.push(advised);
    }
  }

  /** Some applications use the target too early, and the operator starts the sync again each time that it stops. */
  async #splitTraffic(): Promise<void> {
    const [source, target] = [this.#a, this.#b];
    const ends = { source: source.side, target: target.side, prefix: this.#usualPrefix };
    for (let starts = 0; starts < 8; starts++) {
      const request: Request = { mode: 'follow', ...ends, flags: ['--replace-target'] };
      const { isFollowing } = await this.#run(request, target, async (run) => {
        await this.#untilFollowing(run);
        if (!run.isFollowing) return;
        const keys = [this.#world.pick(this.#keys.filter((key) => key.startsWith(ends.prefix)))];
        await source.write(keys);
        await run.untilBusy(packetsPerRound);
        await target.write(keys);
        await this.#world.sleep(300);
      });
      if (!isFollowing) return;
    }
  }

  async #run(request: Request, target: Application, whileFollowing: Use): Promise<Run> {
    const { mode } = request;
    const signal =
      mode === 'follow' || this.#oneIn(4) ? this.#world.pick(['SIGINT', 'SIGKILL'] as const) : undefined;
    const oracle = await Oracle.open(request, target);
    const run = new Run(this.#world, request);
    while (!run.hasBegun && run.code === undefined) await run.untilBusy(1);
    if (mode === 'follow') {
      await whileFollowing(run, oracle, target);
      // trib needs a moment to own up to a race.
      if (await oracle.look()) await until(() => run.code !== undefined, 'trib to end', 5000).catch(() => {});
    }
    const isWritten = mode === '--cutover' && run.code === undefined && this.#oneIn(2);
    await Promise.all([
      isWritten && this.#other(target).write(this.#someKeys()),
      signal && run.untilBusy(this.#world.pick([10, 60, 200])).then(() => run.child.kill(signal)),
    ]);
    await this.#untilEnd(run);
    const { violations, races, isQuestionNeedless } = await oracle.judge(run, signal);
    refuse(violations);
    // The target has all that the source had, so on the way back its values are the successors.
    if (run.code === 0 && mode === '--cutover' && !run.output.includes('complete already'))
      this.#other(target).handOver(request.prefix);
    this.#count('races', races);
    if (isQuestionNeedless) {
      this.#count('askedAboutUntouched');
      if (!request.flags.includes('--replace-target')) this.counts['seedsThatDemandTheFlag'] = 1;
      this.#world.log('(nobody had touched the target)');
    }
    return run;
  }

  readonly #useAsUsual: Use = async (run, oracle, target) => {
    const world = this.#world;
    if (!this.#oneIn(4)) await this.#untilFollowing(run);
    for (let left = world.random.below(4); left > 0 && run.code === undefined; left--) {
      await oracle.look();
      const keys = this.#someKeys();
      if (this.#oneIn(3)) await this.#fault();
      // Until it follows, trib may still take a write for one that its flag covers.
      else if (this.#writer() === target && run.isFollowing) {
        await target.write(keys);
        await world.sleep(world.pick([0, 30, 300]));
        if (this.#oneIn(2)) await this.#other(target).write(keys);
      } else await this.#other(target).write(keys);
      await world.sleep(world.random.below(300));
    }
  };

  #untilFollowing(run: Run): Promise<void> {
    return until(() => run.isFollowing || run.code !== undefined, 'trib to follow', hangMs);
  }

  async #untilEnd(run: Run): Promise<void> {
    await until(() => run.code !== undefined, 'trib to end', hangMs);
    this.#count(run.code === null ? 'killed' : `exit ${run.code}`);
  }
}

/** What happens while a sync follows. */
type Use = (run: Run, oracle: Oracle, target: Application) => Promise<void>;

function refuse(violations: readonly string[]): void {
  if (violations.length > 0) throw new Error(violations.join('\n'));
}
