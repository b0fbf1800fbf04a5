/** Names the ways in which releases of servers differ. releases.ts says which release has which. */

export type Trait =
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
  | 'uses-extension-4'
  /** The statistics of commands count a MIGRATE that ends with IOERR as a failed call. */
  | 'counts-failed-migrates'
  /** A replica that cannot write to its disk stops at the next write of its master, unless it is set to ignore that. */
  | 'stops-at-disk-errors'
  /** It keeps a histogram of latencies for each command, which takes memory when a command first runs. */
  | 'tracks-latencies'
  // Only the bundled node has the following traits.
  /** Behind the mapped ports of a container, it lists the address and port for clients. */
  | 'announces-mapped-ports'
  /** Its connections come from the address that it is bound to, also if that is an alias of the loopback address. */
  | 'connects-from-own-address'
  /** It reads the formats of all releases, and writes an old one, except for hashes whose fields expire. */
  | 'converts-formats'
  /** It reads vector sets, but MODULE LIST does not show their module. */
  | 'has-unlisted-vector-sets'
  /** Its keys are usually those of a test, so a library call needs no folder for their copies. */
  | 'holds-test-data'
  /** It has the atomic migration of Valkey 9 whatever it reports, but sends whole values without a fork, and deletes with DEL. */
  | 'migrates-without-fork'
  /** A master without slots never has the shard ID of another master. */
  | 'renews-shard-ids'
  /** It takes part in a failover right after it has started or joined, without the delays of Redis. */
  | 'serves-at-once'
  /** It answers other clients while a MIGRATE waits for its target. */
  | 'serves-during-migrate'
  /** A replica that has never had a link to its master does not stand for election, whatever its settings. */
  | 'stands-only-with-data'
  /** MEMORY USAGE covers all memory of a key, no value is packed, and SCAN does not go slot by slot. */
  | 'stores-javascript-objects';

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
