/**
 * One database. All changes of keys go through it, which keeps expiry, WATCH, counters and snapshots consistent.
 * KeyspaceHooks notifies the rest of the node.
 * Source: Redis db.c (lookupKey, setKey, dbGenericDelete, expireIfNeeded, dbRandomKey).
 */

import type { Stats } from '../config/stats.ts';
import type { AccessTracker, KeyUsage } from './access.ts';
import type { ChainLengths } from './dict.ts';
import { type Entry, KeyEntry, type SnapshotKeeper } from './entry.ts';
import { ExpiringKeys } from './expiring-keys.ts';
import { deletesExpired, hidesExpired, type KeyspaceHooks, temporaryHooks } from './hooks.ts';
import { DatabaseMemory } from './memory.ts';
import type { DatabaseDeps } from './shared.ts';
import { Store } from './store.ts';
import { ExpiringHash } from './types/hash/expiring-hash.ts';
import { ByteString } from './types/string/byte-string.ts';
import { type EncodingHint, isStream, type Value } from './value.ts';

/** A replica returns an expired key after this many tries. Source: db.c dbRandomKey. */
const RANDOM_TRIES = 100;

export class Database {
  readonly index: number;
  /** Average remaining time to live of the sampled keys: avg_ttl of INFO. */
  averageTtlMs = 0;
  /** The running snapshot, if any. */
  snapshot: SnapshotKeeper | undefined;
  readonly #deps: DatabaseDeps;
  readonly #hooks: KeyspaceHooks;
  readonly #stats: Stats;
  readonly #access: AccessTracker;
  #store: Store;
  #memory: DatabaseMemory;
  #expiring: ExpiringKeys;

  constructor(index: number, deps: DatabaseDeps) {
    this.index = index;
    this.#deps = deps;
    this.#hooks = deps.hooks;
    this.#stats = deps.stats;
    this.#access = deps.access;
    this.#store = new Store(deps.hasher, deps.slotted);
    this.#memory = new DatabaseMemory(deps.memorySum);
    this.#expiring = new ExpiringKeys(this.#memory, this.#deps);
  }

  get size(): number {
    return this.#store.size;
  }

  get memoryBytes(): number {
    return this.#memory.bytes;
  }

  get hasVectorSets(): boolean {
    return this.#memory.vectorSets > 0;
  }

  chainLengths(): ChainLengths {
    return this.#store.chainLengths();
  }

  /** Read-only, for active expiry and eviction. */
  get expiring(): ExpiringKeys {
    return this.#expiring;
  }

  /** Number of keys with a time to live. */
  get expiringCount(): number {
    return this.#expiring.size;
  }

  /** Number of keys that clients wrote to a writable replica, which expires them itself. */
  get ownExpiringCount(): number {
    return this.#expiring.ownSize;
  }

  /** Loads the entries of these keys, and `members` of their collections, into the CPU cache. Changes nothing. */
  prefetch(keys: readonly string[], members: readonly string[] = []): void {
    this.#store.prefetch(keys, members);
  }

  /** Looks up a key for a read: counts a hit or a miss and updates the access time. */
  lookupRead(key: string): Entry | undefined {
    const entry = this.lookupNoTouch(key) as KeyEntry | undefined;
    if (entry !== undefined) this.#markUsed(entry);
    return entry;
  }

  /** Updates the access time of a key. False if it does not exist. */
  touch(key: string): boolean {
    const entry = this.lookupNoTouch(key) as KeyEntry | undefined;
    if (entry !== undefined) entry.access = this.#access.touched(entry.access);
    return entry !== undefined;
  }

