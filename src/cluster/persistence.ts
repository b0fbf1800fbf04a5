/** Reads from the settings of a server when its writes reach the disk. Pure. */

const noFsyncOnRewrite = 'no-appendfsync-on-rewrite';

export const saveSettings = ['save', 'appendfsync', noFsyncOnRewrite];

/** The `appendfsync` that can be relied on. Its default if CONFIG is denied. */
export function fsyncPolicyOf(settings: ReadonlyMap<string, string> | undefined): string {
  // With that setting, a server skips the fsync during a BGSAVE or rewrite, and Redis 6 does not catch up afterwards.
  return settings?.get(noFsyncOnRewrite) === 'yes' ? 'no' : (settings?.get('appendfsync') ?? 'everysec');
}
