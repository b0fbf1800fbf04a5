/** Entries of a database. Only the database writes to a KeyEntry; other modules read it as an Entry. */

import type { DictEntry } from './dict.ts';
import type { EncodingHint, Value } from './value.ts';

/** A key with its value. Keys and strings are latin1: one character per byte. */
export interface Entry {
  readonly key: string;
  readonly value: Value;
  /** Unix ms, or -1 if the key has no time to live. */
  readonly expireAtMs: number;
  /** Encoded time or frequency of use; read it with Database.idleMs and frequency. */
  readonly access: number;
  /** Used by OBJECT ENCODING. */
  readonly encodingHint: EncodingHint;
  /**
   * Number of the last snapshot that need not save this entry, 0 for none. A number, because a million references
   * to a new object would slow down the garbage collector.
   */
  savedBy: number;
}

/** A running snapshot. The database passes each unsaved entry to it before the entry changes. */
export interface SnapshotKeeper {
  /** Unique within a node, starting at 1. */
  readonly number: number;
  /** Saves an entry that is about to change or to be deleted. */
  keep(dbIndex: number, entry: Entry): void;
  /** Saves all entries of a database before SWAPDB moves them. */
  keepAll(dbIndex: number): void;
}

/** A key's time to live. A separate object, because most keys have none. */
export interface TimeToLive {
  readonly entry: KeyEntry;
  atMs: number;
  /** Index in ExpiringKeys. */
  place: number;
  /** The marks of the entry, which keeps this object in their place. */
  marks: number;
}

const hints: readonly EncodingHint[] = ['auto', 'text', 'raw'];
/** Marks are `savedBy` times this, plus the index of the encoding hint. */
const HINT_RANGE = 4;

/** Each field costs 8 bytes per key, so three that most keys leave at their default share one. */
export class KeyEntry implements Entry, DictEntry<KeyEntry> {
  readonly key: string;
  hash = 0;
  next: KeyEntry | undefined = undefined;
  value: Value;
  /** Last use, in the 24 bits of access.ts. */
  access: number;
  #marksOrTime: number | TimeToLive = 0;

  constructor(key: string, value: Value, access: number) {
    this.key = key;
    this.value = value;
    this.access = access;
  }

  get timeToLive(): TimeToLive | undefined {
    return typeof this.#marksOrTime === 'number' ? undefined : this.#marksOrTime;
  }

  set timeToLive(timeToLive: TimeToLive | undefined) {
    const { marks } = this;
    this.#marksOrTime = timeToLive ?? 0;
    this.marks = marks;
  }

  get expireAtMs(): number {
    return this.timeToLive?.atMs ?? -1;
  }

  get encodingHint(): EncodingHint {
    return hints[this.marks % HINT_RANGE] as EncodingHint;
  }

  set encodingHint(hint: EncodingHint) {
    if (hint !== this.encodingHint) this.marks = this.savedBy * HINT_RANGE + hints.indexOf(hint);
  }

  get savedBy(): number {
    return Math.floor(this.marks / HINT_RANGE);
  }

  set savedBy(snapshot: number) {
    this.marks = snapshot * HINT_RANGE + (this.marks % HINT_RANGE);
  }

  // Not #marks: V8 gives each instance of a class with private methods one more field.
  private get marks(): number {
    return typeof this.#marksOrTime === 'number' ? this.#marksOrTime : this.#marksOrTime.marks;
  }

  private set marks(marks: number) {
    if (typeof this.#marksOrTime === 'number') this.#marksOrTime = marks;
    else this.#marksOrTime.marks = marks;
  }
}
