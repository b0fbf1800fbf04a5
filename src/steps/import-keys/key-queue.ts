/** Queues keys that are listed but not sent yet, by target master and database. */

import type { Peer } from '../../client/peer.ts';

/** Keys for one or a few MIGRATE commands. */
export interface Batch {
  readonly target: Peer;
  /** Database on source and target. */
  readonly database: number;
  readonly keys: readonly Buffer[];
}

interface Lane extends Batch {
  keys: Buffer[];
}

/** Contains only names, so this needs little memory; a full batch for each of many masters must fit. */
const maxKeys = 50_000;

export class KeyQueue {
  readonly #lanes = new Map<string, Lane>();
  #count = 0;
  #hasEnded = false;
  #sleepers: (() => void)[] = [];

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** Call when no more keys will come. */
  end(): void {
    this.#hasEnded = true;
    this.wake();
  }

  abandon(): void {
    this.#lanes.clear();
    this.#count = 0;
    this.end();
  }

  /** Ignores keys after the end. */
  add(target: Peer, database: number, key: Buffer): void {
    if (this.#hasEnded) return;
    this.#lanes
      .getOrInsertComputed(`${target.id} ${database}`, () => ({ target, database, keys: [] }))
      .keys.push(key);
    this.#count++;
  }

  /** Resolves when there is room for more keys or the queue has ended. */
  async room(): Promise<void> {
    while (this.#count >= maxKeys && !this.#hasEnded) await this.#sleep();
  }

  /** Keys of the longest lane; fewer than `batchKeys` only if no more will come. Undefined at the end. */
  async take(batchKeys: () => number): Promise<Batch | undefined> {
    for (;;) {
      let fullest: Lane | undefined;
      for (const lane of this.#lanes.values())
        if (lane.keys.length > (fullest?.keys.length ?? 0)) fullest = lane;
      const wanted = batchKeys();
      const isFull = this.#count >= maxKeys || this.#hasEnded;
      if (fullest !== undefined && (fullest.keys.length >= wanted || isFull)) {
        const keys = fullest.keys.slice(-wanted);
        fullest.keys.length -= keys.length;
        this.#count -= keys.length;
        this.wake();
        return { target: fullest.target, database: fullest.database, keys };
      }
      if (this.#hasEnded) return undefined;
      await this.#sleep();
    }
  }

  #sleep(): Promise<void> {
    return new Promise((resolve) => this.#sleepers.push(resolve));
  }

  /** Call after keys were added. */
  wake(): void {
    for (const resolve of this.#sleepers.splice(0)) resolve();
  }
}
