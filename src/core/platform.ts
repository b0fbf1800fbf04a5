/**
 * What differs between operating systems and file systems: the start times of processes, the foreground of a
 * terminal, syncing folders and hard links.
 */

import { execFileSync } from 'node:child_process';
import { closeSync, constants, copyFileSync, fsyncSync, linkSync, openSync, readFileSync } from 'node:fs';
import { expectSystemError } from './expected-errors.ts';
import { codeOf } from './file-errors.ts';

/** The parts of the system that tests replace to simulate another one. */
export interface System {
  readonly platform: NodeJS.Platform;
  /** A column of `ps` for a process. Throws if it does not exist, or if there is no `ps`. */
  ps(columns: string, pid: number): string;
  /** Throws the system's error, as the calls of node:fs do. */
  fsync(file: number): void;
  link(existing: string, path: string): void;
}

export const thisSystem: System = {
  platform: process.platform,
  ps: (columns, pid) =>
    // The same time must look the same to every process, whatever its language and time zone.
    execFileSync('ps', ['-o', columns, '-p', String(pid)], {
      encoding: 'latin1',
      env: { ...process.env, LC_ALL: 'C', TZ: 'UTC' },
      stdio: ['ignore', 'pipe', 'ignore'],
    }).trim(),
  fsync: fsyncSync,
  link: linkSync,
};

/**
 * Returns the start time of a process as one word, only to be compared with another one: systems reuse pids. "" if
 * the system does not tell it. Undefined if the process does not exist or is a zombie.
 */
export function startIdOf(pid: number, system = thisSystem): string | undefined {
  try {
    if (system.platform === 'linux') {
      const fields = statFields(pid);
      // The state and the start time.
      return fields[0] === 'Z' ? undefined : fields[19];
    }
    const text = system.ps('lstart=', pid).replaceAll(/\W/g, '');
    if (text !== '') return text;
  } catch (error) {
    if (system.platform === 'linux') return undefined;
    // `ps` ran and found no process.
    if ((error as { status?: unknown }).status === 1) return undefined;
  }
  return exists(pid) ? '' : undefined;
}

/** True if the process with this start time still runs. "" stands for an unknown time: then the pid decides. */
export function stillRuns(pid: number, startId: string, system = thisSystem): boolean {
  const current = startIdOf(pid, system);
  return current !== undefined && (startId === '' || current === '' || current === startId);
}

function exists(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return codeOf(error) === 'EPERM';
  }
}

/** True if this process is in the foreground of its terminal: in the background, reading from it stops the process. */
export function isInForeground(system = thisSystem): boolean {
  // Windows has no process groups.
  if (system.platform === 'win32') return true;
  try {
    const [group, foreground] =
      system.platform === 'linux'
        ? [statFields(process.pid)[2], statFields(process.pid)[5]]
        : system.ps('pgid=,tpgid=', process.pid).split(/\s+/);
    return group !== undefined && group === foreground;
  } catch (error) {
    expectSystemError(error);
    return false;
  }
}

/** The fields of proc(5) behind the name in parentheses: state, parent, group, session, terminal, foreground group. */
function statFields(pid: number): string[] {
  return readFileSync(`/proc/${pid}/stat`, 'latin1')
    .replace(/^.*\) /s, '')
    .split(' ');
}

/** Errors of systems that cannot sync folders. Source: Redis util.c fsyncFileDir. */
const cannotSync: ReadonlySet<string> = new Set(['EBADF', 'EINVAL']);

/**
 * Syncs a folder: a new or renamed file survives a power loss only after that. Does nothing where folders cannot be
 * synced. Throws the system's error.
 */
export function syncFolder(path: string, system = thisSystem): void {
  if (system.platform === 'win32') return;
  const folder = openSync(path, 'r');
  try {
    system.fsync(folder);
  } catch (error) {
    if (!cannotSync.has(codeOf(error))) throw error;
  } finally {
    closeSync(folder);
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
