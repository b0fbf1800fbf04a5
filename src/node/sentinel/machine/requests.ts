/**
 * Opens connections and sends commands: PING, INFO and hello messages on time, and the change of a server's role.
 * Source: Redis 7.0 sentinel.c sentinelReconnectInstance, sentinelSendPeriodicCommands, sentinelSendHello,
 * sentinelSendSlaveOf.
 */
import { type Address, announcedHost, resolvedAddress } from './address.ts';
import { type Instance, type Master, masterOf, type Replica } from './instances.ts';
import { Connection, type ConnectionKind, type RequestPurpose } from './link.ts';
import type { SentinelCore } from './sentinel-core.ts';

export const HELLO_CHANNEL = '__sentinel__:hello';

/** INFO, PING and hello are not sent while a link has more commands without a reply, per master that uses it. */
const MAX_PENDING = 100;
/** Period of INFO while the master fails or the replica has no link to it. */
const FREQUENT_INFO_MS = 1000;

/** The name that the server gave to a command. Sentinels do not have the names of the servers that they watch. */
function nameOf(instance: Instance, command: string): string {
  if (instance.kind === 'sentinel') return command;
  for (const [name, renamed] of masterOf(instance).renamedCommands)
    if (name.toUpperCase() === command) return renamed;
  return command;
}

/** Sends a command on the connection for commands. False if there is none. */
export function send(instance: Instance, purpose: RequestPurpose, args: readonly string[]): boolean {
  const { link } = instance;
  if (link.commands === undefined) return false;
  link.pendingCommands++;
  sendOn(link.commands, instance, purpose, args);
  return true;
}

function sendOn(
  connection: Connection,
  instance: Instance,
  purpose: RequestPurpose,
  [command = '', ...args]: readonly string[],
): void {
  connection.handle?.send({ args: [nameOf(instance, command), ...args], purpose, connection, instance });
}

/** Opens missing connections, at most once per ping-period. */
export function reconnect(core: SentinelCore, instance: Instance): void {
  const { link, address } = instance;
  const { nowMs } = core;
  if (!link.isDisconnected || address.port === 0) return;
  if (nowMs - link.reconnectMs < core.periods['ping-period']) return;
  link.reconnectMs = nowMs;
  if (core.settings.resolveHostnames && link.commands === undefined) {
    // A server that restarted may have another IP address.
    instance.address = resolvedAddress(core, address.host, address.port) ?? address;
  }
  if (instance.address.ip === '') return;
  if (link.commands === undefined) {
    link.commands = open(core, instance, 'cmd');
    sendPing(core, instance);
  }
  if (link.hasPubsub && link.pubsub === undefined) {
    link.pubsub = open(core, instance, 'pubsub');
    sendOn(link.pubsub, instance, 'subscribe', ['SUBSCRIBE', HELLO_CHANNEL]);
  }
}

function open(core: SentinelCore, instance: Instance, kind: ConnectionKind): Connection {
  const connection = new Connection(instance.link, kind, core.nowMs);
  connection.handle = core.host.connect(instance.address, connection);
  const credentials = credentialsFor(core, instance);
  const name = `sentinel-${core.id.slice(0, 8)}-${kind}`;
  const commands = [
    ...(credentials.length === 0 ? [] : [['AUTH', ...credentials]]),
    ['CLIENT', 'SETNAME', name],
  ];
  for (const command of commands) {
    if (kind === 'cmd') instance.link.pendingCommands++;
    sendOn(connection, instance, 'ignored', command);
  }
  return connection;
}

/** The arguments of AUTH; none without a password. */
function credentialsFor({ settings, host }: SentinelCore, instance: Instance): string[] {
  const { authUser, authPass } = masterOf(instance);
  let [user, password] = [authUser, authPass];
  if (instance.kind === 'sentinel')
    [user, password] =
      settings.sentinelPass === '' ? ['', host.password] : [settings.sentinelUser, settings.sentinelPass];
  if (password === '') return [];
  return user === '' ? [password] : [user, password];
}

function sendPing(core: SentinelCore, instance: Instance): void {
  const { link } = instance;
  if (!send(instance, 'ping', ['PING'])) return;
  link.pingSentMs = core.nowMs;
  // Keep the time of an earlier PING without a reply: the server has been silent since.
  if (link.pendingPingMs === 0) link.pendingPingMs = core.nowMs;
}

/** Sends INFO, PING and a hello message if they are due. */
export function sendPeriodic(core: SentinelCore, instance: Instance): void {
  const { link } = instance;
  const { nowMs, periods } = core;
  if (link.isDisconnected || link.pendingCommands >= MAX_PENDING * link.owners) return;
  if (instance.kind !== 'sentinel') {
    const periodMs = needsFrequentInfo(instance) ? FREQUENT_INFO_MS : periods['info-period'];
    if (instance.infoMs === 0 || nowMs - instance.infoMs > periodMs) send(instance, 'info', ['INFO']);
  }
  const pingMs = Math.min(instance.downAfterMs, periods['ping-period']);
  if (nowMs - link.pongMs > pingMs && nowMs - link.pingSentMs > pingMs / 2) sendPing(core, instance);
  if (nowMs - instance.helloSentMs > periods['publish-period']) sendHello(core, instance);
}

function needsFrequentInfo(instance: Master | Replica): boolean {
  if (instance.kind === 'master') return false;
  const { master } = instance;
  return master.isObjectivelyDown || master.isFailingOver || instance.masterLinkDownMs !== 0;
}

/** Publishes the address of this Sentinel and the configuration of the master. */
function sendHello(core: SentinelCore, instance: Instance): void {
  const { settings, host, id, currentEpoch } = core;
  const ip = settings.announceIp || instance.link.commands?.handle?.localIp;
  if (ip === undefined || ip === '') return;
  const master = masterOf(instance);
  const address = master.currentAddress;
  const own = [ip, settings.announcePort || host.port, id, currentEpoch];
  const watched = [master.name, announcedHost(core, address), address.port, master.configEpoch];
  send(instance, 'hello', ['PUBLISH', HELLO_CHANNEL, [...own, ...watched].join()]);
}

/** Sends hello messages to all at once, and again at each tick until they have arrived. */
export function sendHellos(core: SentinelCore, master: Master): void {
  const overdueMs = core.nowMs - core.periods['publish-period'] - 1;
  for (const instance of [master, ...master.sentinels.values(), ...master.replicas.values()]) {
    instance.helloSentMs = Math.min(instance.helloSentMs, overdueMs);
    sendPeriodic(core, instance);
  }
}

/**
 * Makes a server a replica of `address`, or a master if undefined. The server also saves its configuration and
 * disconnects its clients, which then ask a Sentinel for the master. False if there is no connection.
 */
export function sendReplicaOf(
  core: SentinelCore,
  server: Master | Replica,
  address: Address | undefined,
): boolean {
  const target = address === undefined ? ['NO', 'ONE'] : [announcedHost(core, address), String(address.port)];
  if (server.link.commands === undefined) return false;
  const commands = [
    ['MULTI'],
    ['SLAVEOF', ...target],
    ['CONFIG', 'REWRITE'],
    ['CLIENT', 'KILL', 'TYPE', 'normal'],
    ['CLIENT', 'KILL', 'TYPE', 'pubsub'],
    ['EXEC'],
  ];
  for (const command of commands) send(server, 'ignored', command);
  return true;
}
