/**
 * One seed of the search over what operators do: syncs, cutovers, releases and the way back in any order, between and
 * under faults and the writes of applications.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { type Random, seededRandom } from '../../../src/core/random.ts';
import { until } from '../../helpers/servers/servers.ts';
import { pick } from '../faults.ts';
import type { Engines } from '../scene.ts';
import { Application, allKeys } from './application.ts';
import { Oracle, wrongEnd } from './oracle.ts';
import { asProcess, type Flag, flagsOf, inThisProcess, type Request, type Run } from './runs.ts';
import { clusterSide, serverSide } from './side.ts';

const actionsPerSeed = 8;
const hangMs = 90_000;
const advisedFlags: readonly Flag[] = ['--start-over', '--allow-data-loss', '--replace-target'];

export interface Outcome {
  readonly violations: string[];
  readonly log: string[];
  /** Of each run of trib: its exit code, or "killed". */
  readonly ends: string[];
  races: number;
  /** For each question about a target that nobody had touched, what had happened before. */
  readonly needlessQuestions: string[];
}

export async function searchCutovers(seed: number, [from, to]: Engines): Promise<Outcome> {
  const random = seededRandom(seed);
  const outcome: Outcome = { violations: [], log: [], ends: [], races: 0, needlessQuestions: [] };
  const stateDir = mkdtempSync(join(tmpdir(), 'trib-operator-'));
  try {
    await using old = await (random.below(3) === 0
      ? serverSide('A', from)
      : clusterSide('A', from, random.below(3) === 0, allKeys));
    await using fresh = await clusterSide('B', to, random.below(3) === 0, allKeys);
    outcome.log.push(`A is ${old.shape} of ${from}, B is ${fresh.shape} of ${to}`);
    await new Story(new Application(old), new Application(fresh), stateDir, random, outcome).tell();
  } catch (error) {
    outcome.violations.push(String((error as Error).stack));
  }
  rmSync(stateDir, { recursive: true, force: true });
  return outcome;
}

class Story {
  readonly #a: Application;
  readonly #b: Application;
  readonly #stateDir: string;
  readonly #outcome: Outcome;
  readonly #usualPrefix: string;
  /** Whether applications also write to the side that they should not use. */
  readonly #hasStrays: boolean;
  /** The side that applications should use. */
  #live: Application;
  #random: Random;
  readonly #lastPrefix = new Map<Application, string>();

