/**
 * A simulated machine. Code that runs in it, with the nodes of trib/testing and the trib commands that it starts, has
 * virtual time and a network in memory. The seed decides all that would otherwise be chance, so a run can be repeated.
 */

import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import type { DataState } from '../../../src/core/data-state.ts';
import { type Random, seededRandom } from '../../../src/core/random.ts';
import type { TribEvent } from '../../../src/events/events.ts';
import { InProcessNode } from '../../../src/testing/in-process/node.ts';
import { SimNetwork } from './network.ts';
import { SimProcess } from './process.ts';
import { type Owner, Scheduler } from './scheduler.ts';
import { replaceSystem } from './system.ts';

export interface Exit {
  /** Null if the process was killed by a signal. */
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
  /** Of trib: its accounts, notes and last event, as data. */
  readonly events?: readonly TribEvent[];
  /** Of trib: what its ending says of the data, also if only a terminal or a document would show it. */
  readonly data?: DataState | undefined;
}

export interface Child {
  readonly owner: SimProcess;
  readonly exited: Promise<Exit>;
  kill(signal?: NodeJS.Signals): void;
}

export interface SpawnOptions {
  readonly input?: string | undefined;
  /** Makes its output a terminal of this width. */
  readonly columns?: number | undefined;
  readonly env?: Readonly<Record<string, string>> | undefined;
}

export interface WorldOptions {
  /** Gets the lines of `log` and what trib prints, with their times. */
  readonly trace?: ((line: string) => void) | undefined;
  /** "logs": the trace also has the logs of the nodes. "packets": these, and every packet. */
  readonly detail?: string | undefined;
  /** The folder of a world that has ended, to use the same name. */
  readonly dir?: string | undefined;
}

/** Above those of any system, so that no real process has them. */
const firstPid = 5_000_000;
/** Ends a run that waits for something that never happens. */
const longestRunMs = 30 * 60_000;
const realProcess = process;

let current: World | undefined;

/** Undefined for code that is not simulated. */
export function currentWorld(): World | undefined {
  return current?.scheduler.owner === undefined ? undefined : current;
}

/** Runs `work` in a new world. */
export async function simulate<Result>(
  seed: number,
  work: (world: World) => Promise<Result>,
  options?: WorldOptions,
): Promise<Result> {
  const world = new World(seed, options);
  try {
    return await world.run(() => work(world));
  } finally {
    world.end();
  }
}

export class World {
  readonly scheduler = new Scheduler();
  readonly network: SimNetwork;
  /** For the choices of a scenario. Nodes, trib and the network have generators of their own. */
  readonly random: Random;
  /** The temporary folder and the home of its processes. */
  readonly dir: string;
  /** A call to the disk takes up to this time. */
  diskMs = 0.2;
  /** The size of each file at its last fsync, by inode. */
  readonly syncedBytes = new Map<number, number>();
  readonly #trace: WorldOptions['trace'];
  readonly #main: SimProcess;
  readonly #restore: (() => void)[] = [];
  /** Fails each run that is under way. */
  readonly #failures = new Set<(error: unknown) => void>();
  readonly #processes: SimProcess[] = [];

  constructor(seed: number, { trace, detail, dir }: WorldOptions = {}) {
    if (current !== undefined) throw new Error('One world exists at a time.');
    current = this;
    this.dir = dir ?? mkdtempSync(join(tmpdir(), 'trib-sim-'));
    mkdirSync(this.dir, { recursive: true, mode: 0o700 });
    const { scheduler } = this;
    const seeds = seededRandom(seed);
    const nextRandom = (): Random => seededRandom(seeds.below(2 ** 32));
    this.random = nextRandom();
    this.network = new SimNetwork(scheduler, nextRandom());
    this.#trace = trace;
    const random = nextRandom();
    // Libraries read their own files only at their first use in a process, so these must cost nothing.
    const diskMs = (path?: unknown): number =>
      typeof path === 'string' && !path.startsWith(this.dir)
        ? 0
        : (this.diskMs * (1 + random.below(100))) / 100;
    const isRunning = (pid: number): boolean => this.#processes[pid - firstPid]?.isDead === false;
    const { network, syncedBytes } = this;
    this.#restore.push(replaceSystem({ scheduler, network, random, diskMs, syncedBytes, isRunning }));
    this.#useOwnFolder();
    const home = { XDG_STATE_HOME: join(this.dir, 'state'), XDG_CONFIG_HOME: join(this.dir, 'config') };
    this.#main = this.#newProcess([], { ...realProcess.env, ...home }, '', () => {});
    if (detail === 'logs' || detail === 'packets') this.#traceLogs();
    if (detail === 'packets')
      this.network.onPacket = ({ remotePort, localPort }, packet) =>
        this.log(`${remotePort} > ${localPort} ${describePacket(packet)}`);
  }

