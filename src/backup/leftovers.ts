/**
 * Removes files that a killed backup left in its folder. While a backup runs, a file in the folder names its process,
 * so that another backup does not mistake its files for leftovers.
 */

import { rm, stat } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import type { Clock } from '../core/clock.ts';
import { expectSystemError } from '../core/expected-errors.ts';
import { limits } from '../core/limits.ts';
import { startIdOf, stillRuns } from '../core/platform/processes.ts';
import { readLimited } from '../core/read-limited.ts';
import { MANIFEST_FILE, masterIdOfFile, NODES_FILE, PART_SUFFIX } from '../plan/backup-manifest.ts';

/** Identifies the process that writes the backup. */
export const MAKER_FILE = '.trib-backup';

/** Parts that have not grown for this long are leftovers: a backup gives up on a node that is silent for less. */
const silenceMs = 150_000;

export function makerText(): string {
  return JSON.stringify({ host: hostname(), pid: process.pid, startId: startIdOf(process.pid) });
}

/** Returns the names that remain. `names`: contents of the folder. */
export async function removeLeftovers(
  dir: string,
  names: readonly string[],
  clock: Clock,
): Promise<string[]> {
  const parts = names.filter((name) => name.endsWith(PART_SUFFIX) && isOfBackup(name));
  const hasMaker = names.includes(MAKER_FILE);
  if ((parts.length === 0 && !hasMaker) || names.includes(MANIFEST_FILE)) return [...names];
  const others = hasMaker ? [MAKER_FILE, ...names.filter(isOfBackup)] : [];
  const left = new Set([...parts, ...others]);
  const isOver = (hasMaker ? await hasMakerEnded(dir) : undefined) ?? (await areSilent(dir, left, clock));
  if (!isOver) return [...names];
  for (const name of left) await rm(join(dir, name), { force: true });
  return names.filter((name) => !left.has(name));
}

/** True for the files of a backup, complete or partial. */
function isOfBackup(name: string): boolean {
  const whole = name.endsWith(PART_SUFFIX) ? name.slice(0, -PART_SUFFIX.length) : name;
  return whole === MANIFEST_FILE || whole === NODES_FILE || masterIdOfFile(whole) !== undefined;
}

/** Undefined if unknown, because the process runs on another host. */
async function hasMakerEnded(dir: string): Promise<boolean | undefined> {
  try {
    const maker: unknown = JSON.parse(String(await readLimited(join(dir, MAKER_FILE), limits.manifest)));
    if (typeof maker !== 'object' || maker === null || !('host' in maker && 'pid' in maker)) return undefined;
    if (maker.host !== hostname()) return undefined;
    return !stillRuns(Number(maker.pid), 'startId' in maker ? String(maker.startId) : '');
  } catch (error) {
    if (!(error instanceof SyntaxError)) expectSystemError(error);
    return undefined;
  }
}

async function areSilent(dir: string, names: ReadonlySet<string>, clock: Clock): Promise<boolean> {
  const times = await Promise.all([...names].map(async (name) => (await stat(join(dir, name))).mtimeMs));
  return times.every((time) => clock.nowMs() - time > silenceMs);
}
