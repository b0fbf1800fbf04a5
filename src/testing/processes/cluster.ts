/** A test cluster whose nodes are processes: bundled nodes, redis-server or valkey-server. */

import type { ClientPool } from '../../client/pool.ts';
import { openPool } from '../../context/open-pool.ts';
import { systemClock, type Timer } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import { create } from '../../operations/create/run.ts';
import { type ClusterSettings, TestCluster } from '../cluster.ts';
import { needsTestProcess, ProcessNode } from './node.ts';
import { Processes } from './processes.ts';

export interface ProcessOptions extends ClusterSettings {
  /** Path of a redis-server or valkey-server, or its name on the PATH. Undefined: the bundled node. */
  readonly engine: string | undefined;
}

/** `masters`, `role` and the like are at most this old. */
const refreshEveryMs = 100;
const connectTimeoutMs = 1000;

/** With these, a killed node has lost no acknowledged write, and no fsync delays one. */
const persistence = { appendonly: 'yes', appendfsync: 'no' };

export class ProcessCluster extends TestCluster {
  readonly nodes: readonly ProcessNode[];
  readonly spares: readonly ProcessNode[];
  override readonly readyTimeoutMs = 30_000;
  readonly #processes: Processes;
  /** Connections for the reports of the nodes. */
  readonly #pool: ClientPool;
  readonly #timer: Timer;
  #refreshing: Promise<void> | undefined;

  private constructor(processes: Processes, { spares }: ProcessOptions) {
    super(processes.access);
    this.#processes = processes;
    this.#pool = openPool(this.access.options, { connectTimeoutMs, retryTimeoutMs: 0 });
    const all = processes.started.map(({ port }) => new ProcessNode(port, processes, this.#pool));
    this.nodes = all.slice(0, all.length - spares);
    this.spares = all.slice(all.length - spares);
    this.#timer = systemClock.every(refreshEveryMs, () => {
      if (this.#refreshing === undefined) void this.refresh();
    });
  }

  static async start(options: ProcessOptions): Promise<ProcessCluster> {
    const { masters, replicas, spares, engine } = options;
    const { requirepass: _, ...config } = options.config;
    const request = {
      engine: engine === undefined ? ('bundled' as const) : ('redis-server' as const),
      program: engine,
      nodeTimeoutMs: 1000,
      directives: Object.entries({ ...persistence, ...config }),
    };
    const cluster = new ProcessCluster(
      await Processes.start(request, options.secrets, masters * (1 + replicas) + spares),
      options,
    );
    try {
      if (masters > 0) await cluster.#form(replicas);
      await cluster.ready();
      return cluster;
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  }

  async #form(replicas: number): Promise<void> {
    const request = { replicas, waitServing: true, allowFewMasters: true };
    for await (const event of create({ ...request, nodes: this.addresses, ...this.access.options }))
      if (event.type === 'finished' && !event.ok)
        throw new TribError('failed', 'The nodes were started, but did not become a cluster without errors.');
  }

  override get events(): never {
    return needsTestProcess('The record of commands', 'watch them with MONITOR');
  }

  advance(): never {
    return needsTestProcess('advance()', 'wait, or set short times to live');
  }

  override disconnect(): never {
    return needsTestProcess('A partition', 'pause() the nodes');
  }

  /** @internal */
  async refresh(): Promise<void> {
    // A running refresh may have asked some nodes before the last change.
    await this.#refreshing;
    this.#refreshing ??= this.#askAll().finally(() => {
      this.#refreshing = undefined;
    });
    await this.#refreshing;
  }

  /** Masters first: a replica that then has their offset had all data when the refresh began. */
  async #askAll(): Promise<void> {
    const { masters, replicas } = this;
    for (const nodes of [masters, replicas, this.spares])
      await Promise.all(nodes.map((node) => (node as ProcessNode).refresh()));
  }

  /** @internal For tests that count the commands of a node. `role` and the like then change only with `ready`. */
  stopPolling(): void {
    this.#timer.cancel();
  }

  override async stop(): Promise<void> {
    this.stopPolling();
    await super.stop();
    await this.#processes.stop();
    this.#pool.close();
  }
}
