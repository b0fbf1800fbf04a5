/** Replaces a small file atomically: after a crash, either the old or the new content is complete. */

import { closeSync, fchmodSync, fsyncSync, openSync, rmSync, writeSync } from 'node:fs';
import { dirname } from 'node:path';
import { renameFile, syncFolder } from './platform/files.ts';

/**
 * Writes to `path`.`uniqueName`, then renames it. Throws the system's error, after it has removed the temporary file.
 */
export function replaceFile(path: string, data: Uint8Array, uniqueName: string): void {
  const temporary = `${path}.${uniqueName}`;
  const file = openSync(temporary, 'wx', 0o600);
  try {
    for (let at = 0; at < data.length;) at += writeSync(file, data, at);
    fsyncSync(file);
    fchmodSync(file, 0o644 & ~process.umask());
    renameFile(temporary, path);
  } catch (error) {
    rmSync(temporary, { force: true });
    throw error;
  } finally {
    closeSync(file);
  }
  syncFolder(dirname(path));
}
