/**
 * Source code of the process that writes files for a node: copies standard input to a temp file named after its
 * pid, syncs it and renames it to the target. A string, because it must also run where the node is bundled into one
 * file.
 * The node confirms on descriptor 3 that the data is complete. If that descriptor closes without data, the node has
 * died, and the process deletes the file.
 * Source: the child of Redis (rdb.c rdbSave; rio.c rioSetAutoSync).
 */

import { cannotSync, heldFile } from '../../core/platform/files.ts';

/** Reported as JSON on standard error. */
export interface WriteFailure {
  readonly operation: 'open' | 'write' | 'fsync' | 'fclose' | 'rename' | 'fsyncFileDir';
  /** Error code like "ENOSPC", or a sentence for other errors. */
  readonly code: string;
}

/**
 * Arguments: the temp file's name before and after the pid, the file to replace ("" for none), and the bytes
 * between syncs (0: one at the end).
 */
export const writerProgram = `
const fs = require('fs');
const [prefix, suffix, target, syncBytes] = process.argv.slice(1);
const path = prefix + process.pid + suffix;
const isWindows = process.platform === 'win32';
const held = ${JSON.stringify(heldFile)};
let operation = 'open';
let fd;
try {
  fd = fs.openSync(path, 'w');
  operation = 'write';
  const buffer = Buffer.allocUnsafe(1 << 17);
  let unsynced = 0;
  for (let count; (count = fs.readSync(0, buffer)) > 0; ) {
    for (let at = 0; at < count; ) at += fs.writeSync(fd, buffer, at, count - at);
    unsynced += count;
    if (syncBytes > 0 && unsynced >= syncBytes) {
      fs.fdatasyncSync(fd);
      unsynced = 0;
    }
  }
  operation = 'fsync';
  fs.fsyncSync(fd);
  operation = 'fclose';
  fs.closeSync(fd);
  if (fs.readSync(3, buffer) === 0) {
    fs.unlinkSync(path);
    process.exit(1);
  }
  if (target !== '') {
    operation = 'rename';
    for (let tries = 1; ; tries++) {
      try {
        fs.renameSync(path, target);
        break;
      } catch (error) {
        if (!isWindows || !held.codes.includes(error.code) || tries === held.tries) throw error;
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, held.pauseMs);
      }
    }
    operation = 'fsyncFileDir';
    try {
      if (!isWindows) fs.fsyncSync(fs.openSync(require('path').dirname(target), 'r'));
    } catch (error) {
      if (!${JSON.stringify([...cannotSync])}.includes(error.code)) throw error;
    }
  }
} catch (error) {
  fs.writeSync(2, JSON.stringify({ operation, code: error.code }));
  try {
    fs.unlinkSync(path);
  } catch {}
  process.exit(1);
}
`;
