/** A cluster with keys, and the faults that the search for outages combines. */
import { execFileSync } from 'node:child_process';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Random } from '../../src/core/random.ts';
import { keySlot } from '../../src/protocol/slots/key-slot.ts';
import { startCluster, type TestCluster, type TestNode } from '../../src/testing/index.ts';

export const injectedError = 'ERR injected failure';

/** A server that is loading answers clients after each kilobyte. */
const serverConfig = {
  'repl-diskless-sync-delay': '0',
  rdbcompression: 'no',
};

/** Directives for a slow DEBUG RELOAD, which Redis 6 does not have. */
function reloadConfig(program: string): Record<string, string> {
  return execFileSync(program, ['--version']).includes('v=6.')
    ? {}
    : { 'enable-debug-command': 'yes', 'loading-process-events-interval-bytes': '1024' };
}

export class Scene {
  readonly cluster: TestCluster;
  readonly log: string[] = [];
  /** In this process, on a manual clock. */
  readonly isSimulated: boolean;
  /** What a killed node has when the operator tries to start it. */
  readonly fates = new Map<TestNode, 'data' | 'no data' | 'no host'>();
  /** The keys that a killed node had. */
  readonly files = new Map<TestNode, readonly string[]>();
  /** Keys written during a partition. No node can tell that a master had them when it failed. */
  readonly writtenApart = new Set<string>();
  isPartitioned = false;
  readonly loading = new Set<TestNode>();
  /** Fails during the first repair. */
  failingCommand: string | undefined;
  hasMovedKeys = false;
  readonly #random: Random;
  #writes = 0;

  private constructor(cluster: TestCluster, random: Random, isSimulated: boolean) {
    this.cluster = cluster;
    this.#random = random;
    this.isSimulated = isSimulated;
  }

  /** `program`: a real server; undefined for bundled nodes. */
  static async start(random: Random, program: string | undefined): Promise<Scene> {
    const replicas = [0, 1, 1, 1, 2][random.below(5)] ?? 1;
    // Newer versions ban a forgotten node everywhere for 60 s, which is costly to simulate.
    const version = random.below(5) > 0 && ({ version: 'redis-7.0' } as const);
    // With 0, the cluster elects a replica of any age by itself.
    const config = { 'cluster-replica-validity-factor': random.below(4) === 0 ? '0' : '10' };
    const cluster = await startCluster(
      program === undefined
        ? { replicas, clock: 'manual', config, ...version }
        : { replicas, engine: program, config: { ...config, ...serverConfig, ...reloadConfig(program) } },
    );
    return new Scene(cluster, random, program === undefined);
  }

  get running(): TestNode[] {
    return this.cluster.nodes.filter(({ isRunning }) => isRunning);
  }

