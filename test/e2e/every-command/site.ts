/** The servers of one release: a cluster with data and applications, empty nodes, and a server outside any cluster. */
import { join } from 'node:path';
import type { TestContext } from 'vitest';
import { LOG_FILE } from '../../../src/local/node-log.ts';
import { type Copy, copiesOn } from '../../helpers/data/copies.ts';
import { type DatasetKey, loadDataset, makeDataset, ownerPorts } from '../../helpers/data/dataset.ts';
import { slotTags } from '../../helpers/data/slot-tags.ts';
import { WorkloadClient, workloadsOn } from '../../helpers/data/workload-client.ts';
import { sessions } from '../../helpers/data/workloads.ts';
import { NewerServer } from '../../helpers/fakes/newer-server.ts';
import { Network } from '../../helpers/faults/network.ts';
import { type LiveCluster, startCluster } from '../../helpers/servers/clusters.ts';
import { isRedis6, type RealServer } from '../../helpers/servers/engines.ts';
import { type Standalone, startStandalone } from '../../helpers/servers/standalone.ts';
import { Application } from './applications.ts';
import { members, type Scene } from './commands.ts';
import { loadEveryType, loadLibrary } from './data.ts';

const seed = 20_261_227;

/** The first of the three empty nodes that `create` joins, and two nodes that are added to the first cluster. */
export const [second, added, replacement] = [members, members + 3, members + 4];

/** The first slot of each master has keys of all types. The next one has the keys of an application. */
export const fullSlots = [0, 5461, 10_923] as const;
/**
 * The keys of the workloads are in the slot after those two, and in slots that `reshard` and `rebalance`
 * move.
 */
const workloadSlots = [...fullSlots.map((slot) => slot + 2), 100];
const tags = slotTags();
export const tagOf = (slot: number): string => tags[slot] ?? '';

/** The keys of the cluster, of the second cluster, and of the server outside. */
export type Keys = Readonly<Record<'cluster' | 'second' | 'outside', ReadonlyMap<string, Copy>>>;

/** That of the test's context: the global one cannot tell concurrent tests apart. */
type OnTestFinished = TestContext['onTestFinished'];

export class Site implements Scene {
  readonly engine: RealServer;
  readonly live: LiveCluster;
  readonly source: Standalone;
  readonly onTestFinished: OnTestFinished;
  readonly dataset: readonly DatasetKey[] = makeDataset(300, seed, Date.now());
  readonly seeds: string;
  readonly from: readonly string[];
  readonly ports: readonly number[];
  readonly logs: string[] = [];
  /** Set if trib reaches the servers through proxies. */
  network: Network | undefined;
  /** By the slot of their keys. */
  readonly applications = new Map<number, Application>();
  /** True while the cluster refuses writes. */
  isLocked = false;
  /** True if the rows log in as the documented administrator. */
  hasAdministrator = false;
  /** True after `lookNewer`. */
  looksNewer = false;

  private constructor(
    engine: RealServer,
    live: LiveCluster,
    source: Standalone,
    onTestFinished: OnTestFinished,
  ) {
    this.engine = engine;
    this.live = live;
    this.source = source;
    this.onTestFinished = onTestFinished;
    this.seeds = this.addressOf(0);
    this.from = ['--from', `127.0.0.1:${source.port}`];
    this.ports = [...live.ports, source.port];
  }

  /** Everything ends with the running test. */
  static async start(engine: RealServer, onTestFinished: OnTestFinished): Promise<Site> {
    const common = [
      ['repl-diskless-sync-delay', '0'],
      ['notify-keyspace-events', 'KEA'],
    ] as const;
    const live = await startCluster(members, {
      ...{ engine, replicas: 1, spares: 5, nodeTimeoutMs: 3000 },
      directives: [...common, ...(isRedis6(engine) ? [] : [['enable-debug-command', 'yes'] as const])],
    });
    onTestFinished(live.stop);
    const log = join(live.dir, 'outside.log');
    const source = await startStandalone(engine, [
      ...common.flatMap(([name, value]) => [`--${name}`, value]),
      ...['--logfile', log],
    ]);
    onTestFinished(source.stop);

    const site = new Site(engine, live, source, onTestFinished);
    onTestFinished(() => site.disconnect(() => true));
    site.logs.push(log);
    for (const index of live.ports.keys()) {
      const [, dir] = (await live.call(index, 'CONFIG', 'GET', 'dir')) as Buffer[];
      site.logs.push(join(String(dir), LOG_FILE));
    }
    await site.#fill();
    return site;
  }

