/**
 * Records a fingerprint of each value before a sync writes it, so that the sync can later tell its own copies from what
 * others wrote, whatever has happened to the nodes of the target. Keys are recorded as hashes too.
 */

import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { withFlag } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { expectSystemError, unlessSystemError } from '../../core/expected-errors.ts';
import { reasonOf } from '../../core/file-errors.ts';
import { systemRandom } from '../../core/random.ts';
import { hashOfText } from '../../protocol/rdb/fingerprint.ts';
import { swapDatabase } from '../../transfer/live/from-db.ts';
import type { KeyName } from '../../transfer/write/entries.ts';
import { LedgerPart } from './ledger-part.ts';
import { type KeyState, kinds, type Written } from './verdict.ts';

export interface LedgerState {
  /** Begins the names of its files. */
  readonly name: string;
  /** No entry belongs to a later round. */
  readonly round: number;
  /** The rounds whose writes may not have arrived. */
  readonly unconfirmed: readonly number[];
  /** Ledgers up to 0.7 lack it, and can take keys of two databases for the same one. */
  readonly mixesDatabase?: boolean | undefined;
}

/**
 * "round": what the present round has written. "state": back to the last confirmed value before this round that has
 * a fingerprint. "all": as far as the ledger remembers.
 */
export type Depth = 'round' | 'state' | 'all';

/** Where the fields of an entry begin. Numbers are big-endian. */
const field = { id: 0, expireAtMs: 8, whole: 16, part: 20, changesAtSeconds: 24, roundAndKind: 28 };
const maxSeconds = 0xffff_ffff;
/** Only one part at a time is in memory while it is compacted. */
const partCount = 16;
const minCompactedBytes = 2_000_000;
/** Compaction keeps the values of these last rounds, since a failover can bring them back. */
const recentRounds = 600;

export class Ledger {
  readonly #dir: string | undefined;
  readonly #name: string;
  readonly #parts: readonly LedgerPart[];
  /** The size of each part after its last compaction. */
  readonly #compactedBytes: number[];
  readonly #unconfirmed: Set<number>;
  readonly #mixesDatabase: boolean;
  readonly #chosenDb: number;
  #round: number;
  #isRoundUsed = false;
  #hasFolder = false;

