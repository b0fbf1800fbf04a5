/** A cluster in which every command of trib can give the same keys to the same node, and those commands. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Command } from '../../src/client/command.ts';
import { seededRandom } from '../../src/core/random.ts';
import * as trib from '../../src/index.ts';
import { keySlot } from '../../src/protocol/slots/key-slot.ts';
import {
  type ClusterOptions,
  startCluster,
  startServer,
  type TestCluster,
  type TestNode,
} from '../../src/testing/index.ts';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { isRedis6, on, type TestEngine } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';

export interface Ran {
  readonly events: readonly trib.TribEvent[];
  readonly error: trib.TribError | undefined;
  /** As the command line would exit. */
  readonly code: number;
  /** All messages and hints. */
  readonly text: string;
  readonly account: trib.Account | undefined;
}

export async function runToEnd(
  operation: AsyncIterable<trib.TribEvent>,
  onEvent: (event: trib.TribEvent) => unknown = () => {},
): Promise<Ran> {
  const events: trib.TribEvent[] = [];
  let error: trib.TribError | undefined;
  try {
    for await (const event of operation) {
      events.push(event);
      await onEvent(event);
    }
  } catch (thrown) {
    if (!(thrown instanceof trib.TribError)) throw thrown;
    error = thrown;
  }
  const messages = events.flatMap((event) => {
    if (event.type === 'preflight')
      return event.results
        .filter(({ outcome }) => outcome !== 'passed')
        .map(({ outcome, message }) => `${outcome}: ${message}`);
    return event.type === 'note' ? [event.message] : [];
  });
  return {
    events,
    error,
    code: error?.exitCode ?? (events.some((event) => event.type === 'finished' && event.ok) ? 0 : 1),
    text: [...messages, error?.message, error?.hint].join('\n'),
    account: events.findLast((event) => event.type === 'accounted'),
  };
}

export async function succeed(operation: AsyncIterable<trib.TribEvent>): Promise<Ran> {
  const ran = await runToEnd(operation);
  if (ran.code !== 0) throw new Error(ran.text);
  return ran;
}

export const movingCommands = ['reshard', 'rebalance', 'drain', 'del-node', 'apply', 'topology'] as const;
export type CommandName =
  (typeof movingCommands)[number] | 'fix' | 'import' | 'restore' | 'replace-node' | 'failover';

/** The values of --engine with which a command works on these servers. */
export function waysOf(engine: TestEngine, command: CommandName): trib.MoveOptions['engine'][] {
  const isAtomic = ['bundled', 'valkey-9', 'redis-8.6', 'redis-8.8'].includes(engine);
  return isAtomic && movingCommands.some((name) => name === command) ? ['migrate', 'atomic'] : ['migrate'];
}

/** The source of an import is a bundled node, whose format Redis 6 cannot read. */
export function worksOn(engine: TestEngine, command: CommandName): boolean {
  return command !== 'import' || !isRedis6(engine);
}

export interface SceneOptions {
  readonly engine: TestEngine;
  readonly command: CommandName;
  readonly way?: trib.MoveOptions['engine'];
  readonly hasReplicas?: boolean | undefined;
  readonly keys?: number | undefined;
  readonly valueBytes?: number;
  /** The release that bundled nodes imitate. */
  readonly version?: ClusterOptions['version'];
}

/** The first master keeps only these slots, so that emptying it is quick. */
const keptSlots = [8188, 8189, 8190, 8191];
const tags = new Map<number, string>();

function tagOf(slot: number): string {
  for (let number = 0; !tags.has(slot); number++)
    if (keySlot(String(number)) === slot) tags.set(slot, `{${number}}`);
  return tags.get(slot) as string;
}

/** The second master claims the other slots, which are empty: a reshard would take longer than most tests. */
async function shrinkFirstMaster(cluster: TestCluster): Promise<void> {
  const second = cluster.nodes[1] as TestNode;
  const slots = Array.from({ length: keptSlots[0] ?? 0 }, (_, slot) => slot);
  await second.send([
    ['MULTI'],
    ['CLUSTER', 'BUMPEPOCH'],
    ['CLUSTER', 'DELSLOTS', ...slots],
    ['CLUSTER', 'ADDSLOTS', ...slots],
    ['EXEC'],
  ]);
  const isKnownTo = async (node: TestNode): Promise<boolean> =>
    String(await node.call('CLUSTER', 'NODES')).includes(` 0-${slots.length - 1} `);
  for (const node of cluster.nodes) await until(() => isKnownTo(node), `${node.address} to learn the slots`);
  await cluster.ready();
}

