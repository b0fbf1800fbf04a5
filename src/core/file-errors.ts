/** Says in words why a file or a folder cannot be used. */
import { messageOf } from './errors.ts';

/** "ENOENT"; "" for an error that is not from the system. */
export function codeOf(error: unknown): string {
  if (!(error instanceof Error && 'code' in error)) return '';
  // `rmSync` gives a code to only a few of the system's errors, and none to a read-only file system.
  return error.code === '' && 'syscall' in error ? 'UNKNOWN' : String(error.code);
}

const reasons: Readonly<Record<string, string>> = {
  ENOSPC: 'the disk is full',
  EDQUOT: 'the quota of disk space is used up',
  EFBIG: 'the file is larger than the system allows',
  EROFS: 'the file system is read-only',
  EACCES: 'permission denied',
  EPERM: 'permission denied',
  ENOENT: 'there is no such file or folder',
  EISDIR: 'it is a folder',
  ENOTDIR: 'it is not a folder',
  EEXIST: 'it is not a folder',
};

/** A clause without a full stop: "permission denied". */
export function reasonOf(error: unknown): string {
  return reasons[codeOf(error)] ?? messageOf(error);
}
