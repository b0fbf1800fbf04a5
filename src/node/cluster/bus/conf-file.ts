/**
 * Reads, writes and locks nodes.conf. Writes are atomic, and only one node uses the file at a time.
 * Source: Redis 7.0 cluster.c clusterLoadConfig, clusterSaveConfig, clusterLockConfig. Redis locks the file with
 * flock, which Node.js lacks: here a lock file next to it names the process that uses it.
 */

import { closeSync, fsyncSync, openSync, readFileSync, rmSync, statSync, writeSync } from 'node:fs';
import { dirname } from 'node:path';
import { messageOf } from '../../../core/errors.ts';
import { limits } from '../../../core/limits.ts';
import { linkFile, renameFile, syncFolder } from '../../../core/platform/files.ts';
import { startIdOf, stillRuns } from '../../../core/platform/processes.ts';
import { readLimitedSync } from '../../../core/read-limited.ts';

/** The file is in use by another node or unusable. The message is Redis's. */
export class ConfFileError extends Error {
  override readonly name = 'ConfFileError';
}

/**
 * File system calls of a save, one per step, so that tests can crash between any two. Each throws the system's
 * error.
 */
export interface ConfDisk {
  /** Creates the file, or truncates it. */
  open(path: string): number;
  /** Appends; returns the number of bytes written. */
  write(file: number, bytes: Uint8Array): number;
  sync(file: number): void;
  close(file: number): void;
  rename(source: string, target: string): void;
  syncFolder(path: string): void;
}

const systemDisk: ConfDisk = {
  open: (path) => openSync(path, 'w', 0o644),
  write: (file, bytes) => writeSync(file, bytes),
  sync: fsyncSync,
  close: closeSync,
  rename: renameFile,
  syncFolder,
};

/** Keeps the text of nodes.conf: in a file, or in memory for tests. */
export interface ConfStore {
  /** Undefined if nothing was written yet. */
  read(): string | undefined;
  /** Saves the text; `synced`: returns once the disk has it. Throws on failure. */
  write(text: string, synced: boolean): void;
  /** The node no longer uses it. */
  release(): void;
}

export class ConfFile implements ConfStore {
  readonly path: string;
  readonly #disk: ConfDisk;
  readonly #lockPath: string;
  readonly #holder: string;

  /** Locks the file at `path`. `token` distinguishes nodes of the same process. Throws a ConfFileError. */
  constructor(path: string, token: string, disk: ConfDisk = systemDisk) {
    this.path = path;
    this.#disk = disk;
    this.#lockPath = `${path}.lock`;
    this.#holder = `${process.pid} ${startIdOf(process.pid) ?? ''} ${token}\n`;
    try {
      if (isFlocked(path) || !this.#take()) throw new ConfFileError(usedElsewhere(path));
    } catch (error) {
      if (error instanceof ConfFileError) throw error;
      throw new ConfFileError(`Can't open ${path} in order to acquire a lock: ${messageOf(error)}`);
    }
  }

  /** Undefined if the file does not exist or is empty (redis-server creates an empty one to lock it). */
  read(): string | undefined {
    try {
      const text = readLimitedSync(this.path, limits.nodeFile).latin1Slice();
      return text === '' ? undefined : text;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      throw new ConfFileError(`Loading the cluster node config from ${this.path}: ${messageOf(error)}`);
    }
  }

  /** After an error the file holds the old text or the new one, never a part. */
  write(text: string, synced = true): void {
    const temporary = `${this.path}.tmp`;
    writeWhole(this.#disk, temporary, text, synced);
    this.#disk.rename(temporary, this.path);
    if (synced) this.#disk.syncFolder(dirname(this.path));
  }

  /** Unlocks the file. */
  release(): void {
    if (holderOf(this.#lockPath) === this.#holder) rmSync(this.#lockPath, { force: true });
  }

  /** Link a finished file: the lock must never be visible without its holder. */
  #take(): boolean {
    const own = `${this.#lockPath}.${process.pid}.${this.#holder.trim().split(' ')[2]}`;
    writeWhole(systemDisk, own, this.#holder, false);
    try {
      for (let tries = 0; tries < 3; tries++) {
        if (linkFile(own, this.#lockPath)) return true;
        const holder = holderOf(this.#lockPath);
        if (holder === undefined) continue;
        if (isAlive(holder)) return false;
        this.#putAside(holder);
      }
      return false;
    } finally {
      rmSync(own, { force: true });
    }
  }

  /** Removes the lock of a dead process. If another process has replaced it meanwhile, restores that lock. */
  #putAside(dead: string): void {
    const aside = `${this.#lockPath}.${process.pid}.stale`;
    try {
      renameFile(this.#lockPath, aside);
    } catch {
      return;
    }
    if (holderOf(aside) !== dead) linkFile(aside, this.#lockPath);
    rmSync(aside, { force: true });
  }
}

function usedElsewhere(path: string): string {
  return (
    `Sorry, the cluster configuration file ${path} is already used by a different Redis Cluster node. ` +
    'Please make sure that different nodes use different cluster configuration files.'
  );
}

/** A write may be partial; on a full disk the next one fails. */
function writeWhole(disk: ConfDisk, path: string, text: string, synced: boolean): void {
  const bytes = Buffer.from(text, 'latin1');
  const file = disk.open(path);
  try {
    for (let at = 0; at < bytes.length;) at += disk.write(file, bytes.subarray(at));
    if (synced) disk.sync(file);
  } finally {
    disk.close(file);
  }
}

function holderOf(lockPath: string): string | undefined {
  try {
    return readFileSync(lockPath, 'latin1');
  } catch {
    return undefined;
  }
}

function isAlive(holder: string): boolean {
  const [pid = '', startId = ''] = holder.split(' ');
  return stillRuns(Number(pid), startId);
}

/** True if redis-server locks the file: Linux lists all flocks by inode. */
function isFlocked(path: string): boolean {
  try {
    const { ino } = statSync(path);
    const locks = readFileSync('/proc/locks', 'latin1').split('\n');
    return locks.some((line) => / FLOCK /.test(line) && line.split(/\s+/)[5]?.endsWith(`:${ino}`));
  } catch {
    return false;
  }
}
