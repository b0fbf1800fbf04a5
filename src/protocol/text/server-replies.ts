/**
 * Recognises error replies and versions of servers. Each entry names its source in Redis or Valkey.
 * test/protocol/text/server-replies.engines.test.ts compares them with real servers.
 */

import type { Address } from './addresses.ts';
import type { InfoFields } from './info.ts';
import { hasTrait, type ServerVersion } from './releases.ts';
import type { Trait } from './traits.ts';

function matching(pattern: RegExp): (text: string) => boolean {
  return (text) => pattern.test(text);
}

// Errors of any command, identified by their code (server.c createSharedObjects).

/** Wrong or missing password, or missing permission. Before 6.0: "ERR invalid password". */
export const isAccessDenied = matching(
  /\b(NOAUTH|WRONGPASS|NOPERM)\b|called without any password|invalid password/,
);

export const lacksPermission = matching(/\bNOPERM\b/);

/** NOPERM for a key or channel, not for the command. */
export const lacksKeyPermission = matching(/permissions to access/);

export const isWrongPassword = matching(/\bWRONGPASS\b|invalid password/);

/** Why a node executes hardly any command: it loads its data, runs a script, or is a replica that has lost its master. */
export type ServerState = 'loading' | 'busy' | 'stale';

export function stateIn(text: string): ServerState | undefined {
  const code = /^(?:EXECABORT .* because of: )?(LOADING|BUSY|MASTERDOWN)\b/.exec(text)?.[1];
  return code === undefined ? undefined : code === 'LOADING' ? 'loading' : code === 'BUSY' ? 'busy' : 'stale';
}

/** A replica's answer to SYNC. */
export const lacksMasterLink = matching(/^NOMASTERLINK/);

/** MIGRATE could not connect to its target, or got no reply. */
export const isSocketFailure = matching(/^IOERR\b/);

/** An IOERR before MIGRATE has sent any key. */
export const hasNotConnected = matching(/^IOERR .*connecting/);

/** MIGRATE could not reach its target, or the target refused keys for now. It may have moved others. */
export const failsForNow = matching(
  /\b(IOERR|LOADING|CLUSTERDOWN|TRYAGAIN|BUSY|MASTERDOWN)\b|timeout connecting/i,
);

/** The reply of its target that MIGRATE passes on; any other text unchanged. */
export function replyOfTarget(text: string): string {
  return text.replace(/^ERR Target instance replied with error: /, '');
}

/** The slot is being migrated to another node, or already belongs to it. */
export const isRedirection = matching(/^(ASK|MOVED|TRYAGAIN)\b/);

/** The key is not on this node. Most commands say so with a nil, but XINFO, DEBUG OBJECT and scripts with an error. */
export const lacksKey = matching(/^(ASK|ERR no such key|ERR Script attempted to access a non local key)\b/);

interface RedirectionReply extends Address {
  readonly kind: 'MOVED' | 'ASK';
  readonly slot: number;
}

/** Finds "MOVED 3999 127.0.0.1:6381" or its ASK anywhere in an error. The host may be empty. */
export function redirectionIn(text: string): RedirectionReply | undefined {
  const [, kind, slot, host = '', port] = /\b(MOVED|ASK) (\d+) \[?(\S*?)\]?:(\d+)(?![\w:.])/.exec(text) ?? [];
  return kind === 'MOVED' || kind === 'ASK'
    ? { kind, slot: Number(slot), host, port: Number(port) }
    : undefined;
}

/**
 * The command was not executed, and this node or its successor will accept it later. ASK and MOVED are not
 * among these replies: they say where a key is, and asking the same node again does not change them.
 */
export function isRefusedForNow(text: string): boolean {
  return stateIn(text) !== undefined || /^(TRYAGAIN|CLUSTERDOWN|READONLY)\b/.test(text);
}

/** TS.INFO of a key that is missing or has another type. */
export const isNoSeries = matching(/\bWRONGTYPE\b|TSDB: the key (does not exist|is not a TSDB key)/);

export const isWrongType = matching(/\bWRONGTYPE\b/);

export const isReadOnly = matching(/\bREADONLY\b/);

export const isBusyKeyError = matching(/\bBUSYKEY\b/);

export const isOutOfMemory = matching(/\bOOM\b/);

/** server.c processCommand; since 7.0 also "unknown subcommand". */
export const isUnknownCommand = matching(/unknown (?:sub)?command/i);

/** Redis 6 also reports invalid arguments as an unknown subcommand. This is only about the first word. */
export const isUnknownName = matching(/unknown command .*with args/);

