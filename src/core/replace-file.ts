/**
 * Replaces a small file atomically. The packages `atomically` and `write-file-atomic` cannot do this job: they ignore a
 * short write, so a full disk makes them replace the file with a truncated one.
 */

import { unlinkSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { unlessSystemError } from './expected-errors.ts';
import { renameFile, syncFolder } from './platform/files.ts';

interface Replacing {
  /** By default only the owner may read the file. The umask applies. */
  readonly mode?: number;
  /** Unless it is false, the file and its folder are synced, so that the new content survives a power cut. */
  readonly sync?: boolean;
  /** Ends the name of the temporary file. Processes that write one file at the same time need different ones. */
  readonly suffix?: string;
}

/** Throws the system's error, after it has removed the temporary file. */
export function replaceFile(
  path: string,
  data: string | Uint8Array,
  { mode = 0o600, sync = true, suffix = 'part' }: Replacing = {},
): void {
  const temporary = `${path}.${suffix}`;
  // Remove what a killed process has left, since it would keep its mode.
  unlessSystemError(() => unlinkSync(temporary));
  try {
    writeFileSync(temporary, data, { mode, flag: 'wx', flush: sync });
    renameFile(temporary, path);
  } catch (error) {
    unlessSystemError(() => unlinkSync(temporary));
    throw error;
  }
  if (sync) syncFolder(dirname(path));
}
