/**
 * Runs tests of applications on a single server and on a cluster, with both redis-server and the bundled node. The
 * expected results are always the same; redis-server is the reference.
 */

import { Cluster, type ClusterOptions, Redis, type RedisOptions } from 'ioredis';
import { createClient, createCluster, type RespVersions } from 'redis';
import { afterAll, afterEach, beforeAll, beforeEach, describe } from 'vitest';
import { RawConnection } from '../clients/raw-connection.ts';
import { inTier, needs, type TestEngine } from './engines.ts';
import { MixedCluster } from './mixed-cluster.ts';
import { until } from './servers.ts';
import { startStandalone } from './standalone.ts';

const MODES = ['single', 'cluster'] as const;
const ENGINES = ['redis-server', 'bundled'] as const;
const MASTERS = 3;
/**
 * Nodes of redis-server ping each other at least every half node timeout, and list a replica only after it has
 * received data from its master. Shorten both.
 */
const FAST_GOSSIP = ['--cluster-node-timeout', '4000', '--repl-ping-replica-period', '1'];

export type Mode = (typeof MODES)[number];

export interface PlaceOptions {
  /** Number of replicas of the first master of a cluster. Default: 0. */
  readonly replicas?: number;
}

/** Clients of node-redis for a single server and for a cluster. */
const nodeRedisClient = (url: string, RESP: RespVersions) => createClient({ url, RESP });
const nodeRedisCluster = (url: string, RESP: RespVersions) => createCluster({ rootNodes: [{ url }], RESP });
export type NodeRedis = ReturnType<typeof nodeRedisClient> | ReturnType<typeof nodeRedisCluster>;

/** The servers for one mode and engine. They are shared by all tests of a file and flushed before each test. */
export class Place {
  readonly mode: Mode;
  readonly engine: TestEngine;
  readonly #replicas: number;
  /** Ports of all nodes, masters first. */
  #ports: readonly number[] = [];
  #stop: () => Promise<void> = async () => {};
  #join: () => Promise<void> = async () => {};
  #connections: readonly RawConnection[] = [];
  #endings: (() => unknown)[] = [];

  constructor(mode: Mode, engine: TestEngine, replicas: number) {
    this.mode = mode;
    this.engine = engine;
    this.#replicas = replicas;
  }

  /** The port of the server, or of the first master. */
  get port(): number {
    return this.#ports[0] ?? 0;
  }
  get masters(): readonly number[] {
    return this.#ports.slice(0, this.mode === 'single' ? 1 : MASTERS);
  }
  get url(): string {
    return `redis://127.0.0.1:${this.port}`;
  }

  /** Starts the servers. Do not call this concurrently, because two places could choose the same free ports. */
  async start(): Promise<void> {
    if (this.mode === 'single') {
      const server = await startStandalone(this.engine);
      this.#stop = () => server.stop();
      this.#ports = [server.port];
    } else {
      const count = MASTERS + this.#replicas;
      const cluster = await MixedCluster.start(Array(count).fill(this.engine), FAST_GOSSIP);
      this.#stop = () => cluster.stop();
      this.#join = () => join(cluster);
      this.#ports = cluster.members.map(({ port }) => port);
    }
  }

  /** Joins the nodes of a cluster and waits until it serves clients. */
  async ready(): Promise<void> {
    await this.#join();
    this.#connections = await Promise.all(this.masters.map((port) => RawConnection.open(port)));
  }

  async stop(): Promise<void> {
    for (const connection of this.#connections) connection.close();
    await this.#stop();
  }

  async flush(): Promise<void> {
    for (const connection of this.#connections) await connection.text('FLUSHALL');
  }

  /** Sends a command to the server, or to every master, and returns the replies as text. */
  async tell(...args: (string | number)[]): Promise<string[]> {
    return Promise.all(this.#connections.map((connection) => connection.text(...args)));
  }

  /** Registers a cleanup function, to be called after the test in reverse order. */
  atEnd(ending: () => unknown): void {
    this.#endings.push(ending);
  }

  async endTest(): Promise<void> {
    for (const ending of this.#endings.splice(0).reverse()) await ending();
  }

  /** Returns an ioredis client that is closed after the test. */
  ioredis(options: RedisOptions & ClusterOptions = {}): Redis | Cluster {
    const client =
      this.mode === 'single'
        ? new Redis(this.port, options as object)
        : new Cluster([{ host: '127.0.0.1', port: this.port }], options as object);
    this.atEnd(() => client.disconnect());
    return client;
  }

  /** Returns a connected client of node-redis that is closed after the test. */
  async nodeRedis(resp: RespVersions = 3): Promise<NodeRedis> {
    const make = this.mode === 'single' ? nodeRedisClient : nodeRedisCluster;
    const client = make(this.url, resp);
    client.on('error', () => {});
    this.atEnd(() => client.destroy());
    await client.connect();
    return client;
  }
}

/** Assigns all slots to the masters, and all replicas to the first master. */
async function join(cluster: MixedCluster): Promise<void> {
  const [first, ...others] = cluster.members;
  if (first === undefined) return;
  await cluster.shareSlots(...Array(MASTERS).keys());
  await Promise.all(others.map((other) => other.meet(first)));
  const replicas = cluster.members.slice(MASTERS);
  if (replicas.length > 0) await cluster.untilJoined();
  for (const replica of replicas) await replica.text('CLUSTER', 'REPLICATE', await first.id());
  await until(async () => {
    const slots = await cluster.untilAgreed();
    const linked = Number(await first.infoLine('connected_slaves')) === replicas.length;
    return linked && replicas.every(({ port }) => slots.includes(`,${port},`));
  }, 'all to know the replicas');
}

/** Defines the tests for each mode and engine. */
export function describePlaces(tests: (place: Place) => void, { replicas = 0 }: PlaceOptions = {}): void {
  const places = MODES.flatMap((mode) => inTier(ENGINES).map((engine) => new Place(mode, engine, replicas)));
  for (const place of places) {
    const title = place.mode === 'single' ? 'one server' : 'a cluster';
    describe(`${title}, ${place.engine}`, needs(place.engine), () => {
      beforeAll(async () => {
        await place.start();
        await place.ready();
      });
      afterAll(() => place.stop());
      beforeEach(() => place.flush());
      afterEach(() => place.endTest());
      tests(place);
    });
  }
}
