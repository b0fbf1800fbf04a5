/** Decides from the INFO of a server whether trib must avoid one of the bugs in releases.ts. */
import { type InfoFields, infoVolatileKeys } from './info.ts';
import { hasBug, hasTrait } from './releases.ts';
import { brandedVersion, serverHas, versionOf } from './server-replies.ts';
import type { Bug } from './traits.ts';

export function serverHasBug(info: InfoFields, bug: Bug): boolean {
  return hasBug(versionOf(info), bug);
}

/** True if reading a key of a slot that this master migrates can crash it. Needs the default sections of INFO. */
export function crashesAtExpiry(info: InfoFields): boolean {
  const isOn = (field: string): boolean => info.get(field) === '1';
  return (
    serverHasBug(info, 'crashes-at-expiry-in-open-slot') &&
    isOn('cluster_enabled') &&
    (isOn('aof_enabled') || isOn('repl_backlog_active')) &&
    infoVolatileKeys(info) > 0
  );
}

/** True if writes can be paused for years, as by the lock of a cutover, and that ends for good with CLIENT UNPAUSE. */
export function canLockWrites(info: InfoFields): boolean {
  return hasTrait(versionOf(info), 'pauses-writes') && !serverHasBug(info, 'keeps-former-pause');
}

/** Why trib must not send CONFIG REWRITE to a server that has a configuration file; otherwise undefined. */
export function whyNoRewrite(info: InfoFields): string | undefined {
  if (!info.get('config_file') || !serverHasBug(info, 'rewrite-drops-lines')) return undefined;
  return `CONFIG REWRITE of ${brandedVersion(info)} removes the include and rename-command lines`;
}

/** True if the server has a configuration file, and CONFIG REWRITE does it no harm. */
export function canRewrite(info: InfoFields): boolean {
  return Boolean(info.get('config_file')) && whyNoRewrite(info) === undefined;
}

/** True if the server ends some listpack entries with a shorter length, and reads only that form. */
export function hasShortLengths(info: InfoFields): boolean {
  return serverHasBug(info, 'shortens-listpack-lengths');
}

/** True if the target reads the listpack entries of the source. Releases that have fixed the bug read both forms. */
export function readsLengthsOf(source: InfoFields, target: InfoFields): boolean {
  if (hasShortLengths(source) === hasShortLengths(target) || serverHas(target, 'converts-formats'))
    return true;
  const version = versionOf(target);
  const [major, minor] = version.brand === 'redis' ? [8, 8] : [9, 1];
  return !hasShortLengths(target) && (version.major - major || version.minor - minor) >= 0;
}