/** The end of that error, which repeats the arguments. */
export const echoedArguments = /,? with args beginning with:.*/s;

// AUTH (acl.c authCommand; networking.c before 6.0).

/** The node requires no password. Before 6.0: "Client sent AUTH, but no password is set". */
export const needsNoPassword = matching(/without any password configured|no password is set/);

/** AUTH with a username before 6.0. */
export const isAuthArityError = matching(/wrong number of arguments for 'auth'/i);

// CLUSTER (cluster.c clusterCommand).

export const isClusterDisabledError = matching(/cluster support disabled/);

export const isUnknownNode = matching(/unknown node/i);

/** CLUSTER FORGET on a replica, for its own master. */
export const isOwnMaster = matching(/forget my master/i);

/** SETSLOT on a replica. */
export const isNotMasterError = matching(/SETSLOT only with masters/);

/** BGSAVE or BGREWRITEAOF has not begun, because the server has forked already. */
export const hasOtherChild = matching(/in progress|child process|scheduled/i);

/** SETSLOT ... IMPORTING on the owner. */
export const ownsSlotAlready = matching(/already the owner/);

/** SETSLOT ... NODE on an owner that still has keys in the slot. */
export const holdsKeys = matching(/still hold keys/);

/** SETSLOT since Valkey 8: the replicas did not acknowledge it within two seconds. */
export const isNotReplicated = matching(/^NOREPLICAS\b/);

/** SET-CONFIG-EPOCH: the node already has an epoch, or knows other nodes. */
export const hasEpoch = matching(/already non-zero|does not know any other/);

/** CLUSTER FAILOVER on a master. Before 5.0: "to a slave". */
export const isMasterAlready = matching(/to a (?:replica|slave)/);

/** CLUSTER FAILOVER without FORCE while the master is down. */
export const isMasterAway = matching(/down or failed/);

// INFO server.

/** The server runs as a Sentinel (server.c genRedisInfoString). Valkey has renamed the field. */
export function isSentinelInfo(info: InfoFields): boolean {
  return (info.get('redis_mode') ?? info.get('server_mode')) === 'sentinel';
}

// Other commands.

/** PSYNC is allowed, but has rejected its arguments (replication.c syncCommand). */
export const isInvalidPsync = matching(/not an integer|PSYNC FAILOVER|wrong number/);

/** CONFIG REWRITE (config.c configRewriteCommand). */
export const hasNoConfigFile = matching(/without a config file/i);

/** RESTORE (cluster.c restoreCommand): the payload is corrupt, or its format is newer than the server. */
export const isUnreadablePayload = matching(/DUMP payload|Bad data format/);

/** RESTORE: the format of the payload is newer than the server, or its checksum is wrong. */
export const isUnreadableVersion = matching(/payload version or checksum are wrong/);

/** FUNCTION RESTORE has accepted the version of the payload, but not its content. */
export const isNoFunction = matching(/given type is not a function/);

/** SELECT (db.c selectCommand): the database does not exist on the node. */
export const hasNoSuchDatabase = matching(/DB index is out of range|SELECT is not allowed in cluster mode/i);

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

/** For the operator: "Valkey 9.1.2", "bundled node". */
export function nameOfServer({ version, brand, isBundled }: Server): string {
  return isBundled === true ? 'bundled node' : `${brand === 'valkey' ? 'Valkey' : 'Redis'} ${version}`;
}

export function brandedVersion(info: InfoFields): string {
  const { brand } = versionOf(info);
  return nameOfServer({ version: versionText(info), brand, isBundled: isBundledNode(info) });
}

/** Only the bundled node uses libuv. It reports the version of Redis that it resembles. */
export function isBundledNode(info: InfoFields): boolean {
  return info.get('multiplexing_api') === 'libuv';
}

export function versionOf(info: InfoFields): ServerVersion {
  return versionFrom({
    version: versionText(info),
    brand: info.has('valkey_version') ? 'valkey' : 'redis',
    isBundled: isBundledNode(info),
  });
}

/** True if the server has the trait. It is given by its INFO, or by its view. */
export function serverHas(server: InfoFields | Server, trait: Trait): boolean {
  return hasTrait('version' in server ? versionFrom(server) : versionOf(server), trait);
}

/** Parses "9.1.2". */
export function versionFrom({ version, brand = 'redis', isBundled }: Server): ServerVersion {
  const [major = 0, minor = 0, patch = 0] = version.split('.').map((part) => Number.parseInt(part, 10) || 0);
  return { brand, major, minor, patch, ...(isBundled && { isBundled }) };
}

