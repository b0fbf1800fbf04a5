/**
 * Recognises error replies and versions of servers, and lists how versions differ. Each entry names its source in
 * Redis or Valkey. test/protocol/text/server-replies.test.ts compares them with real servers.
 */
import type { InfoFields } from './info.ts';

// Errors of any command, identified by their code (server.c createSharedObjects).

/** Wrong or missing password, or missing permission. Before 6.0: "ERR invalid password". */
export function isAccessDenied(text: string): boolean {
  return /\b(NOAUTH|WRONGPASS|NOPERM)\b|called without any password|invalid password/.test(text);
}

/** A temporary state of the node or the network. */
export function isPassing(text: string): boolean {
  return /\b(IOERR|LOADING|CLUSTERDOWN|TRYAGAIN|BUSY|MASTERDOWN)\b|timeout connecting/i.test(text);
}

/** The node is loading its data, running a script, or has lost its master. */
export function isUnavailable(text: string): boolean {
  return /\b(LOADING|MASTERDOWN|BUSY)\b/.test(text);
}

export function isLoading(text: string): boolean {
  return /\bLOADING\b/.test(text);
}

/** The slot is being migrated to another node, or already belongs to it. */
export function isRedirection(text: string): boolean {
  return /^(ASK|MOVED|TRYAGAIN)\b/.test(text);
}

/** The write can be repeated: a master of the slot will accept it later. */
export function isRefusedForNow(text: string): boolean {
  return /^(TRYAGAIN|CLUSTERDOWN|LOADING|BUSY|READONLY|MASTERDOWN|ASK)\b/.test(text);
}

export function isReadOnly(text: string): boolean {
  return /\bREADONLY\b/.test(text);
}

export function isKeyTaken(text: string): boolean {
  return /\bBUSYKEY\b/.test(text);
}

export function isOutOfMemory(text: string): boolean {
  return /\bOOM\b/.test(text);
}

/** server.c processCommand; since 7.0 also "unknown subcommand". */
export function isUnknownCommand(text: string): boolean {
  return /unknown (?:sub)?command/i.test(text);
}

// AUTH (acl.c authCommand; networking.c before 6.0).

/** The node requires no password. Before 6.0: "Client sent AUTH, but no password is set". */
export function needsNoPassword(text: string): boolean {
  return /without any password configured|no password is set/.test(text);
}

/** AUTH with a username before 6.0. */
export function hasNoUsers(text: string): boolean {
  return /wrong number of arguments for 'auth'/i.test(text);
}

// CLUSTER (cluster.c clusterCommand).

export function isNoClusterNode(text: string): boolean {
  return text.includes('cluster support disabled');
}

export function isUnknownNode(text: string): boolean {
  return /unknown node/i.test(text);
}

/** CLUSTER FORGET on a replica, for its own master. */
export function isOwnMaster(text: string): boolean {
  return /forget my master/i.test(text);
}

/** SETSLOT on a replica. */
export function isNoMaster(text: string): boolean {
  return /SETSLOT only with masters/.test(text);
}

/** SETSLOT ... NODE on an owner that still has keys in the slot. */
export function holdsKeys(text: string): boolean {
  return /still hold keys/.test(text);
}

/** SETSLOT since Valkey 8: the replicas did not acknowledge it within two seconds. */
export function isNotReplicated(text: string): boolean {
  return /^NOREPLICAS\b/.test(text);
}

/** SET-CONFIG-EPOCH: the node already has an epoch, or knows other nodes. */
export function hasEpoch(text: string): boolean {
  return /already non-zero|does not know any other/.test(text);
}

/** CLUSTER FAILOVER on a master. Before 5.0: "to a slave". */
export function isMasterAlready(text: string): boolean {
  return /to a (?:replica|slave)/.test(text);
}

/** CLUSTER FAILOVER without FORCE while the master is down. */
export function isMasterAway(text: string): boolean {
  return /down or failed/.test(text);
}

// INFO server.

