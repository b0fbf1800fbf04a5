/**
 * The table of what trib knows about the releases of Redis and Valkey. A release that is not listed is treated like
 * the latest one before it. Whatever a server can be asked is asked instead.
 */

export interface ServerVersion {
  readonly brand: 'redis' | 'valkey';
  readonly major: number;
  readonly minor: number;
}

/** server-replies.ts explains each trait and bug. */
type Trait =
  | 'announces-taken-slots'
  | 'atomic-migration'
  | 'gossips-forgotten-nodes'
  | 'hides-unowned-keys'
  | 'info-sections'
  | 'names-slot-counters'
  | 'pauses-writes'
  | 'replicates-setslot'
  | 'takes-unclaimed-imports';

/** Known bugs that trib works around. A later release is assumed to have a bug until its row says that it is fixed. */
type Bug = 'doubts-slot-owners' | 'drops-refused-imports' | 'hands-over-only-writes' | 'keeps-foreign-offset';

interface Release {
  readonly since: readonly [major: number, minor: number];
  /** Version of its files and DUMP payloads (RDB_VERSION in rdb.h). */
  readonly rdb: number;
  /** The tests run on this release. */
  readonly tested?: true;
  readonly adds?: readonly Trait[];
  readonly bugs?: readonly Bug[];
  readonly fixes?: readonly Bug[];
}

const releases: Readonly<Record<ServerVersion['brand'], readonly [Release, ...Release[]]>> = {
  redis: [
    { since: [2, 6], rdb: 6, bugs: ['hands-over-only-writes', 'keeps-foreign-offset'] },
    { since: [3, 2], rdb: 7 },
    { since: [4, 0], rdb: 8 },
    { since: [5, 0], rdb: 9 },
    { since: [6, 0], rdb: 9, tested: true },
    { since: [6, 2], rdb: 9, tested: true, adds: ['pauses-writes'], fixes: ['hands-over-only-writes'] },
    {
      since: [7, 0],
      rdb: 10,
      tested: true,
      adds: ['announces-taken-slots', 'info-sections'],
      bugs: ['doubts-slot-owners'],
    },
    {
      since: [7, 2],
      rdb: 11,
      tested: true,
      adds: ['gossips-forgotten-nodes'],
      fixes: ['doubts-slot-owners'],
    },
    { since: [7, 4], rdb: 12, tested: true },
    { since: [8, 0], rdb: 12, tested: true },
    {
      since: [8, 4],
      rdb: 12,
      adds: ['atomic-migration', 'hides-unowned-keys'],
      bugs: ['drops-refused-imports'],
    },
    { since: [8, 6], rdb: 13, tested: true, adds: ['names-slot-counters'] },
    { since: [8, 8], rdb: 14, tested: true },
  ],
  valkey: [
    {
      since: [7, 2],
      rdb: 11,
      adds: ['announces-taken-slots', 'gossips-forgotten-nodes', 'info-sections', 'pauses-writes'],
      bugs: ['keeps-foreign-offset'],
    },
    {
      since: [8, 0],
      rdb: 11,
      adds: ['replicates-setslot', 'takes-unclaimed-imports'],
      fixes: ['keeps-foreign-offset'],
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
  return historyOf(version).some(({ adds }) => adds?.includes(trait));
}

export function hasBug(version: ServerVersion, bug: Bug): boolean {
  const latest = historyOf(version).find(({ bugs = [], fixes = [] }) => [...bugs, ...fixes].includes(bug));
  return latest?.bugs?.includes(bug) === true;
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
