/** Remembers keys by eight bytes each, since their names may not fit into memory. Pure. */
import { Crc64 } from '../protocol/rdb/crc64.ts';
import type { KeyName } from '../transfer/write/entries.ts';

export class KeyChecksums {
  #checksums: Float64Array;
  #isSorted = true;
  #size = 0;

  constructor(expectedKeys = 1024) {
    this.#checksums = new Float64Array(Math.max(1, expectedKeys));
  }

  get size(): number {
    return this.#size;
  }

  add(name: KeyName): void {
    this.#add(checksumOf(name));
  }

  /** Two names have the same checksum with a chance of 1 in 2^53. */
  has(name: KeyName): boolean {
    const [sorted, value] = [this.#sorted(), checksumOf(name)];
    let first = 0;
    for (let end = sorted.length; first < end;) {
      const middle = (first + end) >>> 1;
      if ((sorted[middle] as number) < value) first = middle + 1;
      else end = middle;
    }
    return sorted[first] === value;
  }

  /** The first `limit` of the keys that were added more than once. */
  repeated(limit: number): KeyChecksums {
    const [sorted, repeated] = [this.#sorted(), new KeyChecksums(limit)];
    for (let at = 1; at < sorted.length && repeated.size < limit; at++)
      if (sorted[at] === sorted[at - 1]) repeated.#add(sorted[at] as number);
    return repeated;
  }

  #add(checksum: number): void {
    if (this.#size === this.#checksums.length) {
      const larger = new Float64Array(2 * this.#size);
      larger.set(this.#checksums);
      this.#checksums = larger;
    }
    this.#checksums[this.#size++] = checksum;
    this.#isSorted = false;
  }

  #sorted(): Float64Array {
    const used = this.#checksums.subarray(0, this.#size);
    if (!this.#isSorted) used.sort();
    this.#isSorted = true;
    return used;
  }
}

/** Most names fit into this buffer, which saves creating one for each. */
const shortName = Buffer.alloc(256);

/** Returns 53 bits of the name's CRC-64. A number holds that many exactly, and a BigInt is many times slower. */
function checksumOf({ db, key }: KeyName): number {
  const bytes = key.length + 4 <= shortName.length ? shortName : Buffer.allocUnsafe(key.length + 4);
  // Invert the database number, because the CRC ignores leading zero bytes.
  const end = bytes.writeInt32LE(~db) + bytes.latin1Write(key, 4);
  const { high, low } = new Crc64().update(bytes, 0, end);
  return (high >>> 11) * 2 ** 32 + low;
}
