/** Collects what has changed on the source and is still to be copied: keys, whole slots, and functions. Pure. */
import { keySlot } from '../protocol/slots/key-slot.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import type { KeyName } from '../transfer/write/entries.ts';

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

/** Beyond this, only the slots of further keys are remembered. */
const maxBytes = 48_000_000;
const bytesPerName = 64;

export class Changes {
  #keys = new Map<number, Set<string>>();
  #bytes = 0;
  rescan: Rescan | undefined;
  functions = true;
  /** Monotonic time up to which all writes of the source have been added. */
  heardMs = Number.NEGATIVE_INFINITY;

  get keyCount(): number {
    return [...this.#keys.values()].reduce((sum, { size }) => sum + size, 0);
  }

  has({ db, key }: KeyName): boolean {
    return [db, UNKNOWN_DB].some((each) => this.#keys.get(each)?.has(key));
  }

  /** `sinceMs`: a time before the change. */
  addKey(db: number, key: string, sinceMs = this.heardMs): void {
    const keys = this.#keys.get(db) ?? new Set();
    if (keys.has(key)) return;
    if (this.#bytes > maxBytes) {
      const { copy, sweep } = this.#rescanSince(sinceMs);
      copy.add(keySlot(key));
      sweep.add(keySlot(key));
      return;
    }
    this.#keys.set(db, keys.add(key));
    this.#bytes += bytesPerName + key.length;
  }

  /** For keys that may have been wrong on the target for any length of time. */
  addOverdue(names: readonly KeyName[]): void {
    for (const { db, key } of names) this.addKey(db, key, Number.NEGATIVE_INFINITY);
  }

  addSlots({ copy, sweep, sinceMs }: Rescan): void {
    if (copy.size + sweep.size === 0) return;
    const rescan = this.#rescanSince(sinceMs);
    rescan.copy.addAll(copy);
    rescan.sweep.addAll(sweep);
  }

  takeKeys(): KeyName[] {
    const taken = [...this.#keys].flatMap(([db, keys]) => Array.from(keys, (key) => ({ db, key })));
    this.#keys = new Map();
    this.#bytes = 0;
    return taken;
  }

  #rescanSince(sinceMs: number): Rescan {
    this.rescan ??= { copy: new SlotSet(), sweep: new SlotSet(), sinceMs };
    this.rescan.sinceMs = Math.min(this.rescan.sinceMs, sinceMs);
    return this.rescan;
  }
}

/** Replaces each key of an unknown database by that key in all `databases`. No key occurs twice. */
export function inDatabases(names: readonly KeyName[], databases: readonly number[]): KeyName[] {
  const unknown = new Set(names.filter(({ db }) => db === UNKNOWN_DB).map(({ key }) => key));
  const known = names.filter(
    ({ db, key }) => db !== UNKNOWN_DB && !(unknown.has(key) && databases.includes(db)),
  );
  return known.concat(...databases.map((db) => Array.from(unknown, (key) => ({ db, key }))));
}