export class Scene {
  readonly cluster: TestCluster;
  /** Has the keys at first. For a restore that is the target, until it is backed up and flushed. */
  readonly source: TestNode;
  readonly target: TestNode;
  readonly data = new Map<string, string>();
  readonly #options: SceneOptions;
  readonly #dir = mkdtempSync(join(tmpdir(), 'trib-test-'));
  readonly #slots: readonly number[];
  #plan: trib.Plan | undefined;

  private constructor(cluster: TestCluster, external: TestNode | undefined, options: SceneOptions) {
    const { command } = options;
    const [first, second] = cluster.nodes as [TestNode, TestNode];
    const successor = command === 'failover' ? cluster.replicasOf(first)[0] : cluster.spares[0];
    this.cluster = cluster;
    this.source = command === 'restore' ? second : (external ?? first);
    this.target = (command === 'failover' || command === 'replace-node' ? successor : second) as TestNode;
    this.#options = options;
    this.#slots = command === 'import' || command === 'restore' ? [0, 1] : keptSlots.slice(0, 2);
  }

  /** `onFinished` registers what ends the scene. */
  static async start(options: SceneOptions, onFinished: (stop: () => Promise<void>) => void): Promise<Scene> {
    const { engine, command, hasReplicas = command === 'failover', keys = 3000, valueBytes = 1000 } = options;
    const release = options.version && { version: options.version };
    // Valkey needs it for a roll-back.
    const hasThirdMaster = engine.startsWith('valkey') && command !== 'replace-node';
    const cluster = await startCluster({
      ...on(engine),
      ...release,
      masters: 2,
      replicas: hasReplicas ? 1 : 0,
      spares: command === 'replace-node' || hasThirdMaster ? 1 : 0,
      config: { appendonly: 'no', 'cluster-node-timeout': '1000' },
    });
    onFinished(() => cluster.stop());
    await shrinkFirstMaster(cluster);
    // No node may be suspected on a busy machine. A new master would have waited this long before it serves.
    for (const node of cluster.nodes) await node.call('CONFIG', 'SET', 'cluster-node-timeout', 20_000);
    const external = command === 'import' ? await startServer(release) : undefined;
    const scene = new Scene(cluster, external, options);
    onFinished(async () => {
      await external?.stop();
      rmSync(scene.#dir, { recursive: true, force: true });
    });
    if (hasThirdMaster) await scene.#addMaster(cluster.spares[0] as TestNode);
    await scene.add(
      Array.from({ length: keys }, (_, index) => [scene.keyOf(index), `${index}`.padEnd(valueBytes, '.')]),
    );
    return scene;
  }

  async #addMaster(node: TestNode): Promise<void> {
    await succeed(
      trib.addNode({
        seeds: this.seeds,
        newNode: { host: node.host, port: node.port },
        request: () => ({ as: 'master', masterId: undefined }),
      }),
    );
  }

  get seeds(): trib.Address[] {
    return this.cluster.addresses;
  }

  get servers(): TestNode[] {
    return [...new Set([...this.cluster.nodes, ...this.cluster.spares, this.source])];
  }

  /** A key that the command gives to the target. */
  keyOf(index: number, name = 'key'): string {
    return `${tagOf(this.#slots[index % this.#slots.length] ?? 0)}${name}${index}`;
  }

  async add(entries: readonly (readonly [string, string])[]): Promise<void> {
    for (const [key, value] of entries) this.data.set(key, value);
    await this.source.send(entries.map(([key, value]): Command => ['SET', key, value]));
  }

  /** Adds a value of 1.5 MB that cannot be compressed. */
  addLargeKey(): Promise<void> {
    const random = seededRandom(1);
    const bytes = Buffer.alloc(1_500_000).map(() => 33 + random.below(90));
    return this.add([[this.keyOf(0, 'large'), bytes.toString()]]);
  }

