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
  /** A node broadcasts its slots at once when it raises its epoch (valkey cluster_legacy.c clusterBumpConfigEpochWithoutConsensus). */
  | 'announces-epochs'
  /**
   * A node that takes ownership of a slot broadcasts it at once (cluster.c clusterCommand, clusterBroadcastPong). On
   * Redis 6.0, other nodes only learn it from its next PING, up to a second later.
   */
  | 'announces-taken-slots'
  | 'atomic-migration'
  /** The replica of a master without slots stands for election (valkey cluster_legacy.c clusterHandleReplicaFailover). */
  | 'elects-without-slots'
  /**
   * Since 7.2, a node that executed CLUSTER FORGET adds the forgotten node to every packet for 60 s, so that all other
   * nodes forget it too (cluster_legacy.c writePingExtensions). Observed on Redis 8.0, Valkey 8.1 and 9.1.
   */
  | 'gossips-forgotten-nodes'
  /** It has the setting cluster-announce-human-nodename. */
  | 'has-human-names'
  /** CLUSTER SHARDS has the availability-zone of each node, also of a dead one. Observed on Valkey 9.1. */
  | 'gossips-zones'
  /**
   * COUNTKEYSINSLOT, GETKEYSINSLOT and SCAN leave out slots that the node neither owns nor imports. Observed on Redis 8.6
   * and 8.8, and assumed for every Redis with atomic migration.
   */
  | 'hides-unowned-keys'
  /** INFO with several sections: Redis 7.0 (server.c genInfoSectionDict). */
  | 'info-sections'
  /**
   * The target of an atomic migration evicts no key of the slots that it imports. At its maxmemory, Valkey
   * fails the migration, and Redis refuses the writes of clients. Observed on Valkey 9.1 and Redis 8.8.
   */
  | 'keeps-imported-keys'
  /** Since Redis 7.2, nodes know the plain and the TLS port of each other, and tls-replication chooses between them. */
  | 'knows-both-ports'
  /** HOTKEYS ranks keys by bytes. */
  | 'measures-key-traffic'
  /**
   * OBJECT ENCODING calls a small hash with expiring fields "listpackex", so one in a "listpack" has none
   * (Redis t_hash.c). Valkey 9.2 calls both "listpack".
   */
  | 'names-expiring-listpacks'
  | 'names-slot-counters'
  /** CLIENT NO-TOUCH: Redis 7.2. */
  | 'no-touch'
  /** CLIENT PAUSE with WRITE: Redis 6.2. */
  | 'pauses-writes'
  | 'replicates-setslot'
  /** CLUSTER MYSHARDID: Redis 7.2. */
  | 'shard-ids'
  /** CLUSTER SLOT-STATS */
  | 'slot-stats'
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
export type Bug =
  /**
   * A master that propagates writes crashes if it redirects a command for an expired key of a migrating slot
   * (redis#11176). Observed on Redis 7.0.0 and 7.0.4.
   */
  | 'crashes-at-expiry-in-open-slot'
  /**
   * A master crashes if it redirects a client that is blocked in XREADGROUP, as after MIGRATE of its stream (redis#13311,
   * valkey#526). Observed on Redis 7.2.0, 7.2.4 and 7.2.5. The source of an import redirects nobody, and survives.
   */
  | 'crashes-with-blocked-consumers'
  /**
   * The server crashes if a connection with CLIENT NO-TOUCH names a key of a migrating slot, or wakes a blocked client
   * (db.c lookupKey; redis#14415, valkey#2347). Observed on Redis 8.0.6 and Valkey 8.1.1. Assumed for Valkey 7.2 and 8.0,
   * where its first release and its fix are unknown.
   */
  | 'crashes-with-no-touch'
  /** CLIENT TRACKING with BCAST crashes the server (redis#7387). */
  | 'crashes-with-tracking'
  /** A master may return a slot to its former owner (cluster.c, owner_not_claiming_slot; redis#12564). See stale-claims.ts. */
  | 'doubts-slot-owners'
  /**
   * The source of an atomic migration does not pass MSETEX on to the target. Observed on Redis 8.6 and 8.8, and Valkey
   * 9.1.2. Assumed for Redis 8.4, which introduced that command.
   */
  | 'drops-migrating-msetex'
  /** An atomic migration drops the pending entries of trimmed or deleted stream messages (redis#15729, valkey#4973). */
  | 'drops-pending-entries'
  /**
   * The target of an atomic migration drops the writes that it refuses, as for min-replicas-to-write, and takes the slots
   * anyway. Observed on Redis 8.8, and assumed for every Redis with atomic migration. Valkey fails the migration.
   */
  | 'drops-refused-imports'
  /**
   * A master does not tell its replicas of the keys that it evicts before a command from the link of an
   * atomic migration. That is the rule on a target, and happens now and then on a source. A replica that has
   * kept keys of a slot crashes when its master imports that slot. Observed on Valkey 9.1.2.
   */
  | 'hides-migration-evictions'
  /**
   * Before 6.2, a manual failover does not start if the master has never written anything (cluster.c, mf_master_offset
   * 0).
   */
  | 'hands-over-only-writes'
  /**
   * A replica that was moved to another shard reports the offset of its former master until it is synchronised. Valkey 8
   * reports 0 (valkey replication.c, replicationSetPrimary). Observed on Redis 7.0 and 8.0.
   */
  | 'keeps-foreign-offset'
  /** CLIENT PAUSE lasts until the end of any earlier pause, even after UNPAUSE (redis#9477). Observed on Redis 6.2.5. */
  | 'keeps-former-pause'
  /**
   * After CLUSTER RESET SOFT, a replica has the shard ID of its former master (redis#13362, valkey#2283). Observed on Redis 7.2
   * and 8.8, and Valkey 8.1.1.
   */
  | 'keeps-shard-id'
  /** The slow log shows the password of MIGRATE (redis#8859). Observed on Redis 6.0. */
  | 'logs-migrate-password'
  /**
   * A replica that starts from its snapshot applies the next writes of its master to database 0, whichever database they are
   * for (valkey#5424). Observed on Valkey 9.1.2.
   */
  | 'loses-replicated-database'
  /** A node executes MSETEX for a slot that it does not own, instead of redirecting it. Observed on Valkey 9.1.2. */
  | 'never-redirects-msetex'
  /**
   * With more than about 8 ranges, the source of CLUSTER MIGRATESLOTS uses freed memory, and hangs or crashes
   * (valkey#3283). Observed on Valkey 9.0.3.
   */
  | 'overflows-slot-ranges'
  /**
   * Voters refuse a replica that has missed the last epoch of its master, and do not tell it that epoch (valkey#2178). Observed on
   * Valkey 8.1.1.
   */
  | 'refuses-outdated-replicas'
  /**
   * The server cannot load a stream with a node without entries, which XDEL and then XTRIM MINID leave (redis#15808).
   * Observed on Redis 8.8.0.
   */
  | 'rejects-empty-stream-nodes'
  /** CONFIG REWRITE removes the lines `include` and `rename-command` (redis#10761). Observed on Redis 7.0.0. */
  | 'rewrite-drops-lines'
  /**
   * A listpack entry of 16383, 2097151 or 268435455 bytes ends with a length that is one byte shorter than on other releases
   * (redis#16078, valkey#4819). Each kind crashes when it reads a stream with such an entry of the other. Observed on Redis
   * 8.8.0 and Valkey 9.1.2.
   */
  | 'shortens-listpack-lengths'
  /** With cluster-slot-stats-enabled, a promoted replica can fail an assertion (valkey#1912). From the release notes. */
  | 'crashes-with-slot-stats'
  /** After a manual failover, the former master keeps its pause of writes for all 10 s (redis#9676). Observed on Redis 6.2.6. */
  | 'stays-paused-after-failover'
  /**
   * An unread reply keeps a large string in memory after it was overwritten, but counts neither in CLIENT LIST nor in
   * mem_clients_normal. Observed on Redis 8.6 and Valkey 9.1. Assumed for Valkey 9.0.
   */
  | 'undercounts-replies';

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
      adds: ['info-sections'],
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
        'gossips-forgotten-nodes',
        'has-human-names',
        'knows-both-ports',
        'info-sections',
        'no-touch',
        'pauses-writes',
        'shard-ids',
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
  return historyOf(version).some(({ adds }) => adds?.includes(trait));
}

export function hasBug(version: ServerVersion, bug: Bug): boolean {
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