/**
 * SETSLOT waits until the replicas have it: since Valkey 8 (valkey cluster_legacy.c, blockClientForReplicaAck), and on
 * a bundled node that is not limited to a release. That one reports Redis 7.2.
 */
export function replicatesSetSlot(info: InfoFields): boolean {
  return (
    hasTrait(versionOf(info), 'replicates-setslot') ||
    (isBundledNode(info) && versionText(info).startsWith('7.2.'))
  );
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
export const hasNoGoodReplica = matching(/^NOGOODSLAVE/);

/** The command that lists atomic slot migrations. */
export const migrationLists = {
  valkey: { command: ['CLUSTER', 'GETSLOTMIGRATIONS'] },
  redis: { command: ['CLUSTER', 'MIGRATION', 'STATUS', 'ALL'] },
} as const;

// Errors of a slot migration, from its field "message" (valkey cluster_migrateslots.c). For errors in the replies of
// the other node, use isAccessDenied and isOutOfMemory.

/** The connection between source and target broke. Only the other node may know the cause. */
export const hidesCause = matching(/^Connection lost to (?:target|source)/);

/** The target has not yet received the current owner of the slots over the cluster bus. */
export const disagreesAboutOwner = matching(/does not agree about current slot ownership/);

/** The source of an atomic migration has lost the slots. */
export const lacksSlots = matching(
  /Slots are not served by this node|no longer owned by (?:myself|source node)/,
);

/** An end of an atomic migration has open slots. */
export const hasOpenSlots = matching(/Slots are being manually (?:imported|migrated)/);

/** Redis: the target got no connection to the source, or no reply on it. */
export const cannotReachSource = matching(
  /Failed to (?:connect to|sync with) (?:the )?source node: (?!Error reply|Source node \w+ was not found)/,
);

/** Redis: a repetition of the import would fail in the same way, unless the source has failed. */
export function isPermanentRefusal(text: string): boolean {
  return cannotReachSource(text) || /\b(?:NOPERM|NOAUTH)\b/.test(text) || isUnknownCommand(text);
}

/** Valkey: the source has ended its pause before the target asked for the slots, and has kept them. */
export const isLateHandOver = matching(
  /Timed out before streaming completed|Unpaused before failover completed/,
);

/** The target took ownership after the source had started to accept writes again. */
export const mayHaveLostWrites = matching(/lost writes/);

/** Redis's source has given up a migration, and has lost its slots afterwards. This replaces the earlier error. */
export const hasLostSlotsAfterFailure = matching(/slots configuration updated \(state: failed/);

/**
 * Matches the errors of Redis 8.6 and 8.8 for a source that accepts writes again, because the target has not
 * taken the slots in time.
 */
export const hasEndedPause = matching(/Server paused timeout|Write pause timeout/);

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
export const isMaxClients = matching(/max number of clients/);

/** Likewise, to a client that does not come from loopback. */
export const isProtectedMode = matching(/^DENIED .*protected mode/);

/** The hosts of the Sentinels in a CLIENT LIST. */
export function sentinelHostsIn(clients: string): string[] {
  const found = clients.matchAll(/ addr=(\S+):\d+ .* name=sentinel-\w+-(?:cmd|pubsub) /g);
  return [...new Set(Array.from(found, ([, host = '']) => host))];
}

const safeErrorStart =
  /^(?:ERR Target instance replied with error: )?(?:IOERR error or timeout (?:connecting to the client|(?:reading|writing) to target instance)|ERR DUMP payload version or checksum are wrong|ERR unknown command|ASK|BUSY|BUSYKEY|CLUSTERDOWN|CROSSSLOT|ERR|EXECABORT|IOERR|LOADING|MASTERDOWN|MISCONF|MOVED|NOAUTH|NOPERM|NOREPLICAS|OOM|READONLY|TRYAGAIN|WRONGPASS|WRONGTYPE)(?= |$)/;

/** The start of an error, as far as it cannot hold an argument or a value. A script chooses even the first word. */
export function safePartOfError(text: string): string {
  const start = safeErrorStart.exec(text)?.[0] ?? '';
  return start === text.trim() ? start : `${start} ...`.trim();
}

/** Keys that BLESS of Redis 8.12 protects from eviction, by INFO stats. DUMP leaves that mark out (redis#15649). */
export function blessedKeysIn(info: InfoFields): number {
  return Number(info.get('blessed_keys') ?? 0);
}

/** The password in a rule that ACL SETUSER has refused. */
export const echoedPassword = /(?<=^ERR Error in ACL SETUSER modifier '[^<>]*[<>]).*(?=': )/;
