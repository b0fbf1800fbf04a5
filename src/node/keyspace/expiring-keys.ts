/**
 * Unordered list of a database's keys with a time to live. Each entry stores its index, so that adding and removing
 * take constant time and active expiry can iterate.
 */
import type { Random } from '../../core/random.ts';
import type { KeyEntry, TimeToLive } from './entry.ts';
import { FieldExpiry } from './field-expiry.ts';
import { TIME_TO_LIVE_BYTES } from './memory.ts';
import type { DatabaseDeps } from './shared.ts';
import type { ExpiringHash } from './types/hash/expiring-hash.ts';
import type { MemoryAccount } from './types/memory.ts';

export class ExpiringKeys {
  readonly #memory: MemoryAccount;
  readonly #list: TimeToLive[] = [];
  /** Keys that clients wrote to a writable replica. No master expires them. */
  readonly #own = new Set<TimeToLive>();

  /** The hashes whose fields expire; undefined until there is one. */
  fields: FieldExpiry | undefined;
  #deps: Pick<DatabaseDeps, 'hooks' | 'hasher'>;

  constructor(memory: MemoryAccount, deps: Pick<DatabaseDeps, 'hooks' | 'hasher'>) {
    this.#memory = memory;
    this.#deps = deps;
  }

  /** Call when the keys move from a temporary database to the real one. */
  moveTo(deps: Pick<DatabaseDeps, 'hooks' | 'hasher'>): void {
    this.#deps = deps;
    if (this.fields !== undefined) this.fields.hooks = deps.hooks;
  }

  /** True if at least one hash has a field with a time to live. */
  get hasExpiringFields(): boolean {
    return this.fields !== undefined && this.fields.hashCount > 0;
  }

  /** Call when a key got this hash. */
  addFields(key: string, hash: ExpiringHash): void {
    this.fields ??= new FieldExpiry(this.#deps.hooks, this.#deps.hasher);
    this.fields.update(key, hash);
  }

  get size(): number {
    return this.#list.length;
  }

  /** Returns undefined past the end. Removing a key moves the last one to its index. */
  at(place: number): TimeToLive | undefined {
    return this.#list[place];
  }

  get ownSize(): number {
    return this.#own.size;
  }

  /** Keys that this node must expire although it is a replica. */
  own(): Iterable<TimeToLive> {
    return this.#own;
  }

  /** Sets the entry's time to live in Unix ms. `own` marks a key that a client wrote to a writable replica. */
  set(entry: KeyEntry, atMs: number, own: boolean): void {
    let timeToLive = entry.timeToLive;
    if (timeToLive === undefined) {
      timeToLive = { entry, atMs, place: this.#list.length, marks: 0 };
      entry.timeToLive = timeToLive;
      this.#list.push(timeToLive);
      this.#memory.count(TIME_TO_LIVE_BYTES);
    } else {
      timeToLive.atMs = atMs;
    }
    if (own) this.#own.add(timeToLive);
    else if (this.#own.size > 0) this.#own.delete(timeToLive);
  }

  /** Removes the entry's time to live. */
  remove(entry: KeyEntry): void {
    const gone = entry.timeToLive;
    if (gone === undefined) return;
    entry.timeToLive = undefined;
    this.#memory.count(-TIME_TO_LIVE_BYTES);
    if (this.#own.size > 0) this.#own.delete(gone);
    const last = this.#list.pop();
    if (last === undefined || last === gone) return;
    this.#list[gone.place] = last;
    last.place = gone.place;
  }

  /** Returns up to `count` random keys, uniformly distributed, with possible duplicates. */
  sample(count: number, random: Random): KeyEntry[] {
    const found: KeyEntry[] = [];
    for (let left = Math.min(count, this.#list.length); left > 0; left--)
      found.push((this.#list[random.below(this.#list.length)] as TimeToLive).entry);
    return found;
  }
}
