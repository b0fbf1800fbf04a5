/**
 * Holds the names of changed keys that do not fit into memory. It is first filled and then read. The file is deleted as
 * soon as it is open, so no name stays on the disk, even after kill -9.
 */
import { closeSync, mkdirSync, openSync, readSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { groupBy } from '../core/collections.ts';
import { unlessSystemError } from '../core/expected-errors.ts';
import { systemRandom } from '../core/random.ts';
import { hashOfText } from '../protocol/rdb/fingerprint.ts';
import { keySlot } from '../protocol/slots/key-slot.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';

/** Names are read in the order of a hash. The repetitions of a name then come together, and its key is copied once. */
const bucketCount = 256;

/** Where the file has a JSON array of names. */
interface Chunk {
  readonly db: number;
  readonly at: number;
  readonly bytes: number;
}

export class NameFile {
  readonly #fd: number;
  readonly #buckets = Array.from({ length: bucketCount }, (): Chunk[] => []);
  #bytes = 0;
  /** The slots of all names, also of those that have been read. */
  readonly slots = new SlotSet();
  /** Monotonic time before which none of these keys changed. */
  sinceMs = Number.POSITIVE_INFINITY;
  /** The number of unread names, with repetitions. */
  count = 0;

  /** Throws the system's error. */
  constructor(dir: string) {
    const file = join(dir, `${systemRandom.hex(16)}.names`);
    mkdirSync(dir, { recursive: true, mode: 0o700 });
    this.#fd = openSync(file, 'wx+', 0o600);
    try {
      rmSync(file);
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** Throws the system's error, and may then have added some of the names. */
  add(db: number, keys: readonly string[], sinceMs: number): void {
    this.sinceMs = Math.min(this.sinceMs, sinceMs);
    for (const [bucket, some] of groupBy(keys, (key) => (hashOfText(key, 0) >>> 0) % bucketCount)) {
      const text = Buffer.from(JSON.stringify(some), 'latin1');
      for (let done = 0; done < text.length;)
        done += writeSync(this.#fd, text, done, text.length - done, this.#bytes + done);
      this.#buckets[bucket]?.push({ db, at: this.#bytes, bytes: text.length });
      this.#bytes += text.length;
      this.count += some.length;
      for (const key of some) this.slots.add(keySlot(key));
    }
  }

  /** Returns some of the unread names; undefined at the end. Throws if the file cannot be read. */
  next(): { readonly db: number; readonly keys: readonly string[] } | undefined {
    const chunk = this.#buckets.find(({ length }) => length > 0)?.pop();
    if (chunk === undefined) return undefined;
    const text = Buffer.alloc(chunk.bytes);
    readSync(this.#fd, text, 0, chunk.bytes, chunk.at);
    const keys: string[] = JSON.parse(text.latin1Slice());
    this.count -= keys.length;
    return { db: chunk.db, keys };
  }

  close(): void {
    unlessSystemError(() => closeSync(this.#fd));
  }
}
