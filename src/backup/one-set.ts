/**
 * Looks in the contents of several RDB files for evidence that they are not one set: the same key, slot or server in
 * two of them, or times that are far apart. Finding none does not prove that they are one.
 */
import { basename } from 'node:path';
import { roughly } from '../core/duration.ts';
import type { TribError } from '../core/errors.ts';
import { masterIdOfFile } from '../plan/backup-manifest.ts';
import type { RdbKey } from '../protocol/rdb/scanner.ts';
import { keySlot, SLOT_COUNT } from '../protocol/slots/key-slot.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { idOfKey, nameOfKey } from '../transfer/live/scope.ts';
import { mixedFiles } from './coverage.ts';
import { KeyChecksums } from './key-checksums.ts';
import type { ListedFile } from './list-files.ts';
import { type Origin, readKeysOf } from './validate.ts';

/** redis-cli saves one master after another. Two files may be this far apart, plus the time for their bytes. */
const maxGapMs = 3_600_000;
const slowestBytesPerMs = 1000;
/** Enough to find a real repetition among chance matches of checksums. */
const maxSuspects = 100;

interface Seen extends ListedFile, Origin {
  readonly bytes: number;
}

export class OneSet {
  /** Undefined if the slots of the files already rule out a key in two of them. */
  readonly #keys: KeyChecksums | undefined;
  /** For files of cluster nodes whose slots are unknown: the first with a key of each slot. */
  readonly #holders = new Array<ListedFile | undefined>(SLOT_COUNT).fill(undefined);
  readonly #ofUnknownSlots: ReadonlySet<ListedFile>;
  readonly #seen: Seen[] = [];

  constructor(files: readonly ListedFile[]) {
    const sizes = files.map(({ slots }) =>
      slots === undefined ? SLOT_COUNT : SlotSet.fromRanges(slots).size,
    );
    const covered = SlotSet.fromRanges(files.flatMap(({ slots }) => slots ?? [])).size;
    const mayOverlap = files.length > 1 && sizes.reduce((sum, size) => sum + size, 0) > covered;
    this.#keys = mayOverlap ? new KeyChecksums() : undefined;
    this.#ofUnknownSlots = new Set(files.filter((each) => each.slots === undefined && isOfCluster(each)));
  }

  /** Throws a TribError ("unsafe"). */
  addKey(file: ListedFile, key: RdbKey): void {
    if (this.#keys === undefined) return;
    this.#keys.add(key);
    if (!this.#ofUnknownSlots.has(file)) return;
    const slot = keySlot(key.key);
    this.#holders[slot] ??= file;
    if (this.#holders[slot] !== file)
      throw notOneSet(this.#holders[slot], file, `both have keys of slot ${slot}`);
  }

  /** Throws a TribError ("unsafe"). */
  addFile(file: Seen): void {
    // The checksums in backup.json prove that files belong together.
    if (file.expected === undefined) {
      const twin = this.#seen.find((other) => isOfSameServer(other, file));
      if (twin !== undefined) throw notOneSet(twin, file, 'are snapshots of the same server or its replicas');
    }
    this.#seen.push(file);
  }

  /** Call this after the last file. Throws a TribError ("unsafe"). */
  async end(): Promise<void> {
    await this.#refuseRepeatedKey();
    const dated = this.#seen
      .filter((file) => file.expected === undefined && isOfCluster(file))
      .flatMap((file) => (file.savedAtMs === undefined ? [] : [{ ...file, savedAtMs: file.savedAtMs }]))
      .sort((a, b) => a.savedAtMs - b.savedAtMs);
    for (const [index, later] of dated.entries()) {
      const earlier = dated[index - 1] ?? later;
      const gapMs = later.savedAtMs - earlier.savedAtMs;
      if (gapMs > maxGapMs + earlier.bytes / slowestBytesPerMs)
        throw notOneSet(earlier, later, `were saved ${roughly(gapMs)} apart`);
    }
  }

  async #refuseRepeatedKey(): Promise<void> {
    const suspects = this.#keys?.repeated(maxSuspects);
    if (suspects === undefined || suspects.size === 0) return;
    const firstWith = new Map<string, ListedFile>();
    for (const file of this.#seen) {
      for await (const { keys } of readKeysOf(file)) {
        for (const key of keys.filter((each) => suspects.has(each))) {
          const first = firstWith.get(idOfKey(key)) ?? file;
          if (first !== file) throw notOneSet(first, file, `both have the key "${nameOfKey(key)}"`);
          firstWith.set(idOfKey(key), file);
        }
      }
    }
  }
}

function isOfCluster({ file }: ListedFile): boolean {
  return masterIdOfFile(basename(file)) !== undefined;
}

function isOfSameServer(a: Seen, b: Seen): boolean {
  if (isOfCluster(a) && isOfCluster(b))
    return masterIdOfFile(basename(a.file)) === masterIdOfFile(basename(b.file));
  return a.replicationId !== undefined && a.replicationId === b.replicationId;
}

function notOneSet(a: ListedFile, b: ListedFile, evidence: string): TribError {
  return mixedFiles(
    `${basename(a.file)} and ${basename(b.file)} ${evidence}, so trib cannot tell which data you mean.`,
  );
}
