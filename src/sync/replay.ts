/**
 * Avoids copying a large key again for each change: records its writes, so that they can be repeated on the target.
 * This is safe only while it is known exactly which writes the copy includes. In any doubt the key is copied. Pure.
 */
import type { Moment } from '../transfer/live/data-set.ts';
import type { KeyName } from '../transfer/write/entries.ts';
import { UNKNOWN_DB } from './changes.ts';
import type { Write } from './effects.ts';
import { repeatableFor } from './repeatable.ts';

export const largeKeyBytes = 32_000;
const maxKeys = 20_000;
const maxRecordedBytes = 32_000_000;
const bytesPerArgument = 60;
/** A key that expires sooner may be gone from the target before its writes arrive. */
const minLifeMs = 20_000;

/** The copy of a key on the target. */
export interface Copy {
  readonly moment: Moment;
  readonly expireAtMs: number;
  /** It is a hash in which fields expire. */
  readonly hasExpiringFields?: boolean;
  /** When the first of them expires. Undefined for a hash that is too large for a fingerprint. */
  readonly changesAtMs?: number | undefined;
  /** Writes during `moment` that can be repeated whether or not the copy has seen them. */
  readonly tolerates?: (args: readonly string[]) => boolean;
}

interface Tracked {
  readonly db: number;
  copy: Copy | undefined;
  /** Undefined if some are missing. */
  writes: Write[] | undefined;
  /** Monotonic times of the last copy. */
  readonly startMs: number;
  endMs: number;
  /** The key changed while it was copied. */
  isTorn?: boolean;
}

export class KeyReplay {
  /** If several databases have a large key of one name, only the first is here. */
  readonly #keys = new Map<string, Tracked>();
  #bytes = 0;

  /** Called for every key of every write. */
  record(db: number, key: string, write: Write): void {
    const tracked = this.#keys.get(key);
    if (tracked?.writes === undefined || (db !== tracked.db && db !== UNKNOWN_DB)) return;
    if (tracked.writes.at(-1) === write) return;
    tracked.writes.push(write);
    this.#bytes += bytesOf(write);
    if (this.#bytes > maxRecordedBytes) this.distrust();
  }

  /** Call this when any key may have changed in another way, on either side. */
  distrust(): void {
    for (const tracked of this.#keys.values()) tracked.writes = undefined;
    this.#bytes = 0;
  }

  /** When the last copy of a key began and ended. */
  lastCopy(name: KeyName): Pick<Tracked, 'startMs' | 'endMs' | 'isTorn' | 'copy'> | undefined {
    return this.#find(name);
  }

  /** Call this before the key is read. */
  begin(name: KeyName, nowMs: number): void {
    this.forget(name);
    if (this.#keys.size >= maxKeys) this.#forgetOldest();
    if (!this.#keys.has(name.key))
      this.#keys.set(name.key, { db: name.db, copy: undefined, writes: [], startMs: nowMs, endMs: nowMs });
  }

  /** Call this when the target has the copy; without one if the target's value is unknown. */
  end(name: KeyName, copy: Copy | undefined, nowMs?: number): void {
    const tracked = this.#find(name);
    if (tracked === undefined) return;
    tracked.copy = copy;
    tracked.endMs = nowMs ?? tracked.endMs;
  }

  forget(name: KeyName): void {
    const tracked = this.#find(name);
    if (tracked === undefined) return;
    this.#take(tracked);
    this.#keys.delete(name.key);
  }

  /**
   * Removes and returns the writes that bring the target up to date; undefined if the key must be copied.
   * `isOnlyDatabase`: no other database is in use. `nowMs`: Unix time.
   */
  takeWrites(name: KeyName, isOnlyDatabase: boolean, nowMs: number): Write[] | undefined {
    const tracked = this.#find(name);
    if (tracked === undefined) return undefined;
    const { copy } = tracked;
    const recorded = this.#take(tracked);
    tracked.copy = undefined;
    if (copy === undefined || recorded === undefined) return undefined;
    // A whole copy has a fingerprint, which tells an expired field from the write of another client.
    if (copy.changesAtMs !== undefined && copy.changesAtMs < nowMs + minLifeMs) return undefined;
    const { from, to } = copy.moment;
    let { expireAtMs } = copy;
    const writes: Write[] = [];
    for (const write of recorded.filter(({ id, offset }) => id !== from.id || offset > from.offset)) {
      const args = repeatableFor(name.key, write.args);
      const isInDatabase = write.db === name.db || isOnlyDatabase;
      if (args === undefined || write.id !== from.id || !isInDatabase) return undefined;
      tracked.isTorn = write.offset <= to.offset && copy.tolerates?.(args) !== true;
      if (tracked.isTorn) return undefined;
      if (expireAtMs !== -1 && expireAtMs < nowMs + minLifeMs) return undefined;
      // A field may have expired on the target by now: it would start at 0, or the emptied key would lose its expiry.
      if (copy.hasExpiringFields && (args[0] === 'hincrby' || expireAtMs !== -1)) return undefined;
      expireAtMs = expiryAfter(args, expireAtMs);
      writes.push({ ...write, args });
    }
    tracked.copy = { ...copy, expireAtMs };
    return writes;
  }

  #find({ db, key }: KeyName): Tracked | undefined {
    const tracked = this.#keys.get(key);
    return tracked?.db === db ? tracked : undefined;
  }

  #take({ writes }: Tracked): Write[] | undefined {
    for (const write of writes ?? []) this.#bytes -= bytesOf(write);
    return writes?.splice(0);
  }

  #forgetOldest(): void {
    const [oldest] = this.#keys;
    if (oldest !== undefined) this.forget({ key: oldest[0], db: oldest[1].db });
  }
}

function bytesOf({ args }: Write): number {
  return args.reduce((sum, { length }) => sum + length + bytesPerArgument, 0);
}

function expiryAfter([name, , time]: readonly string[], beforeMs: number): number {
  if (name === 'pexpireat') return Number(time);
  return name === 'persist' ? -1 : beforeMs;
}