  pick<T>(items: readonly T[]): T {
    const item = items[this.#random.below(items.length)];
    if (item === undefined) throw new Error('nothing to pick');
    return item;
  }

  pass(ms: number): Promise<void> {
    return this.isSimulated ? this.cluster.advance(ms) : sleep(ms);
  }

  /** Offers new keys to every master that claims their slots, as the clients on each side of a partition do. */
  async write(): Promise<void> {
    const keys = Array.from({ length: 24 }, (_, tag) => `{${tag}}${this.#writes}`);
    this.#writes++;
    if (this.isPartitioned) for (const key of keys) this.writtenApart.add(key);
    const masters = this.cluster.masters.filter((node) => !this.loading.has(node));
    const writes = masters.flatMap((node) =>
      claimedBy(node, keys).map((key) => node.call('SET', key, valueFor(key))),
    );
    await Promise.allSettled(writes);
    await this.pass(100);
  }

  /** Those in its files for a node that is down. Nothing for a server that is loading. */
  async keysOn(node: TestNode): Promise<string[]> {
    if (!node.isRunning) return this.fates.get(node) === 'data' ? [...(this.files.get(node) ?? [])] : [];
    return (await node.call('KEYS', '*').catch(() => [])) as string[];
  }

  async isServed(key: string): Promise<boolean> {
    const replies = await Promise.all(
      this.cluster.masters.map((node) => node.call('GET', key).catch(() => null)),
    );
    return replies.includes(valueFor(key));
  }

  async finishLoading(): Promise<void> {
    for (const node of this.loading) {
      if (this.isSimulated) node.heal();
      else if (node.isRunning) await node.call('CONFIG', 'SET', 'key-load-delay', 0);
    }
    this.loading.clear();
  }

  /** Causes one fault. If the cluster is in no state for it, causes another. */
  async strike(): Promise<void> {
    const choices = Object.entries({ ...faults, ...(this.isSimulated && simulatedFaults) });
    for (;;) {
      const [name, fault] = this.pick(choices);
      const node = this.pick(
        this.pick([true, false]) && this.cluster.masters.length > 0 ? this.cluster.masters : this.running,
      );
      const title = `${name}: ${node.role} ${node.address}`;
      const detail = await fault(this, node).catch(() => undefined);
      if (detail === undefined) continue;
      this.log.push(`${title} ${detail}`);
      return;
    }
  }
}

function valueFor(key: string): string {
  return key.padEnd(1100, '.');
}

function claimedBy({ slots }: TestNode, keys: readonly string[]): string[] {
  return keys.filter((key) => slots.some(({ first, last }) => first <= keySlot(key) && keySlot(key) <= last));
}

/** Returns details for the log, or undefined if it does not apply. */
type Fault = (scene: Scene, node: TestNode) => Promise<string | undefined>;

async function kill(scene: Scene, nodes: readonly TestNode[]): Promise<string | undefined> {
  const victims = [...new Set(nodes)];
  if (victims.length >= scene.running.length) return undefined;
  for (const node of victims) {
    scene.fates.set(node, scene.pick(['data', 'no data', 'no host'] as const));
    scene.files.set(
      node,
      (await scene.keysOn(node)).filter((key) => !scene.writtenApart.has(key)),
    );
    await node.kill();
  }
  return victims.map((node) => `(${node.port}: ${scene.fates.get(node)})`).join(' ');
}

const faults: Record<string, Fault> = {
  kill: (scene, node) => kill(scene, [node]),
  'lose a zone': (scene) => kill(scene, scene.cluster.masters.slice(scene.pick([0, 1]))),
  async 'return with an old file'(scene, master) {
    const replica = scene.pick(scene.cluster.replicasOf(master).filter(({ isRunning }) => isRunning));
    if (scene.running.length < 3) return undefined;
    await replica.kill();
    await scene.write();
    const fate = await kill(scene, [master]);
    await replica.restart();
    return `${fate}, replica ${replica.port}`;
  },
  async restart(scene, node) {
    const data = scene.pick([true, false]);
    await node.restart({ data });
    return data ? 'with data' : 'without data';
  },
  async 'lose nodes.conf'(scene, node) {
    const data = scene.pick([true, true, false]);
    await node.restart({ data, nodesConf: false });
    return data ? 'with data' : 'without data';
  },
  async load(scene, node) {
    if (scene.isSimulated) {
      node.refuse('loading');
      // As Redis 7.0 does.
      node.failNext(
        'CLUSTER NODES',
        'LOADING Redis is loading the dataset in memory',
        Number.POSITIVE_INFINITY,
      );
    } else {
      await node.call('CONFIG', 'SET', 'key-load-delay', 700_000);
      connect(node.port, node.host)
        .on('error', () => {})
        .resume()
        .unref()
        .write('DEBUG RELOAD\r\n');
    }
    scene.loading.add(node);
    return '';
  },
  async forget(scene, node) {
    const others = scene.running.filter((other) => other !== node);
    const forgetters = scene.pick([others, [scene.pick(others)]]);
    await Promise.allSettled(forgetters.map((other) => other.call('CLUSTER', 'FORGET', node.id)));
    return `on ${forgetters.map(({ port }) => port).join()}`;
  },
  async reset(scene, node) {
    const way = scene.pick(['SOFT', 'HARD']);
    await node.call('CLUSTER', 'RESET', way);
    return way;
  },
  async 'half-move a slot'(scene, node) {
    const key = scene.pick(claimedBy(node, await scene.keysOn(node)).sort());
    const target = scene.pick(scene.cluster.masters.filter((other) => other !== node));
    await scene.cluster.openSlot(key, target, { moved: [key] });
    scene.hasMovedKeys = true;
    return `${keySlot(key)} to ${target.port}`;
  },
};

/** Faults that trib/testing can cause only in this process. */
const simulatedFaults: Record<string, Fault> = {
  async partition(scene, node) {
    const side = [node, ...scene.pick([[], [scene.pick(scene.running)]])];
    scene.cluster.partition(...side);
    scene.isPartitioned = true;
    await scene.write();
    // No node can tell a partition before its node timeout.
    await scene.pass(2000);
    return side.map(({ port }) => port).join();
  },
  async 'fail a step'(scene) {
    const command = scene.pick([
      'CLUSTER FAILOVER',
      'CLUSTER FAILOVER',
      'CLUSTER ADDSLOTS',
      'CLUSTER MEET',
      'MIGRATE',
    ]);
    scene.failingCommand = command;
    return command;
  },
};
