/**
 * File system calls of the append only file, one per step, so that tests can crash between any two. Each throws the
 * system's error.
 */

import {
  close,
  closeSync,
  constants,
  existsSync,
  fdatasync,
  fdatasyncSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  statSync,
  unlinkSync,
} from 'node:fs';
import { open } from 'node:fs/promises';
import { limits } from '../../../core/limits.ts';
import { append, openToAppend, renameFile, syncFolder } from '../../../core/platform/files.ts';
import { readLimitedSync } from '../../../core/read-limited.ts';

export interface Disk {
  exists(path: string): boolean;
  isFolder(path: string): boolean;
  /** Does nothing if the folder exists. */
  makeFolder(path: string): void;
  sizeOf(path: string): number;
  /** Reads a small file as latin1. */
  readText(path: string): string;
  /** Reads a file of any size. The caller owns each piece. */
  pieces(path: string, pieceBytes: () => number): AsyncIterable<Buffer>;
  openToAppend(path: string): number;
  /** Creates the file, or truncates it. */
  openNew(path: string): number;
  /** Appends; returns the number of bytes written, which may be fewer. */
  write(file: number, bytes: Uint8Array): number;
  /** fdatasync. */
  sync(file: number): void;
  /** fdatasync in the background. */
  syncSoon(file: number): Promise<void>;
  truncate(file: number, sizeBytes: number): void;
  close(file: number): void;
  rename(source: string, target: string): void;
  /** Unlinks the file at once and frees its space in the background. Ignores errors. */
  removeSoon(path: string): void;
  /** Makes created, removed and renamed files durable. */
  syncFolder(path: string): void;
}

async function* piecesOf(path: string, pieceBytes: () => number): AsyncGenerator<Buffer> {
  await using file = await open(path, 'r');
  for (;;) {
    const piece = Buffer.allocUnsafe(pieceBytes());
    const { bytesRead } = await file.read(piece, 0, piece.length);
    if (bytesRead === 0) return;
    yield piece.subarray(0, bytesRead);
  }
}

/** Deleting a large file is slow. While it is open, only its name is removed. Source: Redis rdb.c bg_unlink. */
function removeSoon(path: string): void {
  try {
    const file = openSync(path, 'r');
    try {
      unlinkSync(path);
    } finally {
      close(file, () => {});
    }
  } catch {
    // A leftover file is harmless.
  }
}

export const systemDisk: Disk = {
  exists: existsSync,
  isFolder: (path) => statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false,
  makeFolder(path) {
    if (!this.isFolder(path)) mkdirSync(path, 0o755);
  },
  sizeOf: (path) => statSync(path).size,
  readText: (path) => readLimitedSync(path, limits.nodeFile).latin1Slice(),
  pieces: piecesOf,
  openToAppend: (path) => openToAppend(path, 0o644),
  openNew: (path) => openToAppend(path, 0o644, constants.O_TRUNC),
  write: (file, bytes) => append(file, bytes),
  sync: fdatasyncSync,
  syncSoon: (file) =>
    new Promise((resolve, reject) => {
      fdatasync(file, (error) => (error ? reject(error) : resolve()));
    }),
  truncate: ftruncateSync,
  close: closeSync,
  rename: renameFile,
  removeSoon,
  syncFolder,
};

/** Writes all bytes, or throws the system's error. */
export function writeAll(disk: Disk, file: number, bytes: Uint8Array): void {
  for (let at = 0; at < bytes.length;) at += disk.write(file, bytes.subarray(at));
}