  constructor(a: Application, b: Application, stateDir: string, random: Random, outcome: Outcome) {
    [this.#a, this.#b, this.#live] = [a, b, a];
    this.#stateDir = stateDir;
    this.#random = random;
    this.#outcome = outcome;
    this.#usualPrefix = pick(['', '', 'a:'], random);
    this.#hasStrays = this.#oneIn(2);
  }

  async tell(): Promise<void> {
    // Each action has its own numbers, so that the timing of one does not change the next.
    const seeds = Array.from({ length: actionsPerSeed }, () => this.#random.below(2 ** 31));
    await this.#a.write(
      allKeys.filter(() => !this.#oneIn(4)),
      this.#random,
      true,
    );
    for (const [index, seed] of seeds.entries()) {
      this.#random = seededRandom(seed);
      if (!this.#oneIn(3)) await this.#write(this.#writer(), this.#someKeys());
      const action = pick(
        index === actionsPerSeed - 1
          ? (['--once', '--cutover'] as const)
          : ([
              'follow',
              'follow',
              '--once',
              '--once',
              '--cutover',
              '--cutover',
              '--release',
              'fault',
              'fault',
              'fault',
            ] as const),
        this.#random,
      );
      if (action === 'fault') await this.#fault();
      else if (action === '--release')
        await this.#release(this.#oneIn(4) ? this.#live : this.#other(this.#live));
      else await this.#sync(action);
      if (this.#outcome.violations.length > 0) return;
    }
  }

  #oneIn(count: number): boolean {
    return this.#random.below(count) === 0;
  }

  #other(application: Application): Application {
    return application === this.#a ? this.#b : this.#a;
  }

  #writer(): Application {
    return this.#hasStrays && this.#oneIn(3) ? this.#other(this.#live) : this.#live;
  }

  #someKeys(): string[] {
    return Array.from({ length: pick([1, 2, 6], this.#random) }, () => pick(allKeys, this.#random));
  }

  async #write(application: Application, keys: readonly string[]): Promise<void> {
    this.#outcome.log.push(`on ${application.side.name}: ${await application.write(keys, this.#random)}`);
  }

  async #fault(): Promise<void> {
    const application = pick([this.#a, this.#b], this.#random);
    const fault = pick(await application.side.faults(), this.#random);
    this.#outcome.log.push(`fault of ${application.side.name}: ${fault.name}`);
    await fault.cause(this.#random);
    await application.lookAfter(fault);
    application.events.add(`target: ${fault.name}`);
    this.#other(application).events.add(`source: ${fault.name}`);
  }

  async #release(source: Application): Promise<void> {
    const ends = { source: source.side, target: this.#other(source).side };
    const request: Request = { mode: '--release', ...ends, prefix: '', flags: [], stateDir: this.#stateDir };
    this.#outcome.log.push(`$ trib sync --from ${source.side.name} --release`);
    const run = inThisProcess(request);
    await this.#untilEnd(run);
    this.#outcome.violations.push(...wrongEnd(run, request));
    this.#other(source).events.add('release');
    if (this.#oneIn(2)) this.#live = source;
  }

  /** Runs a sync, and often follows the advice of a refusal. */
  async #sync(mode: Request['mode']): Promise<void> {
    const isBack = this.#a.side.isCluster && this.#oneIn(this.#live === this.#b ? 2 : 10);
    const target = isBack ? this.#a : this.#b;
    const source = this.#other(target);
    const prefix = this.#oneIn(5) ? pick(['', 'a:', 'b:'], this.#random) : this.#usualPrefix;
    const flags: Flag[] = this.#oneIn(5) ? ['--replace-target'] : [];
    if (target === this.#other(this.#live) && isBack && !this.#oneIn(3)) await this.#release(target);
    if ((this.#lastPrefix.get(target) ?? prefix) !== prefix) target.events.add('another --match');
    this.#lastPrefix.set(target, prefix);
    for (let attempts = 0; attempts < 4; attempts++) {
      const request = {
        mode,
        source: source.side,
        target: target.side,
        prefix,
        flags,
        stateDir: this.#stateDir,
      };
      const { code, output } = await this.#run(request, target);
      if (code === 0 && mode === '--cutover') {
        this.#live = target;
        target.events.add('cutover');
      }
      if (code !== 5 || this.#oneIn(4) || this.#outcome.violations.length > 0) return;
      const advised = advisedFlags.find((flag) => output.includes(flag) && !flags.includes(flag));
      if (advised === undefined) return;
      if (advised === '--start-over' && this.#oneIn(2)) await this.#release(source);
      else flags.push(advised);
    }
  }

  async #run(request: Request, target: Application): Promise<Run> {
    const { mode, source } = request;
    const signal =
      mode === 'follow' || this.#oneIn(4) ? pick(['SIGINT', 'SIGKILL'] as const, this.#random) : undefined;
    const isProcess = signal === 'SIGKILL' || (signal === 'SIGINT' && this.#oneIn(3));
    const oracle = await Oracle.open(request, target);
    const words = ['$ trib sync', target.side.name, '--from', source.name, ...flagsOf(request)];
    this.#outcome.log.push(words.join(' ') + (isProcess ? ' (a process)' : ''));
    const run = isProcess ? asProcess(request) : inThisProcess(request);
    try {
      if (signal !== undefined || mode === '--cutover')
        await until(() => run.hasBegun || run.code !== undefined, 'trib to begin', hangMs);
      if (mode === 'follow') await this.#whileFollowing(run, oracle, target);
      const [waitMs, keys] = [this.#random.below(pick([10, 60, 300], this.#random)), this.#someKeys()];
      const isWritten = mode === '--cutover' && run.code === undefined && this.#oneIn(2);
      await Promise.all([
        isWritten && this.#write(this.#other(target), keys),
        signal &&
          pause(waitMs).then(() => {
            if (run.code !== undefined) return;
            this.#outcome.log.push(`${signal} after ${waitMs} ms`);
            run.signal(signal);
          }),
      ]);
    } catch (error) {
      run.signal('SIGKILL');
      this.#outcome.log.push(run.output);
      throw error;
    }
    await this.#untilEnd(run);
    const { violations, races, needlessQuestion } = await oracle.judge(run, signal);
    this.#outcome.violations.push(...violations);
    this.#outcome.races += races;
    if (needlessQuestion !== undefined) {
      this.#outcome.needlessQuestions.push(needlessQuestion);
      this.#outcome.log.push(`(nobody had touched the target; before: ${needlessQuestion})`);
    }
    if (run.code === null) target.events.add('kill -9');
    if (run.code === 130) target.events.add('Ctrl-C');
    if (run.hasBegun) this.#other(target).events.add('a sync in the other direction');
    return run;
  }

  async #whileFollowing(run: Run, oracle: Oracle, target: Application): Promise<void> {
    if (!this.#oneIn(4))
      await until(() => run.isFollowing || run.code !== undefined, 'trib to follow', hangMs);
    if (run.isFollowing) target.events.clear();
    for (let left = this.#random.below(4); left > 0 && run.code === undefined; left--) {
      await oracle.look();
      const keys = this.#someKeys();
      const writer = this.#writer();
      if (this.#oneIn(3)) await this.#fault();
      // Until it follows, trib may still take a write for one that its flag covers.
      else if (writer === target && run.isFollowing) {
        await this.#write(target, keys);
        await pause(pick([0, 30, 300], this.#random));
        if (this.#oneIn(2)) await this.#write(this.#other(target), keys);
      } else await this.#write(this.#other(target), keys);
      await pause(this.#random.below(300));
    }
    // trib needs a moment to own up to a race.
    if (await oracle.look()) await until(() => run.code !== undefined, 'trib to end', 5000).catch(() => {});
  }

  async #untilEnd(run: Run): Promise<void> {
    try {
      await until(() => run.code !== undefined, 'trib to end', hangMs);
    } finally {
      run.signal('SIGKILL');
      const end = run.code === null ? 'killed' : `exit ${run.code}`;
      this.#outcome.ends.push(end);
      this.#outcome.log.push(`${run.output.trimEnd()}\n${end}`.trimStart().replace(/^/gm, '  | '));
    }
  }
}
