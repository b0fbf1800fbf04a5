/**
 * Writes a file atomically, for SAVE and the final save: to a temp file, synced, then renamed.
 * Source: Redis rdb.c rdbSave; util.c fsyncFileDir.
 */

import { closeSync, fdatasyncSync, fsyncSync, openSync, rmSync, writeSync } from 'node:fs';
import { dirname } from 'node:path';
import { messageOf } from '../../core/errors.ts';
import { renameFile, syncFolder } from '../../core/platform/files.ts';
import type { WriteFailure } from './writer-process.ts';

/** A step failed. The temp file is deleted. */
export class WriteError extends Error {
  override readonly name = 'WriteError';
  readonly failure: WriteFailure;

  constructor(operation: WriteFailure['operation'], cause: unknown) {
    super(`${operation} failed`, { cause });
    this.failure = { operation, code: (cause as NodeJS.ErrnoException).code ?? messageOf(cause) };
  }
}

/**
 * Writes one piece per step. When it returns, the target is replaced; if aborted earlier, the temp file is deleted.
 * `syncBytes`: bytes between syncs, 0 for only one at the end. Throws a WriteError.
 */
export function* writingFile(
  tempPath: string,
  target: string,
  pieces: Iterable<Buffer>,
  syncBytes: number,
): Generator<void, void> {
  let operation: WriteFailure['operation'] = 'open';
  let file: number | undefined;
  let hasTemp = false;
  try {
    file = openSync(tempPath, 'w');
    hasTemp = true;
    operation = 'write';
    let unsyncedBytes = 0;
    for (const piece of pieces) {
      for (let at = 0; at < piece.length;) at += writeSync(file, piece, at);
      unsyncedBytes += piece.length;
      if (syncBytes > 0 && unsyncedBytes >= syncBytes) {
        fdatasyncSync(file);
        unsyncedBytes = 0;
      }
      yield;
    }
    operation = 'fsync';
    fsyncSync(file);
    operation = 'fclose';
    const written = file;
    file = undefined;
    closeSync(written);
    operation = 'rename';
    renameFile(tempPath, target);
    hasTemp = false;
    operation = 'fsyncFileDir';
    syncFolder(dirname(target));
  } catch (error) {
    throw new WriteError(operation, error);
  } finally {
    if (file !== undefined) closeSync(file);
    if (hasTemp) rmSync(tempPath, { force: true });
  }
}