  /** Time passes only while a run is under way. */
  run<Result>(work: () => Result | Promise<Result>): Promise<Result> {
    const { scheduler } = this;
    return new Promise((resolve, reject) => {
      const stop = scheduler.start();
      // In a task of its own, so that the promises of the last one are still handled inside the simulation.
      const end = (settle: () => void): void => {
        if (!this.#failures.delete(fail)) return;
        limit.cancel();
        scheduler.after(0, () => [stop(), settle()], this.#main);
      };
      const fail = (error: unknown): void => end(() => reject(error));
      this.#failures.add(fail);
      const giveUp = () => fail(new Error(`Still running after ${longestRunMs / 60_000} simulated minutes.`));
      const limit = scheduler.after(longestRunMs, giveUp, this.#main);
      const begin = async () => work();
      scheduler.after(0, () => begin().then((result) => end(() => resolve(result)), fail), this.#main);
    });
  }

  /** Starts a process, whose `main` finds its arguments and streams in `process`. */
  spawn(
    main: () => Promise<void>,
    args: readonly string[],
    { input = '', env, columns }: SpawnOptions = {},
  ): Child {
    const { scheduler, network } = this;
    const parent = scheduler.owner as Owner;
    let resolve: (exit: Exit) => void;
    const exited = new Promise<Exit>((given) => (resolve = given));
    const owner = this.#newProcess(args, { ...parent.process.env, ...env }, input, (code) => {
      network.release(owner);
      scheduler.after(0, () => resolve({ code, stdout: owner.stdout, stderr: owner.stderr }), parent);
    });
    if (columns !== undefined) owner.useTerminal(columns);
    scheduler.after(1, () => main().catch((error) => owner.crash(error)), owner);
    const kill = (signal: NodeJS.Signals = 'SIGKILL'): void =>
      void scheduler.at(Number.NEGATIVE_INFINITY, () => owner.signal(signal), owner);
    return { owner, exited, kill };
  }

  sleep(durationMs: number): Promise<void> {
    return new Promise((resolve) => this.scheduler.after(durationMs, resolve));
  }

  pick<Item>(items: readonly Item[]): Item {
    if (items.length === 0) throw new Error('There is nothing to pick.');
    return items[this.random.below(items.length)] as Item;
  }

  log(text: string): void {
    const time = (this.scheduler.timeMs / 1000).toFixed(4).padStart(9);
    for (const line of text.trimEnd().split('\n'))
      this.#trace?.(`${time} ${line.replaceAll(this.dir, '$TMPDIR')}`);
  }

  /** Whatever still runs in it stops for good. */
  end(): void {
    for (const restore of this.#restore) restore();
    current = undefined;
    try {
      rmSync(this.dir, { recursive: true, force: true });
    } catch (error) {
      // The files of killed processes stay open, and Windows keeps those.
      if (realProcess.platform !== 'win32') throw error;
    }
  }

  #newProcess(
    args: readonly string[],
    env: NodeJS.ProcessEnv,
    input: string,
    onExit: (code: number | null) => void,
  ): SimProcess {
    const started = new SimProcess({
      ...{ pid: firstPid + this.#processes.length, args, env, input, onExit },
      onCrash: (error) => {
        for (const fail of this.#failures) fail(error);
      },
      onOutput: (text) => this.#trace && this.log(text.trimEnd().replace(/^/gm, '    ')),
    });
    this.#processes.push(started);
    return started;
  }

  #traceLogs(): void {
    const { prototype } = InProcessNode;
    const { startOptions } = prototype;
    const logOf = (port: number) => (line: string) =>
      this.log(`${port} ${line.replace(/^.*?\d\.\d{3} /, '')}`);
    prototype.startOptions = function (data) {
      return { ...startOptions.call(this, data), log: logOf(this.port) };
    };
    this.#restore.push(() => Object.assign(prototype, { startOptions }));
  }

  /** Nodes name their files by process ID and port, which are the same in other worlds. */
  #useOwnFolder(): void {
    const { env } = realProcess;
    const former = env['TMPDIR'];
    env['TMPDIR'] = this.dir;
    this.#restore.push(() => {
      if (former === undefined) delete env['TMPDIR'];
      else env['TMPDIR'] = former;
    });
  }
}

/** The words of RESP without their lengths; the type and the size of a packet of the cluster bus. */
function describePacket(packet: Buffer): string {
  const text = packet.latin1Slice();
  if (text.startsWith('RCmb') && packet.length > 14)
    return `bus packet of type ${packet.readUInt16BE(12)}, ${packet.length} bytes, CRC ${crc32(packet)}`;
  const words = text.replace(/\*\d+\r\n/g, '| ').replace(/\$\d+\r\n/g, '');
  return JSON.stringify(words.replaceAll('\r\n', ' ')).slice(1, -1);
}
