/**
 * Stores the entries of a database: in one Dict or, in cluster mode, in one per slot, so that counting and listing
 * the keys of a slot need no search.
 * Source: the shape of Redis 8's kvstore.c.
 */
import type { Random } from '../../core/random.ts';
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import { type ChainLengths, Dict } from './dict.ts';
import type { KeyEntry } from './entry.ts';
import type { Hasher } from './hasher.ts';
import { likelyEntries, prefetchValues } from './prefetch.ts';
import { precomputeSlots, slotOf } from './slot-of.ts';
import { WeightedChoice } from './weighted-choice.ts';

/** With more keys, prefetched entries would evict each other from the CPU cache. */
const MAX_PREFETCHED = 1000;

export class Store {
  readonly #hasher: Hasher;
  readonly #slotted: boolean;
  #dicts: (Dict<KeyEntry> | undefined)[];
  /** Number of keys per slot, to choose a slot in proportion to it. */
  readonly #weights: WeightedChoice | undefined;
  #size = 0;

  constructor(hasher: Hasher, slotted: boolean) {
    this.#hasher = hasher;
    this.#slotted = slotted;
    this.#dicts = noDicts(slotted);
    this.#weights = slotted ? new WeightedChoice(SLOT_COUNT) : undefined;
  }

  get size(): number {
    return this.#size;
  }

  find(key: string): KeyEntry | undefined {
    return this.#dicts[this.#slotted ? slotOf(key) : 0]?.find(key);
  }

  /** Loads the entries of these keys, and `members` of their collections, into the CPU cache (prefetch.ts). */
  prefetch(keys: readonly string[], members: readonly string[]): void {
    if (this.#size === 0 || keys.length > MAX_PREFETCHED) return;
    const hasher = this.#hasher;
    const dicts = this.#dicts;
    const slots = this.#slotted ? precomputeSlots(keys) : undefined;
    const entries = likelyEntries(hasher, keys, (place) => dicts[slots?.[place] ?? 0]);
    prefetchValues(hasher, entries, members);
  }

  /** Inserts an entry whose key does not exist yet. */
  insert(entry: KeyEntry): void {
    const slot = this.#slotted ? slotOf(entry.key) : 0;
    let dict = this.#dicts[slot];
    if (dict === undefined) {
      dict = new Dict<KeyEntry>(this.#hasher);
      this.#dicts[slot] = dict;
    }
    dict.insert(entry);
    this.#size++;
    this.#weights?.add(slot, 1);
  }

  /** Preallocates an empty store, up to a limit. Not in cluster mode, where each slot has too few keys. */
  reserve(entries: number): void {
    if (this.#slotted || this.#size > 0) return;
    const dict = new Dict<KeyEntry>(this.#hasher);
    dict.reserve(entries);
    this.#dicts[0] = dict;
  }

  /** Removes a key and returns its entry. */
  remove(key: string): KeyEntry | undefined {
    const slot = this.#slotted ? slotOf(key) : 0;
    const dict = this.#dicts[slot];
    const removed = dict?.remove(key);
    if (removed === undefined) return undefined;
    this.#size--;
    this.#weights?.add(slot, -1);
    if (dict?.size === 0) this.#dicts[slot] = undefined;
    return removed;
  }

  clear(): void {
    // A running iteration keeps the old dicts.
    this.#dicts = noDicts(this.#slotted);
    this.#weights?.clear();
    this.#size = 0;
  }

  /**
   * All entries, with the guarantees of Dict.entries. An iteration that began before `clear`
   * continues with the old entries.
   */
  entries(): IterableIterator<KeyEntry> {
    return entriesOf(this.#dicts);
  }

  /** Like Dict.scan, slot by slot. The cursor is the Dict's cursor times the number of slots, plus the slot. */
  scan(cursor: number, visit: (entry: KeyEntry) => void): number {
    const slots = this.#dicts.length;
    let slot = cursor % slots;
    const inSlot = (cursor - slot) / slots;
    const next = this.#dicts[slot]?.scan(inSlot, visit) ?? 0;
    if (next !== 0) return next * slots + slot;
    do slot++;
    while (slot < slots && this.#dicts[slot] === undefined);
    return slot < slots ? slot : 0;
  }

  random(random: Random): KeyEntry | undefined {
    if (this.#size === 0) return undefined;
    const slot = this.#weights?.choose(random) ?? 0;
    return this.#dicts[slot]?.random(random);
  }

  /**
   * Returns up to `count` random entries, at least one if the store is not empty. With `count` > 1, they come
   * from neighbouring buckets.
   */
  sample(count: number, random: Random): KeyEntry[] {
    const found = count > 1 ? this.#neighbours(count, random) : [];
    if (found.length > 0) return found;
    const any = this.random(random);
    return any === undefined ? found : [any];
  }

  /** May return none if the table is sparse. */
  #neighbours(count: number, random: Random): KeyEntry[] {
    const found: KeyEntry[] = [];
    if (this.#weights === undefined) return this.#dicts[0]?.sample(count, random) ?? found;
    // One slot may have fewer entries than needed.
    for (let tries = count; tries > 0 && found.length < count; tries--) {
      const slot = this.#weights.choose(random);
      if (slot === undefined) break;
      found.push(...(this.#dicts[slot]?.sample(count - found.length, random) ?? []));
    }
    return found;
  }

  /** For DEBUG: the tables of all slots together. */
  chainLengths(): ChainLengths {
    const all: number[][] = [];
    for (const dict of this.#dicts)
      for (const [index, lengths] of (dict?.chainLengths() ?? []).entries()) {
        all[index] ??= [];
        for (const length of lengths) all[index].push(length);
      }
    return all;
  }

  countInSlot(slot: number): number {
    return this.#dicts[slot]?.size ?? 0;
  }

  keysInSlot(slot: number, count: number): string[] {
    const keys: string[] = [];
    const dict = this.#dicts[slot];
    if (dict === undefined || count <= 0) return keys;
    for (const entry of dict.entries()) {
      keys.push(entry.key);
      if (keys.length >= count) break;
    }
    return keys;
  }
}

function noDicts(slotted: boolean): (Dict<KeyEntry> | undefined)[] {
  return new Array<Dict<KeyEntry> | undefined>(slotted ? SLOT_COUNT : 1).fill(undefined);
}

function* entriesOf(dicts: readonly (Dict<KeyEntry> | undefined)[]): IterableIterator<KeyEntry> {
  for (let slot = 0; slot < dicts.length; slot++) {
    const dict = dicts[slot];
    if (dict !== undefined) yield* dict.entries();
  }
}
