/**
 * Lets one `trib up` or `trib down` at a time work in a folder. Each creates a file that names its process and then
 * looks for others, so at least one of two sees the other. The file of a killed process does not count.
 */

import { readdirSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';
import { unlessSystemError } from '../core/expected-errors.ts';
import { startIdOf, stillRuns } from '../core/platform/processes.ts';
import { poll } from '../core/poll.ts';

const pauseMs = 50;

/** Throws a TribError ("interrupted") if `signal` is aborted while it waits. */
export async function withLock<Result>(
  dir: string,
  work: () => Promise<Result>,
  signal?: AbortSignal,
): Promise<Result> {
  const own = join(dir, `trib-lock.${process.pid}.${startIdOf(process.pid) ?? ''}`);
  // Different pauses end a tie.
  const polling = { clock: systemClock, signal, pauseMs: pauseMs + (process.pid % pauseMs) };
  if (!(await poll(() => tryLock(dir, own), polling)))
    throw new TribError('interrupted', `Interrupted while another trib process was using ${dir}.`);
  try {
    return await work();
  } finally {
    unlessSystemError(() => rmSync(own));
  }
}

function tryLock(dir: string, own: string): boolean {
  // A full disk must not keep `trib down` from its work; `trib up` reports it with its first file.
  unlessSystemError(() => writeFileSync(own, ''));
  let isFree = true;
  for (const name of unlessSystemError(() => readdirSync(dir)) ?? []) {
    const [, pid, startId = ''] = /^trib-lock\.(\d+)\.(\w*)$/.exec(name) ?? [];
    if (pid === undefined || join(dir, name) === own) continue;
    if (stillRuns(Number(pid), startId)) isFree = false;
    else unlessSystemError(() => rmSync(join(dir, name)));
  }
  if (!isFree) unlessSystemError(() => rmSync(own));
  return isFree;
}

/** Keeps a folder with other files: those of the user, or the lock of the next process. */
export function removeIfEmpty(dir: string): void {
  unlessSystemError(() => rmdirSync(dir));
}