  /** Like `lookupRead`, but keeps the access time: for TYPE, TTL and OBJECT. */
  lookupNoTouch(key: string, notifyMiss = true): Entry | undefined {
    const entry = this.#store.find(key);
    if (entry === undefined || (entry.timeToLive !== undefined && this.#expireIfNeeded(entry, false))) {
      this.#stats.keyspaceMisses++;
      if (notifyMiss) this.notify('m', 'keymiss', key);
      return undefined;
    }
    this.#stats.keyspaceHits++;
    return entry;
  }

  /** Looks up a key for a write. */
  lookupWrite(key: string): Entry | undefined {
    const entry = this.#store.find(key);
    if (entry === undefined) return undefined;
    if (entry.timeToLive !== undefined && this.#expireIfNeeded(entry, true)) return undefined;
    this.#markUsed(entry);
    return entry;
  }

  /** Looks up without side effects; does not return expired keys. */
  peek(key: string): Entry | undefined {
    const entry = this.#store.find(key);
    return entry?.timeToLive !== undefined && hidesExpired(this.#hooks, entry.timeToLive.atMs)
      ? undefined
      : entry;
  }

  /** Like `peek`, but also returns expired keys that are not yet deleted. For DEBUG and MEMORY USAGE. */
  peekEvenExpired(key: string): Entry | undefined {
    return this.#store.find(key);
  }

  /** True if the entry is expired. A master then deletes it. */
  expireIfNeeded(entry: Entry): boolean {
    return entry.expireAtMs >= 0 && this.#expireIfNeeded(entry, false);
  }

  /** Like `expireIfNeeded`, but never deletes. */
  isExpired(entry: Entry): boolean {
    return entry.expireAtMs >= 0 && hidesExpired(this.#hooks, entry.expireAtMs);
  }

  /** Creates or replaces a key. Drops its time to live unless `expireAtMs` gives one. */
  set(key: string, value: Value, expireAtMs = -1, encodingHint: EncodingHint = 'auto'): void {
    let entry = this.#store.find(key);
    if (entry?.timeToLive !== undefined && this.#expireIfNeeded(entry, true)) entry = this.#store.find(key);
    if (entry === undefined) entry = this.#create(key, value);
    else this.#overwrite(entry, value);
    entry.encodingHint = encodingHint;
    if (expireAtMs >= 0) this.#expireAt(entry, expireAtMs);
    else this.#expiring.remove(entry);
    this.changed(key);
  }

  /** Creates a key from a file without notifications or counters. False if it exists and may not be replaced. */
  load(key: string, value: Value, expireAtMs: number, replace: boolean): boolean {
    if (this.#store.find(key) !== undefined) {
      if (!replace) return false;
      this.#remove(key);
    }
    const entry = this.#insert(key, value);
    if (expireAtMs >= 0) this.#expiring.set(entry, expireAtMs, false);
    return true;
  }

  /** Preallocates the table of an empty database for this many keys, up to a limit. */
  reserve(keys: number): void {
    this.#store.reserve(keys);
  }

  /** Replaces the value of an existing key and keeps its time to live. */
  replaceValue(key: string, value: Value, encodingHint: EncodingHint = 'auto'): void {
    const entry = this.#store.find(key);
    if (entry === undefined) throw new Error('replaceValue needs a key that exists');
    this.#overwrite(entry, value);
    entry.encodingHint = encodingHint;
    this.changed(key);
  }

  /** Deletes and creates a key, counted as one write. */
  recreate(key: string, value: Value, expireAtMs: number, encodingHint: EncodingHint): void {
    this.#remove(key);
    const entry = this.#create(key, value);
    entry.encodingHint = encodingHint;
    if (expireAtMs >= 0) this.#expireAt(entry, expireAtMs);
    this.changed(key);
  }

  /** Renames a key or moves it to another database. Overwrites the target; counts as one write. */
  moveTo(key: string, target: Database, targetKey: string): void {
    const entry = this.#store.find(key);
    if (entry === undefined) throw new Error('moveTo needs a key that exists');
    const { value, expireAtMs, encodingHint } = entry;
    this.#remove(key);
    this.#hooks.touched(this.index, key);
    target.recreate(targetKey, value, expireAtMs, encodingHint);
  }

  /** Returns an existing string as bytes to edit in place. Call `changed` afterwards. */
  editString(key: string): ByteString {
    const entry = this.#store.find(key);
    if (entry === undefined) throw new Error('editString needs a key that exists');
    this.willChange(entry);
    const edited = ByteString.editable(entry.value);
    this.#replaceValue(entry, edited);
    return edited;
  }

  delete(key: string): boolean {
    const entry = this.#store.find(key);
    if (entry === undefined) return false;
    // A replica keeps an expired key until its master deletes it.
    if (entry.timeToLive !== undefined) this.#expireIfNeeded(entry, false);
    if (!this.#remove(key)) return false;
    this.changed(key);
    return true;
  }

  /** Sets the expiry of an existing key in Unix ms; -1 removes it. */
  setExpire(key: string, expireAtMs: number): void {
    const entry = this.#store.find(key);
    if (entry === undefined) return;
    this.willChange(entry);
    if (expireAtMs >= 0) this.#expireAt(entry, expireAtMs);
    else this.#expiring.remove(entry);
    this.changed(key);
  }

  /** Replaces a hash by one with the same fields, which can have a time to live. */
  exchange(key: string, hash: ExpiringHash): void {
    const entry = this.#store.find(key);
    if (entry === undefined) throw new Error('exchange needs a key that exists');
    this.#replaceValue(entry, hash);
  }

  /** Creates a key. The command that fills it calls `changed`, which counts the write. */
  add(key: string, value: Value): void {
    if (this.#store.find(key) !== undefined) throw new Error('add needs a key that does not exist');
    this.#create(key, value);
  }

  /** Deletes a key whose collection became empty. Call `changed` too. */
  removeEmpty(key: string): void {
    this.#remove(key);
  }

  /** Call before changing a collection in place, so that a running snapshot can save it. */
  willChange(entry: Entry): void {
    const { snapshot } = this;
    if (snapshot !== undefined && entry.savedBy !== snapshot.number) snapshot.keep(this.index, entry);
  }

  /** Call after changing a value in place. `writes` counts towards the save points. */
  changed(key: string, writes = 1): void {
    this.#stats.dirty += writes;
    this.#hooks.touched(this.index, key);
  }

  /** Sends a keyspace notification; class letters as in notify-keyspace-events. */
  notify(classLetter: string, event: string, key: string): void {
    this.#hooks.notify?.(this.index, classLetter, event, key);
  }

  /** All entries, including expired ones. May miss keys created meanwhile and return deleted ones. */
  entries(): IterableIterator<Entry> {
    return this.#store.entries();
  }

  /** One step of SCAN, including expired keys. Returns the next cursor. `visit` must not change data. */
  scan(cursor: number, visit: (entry: Entry) => void): number {
    return this.#store.scan(cursor, visit);
  }

  /** Deletes all keys. A running snapshot keeps the old entries, which no longer change. */
  clear(): void {
    this.#hooks.flushed(this.index);
    this.#stats.dirty += this.#store.size;
    this.#store.clear();
    this.#forgetMemory();
    this.#expiring = new ExpiringKeys(this.#memory, this.#deps);
    this.averageTtlMs = 0;
  }

  /** Detaches the old account, so that dropped values no longer change the total. */
  #forgetMemory(): void {
    this.#memory.moveTo({ bytes: 0 });
    this.#memory = new DatabaseMemory(this.#deps.memorySum);
  }

  /** SWAPDB. Counts as one write. */
  swap(other: Database): void {
    this.snapshot?.keepAll(this.index);
    other.snapshot?.keepAll(other.index);
    [this.#store, other.#store] = [other.#store, this.#store];
    [this.#memory, other.#memory] = [other.#memory, this.#memory];
    [this.#expiring, other.#expiring] = [other.#expiring, this.#expiring];
    [this.averageTtlMs, other.averageTtlMs] = [other.averageTtlMs, this.averageTtlMs];
    this.#stats.dirty++;
  }

  /** Creates an empty database to load data into; `replaceBy` then installs it. */
  makeTemporary(): Database {
    const hooks = temporaryHooks(this.#hooks);
    return new Database(this.index, { ...this.#deps, hooks, memorySum: { bytes: 0 } });
  }

  /** Replaces all keys by those of a temporary database. Does not count as writes. */
  replaceBy(temporary: Database): void {
    // A running snapshot keeps the old entries; the new ones are not part of it.
    this.snapshot = undefined;
    this.#hooks.flushed(this.index);
    this.#store = temporary.#store;
    this.#forgetMemory();
    this.#memory = temporary.#memory;
    this.#memory.moveTo(this.#deps.memorySum);
    this.#expiring = temporary.#expiring;
    this.#expiring.moveTo(this.#deps);
    this.averageTtlMs = 0;
  }

  randomKey(): string | undefined {
    const allExpiring = this.#expiring.size === this.#store.size;
    for (let tries = RANDOM_TRIES; ;) {
      const entry = this.#store.random(this.#deps.random);
      if (entry === undefined) return undefined;
      if (entry.timeToLive === undefined) return entry.key;
      // Where expired keys are not deleted, all keys may be expired.
      if (allExpiring && !deletesExpired(this.#hooks, false) && --tries === 0) return entry.key;
      if (!this.#expireIfNeeded(entry, false)) return entry.key;
    }
  }

  /** Only in cluster mode, like `keysInSlot`. */
  countInSlot(slot: number): number {
    return this.#store.countInSlot(slot);
  }

  keysInSlot(slot: number, count: number): string[] {
    return this.#store.keysInSlot(slot, count);
  }

  idleMs(entry: Pick<Entry, 'access'>): number {
    return this.#access.idleMs(entry.access);
  }

  /** The LFU counter, 0 to 255. */
  frequency(entry: Pick<Entry, 'access'>): number {
    return this.#access.frequency(entry.access);
  }

  /** Sets IDLETIME or FREQ of RESTORE. */
  setUsage(key: string, usage: KeyUsage): void {
    const entry = this.#store.find(key);
    if (entry === undefined) return;
    entry.access = this.#access.fromUsage(usage);
  }

  /** Returns random candidates for eviction; `volatile` selects only keys with a time to live. */
  sample(count: number, volatile: boolean): Entry[] {
    const { random } = this.#deps;
    return volatile ? this.#expiring.sample(count, random) : this.#store.sample(count, random);
  }

  /** Deletes an expired key, sends a notification and propagates the deletion. */
  expire(entry: KeyEntry): void {
    this.#stats.expiredKeys++;
    this.#deleteAndPropagate(entry.key, 'expired');
  }

  /** Deletes a key to free memory, sends a notification and propagates the deletion. */
  evict(entry: Entry): void {
    this.#stats.evictedKeys++;
    this.#deleteAndPropagate(entry.key, 'evicted');
  }

  #deleteAndPropagate(key: string, why: 'expired' | 'evicted'): void {
    this.#remove(key);
    this.notify(why === 'expired' ? 'x' : 'e', why, key);
    this.#hooks.touched(this.index, key);
    this.#hooks.propagateDelete(this.index, key, why);
  }

  #markUsed(entry: KeyEntry): void {
    const access = this.#access.used(entry.access);
    // The value rarely changes within a second. Skipping the write keeps the cache line clean.
    if (entry.access !== access) entry.access = access;
  }

  #create(key: string, value: Value): KeyEntry {
    const entry = this.#insert(key, value);
    if (typeof value !== 'string') this.#hooks.awaited(this.index, key);
    this.notify('n', 'new', key);
    return entry;
  }

  #insert(key: string, value: Value): KeyEntry {
    const entry = new KeyEntry(key, value, this.#access.initial());
    if (this.snapshot !== undefined) entry.savedBy = this.snapshot.number;
    this.#store.insert(entry);
    this.#memory.added(entry);
    if (value instanceof ExpiringHash) this.#expiring.addFields(key, value);
    return entry;
  }

  #overwrite(entry: KeyEntry, value: Value): void {
    this.willChange(entry);
    if (typeof value !== 'string' || isStream(entry.value)) this.#hooks.awaited(this.index, entry.key);
    this.#replaceValue(entry, value);
    if (!this.#access.lfu) entry.access = this.#access.initial();
  }

  #replaceValue(entry: KeyEntry, value: Value): void {
    this.#memory.replaced(entry.value, value);
    this.#expiring.fields?.remove(entry.key, entry.value);
    entry.value = value;
    if (value instanceof ExpiringHash) this.#expiring.addFields(entry.key, value);
  }

  #remove(key: string): boolean {
    const entry = this.#store.remove(key);
    if (entry === undefined) return false;
    this.willChange(entry);
    this.#expiring.remove(entry);
    this.#memory.removed(entry);
    this.#expiring.fields?.remove(key, entry.value);
    if (isStream(entry.value)) this.#hooks.awaited(this.index, key);
    return true;
  }

  /** True if the entry is expired and must be hidden. */
  #expireIfNeeded(entry: Entry, forWrite: boolean): boolean {
    if (!hidesExpired(this.#hooks, entry.expireAtMs)) return false;
    if (deletesExpired(this.#hooks, forWrite)) {
      const current = this.#store.find(entry.key);
      if (current !== undefined) this.expire(current);
    }
    return true;
  }

  #expireAt(entry: KeyEntry, atMs: number): void {
    const hooks = this.#hooks;
    const own = hooks.isReplica() && !hooks.isServingMaster() && !hooks.isLoading();
    this.#expiring.set(entry, atMs, own);
  }
}
