/** Remembers keys by eight bytes each, since their names may not fit into memory. Pure. */
import { Crc64 } from '../protocol/rdb/crc64.ts';
import { idOfKey } from '../transfer/live/scope.ts';
import type { KeyName } from '../transfer/write/entries.ts';

export class KeyChecksums {
  #checksums: BigUint64Array;
  #isSorted = true;
  #size = 0;

  constructor(expectedKeys = 1024) {
    this.#checksums = new BigUint64Array(Math.max(1, expectedKeys));
  }

  get size(): number {
    return this.#size;
  }

  add(name: KeyName): void {
    this.#add(checksumOf(name));
  }

  /** Two names have the same checksum with a chance of 1 in 2^64. */
  has(name: KeyName): boolean {
    const [sorted, value] = [this.#sorted(), checksumOf(name)];
    let first = 0;
    for (let end = sorted.length; first < end; ) {
      const middle = (first + end) >>> 1;
      if ((sorted[middle] as bigint) < value) first = middle + 1;
      else end = middle;
    }
    return sorted[first] === value;
  }

  /** The first `limit` of the keys that were added more than once. */
  repeated(limit: number): KeyChecksums {
    const [sorted, repeated] = [this.#sorted(), new KeyChecksums(limit)];
    for (let at = 1; at < sorted.length && repeated.size < limit; at++)
      if (sorted[at] === sorted[at - 1]) repeated.#add(sorted[at] as bigint);
    return repeated;
  }

  #add(checksum: bigint): void {
    if (this.#size === this.#checksums.length) {
      const larger = new BigUint64Array(2 * this.#size);
      larger.set(this.#checksums);
      this.#checksums = larger;
    }
    this.#checksums[this.#size++] = checksum;
    this.#isSorted = false;
  }

  #sorted(): BigUint64Array {
    const used = this.#checksums.subarray(0, this.#size);
    if (!this.#isSorted) used.sort();
    this.#isSorted = true;
    return used;
  }
}

function checksumOf(name: KeyName): bigint {
  const { high, low } = new Crc64().update(Buffer.from(idOfKey(name), 'latin1'));
  return (BigInt(high) << 32n) | BigInt(low);
}
