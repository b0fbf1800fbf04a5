import { expect, it } from 'vitest';
import { parseInfo } from '../../../src/protocol/text/info.ts';
import {
  canLockWrites,
  canRewrite,
  crashesAtExpiry,
  serverHasBug,
  whyNoRewrite,
} from '../../../src/protocol/text/server-bugs.ts';
import type { Bug } from '../../../src/protocol/text/traits.ts';

/** "v9.0.3" is a Valkey. */
const infoOf = (version: string, ...fields: string[]) =>
  parseInfo(
    [
      version.startsWith('v') ? `valkey_version:${version.slice(1)}` : `redis_version:${version}`,
      ...fields,
    ].join('\n'),
  );

it.each<[Bug, affected: string, safe: string]>([
  [
    'crashes-with-no-touch',
    '8.0.0 8.0.9 8.2.6 v7.2.5 v7.2.14 v8.0.10 v8.1.3',
    '7.2.0 7.4.11 8.2.7 8.4.0 v8.1.4 v9.0.0',
  ],
  ['crashes-with-blocked-consumers', '7.2.0 7.2.6 v7.2.5', '7.0.15 7.2.7 7.4.0 v7.2.6 v8.0.0'],
  ['crashes-at-expiry-in-open-slot', '7.0.0 7.0.4', '6.2.5 7.0.5 7.2.0'],
  ['crashes-with-tracking', '6.0.0 6.0.5', '6.0.6 6.2.0'],
  ['stays-paused-after-failover', '6.2.0 6.2.7', '6.0.20 6.2.8 7.0.0 v7.2.5'],
  ['keeps-former-pause', '6.2.0 6.2.5', '6.2.6 7.0.0'],
  ['overflows-slot-ranges', 'v9.0.0 v9.0.4', 'v9.0.5 v9.1.0 8.4.0'],
  ['undercounts-replies', '8.6.0 v9.1.0', '8.4.0 8.8.0 v8.1.4'],
  [
    'shortens-listpack-lengths',
    '8.8.0 8.8.4 8.10.0 8.10.3 v9.1.0 v9.1.2',
    '8.6.2 8.8.5 8.10.4 8.12.0 v9.0.3 v9.1.3 v9.2.0',
  ],
  ['never-redirects-msetex', 'v9.1.0 v9.1.4', 'v9.0.9 v9.1.5 v9.2.0'],
  ['drops-migrating-msetex', '8.4.0 8.10.4 v9.1.4', '8.12.0 v9.1.5 v9.2.0'],
  ['drops-refused-imports', '8.4.0 8.10.4', '8.12.0 v9.1.0'],
  ['drops-pending-entries', '8.4.0 8.12.2 v9.0.8 v9.1.4 v9.2.1', 'v9.0.9 v9.1.5 v9.2.2'],
  ['hides-migration-evictions', 'v9.0.6 v9.1.2', 'v9.0.7 v9.1.3 v9.2.0'],
  ['keeps-shard-id', '8.12.2 v8.0.12 v8.1.13', 'v8.0.13 v9.0.0'],
  ['refuses-outdated-replicas', 'v8.0.4 v8.1.1', 'v8.0.5 v8.1.2 v9.0.0'],
  ['loses-replicated-database', 'v9.0.0 v9.2.2', 'v8.1.13 8.8.0'],
  ['rewrite-drops-lines', '7.0.0', '6.2.0 7.0.1 7.2.0'],
  ['doubts-slot-owners', '7.0.13 7.0.15 7.2.0 7.2.3', '6.2.14 7.0.12 7.2.4'],
])('knows the releases with the bug %s', (bug, affected, safe) => {
  const versions = `${affected} ${safe}`.split(' ');
  expect(versions.filter((version) => serverHasBug(infoOf(version), bug)).join(' ')).toBe(affected);
});

it('does not attribute the bugs of Redis 7.2.4 to the bundled node', () => {
  expect(serverHasBug(infoOf('7.2.4', 'multiplexing_api:libuv'), 'crashes-with-blocked-consumers')).toBe(
    false,
  );
});

it('expects a crash at expiry only of a cluster node that propagates, and has keys that expire', () => {
  const crashes = (...fields: string[]): boolean =>
    crashesAtExpiry(infoOf('7.0.4', 'cluster_enabled:1', 'aof_enabled:1', 'db0:keys=9,expires=1', ...fields));
  expect([crashes(), crashes('aof_enabled:0', 'repl_backlog_active:1')]).toEqual([true, true]);
  for (const field of ['cluster_enabled:0', 'aof_enabled:0', 'db0:keys=9,expires=0'])
    expect(crashes(field), field).toBe(false);
});

it('locks writes only from Redis 6.2.6 on', () => {
  const versions = ['6.0.20', '6.2.5', '6.2.6', '7.0.0', 'v7.2.5'];
  expect(versions.filter((version) => canLockWrites(infoOf(version)))).toEqual(['6.2.6', '7.0.0', 'v7.2.5']);
});

it('objects to CONFIG REWRITE only if it would damage a file', () => {
  const infos = [infoOf('7.0.0', 'config_file:/a'), infoOf('7.0.1', 'config_file:/a'), infoOf('7.0.0')];
  expect(infos.map(canRewrite)).toEqual([false, true, false]);
  expect(infos.map(whyNoRewrite)).toEqual([expect.stringContaining('Redis 7.0.0'), undefined, undefined]);
});
