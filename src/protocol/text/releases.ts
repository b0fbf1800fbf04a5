/**
 * The table of what trib knows about the releases of Redis and Valkey, and about the bundled node. A release that is not listed is treated like
 * the latest one before it. Whatever a server can be asked is asked instead.
 */

import type { Bug, Trait } from './traits.ts';

export interface ServerVersion {
  readonly brand: 'redis' | 'valkey';
  readonly major: number;
  readonly minor: number;
  readonly patch: number;
  /** True for a bundled node. It reports the release that it imitates. */
  readonly isBundled?: true;
}

interface Release {
  readonly since: readonly [major: number, minor: number];
  /** Version of its files and DUMP payloads (RDB_VERSION in rdb.h). Of a series without one, trib knows only the bugs. */
  readonly rdb?: number;
  /** The tests run on this release. */
  readonly tested?: true;
  readonly adds?: readonly Trait[];
  readonly bugs?: readonly Bug[];
  /** The first patch level with a bug of `bugs`, if that is not 0. */
  readonly gains?: Readonly<Partial<Record<Bug, number>>>;
  /** The bugs that end in this series, each with the first patch level that is free of it. */
  readonly fixes?: Readonly<Partial<Record<Bug, number>>>;
}

const releases: Readonly<Record<ServerVersion['brand'], readonly [Release, ...Release[]]>> = {
  redis: [
    {
      since: [2, 6],
      rdb: 6,
      bugs: ['hands-over-only-writes', 'keeps-foreign-offset', 'logs-migrate-password'],
    },
    { since: [3, 2], rdb: 7 },
    { since: [4, 0], rdb: 8 },
    { since: [5, 0], rdb: 9 },
    {
      since: [6, 0],
      rdb: 9,
      tested: true,
      bugs: ['crashes-with-tracking'],
      fixes: { 'crashes-with-tracking': 6 },
    },
    {
      since: [6, 2],
      rdb: 9,
      tested: true,
      adds: ['announces-taken-slots', 'pauses-writes'],
      bugs: ['keeps-former-pause', 'stays-paused-after-failover'],
      fixes: {
        'hands-over-only-writes': 0,
        'keeps-former-pause': 6,
        'logs-migrate-password': 4,
        'stays-paused-after-failover': 8,
      },
    },
    {
      since: [7, 0],
      rdb: 10,
      tested: true,
      adds: ['counts-failed-migrates', 'info-sections', 'stops-at-disk-errors', 'tracks-latencies'],
      bugs: ['crashes-at-expiry-in-open-slot', 'doubts-slot-owners', 'rewrite-drops-lines'],
      gains: { 'doubts-slot-owners': 13 },
      fixes: { 'rewrite-drops-lines': 1, 'crashes-at-expiry-in-open-slot': 5 },
    },
    {
      since: [7, 2],
      rdb: 11,
      tested: true,
      adds: ['gossips-forgotten-nodes', 'has-human-names', 'knows-both-ports', 'no-touch', 'shard-ids'],
      bugs: ['crashes-with-blocked-consumers', 'keeps-shard-id'],
      fixes: { 'doubts-slot-owners': 4, 'crashes-with-blocked-consumers': 7 },
    },
    { since: [7, 4], rdb: 12, tested: true, adds: ['names-expiring-listpacks'] },
    { since: [8, 0], rdb: 12, tested: true, adds: ['uses-extension-4'], bugs: ['crashes-with-no-touch'] },
    { since: [8, 2], rdb: 12, adds: ['slot-stats'], fixes: { 'crashes-with-no-touch': 7 } },
    {
      since: [8, 4],
      rdb: 12,
      adds: ['atomic-migration', 'hides-unowned-keys', 'keeps-imported-keys'],
      bugs: ['drops-migrating-msetex', 'drops-pending-entries', 'drops-refused-imports'],
    },
    {
      since: [8, 6],
      rdb: 13,
      tested: true,
      adds: ['measures-key-traffic', 'names-slot-counters'],
      bugs: ['undercounts-replies'],
    },
    {
      since: [8, 8],
      rdb: 14,
      tested: true,
      bugs: ['rejects-empty-stream-nodes', 'shortens-listpack-lengths'],
      fixes: { 'shortens-listpack-lengths': 5, 'undercounts-replies': 0 },
    },
    { since: [8, 10], fixes: { 'shortens-listpack-lengths': 4 } },
    {
      since: [8, 12],
      fixes: { 'drops-migrating-msetex': 0, 'drops-refused-imports': 0, 'rejects-empty-stream-nodes': 0 },
    },
  ],
  valkey: [
    {
      since: [7, 2],
      rdb: 11,
      adds: [
        'announces-taken-slots',
        'counts-failed-migrates',
        'gossips-forgotten-nodes',
        'has-human-names',
        'knows-both-ports',
        'info-sections',
        'no-touch',
        'pauses-writes',
        'shard-ids',
        'stops-at-disk-errors',
        'tracks-latencies',
      ],
      bugs: [
        'crashes-with-blocked-consumers',
        'crashes-with-no-touch',
        'keeps-foreign-offset',
        'keeps-shard-id',
      ],
      fixes: { 'crashes-with-blocked-consumers': 6 },
    },
    {
      since: [8, 0],
      rdb: 11,
      adds: ['elects-without-slots', 'replicates-setslot', 'slot-stats', 'takes-unclaimed-imports'],
      bugs: ['crashes-with-slot-stats', 'refuses-outdated-replicas'],
      fixes: {
        'crashes-with-slot-stats': 3,
        'keeps-foreign-offset': 0,
        'keeps-shard-id': 13,
        'refuses-outdated-replicas': 5,
      },
    },
    {
      since: [8, 1],
      rdb: 11,
      tested: true,
      adds: ['announces-epochs', 'uses-extension-4'],
      fixes: { 'crashes-with-no-touch': 4, 'crashes-with-slot-stats': 1, 'refuses-outdated-replicas': 2 },
      bugs: ['keeps-shard-id'],
    },
    {
      since: [9, 0],
      rdb: 80,
      adds: ['atomic-migration', 'keeps-imported-keys'],
      bugs: [
        'drops-pending-entries',
        'hides-migration-evictions',
        'loses-replicated-database',
        'overflows-slot-ranges',
        'undercounts-replies',
      ],
      fixes: {
        'drops-pending-entries': 9,
        'hides-migration-evictions': 7,
        'keeps-shard-id': 0,
        'overflows-slot-ranges': 5,
      },
    },
    {
      since: [9, 1],
      rdb: 80,
      tested: true,
      adds: ['gossips-zones'],
      bugs: ['drops-migrating-msetex', 'never-redirects-msetex', 'shortens-listpack-lengths'],
      fixes: {
        'drops-migrating-msetex': 5,
        'drops-pending-entries': 5,
        'hides-migration-evictions': 3,
        'never-redirects-msetex': 5,
        'shortens-listpack-lengths': 3,
      },
    },
    { since: [9, 2], fixes: { 'drops-pending-entries': 2 } },
  ],
};

