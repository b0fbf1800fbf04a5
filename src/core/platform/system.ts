/** The parts of the operating system that tests replace to simulate another one. */

import { execFileSync } from 'node:child_process';
import { fsyncSync, linkSync, renameSync } from 'node:fs';

export interface System {
  readonly platform: NodeJS.Platform;
  /** A column of `ps` for a process. Throws if it does not exist, or if there is no `ps`. */
  ps(columns: string, pid: number): string;
  /** These throw the system's error, as the calls of node:fs do. */
  fsync(file: number): void;
  link(existing: string, path: string): void;
  rename(source: string, target: string): void;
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
  rename: (source, target) => renameSync(source, target),
};