  /** Makes what the command starts from: a backup, a plan, or open slots. */
  async prepare(): Promise<void> {
    const { command } = this.#options;
    await this.cluster.ready();
    if (command === 'restore') {
      await succeed(trib.backup({ seeds: this.seeds, dir: this.#dir }));
      await this.target.call('FLUSHALL');
    }
    if (command === 'apply') {
      const { events } = await succeed(this.begin({ dryRun: true }, {}, 'reshard'));
      this.#plan = events.find((event) => event.type === 'planned')?.plan;
    }
    if (command === 'fix')
      for (const key of [this.keyOf(0), this.keyOf(1)])
        await this.cluster.openSlot(key, this.target, { moved: [key] });
    await this.cluster.ready();
  }

  begin(
    given: trib.OperationOptions = {},
    moves: Partial<trib.MoveOptions> = {},
    command = this.#options.command,
  ): AsyncGenerator<trib.TribEvent, void> {
    const { source, target } = this;
    const common = { ...given, seeds: this.seeds };
    const options = { ...trib.defaultMoveOptions, engine: this.#options.way ?? 'auto', ...moves };
    switch (command) {
      case 'reshard':
        return trib.reshard({
          ...common,
          request: () => ({ sourceIds: [source.id], targetId: target.id, slots: 3, options }),
        });
      case 'rebalance': {
        const weights = new Map([[source.id, 0]]);
        return trib.rebalance({
          ...common,
          request: () => ({ by: 'slots', weights, thresholdPercent: 0, useEmptyMasters: false, options }),
        });
      }
      case 'drain':
        return trib.drain({ ...common, request: () => ({ nodeId: source.id, options }) });
      case 'del-node':
        return trib.delNode({ ...common, request: () => ({ nodeId: source.id, drain: true, options }) });
      case 'apply':
        return trib.apply({
          ...given,
          plan: trib.parsePlan(trib.serialisePlan({ ...(this.#plan as trib.Plan), options })),
        });
      case 'topology':
        return trib.applyLayout({
          ...given,
          layout: this.#layout(),
          allowFewMasters: true,
          moveOptions: options,
        });
      case 'fix':
        return trib.fix({ ...common, moveOptions: options, includeMoving: true });
      case 'import':
        return trib.importKeys({
          ...common,
          source: { host: source.host, port: source.port },
          moveOptions: options,
        });
      case 'restore':
        return trib.restore({ ...common, dir: this.#dir });
      case 'replace-node':
        return trib.replaceNode({
          ...common,
          oldId: () => source.id,
          newNode: { host: target.host, port: target.port },
        });
      case 'failover':
        return trib.failover({ ...common, request: () => ({ replicaId: target.id, way: 'manual' }) });
    }
  }

  #layout(): trib.Layout {
    const nodes = this.cluster.nodes.map(
      (node): trib.LayoutNode => ({
        address: { host: node.host, port: node.port },
        role: node === this.target ? 'master' : 'replica',
        zone: undefined,
        replicaOf: undefined,
        weight: 1,
      }),
    );
    return { masters: undefined, replicas: undefined, nodes };
  }

  /** Keys that a client does not find with their value: in the cluster, or else on the source of an import. */
  async lostKeys(): Promise<string[]> {
    const first = this.cluster.nodes.slice(0, 2).findLast(({ isRunning }) => isRunning) as TestNode;
    const keys = [...this.data.keys()];
    const found = await read(first.port, keys);
    const kept = this.#options.command === 'import' ? await read(this.source.port, keys) : undefined;
    return keys.filter((key) => (found.get(key) ?? kept?.get(key)) !== this.data.get(key));
  }

  /** Role, slots, open slots and number of keys of each master. */
  async state(): Promise<string> {
    const states = [...this.cluster.nodes.slice(0, 2), this.target].map(async (node) => {
      const own = /.*myself.*/.exec(String(await node.call('CLUSTER', 'NODES')))?.[0].split(' ') ?? [];
      return `${own[2]} ${own.slice(8)} ${await node.call('DBSIZE')}`;
    });
    return (await Promise.all(states)).join('\n');
  }
}

/** Follows MOVED and ASK. Keys that do not exist are left out. */
export async function read(
  port: number,
  keys: readonly string[],
  isAsking = false,
  hops = 4,
): Promise<Map<string, string>> {
  using connection = await RawConnection.open(port);
  const all = await connection.pipeline(
    keys.flatMap((key) => [...(isAsking ? [['ASKING']] : []), ['GET', key]]),
  );
  const values = new Map<string, string>();
  const redirected = new Map<string, string[]>();
  for (const [index, key] of keys.entries()) {
    const reply = all[isAsking ? 2 * index + 1 : index];
    if (Buffer.isBuffer(reply)) values.set(key, reply.toString());
    else if (reply instanceof Error) {
      if (hops === 0 || !/^(?:MOVED|ASK) /.test(reply.message)) throw reply;
      if (!redirected.has(reply.message)) redirected.set(reply.message, []);
      redirected.get(reply.message)?.push(key);
    }
  }
  for (const [text, others] of redirected)
    for (const [key, value] of await read(
      Number(text.split(':').at(-1)),
      others,
      text.startsWith('ASK'),
      hops - 1,
    ))
      values.set(key, value);
  return values;
}

export async function infoOf(node: TestNode, field: string): Promise<number> {
  return Number(new RegExp(`^${field}:(\\d+)`, 'm').exec(String(await node.call('INFO')))?.[1]);
}

/** Sets maxmemory to what the node uses now plus `roomBytes`. */
export async function limit(node: TestNode, roomBytes: number, policy: string): Promise<void> {
  await node.call('CONFIG', 'SET', 'maxmemory-policy', policy);
  await node.call('CONFIG', 'SET', 'maxmemory', Math.round((await infoOf(node, 'used_memory')) + roomBytes));
}
