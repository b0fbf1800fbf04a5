/** Creates small file systems in memory to test full and read-only disks. Needs the permission to mount. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export interface SmallDisk {
  /** The mount point. */
  readonly dir: string;
  /** Throws if it fails, for instance because a file is open for writing. */
  remount(how: 'ro' | 'rw'): void;
  remove(): void;
}

/** Creates a file system of 1 MB. Returns undefined without the permission to mount. */
export function smallDisk(): SmallDisk | undefined {
  const dir = mkdtempSync(join(tmpdir(), 'trib-full-'));
  const mount = (...options: string[]): boolean => spawnSync('mount', options).status === 0;
  if (!mount('-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', dir)) {
    rmdirSync(dir);
    return undefined;
  }
  return {
    dir,
    remount(how) {
      if (!mount('-o', `remount,${how}`, dir)) throw new Error(`${dir} cannot be remounted`);
    },
    remove() {
      spawnSync('umount', [dir]);
      rmSync(dir, { recursive: true, force: true });
    },
  };
}

function mayMount(): boolean {
  const disk = smallDisk();
  disk?.remove();
  return disk !== undefined;
}

export const skipWithoutSmallDisk = !mayMount();
/** For the title of a skipped test. */
export const smallDiskNote = skipWithoutSmallDisk ? ' (skipped: this user may not mount a small disk)' : '';
