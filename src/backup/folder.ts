/**
 * Writes the folder of a backup. The folder must be empty, apart from files of a killed backup. Every file is written
 * with the suffix .part; at the end all are renamed, the manifest last. A failed backup leaves the folder as it was.
 */

import { createHash } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { type FileHandle, open, readdir, rm, rmdir, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import type { Clock } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';
import { ifSystemError } from '../core/expected-errors.ts';
import { codeOf, reasonOf } from '../core/file-errors.ts';
import { renameFile, syncFolder } from '../core/platform/files.ts';
import { foreign } from '../core/secrets.ts';
import { MANIFEST_FILE, PART_SUFFIX } from '../plan/backup-manifest.ts';
import { RdbError } from '../protocol/rdb/errors.ts';
import type { SlotSet } from '../protocol/slots/slot-set.ts';
import { IncomingFile, type Verification } from './incoming-file.ts';
import { MAKER_FILE, makerText, removeLeftovers } from './leftovers.ts';

export interface SavedFile extends Verification {
  readonly bytes: number;
  /** Lower-case hex. */
  readonly sha256: string;
}

export class BackupFolder {
  readonly dir: string;
  /** The outermost folder that was created; undefined if the folder existed. */
  readonly #made: string | undefined;
  readonly #parts: string[] = [];

  private constructor(dir: string, made: string | undefined) {
    this.dir = dir;
    this.#made = made;
  }

  /** Creates the folder if necessary. Throws a TribError: "usage" if it is not empty, "failed" otherwise. */
  static async prepare(given: string, clock: Clock): Promise<BackupFolder> {
    const dir = resolve(given);
    let made: string | undefined;
    try {
      made = mkdirSync(dir, { recursive: true, mode: 0o700 });
    } catch (error) {
      throw new TribError('failed', `Cannot create the folder ${foreign(dir)}: ${reasonOf(error)}.`);
    }
    const found = await readdir(dir).catch((error: unknown) => {
      throw new TribError('failed', `Cannot read the folder ${dir}: ${reasonOf(error)}.`);
    });
    // Leftovers that cannot be removed make the folder not empty.
    const names = await removeLeftovers(dir, found, clock).catch(ifSystemError(found));
    if (names.includes(MAKER_FILE) && !names.includes(MANIFEST_FILE)) throw inUse(dir);
    const [name] = names.filter((other) => other !== 'lost+found');
    if (name !== undefined) throw unusable(`The folder ${dir} is not empty: it contains ${name}.`);
    const folder = new BackupFolder(dir, made);
    try {
      await writeFile(join(dir, MAKER_FILE), makerText(), { mode: 0o600, flag: 'wx' });
    } catch (error) {
      if (codeOf(error) === 'EEXIST') throw inUse(dir);
      await folder.abandon();
      throw cannotWrite(dir, error);
    }
    return folder;
  }

  /**
   * Writes an RDB file as it arrives and verifies it, so that an incomplete or damaged file fails here.
   * `onBytes` gets the number of bytes written. `slots`: those of the master, to count other keys.
   * Throws a TribError ("failed"), and errors of `pieces`.
   */
  async save(
    file: string,
    pieces: AsyncIterable<Buffer>,
    onBytes: (bytes: number) => void,
    slots?: SlotSet,
  ): Promise<SavedFile> {
    const sha256 = createHash('sha256');
    const incoming = new IncomingFile(slots);
    let bytes = 0;
    return this.#write(file, async (handle, path) => {
      for await (const piece of pieces) {
        incoming.feed(piece);
        sha256.update(piece);
        await handle.appendFile(piece);
        bytes += piece.length;
        onBytes(bytes);
      }
      return { bytes, sha256: sha256.digest('hex'), ...(await incoming.end(path)) };
    });
  }

  /** Throws a TribError ("failed"). */
  async saveText(file: string, text: string): Promise<void> {
    await this.#write(file, (handle) => handle.appendFile(text));
  }

  /** Renames all files to their final names, in the order in which they were begun, and syncs the folder. */
  async complete(): Promise<void> {
    try {
      for (const part of this.#parts) renameFile(part, part.slice(0, -PART_SUFFIX.length));
      syncFolder(this.dir);
      await rm(join(this.dir, MAKER_FILE), { force: true });
    } catch (error) {
      throw cannotWrite(this.dir, error);
    }
  }

  /** Deletes everything written. Never throws: the caller reports the original error. */
  async abandon(): Promise<void> {
    const names = this.#parts.flatMap((part) => [part, part.slice(0, -PART_SUFFIX.length)]);
    await Promise.all(names.map((name) => rm(name, { force: true }).catch(ifSystemError(undefined))));
    await rm(join(this.dir, MAKER_FILE), { force: true }).catch(ifSystemError(undefined));
    if (this.#made === undefined) return;
    // From the inside out, and only empty folders: other files must survive.
    for (let dir = this.dir; dir.startsWith(this.#made); dir = join(dir, '..')) {
      const isGone = await rmdir(dir).then(() => true, ifSystemError(false));
      if (!isGone) return;
    }
  }

  async #write<Result>(
    file: string,
    work: (handle: FileHandle, path: string) => Promise<Result>,
  ): Promise<Result> {
    const part = join(this.dir, file + PART_SUFFIX);
    try {
      const isAgain = this.#parts.includes(part);
      await using handle = await open(part, isAgain ? 'w' : 'wx', 0o600);
      if (!isAgain) this.#parts.push(part);
      const result = await work(handle, part);
      await handle.sync();
      return result;
    } catch (error) {
      if (error instanceof TribError) throw error;
      if (error instanceof RdbError)
        throw new TribError(
          'failed',
          `The data received for ${file} is not a valid RDB file: ${error.message}.`,
          {
            hint: 'The backup was deleted. Try again; if the server is newer than this trib, update trib first.',
          },
        );
      throw cannotWrite(this.dir, error);
    }
  }
}

function inUse(dir: string): TribError {
  return unusable(`Another backup is being written to ${dir}.`);
}

function unusable(message: string): TribError {
  return new TribError('usage', message, { hint: 'Give a new or an empty folder.' });
}

function cannotWrite(dir: string, error: unknown): TribError {
  return new TribError('failed', `Cannot write the backup to ${dir}: ${reasonOf(error)}.`, {
    hint: 'Its files were deleted. The cluster is unchanged.',
  });
}
