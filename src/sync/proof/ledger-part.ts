/**
 * Stores entries of a fixed size in the order of their arrival: in a file, or in memory while there is none. Each begins
 * with the ID of its key.
 */

import { appendFileSync, closeSync, openSync, readSync, statSync, truncateSync } from 'node:fs';
import { replaceFile } from '../../core/replace-file.ts';
import { IdFilter } from './id-filter.ts';

const entryBytes = 32;
const firstPieceBytes = 128 * entryBytes;
const blockEntries = 4096;
const blockBytes = blockEntries * entryBytes;

export class LedgerPart {
  readonly #file: string | undefined;
  #fileBytes = 0;
  #hasWritten = false;
  /**
   * The IDs in each full block of the file that a search has read. Every key that expires on the target is looked up, and
   * must not cost a read of the whole file.
   */
  readonly #filters = new Map<number, IdFilter>();
  /** Its first `#unsavedBytes` follow those of the file. */
  unsaved = viewOf(firstPieceBytes);
  #unsavedBytes = 0;

  /** Throws the system's error, unless it `isNew`. */
  constructor(file: string | undefined, isNew: boolean) {
    this.#file = file;
    const size = file === undefined || isNew ? 0 : (statSync(file, { throwIfNoEntry: false })?.size ?? 0);
    this.#fileBytes = size - (size % entryBytes);
  }

  get bytes(): number {
    return this.#fileBytes + this.#unsavedBytes;
  }

  /** Returns the offset of a new entry in `unsaved`. */
  add(): number {
    if (this.#unsavedBytes === this.unsaved.byteLength) {
      const larger = viewOf(2 * this.#unsavedBytes);
      bytesOf(larger).set(bytesOf(this.unsaved));
      this.unsaved = larger;
    }
    this.#unsavedBytes += entryBytes;
    return this.#unsavedBytes - entryBytes;
  }

  /** Throws the system's error, and then keeps the entries in memory. */
  save(): void {
    if (this.#file === undefined || this.#unsavedBytes === 0) return;
    // A crash or a full disk may have left half an entry.
    if (!this.#hasWritten && statSync(this.#file, { throwIfNoEntry: false }))
      truncateSync(this.#file, this.#fileBytes);
    this.#hasWritten = false;
    appendFileSync(this.#file, bytesOf(this.unsaved).subarray(0, this.#unsavedBytes), { mode: 0o600 });
    this.#hasWritten = true;
    this.#fileBytes += this.#unsavedBytes;
    this.#unsavedBytes = 0;
  }

  /**
   * Visits the newest entry first, and goes on while `visit` returns true. With `ids`, it may skip the entries of other
   * keys. Throws the system's error.
   */
  backwards(visit: (view: DataView, at: number) => boolean, ids?: readonly number[]): void {
    const visitAll = (view: DataView, bytes: number): boolean => {
      for (let at = bytes - entryBytes; at >= 0; at -= entryBytes) if (!visit(view, at)) return false;
      return true;
    };
    if (!visitAll(this.unsaved, this.#unsavedBytes) || this.#file === undefined || this.#fileBytes === 0)
      return;
    const fd = openSync(this.#file, 'r');
    try {
      const view = viewOf(Math.min(blockBytes, this.#fileBytes));
      for (let block = Math.ceil(this.#fileBytes / blockBytes) - 1; block >= 0; block--) {
        const filter = this.#filters.get(block);
        if (filter && ids?.every((id) => !filter.mayHave(id))) continue;
        const start = block * blockBytes;
        const bytes = readSync(fd, view, 0, Math.min(blockBytes, this.#fileBytes - start), start);
        if (!visitAll(view, bytes)) return;
        if (ids && !filter && bytes === blockBytes) this.#filters.set(block, filterOf(view));
      }
    } finally {
      closeSync(fd);
    }
  }

  /** `keeps` is asked about the newest entry first. Throws the system's error, and has then changed nothing. */
  filter(keeps: (view: DataView, at: number) => boolean): void {
    const kept = viewOf(this.bytes);
    let start = this.bytes;
    this.backwards((view, at) => {
      if (!keeps(view, at)) return true;
      start -= entryBytes;
      for (let word = 0; word < entryBytes; word += 4)
        kept.setUint32(start + word, view.getUint32(at + word));
      return true;
    });
    const bytes = bytesOf(kept).subarray(start);
    if (this.#file === undefined) {
      bytesOf(this.unsaved).set(bytes);
      this.#unsavedBytes = bytes.length;
      return;
    }
    replaceFile(this.#file, bytes, { sync: false });
    [this.#fileBytes, this.#unsavedBytes] = [bytes.length, 0];
    this.#filters.clear();
  }
}

function filterOf(block: DataView): IdFilter {
  const filter = new IdFilter(blockEntries);
  for (let at = 0; at < blockBytes; at += entryBytes) filter.add(block.getFloat64(at));
  return filter;
}

function viewOf(bytes: number): DataView {
  return new DataView(new ArrayBuffer(bytes));
}

function bytesOf({ buffer }: DataView): Uint8Array {
  return new Uint8Array(buffer);
}
