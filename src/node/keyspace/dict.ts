/**
 * Hash table of keys and members: chained buckets, a power of two, with incremental rehashing. Entries are the
 * caller's objects and contain the link to the next one, which saves a memory access per lookup. A Map would be as
 * fast, but supports neither random sampling nor SCAN cursors.
 * Source: Redis dict.c (dictScan, dictGetRandomKey, dictGetSomeKeys).
 */
import type { Random } from '../../core/random.ts';
import type { Hasher } from './hasher.ts';
import { likelyEntries } from './prefetch.ts';
import { nextCursor } from './scan-cursor.ts';

/** Fields of an entry. The Dict sets `hash` and `next`. */
export interface DictEntry<E> {
  readonly key: string;
  hash: number;
  next: E | undefined;
}

const INITIAL_BUCKETS = 4;
/** V8 turns longer arrays into hash tables, so the chains grow instead. */
const MAX_BUCKETS = 1 << 24;
/** Limits preallocation to 8 MB, because the size may come from an untrusted file. */
const MAX_RESERVED = 1 << 20;
/** Shrink if fewer than 1 in this many buckets are used. */
const SHRINK_FILL = 10;
/** Maximum number of empty buckets that one rehash step skips. */
const EMPTY_VISITS = 10;
/** Entry positions per bucket in a random choice, at a load factor of up to 1. */
const PLACES_PER_BUCKET = 8;
/** After this many empty positions, the table is sparse enough to accept a less uniform choice. */
const RANDOM_TRIES = 1000;

type Table<E> = (E | undefined)[];

/** The length of each chain: of the main table and, while rehashing, of the new one. */
export type ChainLengths = readonly (readonly number[])[];

export class Dict<E extends DictEntry<E>> {
  readonly #hasher: Hasher;
  #size = 0;
  #table: Table<E> = [];
  #mask = -1;
  /** While rehashing: the new table, and the first bucket of #table that has not moved. */
  #target: Table<E> | undefined;
  #targetMask = 0;
  #nextBucket = 0;
  /** Number of running iterations. Rehashing pauses while it is above 0. */
  #pauses = 0;

  constructor(hasher: Hasher) {
    this.#hasher = hasher;
  }

  get size(): number {
    return this.#size;
  }

  /** Buckets of both tables, for DEBUG and tests. */
  get bucketCount(): number {
    return this.#table.length + (this.#target?.length ?? 0);
  }

