/** Runs a Redis Cluster inside a test process, with simulated faults. */

import { divideSlots } from '../../cluster/placement/new-cluster.ts';
import { systemClock } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import { BUS_PORT_OFFSET } from '../../core/ports.ts';
import { VirtualClock } from '../../core/virtual-clock.ts';
import { formCluster, type Member } from '../../node/cluster/bus/form.ts';
import { Access } from '../access.ts';
import { type ClusterSettings, TestCluster } from '../cluster.ts';
import { aDuration, check, type ServerVersion } from '../options.ts';
import { startAll, startOnFreePorts } from './free-ports.ts';
import { settle } from './network.ts';
import { InProcessNode } from './node.ts';

export interface InProcessOptions extends ClusterSettings {
  readonly clock: 'system' | 'manual';
  readonly version: ServerVersion | undefined;
}

/** Virtual time per step. Between steps the nodes process the packets that have arrived. */
const stepMs = 50;
/** A longer advance skips most of the time in a few leaps, so that its cost does not grow. */
const maxSteppedMs = 30_000;
/** With a long cluster-node-timeout, a failover needs one to send a PING, one to miss the PONG, and one to agree. */
const leaps = 3;
/** Time in steps before, between and after the leaps: enough for an election, and for replicas to reconnect. */
const besideLeapMs = 2500;

export class InProcessCluster extends TestCluster {
  readonly nodes: readonly InProcessNode[];
  readonly spares: readonly InProcessNode[];
  readonly #masters: number;
  readonly #clock: VirtualClock | undefined;

  private constructor(
    { masters, spares, config, secrets, clock, version }: InProcessOptions,
    ports: readonly number[],
  ) {
    super(new Access(secrets));
    this.#masters = masters;
    this.#clock = clock === 'manual' ? new VirtualClock(systemClock.nowMs()) : undefined;
    const common = { config, access: this.access, version, network: this.network };
    const all = ports.map(
      (port) =>
        new InProcessNode({ ...common, port, clusterPort: port + BUS_PORT_OFFSET, clock: this.#clock }),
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
    check(ms, aDuration, 'The time to advance');
    const clock = this.#clock;
    // A key still exists in the millisecond in which it expires.
    const endMs = clock.nowMs() + ms + 1;
    if (ms > maxSteppedMs) {
      const leapMs = Math.floor((ms - (leaps + 1) * besideLeapMs) / leaps);
      for (let leap = 0; leap < leaps; leap++) {
        await this.#stepTo(clock, clock.nowMs() + besideLeapMs);
        clock.leap(leapMs);
        await this.refresh();
      }
    }
    await this.#stepTo(clock, endMs);
  }

  async #stepTo(clock: VirtualClock, endMs: number): Promise<void> {
    while (clock.nowMs() < endMs) {
      clock.advance(Math.min(stepMs, endMs - clock.nowMs()));
      await this.refresh();
    }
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