/** The server runs as a Sentinel (server.c genRedisInfoString). Valkey has renamed the field. */
export function isSentinelInfo(info: InfoFields): boolean {
  return (info.get('redis_mode') ?? info.get('server_mode')) === 'sentinel';
}

// Other commands.

/** CONFIG REWRITE (config.c configRewriteCommand). */
export function hasNoConfigFile(text: string): boolean {
  return /without a config file/i.test(text);
}

/** RESTORE (cluster.c restoreCommand): the payload is corrupt, or its format is newer than the server. */
export function isUnreadablePayload(text: string): boolean {
  return /DUMP payload|Bad data format/.test(text);
}

/** RESTORE: the format of the payload is newer than the server, or its checksum is wrong. */
export function isUnreadableVersion(text: string): boolean {
  return /DUMP payload version or checksum are wrong/.test(text);
}

/** SELECT (db.c selectCommand): the database does not exist on the node. */
export function hasNoSuchDatabase(text: string): boolean {
  return /DB index is out of range|SELECT is not allowed in cluster mode/i.test(text);
}

// Versions, from INFO server.

export interface ServerVersion {
  readonly brand: 'redis' | 'valkey';
  readonly major: number;
  readonly minor: number;
}

/** Valkey also reports the Redis version that it is compatible with; this returns its own. */
export function versionText(info: InfoFields): string {
  return info.get('valkey_version') ?? info.get('redis_version') ?? '';
}

/** Formats the version for the operator: "Valkey 9.1.2". */
export function brandedVersion(info: InfoFields): string {
  return `${info.has('valkey_version') ? 'Valkey' : 'Redis'} ${versionText(info)}`;
}

/** Only the bundled node uses libuv. It reports the version of Redis that it resembles. */
export function isBundledNode(info: InfoFields): boolean {
  return info.get('multiplexing_api') === 'libuv';
}

export function versionOf(info: InfoFields): ServerVersion {
  return versionFrom({
    version: versionText(info),
    brand: info.has('valkey_version') ? 'valkey' : 'redis',
  });
}

/** Parses "9.1.2". */
export function versionFrom({
  version,
  brand = 'redis',
}: {
  readonly version: string;
  readonly brand?: ServerVersion['brand'] | undefined;
}): ServerVersion {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  return { brand, major, minor };
}

/**
 * SETSLOT waits until the replicas have it: since Valkey 8 (valkey cluster_legacy.c, blockClientForReplicaAck), and on
 * the bundled node.
 */
export function replicatesSetSlot(info: InfoFields): boolean {
  const { brand, major } = versionOf(info);
  return (brand === 'valkey' && major >= 8) || isBundledNode(info);
}

/**
 * A replica that was moved to another shard reports the offset of its former master until it is synchronised. Valkey 8
 * reports 0 (valkey replication.c, replicationSetPrimary). Observed on Redis 7.0 and 8.0.
 */
export function keepsForeignOffset({ brand, major }: ServerVersion): boolean {
  return brand === 'redis' || major < 8;
}

/**
 * Since 7.2, a node that executed CLUSTER FORGET adds the forgotten node to every packet for 60 s, so that all other
 * nodes forget it too (cluster_legacy.c writePingExtensions). Observed on Redis 8.0, Valkey 8.1 and 9.1.
 */
export function gossipsForgottenNodes({ brand, major, minor }: ServerVersion): boolean {
  return brand === 'valkey' || major > 7 || (major === 7 && minor >= 2);
}

/**
 * Before 6.2, a manual failover does not start if the master has never written anything (cluster.c, mf_master_offset
 * 0).
 */
export function handsOverOnlyWrites({ brand, major, minor }: ServerVersion): boolean {
  return brand === 'redis' && (major < 6 || (major === 6 && minor < 2));
}

/**
 * Since Valkey 8, a master that imports a slot takes ownership as soon as a packet of the source node does not claim
 * the slot. Its new epoch then wins against the real owner, which deletes its keys (valkey cluster_legacy.c
 * clusterUpdateSlotsConfigWith).
 */