  /** Continues a resize. Call it for reads that do not use `find`, so that it ends without writes, too. */
  advance(): void {
    if (this.#target !== undefined) this.#rehashStep();
  }

  /** For DEBUG. */
  chainLengths(): ChainLengths {
    const tables = this.#target === undefined ? [this.#table] : [this.#table, this.#target];
    return tables.map((table) =>
      table.map((first) => {
        let length = 0;
        for (let entry = first; entry !== undefined; entry = entry.next) length++;
        return length;
      }),
    );
  }

  get rehashing(): boolean {
    return this.#target !== undefined;
  }

  find(key: string): E | undefined {
    if (this.#size === 0) return undefined;
    const hash = this.#hasher.hash(key);
    if (this.#target !== undefined) this.#rehashStep();
    let entry = this.#table[hash & this.#mask];
    for (; entry !== undefined; entry = entry.next)
      if (entry.hash === hash && entry.key === key) return entry;
    if (this.#target === undefined) return undefined;
    entry = this.#target[hash & this.#targetMask];
    for (; entry !== undefined; entry = entry.next)
      if (entry.hash === hash && entry.key === key) return entry;
    return undefined;
  }

  /** The first entry in the bucket for this hash: usually the entry with that hash. */
  first(hash: number): E | undefined {
    return this.#table[hash & this.#mask];
  }

  /** Loads the entries of these keys into the CPU cache (prefetch.ts). */
  prefetch(keys: readonly string[]): void {
    likelyEntries(this.#hasher, keys, () => this);
  }

  /** Preallocates an empty dict for this many entries, up to a limit, to avoid rehashing. */
  reserve(entries: number): void {
    if (this.#size === 0 && this.#pauses === 0) this.#resize(Math.min(entries, MAX_RESERVED));
  }

  /** Inserts an entry whose key does not exist yet. */
  insert(entry: E): void {
    if (this.#target !== undefined) this.#rehashStep();
    else if (this.#size > this.#mask) this.#resize(this.#size + 1);
    const hash = this.#hasher.hash(entry.key);
    entry.hash = hash;
    const table = this.#target ?? this.#table;
    const bucket = hash & (this.#target === undefined ? this.#mask : this.#targetMask);
    entry.next = table[bucket];
    table[bucket] = entry;
    this.#size++;
  }

  /** Removes a key and returns its entry. */
  remove(key: string): E | undefined {
    if (this.#size === 0) return undefined;
    const hash = this.#hasher.hash(key);
    if (this.#target !== undefined) this.#rehashStep();
    const removed =
      this.#unlink(this.#table, hash & this.#mask, hash, key) ??
      (this.#target && this.#unlink(this.#target, hash & this.#targetMask, hash, key));
    if (removed === undefined) return undefined;
    this.#size--;
    if (this.#table.length > INITIAL_BUCKETS && this.#size * SHRINK_FILL < this.#table.length) this.#shrink();
    return removed;
  }

  clear(): void {
    this.#table = [];
    this.#mask = -1;
    this.#target = undefined;
    this.#size = 0;
  }

  /**
   * Iterates over all entries. Entries may be added, changed and removed meanwhile; the iterator may or may not return
   * those.
   */
  *entries(): IterableIterator<E> {
    this.#pauses++;
    try {
      yield* chains(this.#table);
      // Read the field only now: rehashing may have started since, but has not moved any entry yet.
      if (this.#target !== undefined) yield* chains(this.#target);
    } finally {
      this.#pauses--;
    }
  }

  /**
   * Visits one bucket (while rehashing, also the buckets that it maps to) and returns the next cursor, 0 at the
   * end. Visits every entry that exists during the whole scan, even if the table is resized; some may be visited
   * twice. `visit` must not change the dict.
   */
  scan(cursor: number, visit: (entry: E) => void): number {
    if (this.#size === 0) return 0;
    if (this.#target === undefined) {
      visitChain(this.#table[cursor & this.#mask], visit);
      return nextCursor(cursor, this.#mask);
    }
    const tableIsSmall = this.#mask < this.#targetMask;
    const small = tableIsSmall ? this.#table : this.#target;
    const large = tableIsSmall ? this.#target : this.#table;
    const smallMask = small.length - 1;
    const largeMask = large.length - 1;
    visitChain(small[cursor & smallMask], visit);
    let next = cursor;
    do {
      visitChain(large[next & largeMask], visit);
      next = nextCursor(next, largeMask);
    } while ((next & (smallMask ^ largeMask)) !== 0);
    return next;
  }

  /** Returns a random entry, uniformly distributed. */
  random(random: Random): E | undefined {
    if (this.#size === 0) return undefined;
    const buckets = this.bucketCount;
    // Chains are rarely longer than this, so each entry has its own position. Draw again if a position is empty.
    const places = PLACES_PER_BUCKET * Math.ceil(this.#size / buckets);
    for (let tries = RANDOM_TRIES; tries > 0; tries--) {
      const drawn = random.below(buckets * places);
      const place = drawn % places;
      let entry = this.#bucket((drawn - place) / places);
      for (let skip = place; skip > 0 && entry !== undefined; skip--) entry = entry.next;
      if (entry === undefined) continue;
      return place === places - 1 ? anyOf(entry, random) : entry;
    }
    return this.#anyEntry(random);
  }

  /** The first entry of a bucket, by its index across both tables. */
  #bucket(index: number): E | undefined {
    const { length } = this.#table;
    return index < length ? this.#table[index] : this.#target?.[index - length];
  }

  /**
   * Returns up to `count` distinct entries from consecutive buckets, starting at a random one.
   * Fast, but not uniform.
   */
  sample(count: number, random: Random): E[] {
    const wanted = Math.min(count, this.#size);
    const found: E[] = [];
    if (wanted === 0) return found;
    const mask = Math.max(this.#mask, this.#target === undefined ? 0 : this.#targetMask);
    let bucket = random.below(mask + 1);
    // Limit the search in a sparse table; it may return fewer entries or none.
    for (let steps = wanted * 10; steps > 0 && found.length < wanted; steps--) {
      const first = bucket <= this.#mask ? this.#table[bucket] : undefined;
      for (let entry = first; entry !== undefined && found.length < wanted; entry = entry.next)
        found.push(entry);
      const second =
        this.#target !== undefined && bucket <= this.#targetMask ? this.#target[bucket] : undefined;
      for (let entry = second; entry !== undefined && found.length < wanted; entry = entry.next)
        found.push(entry);
      bucket = (bucket + 1) & mask;
    }
    return found;
  }

  #anyEntry(random: Random): E {
    for (;;) {
      const first = this.#bucket(random.below(this.bucketCount));
      if (first !== undefined) return anyOf(first, random);
    }
  }

  #unlink(table: Table<E>, bucket: number, hash: number, key: string): E | undefined {
    let previous: E | undefined;
    for (let entry = table[bucket]; entry !== undefined; previous = entry, entry = entry.next) {
      if (entry.hash !== hash || entry.key !== key) continue;
      if (previous === undefined) table[bucket] = entry.next;
      else previous.next = entry.next;
      // Keep `next`, so that an iteration at this entry can continue.
      return entry;
    }
    return undefined;
  }

  #shrink(): void {
    if (this.#target === undefined && this.#pauses === 0) this.#resize(this.#size);
  }

  #resize(entries: number): void {
    let buckets = INITIAL_BUCKETS;
    while (buckets < entries && buckets < MAX_BUCKETS) buckets *= 2;
    if (buckets === this.#table.length) return;
    const table: Table<E> = new Array<E | undefined>(buckets).fill(undefined);
    if (this.#size === 0) {
      this.#table = table;
      this.#mask = buckets - 1;
      return;
    }
    this.#target = table;
    this.#targetMask = buckets - 1;
    this.#nextBucket = 0;
  }

  #rehashStep(): void {
    const target = this.#target;
    if (target === undefined || this.#pauses > 0) return;
    const table = this.#table;
    let bucket = this.#nextBucket;
    const last = Math.min(table.length, bucket + EMPTY_VISITS);
    while (bucket < last && table[bucket] === undefined) bucket++;
    if (bucket < last) {
      let entry = table[bucket];
      while (entry !== undefined) {
        const next: E | undefined = entry.next;
        const to = entry.hash & this.#targetMask;
        entry.next = target[to];
        target[to] = entry;
        entry = next;
      }
      table[bucket] = undefined;
      bucket++;
    }
    this.#nextBucket = bucket;
    if (bucket < table.length) return;
    this.#table = target;
    this.#mask = this.#targetMask;
    this.#target = undefined;
  }
}

function* chains<E extends DictEntry<E>>(table: Table<E>): IterableIterator<E> {
  for (let bucket = 0; bucket < table.length; bucket++) {
    let entry = table[bucket];
    while (entry !== undefined) {
      // Read `next` first, because the caller may remove this entry.
      const next: E | undefined = entry.next;
      yield entry;
      entry = next;
    }
  }
}

/** A random entry of the chain that starts at `first`. */
function anyOf<E extends DictEntry<E>>(first: E, random: Random): E {
  let length = 0;
  for (let each: E | undefined = first; each !== undefined; each = each.next) length++;
  let entry = first;
  for (let skip = random.below(length); skip > 0; skip--) entry = entry.next ?? entry;
  return entry;
}

function visitChain<E extends DictEntry<E>>(first: E | undefined, visit: (entry: E) => void): void {
  for (let entry = first; entry !== undefined; entry = entry.next) visit(entry);
}
