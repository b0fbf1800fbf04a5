/**
 * Counts the memory of keys: an estimate of what V8 allocates for entries and values, always the same for the same
 * data. Each change updates the totals of its database and of all databases.
 * Source: the role of Redis zmalloc.c and of objectComputeSize, getMemoryOverheadData in object.c.
 */

import type { KeyEntry } from './entry.ts';
import { type MemoryAccount, textBytes } from './types/memory.ts';
import { VectorSet } from './types/vector-set/vector-set.ts';
import type { Value } from './value.ts';

/** Measured in V8: an entry with its slot in the table, and a time to live with its slot in the list. */
export const ENTRY_BYTES = 88;
export const TIME_TO_LIVE_BYTES = 48;

export function valueBytes(value: Value): number {
  return typeof value === 'string' ? textBytes(value) : value.memoryBytes;
}

/** Memory of a key with its value and time to live. */
export function keyBytes({ key, value, expireAtMs }: Pick<KeyEntry, 'key' | 'value' | 'expireAtMs'>): number {
  return ENTRY_BYTES + textBytes(key) + valueBytes(value) + (expireAtMs >= 0 ? TIME_TO_LIVE_BYTES : 0);
}

/** Memory of the keys of all databases. */
export interface MemorySum {
  bytes: number;
}

/** Memory of the keys of one database. Collections report their own changes to it. */
export class DatabaseMemory implements MemoryAccount {
  #sum: MemorySum;
  #bytes = 0;
  /** Number of vector sets, which only Redis 8 can read. */
  vectorSets = 0;

  constructor(sum: MemorySum) {
    this.#sum = sum;
  }

  get bytes(): number {
    return this.#bytes;
  }

  count(bytes: number): void {
    this.#bytes += bytes;
    this.#sum.bytes += bytes;
  }

  /** Adds a new key, which has no time to live yet. */
  added({ key, value }: KeyEntry): void {
    this.count(ENTRY_BYTES + textBytes(key) + valueBytes(value));
    if (typeof value !== 'string') this.#attach(value);
  }

  /** Subtracts a deleted key. ExpiringKeys has already subtracted its time to live. */
  removed({ key, value }: KeyEntry): void {
    this.count(-ENTRY_BYTES - textBytes(key) - valueBytes(value));
    if (typeof value !== 'string') this.#detach(value);
  }

  /** Call before a key's value is replaced. */
  replaced(before: Value, value: Value): void {
    if (typeof before !== 'string') this.#detach(before);
    this.count(valueBytes(value) - valueBytes(before));
    if (typeof value !== 'string') this.#attach(value);
  }

  #attach(value: Exclude<Value, string>): void {
    value.account = this;
    if (value instanceof VectorSet) this.vectorSets++;
  }

  #detach(value: Exclude<Value, string>): void {
    value.account = undefined;
    if (value instanceof VectorSet) this.vectorSets--;
  }

  /** Moves the counted memory to another total. */
  moveTo(sum: MemorySum): void {
    this.#sum.bytes -= this.#bytes;
    this.#sum = sum;
    sum.bytes += this.#bytes;
  }
}