  /**
   * Without `dir` it stays in memory. `chosenDb`: lookups present this database of the entries as database 0.
   * Changes no file. Throws the system's error.
   */
  constructor(dir: string | undefined, saved?: LedgerState, chosenDb = 0) {
    this.#chosenDb = chosenDb;
    this.#dir = dir;
    this.#name = saved?.name ?? systemRandom.hex(16);
    this.#mixesDatabase = saved === undefined || saved.mixesDatabase === true;
    this.#round = (saved?.round ?? 0) + 1;
    this.#unconfirmed = new Set(saved?.unconfirmed);
    this.#parts = Array.from(
      { length: partCount },
      (_, index) => new LedgerPart(dir && join(dir, `${this.#name}.keys${index}`), saved === undefined),
    );
    this.#compactedBytes = this.#parts.map(({ bytes }) => bytes);
  }

  /** Save this before the entries. */
  get state(): LedgerState {
    return {
      name: this.#name,
      round: this.#round,
      unconfirmed: [...this.#unconfirmed],
      mixesDatabase: this.#mixesDatabase,
    };
  }

  get isEmpty(): boolean {
    return this.#parts.every(({ bytes }) => bytes === 0);
  }

  record(name: KeyName, { kind, whole, part, changesAtMs, expireAtMs }: KeyState): void {
    if (!this.#isRoundUsed) this.#unconfirmed.add(this.#round);
    this.#isRoundUsed = true;
    const id = idOf(name, this.#mixesDatabase);
    const into = this.#parts[id % partCount] as LedgerPart;
    const at = into.add();
    into.unsaved.setFloat64(at + field.id, id);
    into.unsaved.setFloat64(at + field.expireAtMs, expireAtMs);
    into.unsaved.setUint32(at + field.whole, whole);
    into.unsaved.setUint32(at + field.part, part);
    into.unsaved.setUint32(at + field.changesAtSeconds, Math.min(maxSeconds, changesAtMs / 1000));
    into.unsaved.setUint32(at + field.roundAndKind, this.#round * 4 + kinds.indexOf(kind));
  }

  /** The target has all that this round has recorded. Call `nextRound` before the next entry. */
  confirm(): void {
    this.#unconfirmed.delete(this.#round);
  }

  nextRound(): void {
    if (this.#isRoundUsed) this.#round++;
    this.#isRoundUsed = false;
  }

  /** Throws the system's error. */
  save(): void {
    if (this.#dir === undefined) return;
    if (!this.#hasFolder) mkdirSync(this.#dir, { recursive: true, mode: 0o700 });
    this.#hasFolder = true;
    for (const part of this.#parts) part.save();
  }

  /** For each key its entries, the newest first. Throws a TribError. */
  historyOf(names: readonly KeyName[], depth: Depth): Written[][] {
    try {
      return this.#historyOf(names, depth);
    } catch (error) {
      expectSystemError(error);
      throw new TribError(
        'failed',
        `Cannot read the state of the sync in ${this.#dir}: ${reasonOf(error)}.`,
        {
          hint: withFlag(
            'If it is lost, run the command again with --dry-run, to see what a new sync would change.',
            '--dry-run',
          ),
        },
      );
    }
  }

  #historyOf(names: readonly KeyName[], depth: Depth): Written[][] {
    const ids = names.map(({ db, key }) =>
      idOf({ db: swapDatabase(db, this.#chosenDb), key }, this.#mixesDatabase),
    );
    const histories = new Map(ids.map((id) => [id, [] as Written[]]));
    for (const [index, part] of this.#parts.entries()) {
      const open = new Set(ids.filter((id) => id % partCount === index));
      if (open.size === 0) continue;
      const ends = new Map<number, number>();
      let firstRound = depth === 'round' ? this.#round : 0;
      const visit = (view: DataView, at: number): boolean => {
        const round = roundAt(view, at);
        const id = view.getFloat64(at + field.id);
        const history = histories.get(id);
        if (history === undefined || round < Math.max(firstRound, ends.get(id) ?? 0))
          return round >= firstRound;
        history.push(this.#entryAt(view, at));
        if (depth !== 'state' || round === this.#round || !this.#isSettled(view, at)) return true;
        ends.set(id, round);
        if (open.delete(id) && open.size === 0) firstRound = round;
        return true;
      };
      part.backwards(visit, [...open]);
    }
    return ids.map((id) => histories.get(id) ?? []);
  }

  /** Forgets outdated entries in one part that has doubled. Throws the system's error. */
  compact(): void {
    const index = this.#parts.findIndex(
      ({ bytes }, at) => bytes > Math.max(minCompactedBytes, 2 * (this.#compactedBytes[at] ?? 0)),
    );
    const part = this.#parts[index];
    if (part === undefined) return;
    this.#compactedBytes[index] = part.bytes;
    const ends = new Map<number, number>();
    part.filter((view, at) => {
      const [id, round] = [view.getFloat64(at + field.id), roundAt(view, at)];
      if (round < (ends.get(id) ?? 0)) return false;
      if (round > this.#round - recentRounds || !this.#isSettled(view, at)) return true;
      // A key without entries counts as absent.
      const isForgotten = !ends.has(id) && kindAt(view, at) === 'absent';
      ends.set(id, isForgotten ? Number.POSITIVE_INFINITY : round);
      return !isForgotten;
    });
    this.#compactedBytes[index] = part.bytes;
  }

  #isSettled(view: DataView, at: number): boolean {
    return kindAt(view, at) !== 'edited' && !this.#unconfirmed.has(roundAt(view, at));
  }

  #entryAt(view: DataView, at: number): Written {
    const round = roundAt(view, at);
    return {
      kind: kindAt(view, at),
      whole: view.getUint32(at + field.whole),
      part: view.getUint32(at + field.part),
      changesAtMs: view.getUint32(at + field.changesAtSeconds) * 1000,
      expireAtMs: view.getFloat64(at + field.expireAtMs),
      round,
      isConfirmed: !this.#unconfirmed.has(round),
    };
  }
}

/** Ignores errors: a file that stays only wastes space. */
export function removeLedger(dir: string | undefined, state: LedgerState | undefined): void {
  if (dir === undefined || state === undefined) return;
  unlessSystemError(() => {
    for (const file of readdirSync(dir)) if (file.startsWith(`${state.name}.keys`)) rmSync(join(dir, file));
  });
}

/** 53 bits. The database is hashed, because the first byte of a key can undo a small change of the seed. */
function idOf({ db, key }: KeyName, mixesDatabase: boolean): number {
  const hash = (seed: number): number =>
    hashOfText(key, mixesDatabase && db !== 0 ? hashOfText(String(db), seed) : seed + db);
  return (hash(0x9e3779b9) >>> 11) * 2 ** 32 + (hash(0x7f4a7c15) >>> 0);
}

function roundAt(view: DataView, at: number): number {
  return view.getUint32(at + field.roundAndKind) >>> 2;
}

function kindAt(view: DataView, at: number): KeyState['kind'] {
  return kinds[view.getUint32(at + field.roundAndKind) % 4] ?? 'edited';
}
