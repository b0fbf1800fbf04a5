/** Reads from the settings of a server when its writes reach the disk. Pure. */

const noFsyncOnRewrite = 'no-appendfsync-on-rewrite';

export const saveSettings = ['save', 'appendfsync', noFsyncOnRewrite];

/** The `appendfsync` that can be relied on. Its default if CONFIG is denied. */
export function fsyncPolicyOf(settings: ReadonlyMap<string, string> | undefined): string {
  // With that setting, a server skips the fsync during a BGSAVE or rewrite, and Redis 6 does not catch up afterwards.
  return settings?.get(noFsyncOnRewrite) === 'yes' ? 'no' : (settings?.get('appendfsync') ?? 'everysec');
}

export const preloadFile = 'preload-file';

/** True if the server loads a given file at its start, and skips the files that it writes. Redis 8.10 can. */
export function skipsOwnFiles(settings: ReadonlyMap<string, string> | undefined): boolean {
  return Boolean(settings?.get(preloadFile));
}

export const disklessLoad = 'repl-diskless-load';

/** True if a replica writes the snapshot of its master to its RDB file before it loads it. */
export function keepsCopyOnDisk(settings: ReadonlyMap<string, string> | undefined): boolean {
  return settings?.get(disklessLoad) === 'disabled';
}
