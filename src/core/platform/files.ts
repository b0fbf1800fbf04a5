/** What differs between systems and file systems: syncing folders, hard links, renaming, removing and appending. */

import { closeSync, constants, copyFileSync, fstatSync, openSync, rmSync, writeSync } from 'node:fs';
import { codeOf } from '../file-errors.ts';
import { stallThread } from '../stall.ts';
import { thisSystem } from './system.ts';

/** Errors of systems that cannot open or sync folders. Source: Redis util.c fsyncFileDir. */
export const cannotSync: ReadonlySet<string> = new Set([
  'EACCES',
  'EBADF',
  'EINVAL',
  'EISDIR',
  'ENOSYS',
  'ENOTSUP',
  'EPERM',
]);

/**
 * Syncs a folder: a new or renamed file survives a power loss only after that. Does nothing where folders cannot be
 * synced. Throws the system's error.
 */
export function syncFolder(path: string, system = thisSystem): void {
  if (system.platform === 'win32') return;
  try {
    const folder = openSync(path, 'r');
    try {
      system.fsync(folder);
    } finally {
      closeSync(folder);
    }
  } catch (error) {
    if (!cannotSync.has(codeOf(error))) throw error;
  }
}

/** Errors of file systems without hard links. */
const cannotLink: ReadonlySet<string> = new Set(['EPERM', 'ENOTSUP', 'EOPNOTSUPP', 'ENOSYS']);

/**
 * Gives a finished file a second name. False if that exists already. Copies the file where the file system has no
 * hard links: then others may see it empty for a moment.
 */
export function linkFile(existing: string, path: string, system = thisSystem): boolean {
  try {
    try {
      system.link(existing, path);
    } catch (error) {
      if (!cannotLink.has(codeOf(error))) throw error;
      copyFileSync(existing, path, constants.COPYFILE_EXCL);
    }
    return true;
  } catch (error) {
    if (codeOf(error) === 'EEXIST') return false;
    throw error;
  }
}

/** Windows refuses to rename or delete a file while a virus scanner or an indexer has it open. */
export const heldFile = { codes: ['EPERM', 'EACCES', 'EBUSY'], tries: 40, pauseMs: 50 };

/** Replaces the target. Throws the system's error. */
export function renameFile(source: string, target: string, system = thisSystem): void {
  for (let tries = 1; ; tries++) {
    try {
      system.rename(source, target);
      return;
    } catch (error) {
      if (system.platform !== 'win32' || !heldFile.codes.includes(codeOf(error)) || tries === heldFile.tries)
        throw error;
      stallThread(heldFile.pauseMs);
    }
  }
}

/** With all that is in it. Does nothing if it is missing. Throws the system's error. */
export function removeFolder(path: string): void {
  rmSync(path, { recursive: true, force: true, maxRetries: 10, retryDelay: heldFile.pauseMs });
}

/** For `append`. Windows cannot truncate a file that was opened for appending, so there each write names the end instead. */
export function openToAppend(path: string, mode: number, flags = 0, system = thisSystem): number {
  const { O_WRONLY, O_CREAT, O_APPEND } = constants;
  return openSync(path, O_WRONLY | O_CREAT | flags | (system.platform === 'win32' ? 0 : O_APPEND), mode);
}

/** Returns the number of bytes written, which may be fewer. Throws the system's error. */
export function append(file: number, bytes: Uint8Array, system = thisSystem): number {
  return writeSync(file, bytes, 0, bytes.length, system.platform === 'win32' ? fstatSync(file).size : null);
}
