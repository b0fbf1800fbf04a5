/** Runs a Redis Cluster inside a test process, with simulated faults. */

import { divideSlots } from '../../cluster/placement.ts';
import { systemClock } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import { BUS_PORT_OFFSET } from '../../core/ports.ts';
import { VirtualClock } from '../../core/virtual-clock.ts';
import { formCluster, type Member } from '../../node/cluster/bus/form.ts';
import { TestCluster } from '../cluster.ts';
import type { TestEvent } from '../node.ts';
import { startAll, startOnFreePorts } from './free-ports.ts';
import { Network, settle } from './network.ts';
import { InProcessNode } from './node.ts';
import type { ServerVersion } from './version.ts';

export interface InProcessOptions {
  readonly masters: number;
  /** Per master. */
  readonly replicas: number;
  readonly spares: number;
  readonly config: Readonly<Record<string, string>>;
  readonly clock: 'system' | 'manual';
  readonly version: ServerVersion | undefined;
}

/** Virtual time per step. Between steps the nodes process the packets that have arrived. */
const stepMs = 50;
/** The last part of a long advance consists of steps, the part before it of leaps. */
const steppedMs = 10_000;
/** Shorter than the timeouts between nodes (repl-timeout), so that no link is lost. */
const leapMs = 20_000;

export class InProcessCluster extends TestCluster {
  readonly nodes: readonly InProcessNode[];
  readonly spares: readonly InProcessNode[];
  readonly events: TestEvent[] = [];
  /** A failover takes one to two seconds. */
  readonly readyTimeoutMs = 15_000;
  readonly #masters: number;
  readonly #clock: VirtualClock | undefined;
  readonly #network = new Network();

  private constructor(
    { masters, spares, config, clock, version }: InProcessOptions,
    ports: readonly number[],
  ) {
    super();
    this.#masters = masters;
    this.#clock = clock === 'manual' ? new VirtualClock(systemClock.nowMs()) : undefined;
    const all = ports.map(
      (port): InProcessNode =>
        new InProcessNode({
          port,
          clusterPort: port + BUS_PORT_OFFSET,
          config,
          version,
          clock: this.#clock ?? systemClock,
          ports: this.#network.ports,
          isCutFrom: (other) => this.#network.isCut(port, other.port),
          report: (event) => this.events.push(event),
        }),
    );
    this.nodes = all.slice(0, all.length - spares);
    this.spares = all.slice(all.length - spares);
  }

  static start(options: InProcessOptions): Promise<InProcessCluster> {
    const { masters, replicas, spares } = options;
    const count = masters * (1 + replicas) + spares;
    return startOnFreePorts(count, (ports) => new InProcessCluster(options, ports));
  }

  /** @internal */
  async start(): Promise<void> {
    const masters = this.#masters;
    await startAll([...this.nodes, ...this.spares]);
    const slots = divideSlots(masters);
    const members: Member[] = [];
    for (const [index, { core }] of this.nodes.entries()) {
      const range = slots[index];
      members.push({
        core,
        slots: range === undefined ? [] : [range],
        master: index < masters ? undefined : members[index % masters],
      });
    }
    formCluster(members);
    await this.ready();
  }

  async advance(ms: number): Promise<void> {
    if (this.#clock === undefined)
      throw new TribError('usage', "Only a cluster with clock: 'manual' can advance its time.");
    // A key still exists in the millisecond in which it expires.
    for (let leftMs = ms + 1; leftMs > 0; ) {
      const isLong = leftMs > steppedMs + leapMs;
      const nextMs = isLong ? leapMs : Math.min(stepMs, leftMs);
      if (isLong) this.#clock.leap(nextMs);
      else this.#clock.advance(nextMs);
      await this.refresh();
      leftMs -= nextMs;
    }
  }

  disconnect(node: InProcessNode, other: InProcessNode): void {
    this.#network.disconnect(node, other);
  }

  /** @internal */
  reconnect(): void {
    this.#network.reconnect();
  }

  clearEvents(): void {
    this.events.length = 0;
  }

  /** @internal */
  override async letTimePass(): Promise<void> {
    if (this.#clock === undefined) await super.letTimePass();
    else this.#clock.advance(stepMs);
  }

  /** @internal */
  refresh(): Promise<void> {
    return settle([...this.nodes, ...this.spares]);
  }
}
