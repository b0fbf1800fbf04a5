/**
 * Recognises error replies and versions of servers. Each entry names its source in Redis or Valkey.
 * test/protocol/text/server-replies.engines.test.ts compares them with real servers.
 */
import type { InfoFields } from './info.ts';
import { hasTrait, type ServerVersion } from './releases.ts';

// Errors of any command, identified by their code (server.c createSharedObjects).

/** Wrong or missing password, or missing permission. Before 6.0: "ERR invalid password". */
export function isAccessDenied(text: string): boolean {
  return /\b(NOAUTH|WRONGPASS|NOPERM)\b|called without any password|invalid password/.test(text);
}

export function lacksPermission(text: string): boolean {
  return /\bNOPERM\b/.test(text);
}

export function isWrongPassword(text: string): boolean {
  return /\bWRONGPASS\b|invalid password/.test(text);
}

/** Why a node executes hardly any command: it loads its data, runs a script, or is a replica that has lost its master. */
export type ServerState = 'loading' | 'busy' | 'stale';

export function stateIn(text: string): ServerState | undefined {
  const code = /^(?:EXECABORT .* because of: )?(LOADING|BUSY|MASTERDOWN)\b/.exec(text)?.[1];
  return code === undefined ? undefined : code === 'LOADING' ? 'loading' : code === 'BUSY' ? 'busy' : 'stale';
}

/** A replica's answer to SYNC. */
export function lacksMasterLink(text: string): boolean {
  return text.startsWith('NOMASTERLINK');
}

/** MIGRATE could not reach its target, or the target refused keys for now. It may have moved others. */
export function failsForNow(text: string): boolean {
  return /\b(IOERR|LOADING|CLUSTERDOWN|TRYAGAIN|BUSY|MASTERDOWN)\b|timeout connecting/i.test(text);
}

/** The reply of its target that MIGRATE passes on; any other text unchanged. */
export function replyOfTarget(text: string): string {
  return text.replace(/^ERR Target instance replied with error: /, '');
}

/** The slot is being migrated to another node, or already belongs to it. */
export function isRedirection(text: string): boolean {
  return /^(ASK|MOVED|TRYAGAIN)\b/.test(text);
}

/** The command was not executed, and this node or its successor will accept it later. */
export function isRefusedForNow(text: string): boolean {
  return stateIn(text) !== undefined || /^(TRYAGAIN|CLUSTERDOWN|READONLY|ASK)\b/.test(text);
}

/** TS.INFO of a key that is missing or has another type. */
export function isNoSeries(text: string): boolean {
  return /\bWRONGTYPE\b|TSDB: the key (does not exist|is not a TSDB key)/.test(text);
}

export function isReadOnly(text: string): boolean {
  return /\bREADONLY\b/.test(text);
}

export function isBusyKeyError(text: string): boolean {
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
export function isAuthArityError(text: string): boolean {
  return /wrong number of arguments for 'auth'/i.test(text);
}

// CLUSTER (cluster.c clusterCommand).

export function isClusterDisabledError(text: string): boolean {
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
export function isNotMasterError(text: string): boolean {
  return /SETSLOT only with masters/.test(text);
}

/** SETSLOT ... IMPORTING on the owner. */
export function ownsSlotAlready(text: string): boolean {
  return /already the owner/.test(text);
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
  return /payload version or checksum are wrong/.test(text);
}

/** FUNCTION RESTORE has accepted the version of the payload, but not its content. */
export function isNoFunction(text: string): boolean {
  return /given type is not a function/.test(text);
}

/** SELECT (db.c selectCommand): the database does not exist on the node. */
export function hasNoSuchDatabase(text: string): boolean {
  return /DB index is out of range|SELECT is not allowed in cluster mode/i.test(text);
}

// Versions, from INFO server.

export type { ServerVersion };

/** Valkey also reports the Redis version that it is compatible with; this returns its own. */
export function versionText(info: InfoFields): string {
  return info.get('valkey_version') ?? info.get('redis_version') ?? '';
}

/** What a server is, as in the view of a node. */
export interface Server {
  readonly version: string;
  readonly brand?: ServerVersion['brand'] | undefined;
  readonly isBundled?: boolean | undefined;
}

function serverOf(info: InfoFields): Server {
  return { version: versionText(info), brand: versionOf(info).brand, isBundled: isBundledNode(info) };
}

/** For the operator: "Valkey 9.1.2", "bundled node". */
export function nameOfServer({ version, brand, isBundled }: Server): string {
  return isBundled === true ? 'bundled node' : `${brand === 'valkey' ? 'Valkey' : 'Redis'} ${version}`;
}

export function brandedVersion(info: InfoFields): string {
  return nameOfServer(serverOf(info));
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
export function versionFrom({ version, brand = 'redis' }: Server): ServerVersion {
  const [major = 0, minor = 0, patch = 0] = version.split('.').map((part) => Number.parseInt(part, 10) || 0);
  return { brand, major, minor, patch };
}

/**
 * SETSLOT waits until the replicas have it: since Valkey 8 (valkey cluster_legacy.c, blockClientForReplicaAck), and on
 * the bundled node.
 */
export function replicatesSetSlot(info: InfoFields): boolean {
  return hasTrait(versionOf(info), 'replicates-setslot') || isBundledNode(info);
}

/** INFO has this field only while min-replicas-to-write is in force. */
export function needsReplicasToWrite(info: InfoFields): boolean {
  return info.has('min_slaves_good_slaves');
}

/** CLUSTER CANCELSLOTMIGRATIONS after the last migration has ended, and perhaps made its source a replica. */
export function hasNothingToCancel(message: string): boolean {
  return (
    /No migrations ongoing|only be used on primary nodes/i.test(message) || stateIn(message) === 'loading'
  );
}

/** A reply to SENTINEL FAILOVER (sentinel.c sentinelCommand). */
export function hasNoGoodReplica(message: string): boolean {
  return message.startsWith('NOGOODSLAVE');
}

/** The command that lists atomic slot migrations. */
export const migrationLists = {
  valkey: { command: ['CLUSTER', 'GETSLOTMIGRATIONS'] },
  redis: { command: ['CLUSTER', 'MIGRATION', 'STATUS', 'ALL'] },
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

/** Sent to a new connection, which the server then closes. */
export function isMaxClients(text: string): boolean {
  return text.includes('max number of clients');
}

/** The hosts of the Sentinels in a CLIENT LIST. */
export function sentinelHostsIn(clients: string): string[] {
  const found = clients.matchAll(/ addr=(\S+):\d+ .* name=sentinel-\w+-(?:cmd|pubsub) /g);
  return [...new Set(Array.from(found, ([, host = '']) => host))];
}
