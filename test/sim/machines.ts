/** What the simulations of the bus machines and of the Sentinel machines have in common. */
import { type Random, seededRandom } from '../../src/core/random.ts';
import { SimClock } from './bus/sim-clock.ts';

export interface NetworkConditions {
  /** Probabilities from 0 to 1, for each message. */
  readonly loss: number;
  readonly repetition: number;
  readonly minDelayMs: number;
  readonly maxDelayMs: number;
}

export const calmNetwork: NetworkConditions = { loss: 0, repetition: 0, minDelayMs: 1, maxDelayMs: 3 };

/** A process that runs, is stopped, or has crashed. */
export class MachineHost {
  isRunning = true;
  /** Events received while the process is stopped; undefined while it runs. */
  #stopped: (() => void)[] | undefined;

  get isStopped(): boolean {
    return this.#stopped !== undefined;
  }

  /** Simulates SIGSTOP. */
  stop(): void {
    if (this.isRunning) this.#stopped ??= [];
  }

  resume(): void {
    const events = this.#stopped ?? [];
    this.#stopped = undefined;
    for (const event of events) this.whenAwake(event);
  }

  /** Runs `event` now, or when the process is resumed. */
  whenAwake(event: () => void): void {
    if (this.#stopped !== undefined) this.#stopped.push(event);
    else if (this.isRunning) event();
  }

  /** Simulates kill -9. */
  crash(): void {
    this.isRunning = false;
    this.#stopped = undefined;
  }
}

export class MachineSimulation<Host> {
  readonly clock = new SimClock();
  readonly random: Random;
  network = calmNetwork;
  /** True if messages from one host cannot reach the other. */
  isCut: (from: Host, to: Host) => boolean = () => false;
  /** Probability that a host crashes during a save, before or after the file is replaced. */
  crashesAtSave = 0;

  constructor(seed: number) {
    this.random = seededRandom(seed);
  }

  chance(share: number): boolean {
    return this.random.below(1_000_000) < share * 1_000_000;
  }

  any<Item>(items: readonly Item[]): Item | undefined {
    return items[this.random.below(Math.max(items.length, 1))];
  }

  /** Partitions the network between these hosts and all others. `isOneWay`: they still receive. */
  partition(group: readonly Host[], isOneWay = false): void {
    this.isCut = (from, to) => (group.includes(from) ? !group.includes(to) : !isOneWay && group.includes(to));
  }

  /** Cuts off about one of the hosts, or many. */
  cutAtRandom<Some extends Host>(hosts: readonly Some[]): { group: Some[]; isOneWay: boolean } {
    const share = this.chance(0.5) ? 1 / hosts.length : 0.4;
    const group = hosts.filter(() => this.chance(share));
    const isOneWay = this.chance(0.3);
    this.partition(group, isOneWay);
    return { group, isOneWay };
  }

  heal(): void {
    this.isCut = () => false;
  }

  run(durationMs: number): void {
    this.clock.run(durationMs);
  }

  /** Runs until `condition` holds. Throws an error with `what` after `limitMs`. */
  runUntil(condition: () => boolean, what: string, limitMs = 120_000): void {
    if (!this.clock.run(limitMs, condition))
      throw new Error(`timeout after ${limitMs} simulated ms: ${what}\n${this.describe()}`);
  }

  /** The state, for error messages. */
  describe(): string {
    return '';
  }

  delayMs(): number {
    const { minDelayMs, maxDelayMs } = this.network;
    return minDelayMs + this.random.below(maxDelayMs - minDelayMs + 1);
  }
}
