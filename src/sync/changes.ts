/**
 * Collects what has changed on the source and is still to be copied: keys, whole slots, and functions. Names that do not
 * fit into memory are spilled to a file, and each round takes a chunk of them.
 */
import { sumOf } from '../core/collections.ts';
import { expectSystemError } from '../core/expected-errors.ts';
import { reasonOf } from '../core/file-errors.ts';
import { keySlot } from '../protocol/slots/key-slot.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import type { KeyName } from '../transfer/write/entries.ts';
import { NameFile } from './name-file.ts';

/** A stream that is joined halfway does not tell its database before the next SELECT. */
export const UNKNOWN_DB = -1;

/** Slots in which keys have changed whose names are unknown. */
export interface Rescan {
  /** The keys of the source are copied. */
  readonly copy: SlotSet;
  /** The keys of the target are deleted if the source lacks them. */
  readonly sweep: SlotSet;
  /** Monotonic time before which none of these changes happened. */
  sinceMs: number;
}

/** Names are spilled, and read again, in chunks of this size in memory. */
const usualChunkBytes = 16_000_000;
/** If names cannot be spilled, memory holds this many chunks. Of further keys, only the slots are remembered. */
const maxChunks = 3;
const bytesPerName = 64;

export class Changes {
  readonly #dir: string;
  readonly #warn: (message: string) => void;
  readonly #chunkBytes: number;
  #keys = new Map<number, Set<string>>();
  #bytes = 0;
  /** Monotonic time before which none of `#keys` changed. */
  #sinceMs = Number.POSITIVE_INFINITY;
  /** One file is read to its end while the next is filled, so the lag falls with each, and its space is freed. */
  #reading: NameFile | undefined;
  #filling: NameFile | undefined;
  /** The warning about a failed spill. The next round tries again. */
  #failure: string | undefined;
  #isClosed = false;
  /** Counts the added keys, except those whose names were in memory already. */
  added = 0;
  rescan: Rescan | undefined;
  functions = true;
  /** Monotonic time up to which all writes of the source have been added. */
  heardMs = Number.NEGATIVE_INFINITY;

  /** `dir`: the folder for spilled names. */
  constructor(dir: string, warn: (message: string) => void, chunkBytes = usualChunkBytes) {
    this.#dir = dir;
    this.#warn = warn;
    this.#chunkBytes = chunkBytes;
  }

  get keyCount(): number {
    return sumOf([...this.#keys.values()], ({ size }) => size) + sumOf(this.#files, ({ count }) => count);
  }

  /** The slots of the spilled names. The files end with this run, so the next would have to scan these. */
  get spilled(): Rescan[] {
    return this.#files.map(rescanFor);
  }

  /** Looks only at the names in memory. */
  has({ db, key }: KeyName): boolean {
    return [db, UNKNOWN_DB].some((each) => this.#keys.get(each)?.has(key));
  }

  /** `sinceMs`: a time before the change. */
  addKey(db: number, key: string, sinceMs = this.heardMs): void {
    if (this.#keys.get(db)?.has(key)) return;
    this.added++;
    if (this.#bytes > this.#chunkBytes) this.#spill();
    if (this.#failure !== undefined && this.#bytes > maxChunks * this.#chunkBytes) {
      this.#warn(this.#failure);
      const { copy, sweep } = this.#rescanSince(sinceMs);
      copy.add(keySlot(key));
      sweep.add(keySlot(key));
      return;
    }
    this.#hold(db, key);
    this.#sinceMs = Math.min(this.#sinceMs, sinceMs);
  }

  /** For keys that may have been wrong on the target since `sinceMs`, or for any length of time. */
  addOverdue(names: readonly KeyName[], sinceMs = Number.NEGATIVE_INFINITY): void {
    for (const { db, key } of names) this.addKey(db, key, sinceMs);
  }

  addSlots({ copy, sweep, sinceMs }: Rescan): void {
    if (copy.size + sweep.size === 0) return;
    const rescan = this.#rescanSince(sinceMs);
    rescan.copy.addAll(copy);
    rescan.sweep.addAll(sweep);
  }

  /** Returns the names in memory and a chunk of the spilled ones, each once. Then `confirm`, or add them again. */
  takeKeys(): KeyName[] {
    if (this.#reading === undefined) [this.#reading, this.#filling] = [this.#filling, undefined];
    if (this.#reading !== undefined && !this.#isClosed) this.#readChunk(this.#reading);
    const taken = [...this.#keys].flatMap(([db, keys]) => Array.from(keys, (key) => ({ db, key })));
    this.#clearMemory();
    this.#failure = undefined;
    return taken;
  }

  /** Call this when the target has the keys that were taken. */
  confirm(): void {
    if (this.#reading?.count === 0 && !this.#isClosed) this.#endReading();
  }

  /** Frees the files. `spilled` stays valid, for the last checkpoint. */
  close(): void {
    if (!this.#isClosed) for (const file of this.#files) file.close();
    this.#isClosed = true;
  }

  get #files(): NameFile[] {
    return [this.#reading, this.#filling].filter((file) => file !== undefined);
  }

  #hold(db: number, key: string): void {
    this.#keys.getOrInsertComputed(db, () => new Set<string>()).add(key);
    this.#bytes += bytesPerName + key.length;
  }

  #clearMemory(): void {
    this.#keys = new Map();
    this.#bytes = 0;
    this.#sinceMs = Number.POSITIVE_INFINITY;
  }

  #spill(): void {
    if (this.#failure !== undefined || this.#isClosed) return;
    try {
      this.#filling ??= new NameFile(this.#dir);
      for (const [db, keys] of this.#keys) this.#filling.add(db, [...keys], this.#sinceMs);
      this.#clearMemory();
    } catch (error) {
      expectSystemError(error);
      this.#failure = cannotSpill(this.#dir, error);
    }
  }

  #readChunk(file: NameFile): void {
    const endBytes = this.#bytes + this.#chunkBytes;
    try {
      while (this.#bytes < endBytes) {
        const names = file.next();
        if (names === undefined) return;
        for (const key of names.keys) this.#hold(names.db, key);
      }
    } catch (error) {
      if (!(error instanceof SyntaxError)) expectSystemError(error);
      this.#warn(cannotSpill(this.#dir, error));
      this.addSlots(rescanFor(file));
      this.#endReading();
    }
  }

  #endReading(): void {
    this.#reading?.close();
    this.#reading = undefined;
  }

  #rescanSince(sinceMs: number): Rescan {
    this.rescan ??= { copy: new SlotSet(), sweep: new SlotSet(), sinceMs };
    this.rescan.sinceMs = Math.min(this.rescan.sinceMs, sinceMs);
    return this.rescan;
  }
}

function rescanFor({ slots, sinceMs }: NameFile): Rescan {
  return { copy: slots, sweep: slots, sinceMs };
}

function cannotSpill(dir: string, error: unknown): string {
  return `Cannot keep the names of changed keys in ${dir}: ${reasonOf(error)}. trib copies their whole slots again, and may never catch up. Make room there, or use --state-dir.`;
}

/** Replaces each key of an unknown database by that key in all `databases`. No key occurs twice. */
export function inDatabases(names: readonly KeyName[], databases: readonly number[]): KeyName[] {
  const unknown = new Set(names.filter(({ db }) => db === UNKNOWN_DB).map(({ key }) => key));
  const known = names.filter(
    ({ db, key }) => db !== UNKNOWN_DB && !(unknown.has(key) && databases.includes(db)),
  );
  return known.concat(...databases.map((db) => Array.from(unknown, (key) => ({ db, key }))));
}
