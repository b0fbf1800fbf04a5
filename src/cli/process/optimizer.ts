/**
 * Turns V8's compiler TurboFan off while slots move beside applications on a small machine. Its four threads take all cores
 * for tens of milliseconds at a time, while servers on the same machine wait. On two cores, that raises the 99th
 * percentile of an application by about a fifth, and the move is no faster for it.
 */
import { availableParallelism } from 'node:os';
import type { TribEvent } from '../../context/events.ts';
import { countMovedSlots } from '../../plan/slots-of-plan.ts';

const compilerThreads = 4;

export class Optimizer {
  readonly #countCores: () => number;
  #movesSlots = false;
  #setFlags: ((flags: string) => void) | undefined;

  constructor(countCores = availableParallelism) {
    this.#countCores = countCores;
  }

  saw(event: TribEvent): void {
    if (event.type === 'planned') this.#movesSlots = countMovedSlots(event.plan) > 0;
    const givesWay = event.type === 'giving-way' && event.nodes.length > 0;
    if (!givesWay || !this.#movesSlots || this.#countCores() > compilerThreads) return;
    // An import would delay the start of every command.
    this.#setFlags = process.getBuiltinModule('node:v8').setFlagsFromString;
    this.#setFlags?.('--no-opt');
  }

  /** Turns the compiler on again, because V8 rejects a compile cache that was saved under other flags. */
  restore(): void {
    this.#setFlags?.('--opt');
  }
}
