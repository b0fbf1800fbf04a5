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

  heal(): void {
    this.isCut = () => false;
  }

  run(durationMs: number): void {
    this.clock.run(durationMs);
  }

  delayMs(): number {
    const { minDelayMs, maxDelayMs } = this.network;
    return minDelayMs + this.random.below(maxDelayMs - minDelayMs + 1);
  }
}
