/** Says in words why a file or a folder cannot be used. */
import { messageOf } from './errors.ts';

/** "ENOENT"; "" for an error that is not from the system. */
export function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : '';
}

/** A clause without a full stop: "permission denied". */
export function reasonOf(error: unknown): string {
  switch (codeOf(error)) {
    case 'ENOSPC':
      return 'the disk is full';
    case 'EDQUOT':
      return 'the quota of disk space is used up';
    case 'EFBIG':
      return 'the file is larger than the system allows';
    case 'EROFS':
      return 'the file system is read-only';
    case 'EACCES':
    case 'EPERM':
      return 'permission denied';
    case 'ENOENT':
      return 'there is no such file or folder';
    case 'EISDIR':
      return 'it is a folder';
    case 'ENOTDIR':
    case 'EEXIST':
      return 'it is not a folder';
    default:
      return messageOf(error);
  }
}
