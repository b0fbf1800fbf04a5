/**
 * Starts clusters of bundled nodes and redis-server processes for tests of the bus. Bundled nodes run in this
 * process, or in their own process (the built trib-node) if a test kills them. Each node has its own folder and free
 * port.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { freePorts } from '../../../src/core/ports.ts';
import { systemRandom } from '../../../src/core/random.ts';
import { NodeStartError, type RunningNode, startNode } from '../../../src/node/node.ts';
import { SLOT_COUNT } from '../../../src/protocol/slots/key-slot.ts';
import { RawConnection, type RawReply } from '../clients/raw-connection.ts';
import { plainOf } from '../data/readable-data.ts';
import { allowDebug, programOf, type TestEngine } from './engines.ts';
import { killChild, runNode } from './node-process.ts';
import { until } from './servers.ts';
import { fieldOf } from './standalone.ts';

export type ClusterEngine = 'bundled-process' | TestEngine;

/** A node of any engine. It can be stopped and restarted in its folder, also with another engine. */
export class ClusterMember {
  engine: ClusterEngine;
  /** For the next start. */
  configFile: string | undefined;
  readonly port: number;
  /** A second free port, for tests that need one. */
  readonly sparePort: number;
  readonly dir: string;
  /** Log lines of a bundled node in this process. */
  readonly log: string[] = [];
  readonly #directives: readonly string[];
  #node: RunningNode | undefined;
  #process: ChildProcess | undefined;
  #client: RawConnection | undefined;

  constructor(
    engine: ClusterEngine,
    port: number,
    sparePort: number,
    dir: string,
    directives: readonly string[],
  ) {
    this.engine = engine;
    this.port = port;
    this.sparePort = sparePort;
    this.dir = dir;
    this.#directives = directives;
  }

  get busPort(): number {
    return this.port + 10_000;
  }

  get client(): RawConnection {
    if (this.#client === undefined) throw new Error(`node ${this.port} is not running`);
    return this.#client;
  }

  /** The bundled node in this process, for access to its internals. */
  get node(): RunningNode {
    if (this.#node === undefined) throw new Error(`node ${this.port} is not of this process`);
    return this.#node;
  }

  async start(): Promise<void> {
    const argv = ['--port', String(this.port), '--bind', '127.0.0.1', '--dir', this.dir, '--save', ''];
    argv.push('--cluster-enabled', 'yes', '--repl-diskless-sync-delay', '0', ...allowDebug(this.engine));
    if (this.configFile !== undefined) argv.unshift(this.configFile);
    argv.push(...this.#directives);
    if (this.engine === 'bundled') {
      this.#node = await startNode({ argv, log: (line) => this.log.push(line.trimEnd()) });
    } else if (this.engine === 'bundled-process') {
      this.#process = runNode(argv).child;
    } else {
      this.#process = spawn(programOf(this.engine), argv, { stdio: 'ignore' });
    }
    await until(async () => {
      this.#client ??= await RawConnection.open(this.port).catch(() => undefined);
      return String(await this.#client?.call('PING').catch(() => undefined)) === 'PONG';
    }, `node ${this.port} to reply`);
  }

  /** Processes are killed with SIGKILL. */
  async stop(): Promise<void> {
    this.#client?.close();
    this.#client = undefined;
    await this.#node?.close();
    this.#node = undefined;
    const child = this.#process;
    this.#process = undefined;
    await killChild(child);
  }

  call(...args: (string | number)[]): Promise<RawReply> {
    return this.client.call(...args);
  }
  text(...args: (string | number)[]): Promise<string> {
    return this.client.text(...args);
  }
  id(): Promise<string> {
    return this.text('CLUSTER', 'MYID');
  }
  /** Returns a field of CLUSTER INFO. */
  async info(name: string): Promise<string> {
    return fieldOf(await this.text('CLUSTER', 'INFO'), name);
  }
  /** Returns a field of INFO. */
  async infoLine(name: string): Promise<string> {
    return fieldOf(await this.text('INFO', 'everything'), name);
  }
  untilInfo(name: string, value: string): Promise<void> {
    return until(async () => (await this.infoLine(name)) === value, `${name}:${value} on ${this.port}`);
  }
  /** Waits until CLUSTER NODES contains `line`. */
  untilLists(line: string | RegExp): Promise<void> {
    const isIn = (text: string) => (typeof line === 'string' ? text.includes(line) : line.test(text));
    return until(async () => isIn(await this.text('CLUSTER', 'NODES')), `${line} on ${this.port}`);
  }
  /** Becomes a replica, and waits until its link is up. */
  async replicate(master: ClusterMember): Promise<void> {
    await this.text('CLUSTER', 'REPLICATE', await master.id());
    await this.untilInfo('master_link_status', 'up');
  }
  meet(other: ClusterMember): Promise<string> {
    return this.text('CLUSTER', 'MEET', '127.0.0.1', other.port);
  }
}

type Directives = readonly string[] | ((index: number, sparePort: number) => readonly string[]);

const mostAttempts = 3;

export class MixedCluster {
  readonly members: readonly ClusterMember[];
  readonly #dir: string;

  private constructor(dir: string, members: readonly ClusterMember[]) {
    this.#dir = dir;
    this.members = members;
  }

  /** Starts separate nodes. `directives` are command-line arguments, for all nodes or by index. */
  static async start(engines: readonly ClusterEngine[], directives: Directives = []): Promise<MixedCluster> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await MixedCluster.#startOnce(engines, directives);
      } catch (error) {
        // Another test may take a port after it was found free.
        if (!(error instanceof NodeStartError) || attempt === mostAttempts) throw error;
      }
    }
  }

  static async #startOnce(engines: readonly ClusterEngine[], directives: Directives): Promise<MixedCluster> {
    const dir = mkdtempSync(join(tmpdir(), 'trib-mixed-'));
    const ports = await freePorts(engines.length * 2, systemRandom);
    const members = engines.map((engine, index) => {
      const port = ports[index] as number;
      const sparePort = ports[engines.length + index] as number;
      const own = join(dir, String(port));
      mkdirSync(own);
      const given = typeof directives === 'function' ? directives(index, sparePort) : directives;
      return new ClusterMember(engine, port, sparePort, own, given);
    });
    const cluster = new MixedCluster(dir, members);
    try {
      await Promise.all(members.map((member) => member.start()));
    } catch (error) {
      await cluster.stop();
      throw error;
    }
    return cluster;
  }

