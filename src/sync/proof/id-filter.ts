/** A Bloom filter for the IDs of keys in the ledger, which are hashes of 53 bits. Pure. */

/** With these, about 1 % of the absent IDs pass. */
const bitsPerId = 10;
const probes = 5;

export class IdFilter {
  readonly #bits: Uint8Array;

  constructor(capacity: number) {
    this.#bits = new Uint8Array(Math.ceil((capacity * bitsPerId) / 8));
  }

  add(id: number): void {
    for (let probe = 0; probe < probes; probe++) {
      const bit = this.#bitOf(id, probe);
      this.#bits[bit >> 3] = (this.#bits[bit >> 3] ?? 0) | (1 << (bit & 7));
    }
  }

  mayHave(id: number): boolean {
    for (let probe = 0; probe < probes; probe++) {
      const bit = this.#bitOf(id, probe);
      if (((this.#bits[bit >> 3] ?? 0) & (1 << (bit & 7))) === 0) return false;
    }
    return true;
  }

  /** Ignores the lowest four bits, which are the same throughout a part of the ledger. */
  #bitOf(id: number, probe: number): number {
    return ((id >>> 4) + probe * ((id / 2 ** 32) | 1)) % (this.#bits.length * 8);
  }
}
