/**
 * Looks in the contents of several RDB files for evidence that they are not one set: the same key, slot or server in
 * two of them, or times that are far apart. Finding none does not prove that they are one.
 */
import { basename } from 'node:path';
import { roughly } from '../core/duration.ts';
import { masterIdOfFile } from '../plan/backup-manifest.ts';
import type { RdbKey } from '../protocol/rdb/scanner.ts';
import { keySlot, SLOT_COUNT } from '../protocol/slots/key-slot.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { idOfKey, nameOfKey } from '../transfer/live/scope.ts';
import { Clashes } from './clashes.ts';
import { KeyChecksums } from './key-checksums.ts';
import type { ListedFile } from './list-files.ts';
import { type Origin, readKeysOf } from './validate.ts';

/** redis-cli saves one master after another. Two files may be this far apart, plus the time for their bytes. */
const maxGapMs = 3_600_000;
const slowestBytesPerMs = 1000;
/** Enough to find a real repetition among chance matches of checksums. */
const maxSuspects = 100;
/**
 * How many of the first keys of each file are searched for in the other files. The repeated checksums alone may all
 * come from one pair of large files, which would hide the other pairs.
 */
const samplesOfFile = 100;

interface Seen extends ListedFile, Origin {
  readonly bytes: number;
}

export class OneSet {
  /** Undefined if the slots of the files already rule out a key in two of them. */
  readonly #keys: KeyChecksums | undefined;
  /** For each slot, the files that have a key in it. Covers only files of cluster nodes whose slots are unknown. */
  readonly #holders = new Map<number, Set<string>>();
  /** The IDs of the first keys of each file. */
  readonly #samples = new Map<ListedFile, string[]>();
  readonly #clashes = new Clashes();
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

  addKey(file: ListedFile, key: RdbKey): void {
    if (this.#keys === undefined) return;
    this.#keys.add(key);
    const samples = this.#samples.getOrInsertComputed(file, () => []);
    if (samples.length < samplesOfFile) samples.push(idOfKey(key));
    if (!this.#ofUnknownSlots.has(file)) return;
    const slot = keySlot(key.key);
    const holders = this.#holders.getOrInsertComputed(slot, () => new Set());
    if (!holders.has(file.file)) this.#addHolder(holders, file, `both have keys of slot ${slot}`);
  }

  /** Records a clash with each file that holds the same slot or key, unless one is known. */
  #addHolder(holders: Set<string>, { file }: ListedFile, evidence: string): void {
    for (const other of holders)
      if (other !== file && !this.#clashes.has(other, file)) this.#clashes.add(other, file, evidence);
    holders.add(file);
  }

  addFile(file: Seen): void {
    // The checksums in backup.json prove that files belong together.
    const twins =
      file.expected === undefined ? this.#seen.filter((other) => isOfSameServer(other, file)) : [];
    for (const twin of twins)
      this.#clashes.add(twin.file, file.file, 'are snapshots of the same server or its replicas');
    this.#seen.push(file);
  }

  /** Call this after the last file. Throws a TribError ("unsafe") that names all pairs. */
  async end(): Promise<void> {
    await this.#findRepeatedKeys();
    this.#clashes.refuse(this.#seen);
    const dated = this.#seen
      .filter((file) => file.expected === undefined && isOfCluster(file))
      .flatMap((file) => (file.savedAtMs === undefined ? [] : [{ ...file, savedAtMs: file.savedAtMs }]))
      .sort((a, b) => a.savedAtMs - b.savedAtMs);
    for (const [index, later] of dated.entries()) {
      const earlier = dated[index - 1] ?? later;
      const gapMs = later.savedAtMs - earlier.savedAtMs;
      if (gapMs > maxGapMs + earlier.bytes / slowestBytesPerMs)
        this.#clashes.add(earlier.file, later.file, `were saved ${roughly(gapMs)} apart`);
    }
    this.#clashes.refuse(this.#seen);
  }

  async #findRepeatedKeys(): Promise<void> {
    const suspects = this.#keys?.repeated(maxSuspects);
    if (suspects === undefined || suspects.size === 0) return;
    const sampled = new Set([...this.#samples.values()].flat());
    const holders = new Map<string, Set<string>>();
    for (const file of this.#seen) {
      for await (const { keys } of readKeysOf(file)) {
        for (const key of keys.filter((each) => suspects.has(each) || sampled.has(idOfKey(each)))) {
          const others = holders.getOrInsert(idOfKey(key), new Set());
          this.#addHolder(others, file, `both have the key "${nameOfKey(key)}"`);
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