export function takesUnclaimedImports({ brand, major }: ServerVersion): boolean {
  return brand === 'valkey' && major >= 8;
}

/**
 * A node that takes ownership of a slot broadcasts it at once (cluster.c clusterCommand, clusterBroadcastPong). On
 * Redis 6.0, other nodes only learn it from its next PING, up to a second later.
 */
export function announcesTakenSlots({ major }: ServerVersion): boolean {
  return major >= 7;
}

/** Redis 7.0 may return a slot to its former owner (cluster.c, owner_not_claiming_slot); see clear-doubts.ts. */
export function doubtsSlotOwners({ brand, major, minor }: ServerVersion): boolean {
  return brand === 'redis' && major === 7 && minor === 0;
}

/** INFO with several sections: Redis 7.0 (server.c genInfoSectionDict). */
export function takesInfoSections({ major }: ServerVersion): boolean {
  return major >= 7;
}

/** The first versions with atomic slot migration, and the command that lists the migrations. */
export const migrationLists = {
  valkey: { major: 9, minor: 0, command: ['CLUSTER', 'GETSLOTMIGRATIONS'] },
  redis: { major: 8, minor: 4, command: ['CLUSTER', 'MIGRATION', 'STATUS', 'ALL'] },
} as const;

// Errors of a slot migration, from its field "message" (valkey cluster_migrateslots.c). For errors in the replies of
// the other node, use isAccessDenied and isOutOfMemory.

/** The connection between source and target broke. Only the other node may know the cause. */
export function hidesCause(text: string): boolean {
  return /^Connection lost to (?:target|source)/.test(text);
}

/** The target has not yet received the current owner of the slots over the cluster bus. */
export function disagreesAboutOwner(text: string): boolean {
  return /does not agree about current slot ownership/.test(text);
}

/** Redis: the target got no connection to the source, or no reply on it. */
export function cannotReachSource(text: string): boolean {
  return /Failed to (?:connect to|sync with) (?:the )?source node: (?!Error reply|Source node \w+ was not found)/.test(
    text,
  );
}

/** Redis: a repetition of the import would fail in the same way, unless the source has failed. */
export function isPermanentRefusal(text: string): boolean {
  return cannotReachSource(text) || /\b(?:NOPERM|NOAUTH)\b/.test(text) || isUnknownCommand(text);
}

/** The target took ownership after the source had started to accept writes again. */
export function mayHaveLostWrites(text: string): boolean {
  return /lost writes/.test(text);
}

/**
 * The newest version of DUMP payloads that RESTORE accepts (RDB_VERSION in rdb.h). Valkey 9 accepts up to 11, and its
 * own 80, but not Redis's 12. Newer servers are treated like the latest one listed here.
 */
export function payloadVersionTakenBy({ brand, major, minor }: ServerVersion): number {
  if (brand === 'valkey') return major >= 9 ? 80 : 11;
  if (major >= 8 || (major === 7 && minor >= 4)) return 12;
  if (major === 7) return minor >= 2 ? 11 : 10;
  if (major >= 5) return 9;
  if (major === 4) return 8;
  return major === 3 && minor >= 2 ? 7 : 6;
}

/**
 * The version in REPLCONF version, which replicas of Valkey 9 send: the newest Valkey whose RDB files we can read
 * (Valkey replication.c replconfCommand).
 */
export const announcedReplicaVersion = '9.1.2';

/**
 * The capability in REPLCONF capa of clients that can read vector sets although they announce that version. Redis and
 * Valkey ignore it.
 */
export const vectorSetCapability = 'vector-sets';

/** RESTORE supports ABSTTL, IDLETIME and FREQ since Redis 5.0 (cluster.c restoreCommand). */
export function takesRestoreOptions(payloadVersion: number): boolean {
  return payloadVersion >= 9;
}

/** Functions exist since Redis 7.0. */
export function hasFunctions(payloadVersion: number): boolean {
  return payloadVersion >= 10;
}
