/**
 * Caches a number computed from a key, such as its hash or slot, because one command needs it several times. Also
 * computes the numbers of upcoming keys in advance (prefetch.ts).
 */
const none: readonly string[] = [];

export class KeyMemo {
  readonly #compute: (key: string) => number;
  #lastKey = '';
  #last: number;
  /** Upcoming keys in their expected order, with their numbers. */
  #upcoming = none;
  #numbers: readonly number[] = [];
  #next = 0;

  constructor(compute: (key: string) => number) {
    this.#compute = compute;
    this.#last = compute('');
  }

  of(key: string): number {
    if (key === this.#lastKey) return this.#last;
    this.#lastKey = key;
    const next = this.#next;
    if (next < this.#upcoming.length && key === this.#upcoming[next]) {
      this.#next = next + 1;
      this.#last = this.#numbers[next] as number;
      if (next + 1 === this.#upcoming.length) this.#upcoming = none;
    } else {
      this.#last = this.#compute(key);
    }
    return this.#last;
  }

  /** Computes the numbers of upcoming keys, best in the order of their use, so that `of` need not compute them. */
  precompute(keys: readonly string[]): readonly number[] {
    this.#upcoming = keys;
    let number = 0;
    this.#numbers = keys.map((key, place) => {
      if (place === 0 || key !== keys[place - 1]) number = this.#compute(key);
      return number;
    });
    this.#next = 0;
    return this.#numbers;
  }
}