/** The bundled node has the traits of the release that it imitates, apart from these, and only a few of its bugs. */
const bundled: Readonly<{ adds: readonly Trait[]; lacks: readonly Trait[]; imitates: readonly Bug[] }> = {
  adds: [
    'announces-mapped-ports',
    'connects-from-own-address',
    'converts-formats',
    'has-unlisted-vector-sets',
    'holds-test-data',
    'knows-both-ports',
    'migrates-without-fork',
    'renews-shard-ids',
    'serves-at-once',
    'serves-during-migrate',
    'stands-only-with-data',
    'stores-javascript-objects',
  ],
  lacks: ['counts-failed-migrates', 'measures-key-traffic', 'stops-at-disk-errors', 'tracks-latencies'],
  // trib takes the same precautions for these as on the imitated release, so that the simulator tests them.
  imitates: [
    'crashes-with-no-touch',
    'doubts-slot-owners',
    'drops-refused-imports',
    'hands-over-only-writes',
    'hides-migration-evictions',
    'keeps-foreign-offset',
    'refuses-outdated-replicas',
  ],
};

/** Negative if the version belongs to an older series, such as 7.2, than the release. */
function compareSeries({ major, minor }: ServerVersion, { since }: Release): number {
  return major - since[0] || minor - since[1];
}

/** The releases up to a version, the latest first. */
function historyOf(version: ServerVersion): readonly [...Release[], Release] {
  const [first, ...later] = releases[version.brand];
  return [...later.filter((release) => compareSeries(version, release) >= 0).reverse(), first];
}

export function hasTrait(version: ServerVersion, trait: Trait): boolean {
  if (version.isBundled && bundled.adds.includes(trait)) return true;
  if (version.isBundled && bundled.lacks.includes(trait)) return false;
  return historyOf(version).some(({ adds }) => adds?.includes(trait));
}

export function hasBug(version: ServerVersion, bug: Bug): boolean {
  if (version.isBundled && !bundled.imitates.includes(bug)) return false;
  for (const release of historyOf(version)) {
    const fixedIn = release.fixes?.[bug];
    if (fixedIn !== undefined) return compareSeries(version, release) === 0 && version.patch < fixedIn;
    if (release.bugs?.includes(bug))
      return compareSeries(version, release) > 0 || version.patch >= (release.gains?.[bug] ?? 0);
  }
  return false;
}

/** The first release without the bug, in the series of this version or in a later one. Undefined if there is none. */
export function releaseWithFix(version: ServerVersion, bug: Bug): ServerVersion | undefined {
  const fixing = releases[version.brand].find(
    (release) => compareSeries(version, release) <= 0 && release.fixes?.[bug] !== undefined,
  );
  if (fixing === undefined) return undefined;
  const [major, minor] = fixing.since;
  return { brand: version.brand, major, minor, patch: fixing.fixes?.[bug] ?? 0 };
}

/** The RDB version that the server writes, and the newest of its family that it reads. */
export function rdbVersionOf(version: ServerVersion): number {
  return historyOf(version).find(({ rdb }) => rdb !== undefined)?.rdb as number;
}

export function newestRdbVersion(brand: ServerVersion['brand']): number {
  return Math.max(...releases[brand].map(({ rdb = 0 }) => rdb));
}

export function isTested(version: ServerVersion): boolean {
  if (version.isBundled) return true;
  return releases[version.brand].some((release) => release.tested && compareSeries(version, release) === 0);
}

export function isNewerThanKnown(version: ServerVersion): boolean {
  return releases[version.brand].every(
    (release) => release.rdb === undefined || compareSeries(version, release) > 0,
  );
}

/**
 * True if a hash in a "listpack" has no expiring fields. That is not assumed for a release that trib does not
 * know.
 */
export function hasOnlyPlainListpacks(version: ServerVersion): boolean {
  return hasTrait(version, 'names-expiring-listpacks') && !isNewerThanKnown(version);
}
