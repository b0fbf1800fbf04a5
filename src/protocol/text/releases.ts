/**
 * The table of what trib knows about the releases of Redis and Valkey. A release that is not listed is treated like
 * the latest one before it. Whatever a server can be asked is asked instead.
 */

export interface ServerVersion {
  readonly brand: 'redis' | 'valkey';
  readonly major: number;
  readonly minor: number;
}

/** Each is explained where `hasTrait` is called for it. */
type Trait =
  | 'announces-taken-slots'
  | 'atomic-migration'
  | 'doubts-slot-owners'
  | 'gossips-forgotten-nodes'
  | 'hands-over-only-writes'
  | 'hides-unowned-keys'
  | 'info-sections'
  | 'keeps-foreign-offset'
  | 'names-slot-counters'
  | 'replicates-setslot'
  | 'takes-unclaimed-imports';

interface Release {
  readonly since: readonly [major: number, minor: number];
  /** Version of its files and DUMP payloads (RDB_VERSION in rdb.h). */
  readonly rdb: number;
  /** The tests run on this release. */
  readonly tested?: true;
  readonly adds?: readonly Trait[];
  readonly drops?: readonly Trait[];
}

const releases: Readonly<Record<ServerVersion['brand'], readonly [Release, ...Release[]]>> = {
  redis: [
    { since: [2, 6], rdb: 6, adds: ['hands-over-only-writes', 'keeps-foreign-offset'] },
    { since: [3, 2], rdb: 7 },
    { since: [4, 0], rdb: 8 },
    { since: [5, 0], rdb: 9 },
    { since: [6, 0], rdb: 9, tested: true },
    { since: [6, 2], rdb: 9, tested: true, drops: ['hands-over-only-writes'] },
    {
      since: [7, 0],
      rdb: 10,
      tested: true,
      adds: ['announces-taken-slots', 'doubts-slot-owners', 'info-sections'],
    },
    {
      since: [7, 2],
      rdb: 11,
      tested: true,
      adds: ['gossips-forgotten-nodes'],
      drops: ['doubts-slot-owners'],
    },
    { since: [7, 4], rdb: 12, tested: true },
    { since: [8, 0], rdb: 12, tested: true },
    { since: [8, 4], rdb: 12, adds: ['atomic-migration', 'hides-unowned-keys'] },
    { since: [8, 6], rdb: 13, tested: true, adds: ['names-slot-counters'] },
    { since: [8, 8], rdb: 14, tested: true },
  ],
  valkey: [
    {
      since: [7, 2],
      rdb: 11,
      adds: ['announces-taken-slots', 'gossips-forgotten-nodes', 'info-sections', 'keeps-foreign-offset'],
    },
    {
      since: [8, 0],
      rdb: 11,
      adds: ['replicates-setslot', 'takes-unclaimed-imports'],
      drops: ['keeps-foreign-offset'],
    },
    { since: [8, 1], rdb: 11, tested: true },
    { since: [9, 0], rdb: 80, adds: ['atomic-migration'] },
    { since: [9, 1], rdb: 80, tested: true },
  ],
};

/** Negative if the version is older than the release. */
function compare({ major, minor }: ServerVersion, { since }: Release): number {
  return major - since[0] || minor - since[1];
}

/** The releases up to a version, the latest first. */
function historyOf(version: ServerVersion): readonly [...Release[], Release] {
  const [first, ...later] = releases[version.brand];
  return [...later.filter((release) => compare(version, release) >= 0).reverse(), first];
}

export function hasTrait(version: ServerVersion, trait: Trait): boolean {
  for (const { adds, drops } of historyOf(version)) {
    if (adds?.includes(trait)) return true;
    if (drops?.includes(trait)) return false;
  }
  return false;
}

/** The RDB version that the server writes, and the newest of its family that it reads. */
export function rdbVersionOf(version: ServerVersion): number {
  return historyOf(version)[0].rdb;
}

export function newestRdbVersion(brand: ServerVersion['brand']): number {
  return Math.max(...releases[brand].map(({ rdb }) => rdb));
}

export function isTested(version: ServerVersion): boolean {
  return releases[version.brand].some((release) => release.tested && compare(version, release) === 0);
}

export function isNewerThanKnown(version: ServerVersion): boolean {
  return releases[version.brand].every((release) => compare(version, release) > 0);
}