  member(index: number): ClusterMember {
    const member = this.members[index];
    if (member === undefined) throw new RangeError(`no member ${index}`);
    return member;
  }

  /** The members with these indexes, as a tuple. */
  pick<Indexes extends number[]>(...indexes: Indexes): { [At in keyof Indexes]: ClusterMember } {
    return indexes.map((index) => this.member(index)) as { [At in keyof Indexes]: ClusterMember };
  }

  /** Assigns all slots in equal ranges to the members with these indexes. */
  async shareSlots(...masters: number[]): Promise<void> {
    for (const [place, index] of masters.entries()) {
      const first = Math.ceil((place * SLOT_COUNT) / masters.length);
      const last = Math.ceil(((place + 1) * SLOT_COUNT) / masters.length) - 1;
      // Redis 6.0 has no ADDSLOTSRANGE.
      const slots = Array.from({ length: last - first + 1 }, (_, at) => first + at);
      await this.member(index).text('CLUSTER', 'ADDSLOTS', ...slots);
    }
  }

  /** Assigns all slots to the members with these indexes, joins all members and waits until they agree. */
  async join(...masters: number[]): Promise<void> {
    await this.shareSlots(...masters);
    for (const other of this.members.slice(1)) await this.member(0).meet(other);
    await this.untilJoined();
    await this.untilAgreed();
  }

  /** Waits until every member reports cluster_state:ok and the same CLUSTER SLOTS, which it returns. */
  async untilAgreed(members: readonly ClusterMember[] = this.members): Promise<string> {
    let agreed = '';
    await until(async () => {
      const states = await Promise.all(members.map((member) => member.info('cluster_state')));
      const views = await Promise.all(members.map(slotsText));
      agreed = views[0] ?? '';
      return states.every((state) => state === 'ok') && views.every((view) => view === agreed);
    }, 'all nodes to agree about the slots');
    return agreed;
  }

  /** Waits until every member is connected to `count` nodes, none of them in handshake. */
  async untilJoined(count = this.members.length): Promise<void> {
    await until(async () => {
      const views = await Promise.all(this.members.map((member) => member.text('CLUSTER', 'NODES')));
      return views.every((view) => {
        const lines = view.trim().split('\n');
        return (
          lines.length === count && lines.every((line) => / connected/.test(line) && !/handshake/.test(line))
        );
      });
    }, 'all nodes to know each other');
  }

  async stop(): Promise<void> {
    await Promise.all(this.members.map((member) => member.stop()));
    rmSync(this.#dir, { recursive: true, force: true });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}

/** Starts a cluster whose first three members share the slots. It stops after the test. */
export async function startJoined(
  engines: readonly ClusterEngine[],
  ...directives: string[]
): Promise<MixedCluster> {
  const mixed = await MixedCluster.start(engines, directives);
  onTestFinished(() => mixed.stop());
  await mixed.join(0, 1, 2);
  return mixed;
}

/**
 * Returns CLUSTER SLOTS as text. Sorts the slots, which are unordered before 7.0, and the replicas, whose order
 * differs between nodes.
 */
export async function slotsText(member: ClusterMember): Promise<string> {
  const reply = await member.call('CLUSTER', 'SLOTS');
  if (!Array.isArray(reply)) throw new Error(String(reply));
  const ranges = reply.map((range) => {
    const [first, last, master, ...replicas] = (range as RawReply[]).map(plainOf);
    return [first, last, master, replicas.map((replica) => JSON.stringify(replica)).sort()];
  });
  ranges.sort((one, other) => Number(one[0]) - Number(other[0]));
  return ranges.map((range) => JSON.stringify(range)).join('\n');
}