  async #fill(): Promise<void> {
    await loadDataset(this.portOf(0), this.dataset);
    for (const [index, slot] of fullSlots.entries()) {
      await loadEveryType(this.portOf(index), `{${tagOf(slot)}}`);
      await loadLibrary(this.portOf(index));
    }
    await loadEveryType(this.source.port, 'outside:');
    for (const workload of await workloadsOn((...words) => this.live.call(0, ...words))) {
      await using client = new WorkloadClient(
        workload,
        { ports: [this.portOf(0)], slots: workloadSlots },
        seed,
      );
      // Rows compare all keys, so the application takes no steps.
      await client.loadLasting({ withFragile: false });
    }
  }

  /**
   * Leaves sessions that have expired and are not deleted, in the cluster and on the server outside. `keys`
   * deletes them.
   */
  async leaveExpiredKeys(): Promise<void> {
    const slots = [...fullSlots, ...workloadSlots];
    for (const port of [this.source.port, ...(this.isLocked ? [] : [this.portOf(0)])]) {
      await using client = new WorkloadClient(sessions, { ports: [port], slots }, seed);
      await client.leaveExpiredKeys();
    }
  }

  /** Lets the command of each row see servers that are newer than trib, with an unknown encoding and an unknown type. */
  async lookNewer(): Promise<void> {
    this.looksNewer = true;
    this.network = new Network();
    for (const port of this.ports) {
      const proxy = await NewerServer.inFrontOf({ port });
      this.onTestFinished(() => proxy[Symbol.dispose]());
      // Later rows restore the backups. restore-newer.servers.test.ts has the files that trib cannot read.
      proxy.header = '$&';
      this.network.route(port, proxy.port);
    }
    for (const [index, slot] of fullSlots.entries())
      for (const name of ['hash', 'type'])
        await this.live.call(index, 'HSET', `new:${name}{${tagOf(slot)}}`, 'a', 1);
  }

  readonly addressOf = (index: number): string => this.live.addresses[index] ?? '';
  readonly portOf = (index: number): number => this.live.ports[index] ?? 0;

  /** Returns the index of the master that has the slot. */
  async ownerOf(slot: number): Promise<number> {
    return this.live.ports.indexOf((await ownerPorts(this.portOf(0)))[slot] ?? 0);
  }

  /** Connects the applications that are not connected, and starts or stops their consumers. */
  async connect(withConsumers: boolean): Promise<void> {
    for (const fullSlot of fullSlots) {
      const slot = fullSlot + 1;
      const cached = [0, 6, 14].map((index) => `{${tagOf(fullSlot)}}all:${index}`);
      const application =
        this.applications.get(slot) ??
        (await Application.connect(this.portOf(await this.ownerOf(slot)), tagOf(slot), cached));
      this.applications.set(slot, application);
      await (withConsumers ? application.startConsumer() : application.stopConsumer());
    }
  }

  disconnect(isChosen: (port: number, slot: number) => boolean): void {
    for (const [slot, application] of this.applications) {
      if (!isChosen(application.port, slot)) continue;
      application.close();
      this.applications.delete(slot);
    }
  }

  async keys(): Promise<Keys> {
    const keysOfCluster = async (index: number): Promise<Map<string, Copy>> => {
      const masters = new Set(await ownerPorts(this.portOf(index)));
      masters.delete(0);
      return copiesOn([...masters], [0], { asking: true });
    };
    const [cluster, ofSecond, outside] = await Promise.all([
      keysOfCluster(0),
      keysOfCluster(second),
      copiesOn([this.source.port]),
    ]);
    return { cluster, second: ofSecond, outside };
  }
}
