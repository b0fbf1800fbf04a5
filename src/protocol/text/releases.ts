/**
 * The table of what trib knows about the releases of Redis and Valkey. A release that is not listed is treated like
 * the latest one before it. Whatever a server can be asked is asked instead.
 */

export interface ServerVersion {
  readonly brand: 'redis' | 'valkey';
  readonly major: number;
  readonly minor: number;
  readonly patch: number;
}

type Trait =
  /**
   * A node that takes ownership of a slot broadcasts it at once (cluster.c clusterCommand, clusterBroadcastPong). On
   * Redis 6.0, other nodes only learn it from its next PING, up to a second later.
   */
  | 'announces-taken-slots'
  | 'atomic-migration'
  /**
   * Since 7.2, a node that executed CLUSTER FORGET adds the forgotten node to every packet for 60 s, so that all other
   * nodes forget it too (cluster_legacy.c writePingExtensions). Observed on Redis 8.0, Valkey 8.1 and 9.1.
   */
  | 'gossips-forgotten-nodes'
  /**
   * COUNTKEYSINSLOT, GETKEYSINSLOT and SCAN leave out slots that the node neither owns nor imports. Observed on Redis 8.6
   * and 8.8, and assumed for every Redis with atomic migration.
   */
  | 'hides-unowned-keys'
  /** INFO with several sections: Redis 7.0 (server.c genInfoSectionDict). */
  | 'info-sections'
  | 'names-slot-counters'
  /** CLIENT NO-TOUCH: Redis 7.2. */
  | 'no-touch'
  /** CLIENT PAUSE with WRITE: Redis 6.2. */
  | 'pauses-writes'
  | 'replicates-setslot'
  /**
   * Since Valkey 8, a master that imports a slot takes ownership as soon as a packet of the source node does not claim
   * the slot. Its new epoch then wins against the real owner, which deletes its keys (valkey cluster_legacy.c
   * clusterUpdateSlotsConfigWith).
   */
  | 'takes-unclaimed-imports'
  /**
   * Both brands use extension 4 of a PING: Redis for a secret (cluster_legacy.h CLUSTERMSG_EXT_TYPE_INTERNALSECRET),
   * Valkey for the IPv4 address in redirections (CLUSTERMSG_EXT_TYPE_CLIENT_IPV4).
   */
  | 'uses-extension-4';

/** Known bugs that trib works around. A later release is assumed to have a bug until its row says that it is fixed. */
type Bug =
  /**
   * The server crashes if a connection with CLIENT NO-TOUCH names a key of a migrating slot, or wakes a blocked client
   * (db.c lookupKey; redis#14415, valkey#2347). Observed on Redis 8.0.6 and Valkey 8.1.1.
   */
  | 'crashes-with-no-touch'
  /** Redis 7.0 may return a slot to its former owner (cluster.c, owner_not_claiming_slot); see redis70-stale-claims.ts. */
  | 'doubts-slot-owners'
  /**
   * The target of an atomic migration drops the writes that it refuses, as for min-replicas-to-write, and takes the slots
   * anyway. Observed on Redis 8.8, and assumed for every Redis with atomic migration. Valkey fails the migration.
   */
  | 'drops-refused-imports'
  /**
   * Before 6.2, a manual failover does not start if the master has never written anything (cluster.c, mf_master_offset
   * 0).
   */
  | 'hands-over-only-writes'
  /**
   * A replica that was moved to another shard reports the offset of its former master until it is synchronised. Valkey 8
   * reports 0 (valkey replication.c, replicationSetPrimary). Observed on Redis 7.0 and 8.0.
   */
  | 'keeps-foreign-offset';

interface Release {
  readonly since: readonly [major: number, minor: number, patch?: number];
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
      adds: ['gossips-forgotten-nodes', 'no-touch'],
      fixes: ['doubts-slot-owners'],
    },
    { since: [7, 4], rdb: 12, tested: true },
    { since: [8, 0], rdb: 12, tested: true, adds: ['uses-extension-4'], bugs: ['crashes-with-no-touch'] },
    {
      since: [8, 4],
      rdb: 12,
      adds: ['atomic-migration', 'hides-unowned-keys'],
      bugs: ['drops-refused-imports'],
    },
    { since: [8, 6], rdb: 13, tested: true, adds: ['names-slot-counters'], fixes: ['crashes-with-no-touch'] },
    { since: [8, 8], rdb: 14, tested: true },
  ],
  valkey: [
    {
      since: [7, 2],
      rdb: 11,
      adds: [
        'announces-taken-slots',
        'gossips-forgotten-nodes',
        'info-sections',
        'no-touch',
        'pauses-writes',
      ],
      bugs: ['crashes-with-no-touch', 'keeps-foreign-offset'],
    },
    {
      since: [8, 0],
      rdb: 11,
      adds: ['replicates-setslot', 'takes-unclaimed-imports'],
      fixes: ['keeps-foreign-offset'],
    },
    { since: [8, 1], rdb: 11, tested: true, adds: ['uses-extension-4'] },
    { since: [9, 0], rdb: 80, adds: ['atomic-migration'], fixes: ['crashes-with-no-touch'] },
    { since: [9, 1], rdb: 80, tested: true },
  ],
};

/** Negative if the version belongs to an older series, such as 7.2, than the release. */
function compareSeries({ major, minor }: ServerVersion, { since }: Release): number {
  return major - since[0] || minor - since[1];
}

/** Negative if the version is older than the release. */
function compare(version: ServerVersion, release: Release): number {
  return compareSeries(version, release) || version.patch - (release.since[2] ?? 0);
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
  return releases[version.brand].some((release) => release.tested && compareSeries(version, release) === 0);
}

export function isNewerThanKnown(version: ServerVersion): boolean {
  return releases[version.brand].every((release) => compareSeries(version, release) > 0);
}
