/** Queries the view and the state of one node. Only reads. */

import { isIP } from 'node:net';
import {
  type Command,
  ConnectionLost,
  ifFailed,
  NotNow,
  type Reply,
  ReplyError,
  reasonToWait,
  refusal,
} from '../client/command.ts';
import { bindQuestion, isRefused } from '../client/dial.ts';
import type { NodeClient } from '../client/node-client.ts';
import type { Peer } from '../client/peer.ts';
import type { ClientPool } from '../client/pool.ts';
import { isWaitedFor } from '../client/waiting.ts';
import { syncingReplicas } from '../cluster/checks/refused-writes.ts';
import { isFailing } from '../cluster/model/merge.ts';
import type { NodeView, Replication, Statistics } from '../cluster/model/topology.ts';
import { TribError } from '../core/errors.ts';
import { say, type Text } from '../core/text.ts';
import { type Address, isLoopback, mention } from '../protocol/text/addresses.ts';
import { cutOf, replicationIdOf, runIdOf } from '../protocol/text/history.ts';
import {
  type InfoFields,
  infoExpiredKeys,
  infoKeyCount,
  infoLoadedModules,
  infoNumber,
  infoVolatileKeys,
  parseInfo,
} from '../protocol/text/info.ts';
import { NodesParser } from '../protocol/text/many-nodes.ts';
import type { NodeLine } from '../protocol/text/nodes.ts';
import { ownLineOf } from '../protocol/text/nodes.ts';
import {
  isBundledNode,
  isClusterDisabledError,
  isSentinelInfo,
  type ServerVersion,
  serverHas,
  versionOf,
  versionText,
} from '../protocol/text/server-replies.ts';
import { noteAddress } from './addresses.ts';
import { fetchNodes } from './cluster-nodes.ts';
import { migrationQuestions, readMigrations } from './migrations.ts';
import { failedSecondsIn, hasBusTraffic, loadedPercentIn, notClustered } from './outage.ts';
import {
  fewerSettingsQuestions,
  maskedSettingsOf,
  settingsQuestions,
  usersOf,
  usersQuestion,
} from './settings.ts';
import { nodesOfStandalone } from './standalone.ts';

export interface AskOptions {
  /** Also query the settings that should be the same on all nodes. */
  readonly settings?: boolean;
  /** Also query the use and the limit of memory. */
  readonly memory?: boolean;
  /** The node is expected to run Redis 7.0 or newer. If it does not, it is asked again. */
  readonly isRecent?: boolean;
  /** Reply timeout of a node; by default that of the pool. */
  readonly timeoutMs?: number;
  /** As for a request. Discovery gives a replica that loads its data `replicaWaitMs` at most. */
  readonly waitMs?: number | undefined;
  /** The caller needs neither the state nor the epoch, so the user may lack CLUSTER INFO. */
  readonly onlyMembers?: boolean;
  /** Server version that determines how migrations are listed. */
  readonly migrationsOf?: ServerVersion | undefined;
  /** Shared by all nodes of a survey. */
  readonly parser?: NodesParser;
}

/** The address is that of a Sentinel. */
export class IsSentinel extends TribError {
  constructor(address: Address) {
    super('failed', say`${mention(address)} is a Sentinel, not a node of a cluster.`, {
      hint: 'With a Sentinel, use check, nodes, watch, wait, failover or call.',
    });
  }
}

const questions: readonly Command[] = [
  ['CLUSTER', 'NODES'],
  ['CLUSTER', 'INFO'],
  ['INFO', 'server'],
  ['INFO', 'replication'],
  ['INFO', 'keyspace'],
  ['INFO', 'persistence'],
  ['INFO', 'stats'],
];

/** By the kind of a view, which a thousand nodes can share. */
const listsFailing = new WeakMap<object, boolean>();

/** Most changes do not need a replica, and it may load for minutes. */
const replicaWaitMs = 5000;

/** The default sections of INFO include those above. */
const questionsWithSettings: readonly Command[] = [...questions.slice(0, 2), ['INFO']];

/**
 * The views of all nodes in order, or the reason for a temporary failure: a node loads its data, or its connection
 * broke. Throws a TribError for permanent errors.
 */
export function tryAskNodes(pool: ClientPool, nodes: readonly Peer[]): Promise<NodeView[] | Text> {
  const parser = new NodesParser();
  return Promise.all(nodes.map((node) => askNode(pool, node, { parser, waitMs: 0 }))).catch(reasonToWait);
}

/** Throws a TribError. */
export function askNode(pool: ClientPool, node: Peer, options: AskOptions = {}): Promise<NodeView> {
  return askView(pool.at(node), options);
}

/** Like `askNode`, for whichever node answers at the address. Throws a SharedAddress if that is not always the same. */
export async function findNodeAt(
  pool: ClientPool,
  { host, port }: Address,
  options: AskOptions = {},
): Promise<NodeView> {
  // Drop other fields of the address: as typed, it may contain a password.
  const view = await askView(pool.whoeverIsAt({ host, port }), options).catch((error: unknown) => {
    const isStranger = !isLoopback(host) && pool.directory.clusterAt({ host, port }) === undefined;
    if (!(isStranger && error instanceof ConnectionLost && isRefused(error))) throw error;
    throw new ConnectionLost(error.text, { ...error.asCause, hint: [...error.remedies, bindQuestion] });
  });
  const isAnnounced = await noteAddress(pool, view);
  return isAnnounced && isIP(host) === 0 ? { ...view, isNameOfOwnIp: true } : view;
}

const slowMs = 800;
const maxAskedNodes = 3;

/** If `asking` is slow, asks some of the `others` which nodes have failed. That ends the wait for such nodes. */
export function unlessFailed<Result>(
  pool: ClientPool,
  others: readonly Address[],
  asking: Promise<Result>,
): Promise<Result> {
  const timer = pool.clock.after(slowMs, () => {
    for (const { host, port } of others.slice(0, maxAskedNodes))
      fetchNodes(pool.whoeverIsAt({ host, port }), {}).catch(ifFailed([]));
  });
  return asking.finally(() => timer.cancel());
}

async function askWaiting(
  client: NodeClient,
  asked: readonly Command[],
  { timeoutMs, waitMs = timeoutMs }: AskOptions,
): Promise<Reply[]> {
  const ask = (forMs?: number) => client.pipeline(asked, { repeatable: true, timeoutMs, waitMs: forMs });
  const answers = await ask(Math.min(waitMs ?? replicaWaitMs, replicaWaitMs));
  if (!answers.some(isWaitedFor) || (waitMs !== undefined && waitMs <= replicaWaitMs)) return answers;
  return client.id === '' && /^role:slave/m.test(answers.join('\n')) ? answers : ask(waitMs);
}

/** For a single server, derives the replies to the first two questions, which are for clusters, from INFO. */
async function askAsMember(
  client: NodeClient,
  asked: readonly Command[],
  options: AskOptions,
): Promise<Reply[]> {
  if (!client.isStandalone) return askWaiting(client, asked, options);
  const answers = await askWaiting(client, asked.slice(2), options);
  const texts = answers.slice(0, basicQuestions(options).length - 2);
  const info = parseInfo(texts.filter(Buffer.isBuffer).join('\n'));
  for (const text of texts) bytesOf(client.address, ['INFO'], text, info);
  return [Buffer.from(nodesOfStandalone(client.address, info)), Buffer.from('cluster_state:ok'), ...answers];
}

function basicQuestions({ settings, memory }: AskOptions): readonly Command[] {
  if (settings) return questionsWithSettings;
  return memory ? [...questions, ['INFO', 'memory']] : questions;
}

async function askView(client: NodeClient, options: AskOptions): Promise<NodeView> {
  const { settings = false, onlyMembers, migrationsOf, parser = new NodesParser() } = options;
  const { address } = client;
  const forMigrations = migrationQuestions(migrationsOf);
  const basics = basicQuestions(options);
  const forSettings = options.isRecent ? fewerSettingsQuestions : settingsQuestions;
  const asked = [...basics, ...forMigrations, ...(settings ? [...forSettings, usersQuestion] : [])];
  const answers = await askAsMember(client, asked, options);
  const info = parseInfo(answers.slice(2, basics.length).filter(Buffer.isBuffer).join('\n'));
  client.noteRunId(runIdOf(info));
  if (answers[0] instanceof ReplyError) await refuseNonMember(client, answers[0], info);
  const [nodes = noBytes, cluster] = basics.map((command, index) =>
    onlyMembers && index === 1 ? noBytes : bytesOf(address, command, answers[index], info),
  );
  if (options.isRecent && versionOf(info).major < 7) return askView(client, { ...options, isRecent: false });
  const { lines, kind } = parser.parse(nodes);
  client.noteMembers(lines);
  const own = ownLineOf(lines);
  if (own === undefined) {
    throw new TribError('failed', say`${mention(address)} does not list itself in CLUSTER NODES.`);
  }
  const clusterInfo = parseInfo(String(cluster));
  // A link that is being opened is listed as connected, also to an address where no node is any more.
  const hasLinks = lines.length === 1 || hasBusTraffic(nodes, clusterInfo, info);
  client.directory.noteData(serverHas(info, 'holds-test-data'));
  const linkStatus = info.get('master_link_status');
  return {
    id: own.id,
    address,
    ...(hasLinks ? { lines, kind } : { lines: lines.map(withoutLink), kind: undefined }),
    state: clusterInfo.get('cluster_state') === 'ok' ? 'ok' : 'fail',
    currentEpoch: infoNumber(clusterInfo, 'cluster_current_epoch') ?? 0,
    keyCount: infoKeyCount(info),
    expiry: { volatile: infoVolatileKeys(info), expired: infoExpiredKeys(info) },
    loadedPercent: loadedPercentIn(info),
    ...(options.memory && { memory: memoryIn(info) }),
    uptimeSeconds: infoNumber(info, 'uptime_in_seconds'),
    ...(listsFailing.getOrInsertComputed(kind, () => lines.some(isFailing)) && {
      failedSeconds: failedSecondsIn(nodes, info),
    }),
    masterLinkUp: linkStatus === undefined ? undefined : linkStatus === 'up',
    replication: replicationIn(info),
    statistics: statisticsIn(clusterInfo, info),
    shardChannels: infoNumber(info, 'pubsubshard_channels'),
    version: versionText(info),
    brand: versionOf(info).brand,
    runId: runIdOf(info),
    ...(isBundledNode(info) && { isBundled: true as const }),
    zone: info.get('availability_zone') ?? '',
    settings: settings
      ? maskedSettingsOf(answers.slice(basics.length + forMigrations.length, -1))
      : undefined,
    serverOnlyAt: client.certificate?.serverOnlyAt,
    certificate: client.certificate?.dates,
    users: settings ? usersOf(answers.at(-1)) : undefined,
    info: settings ? info : undefined,
    modules: infoLoadedModules(String(answers[2])),
    migrations:
      forMigrations.length === 0 || migrationsOf === undefined
        ? undefined
        : await readMigrations(client, migrationsOf, answers[basics.length]),
  };
}

function withoutLink(line: NodeLine): NodeLine {
  return line.flags.includes('myself') ? line : { ...line, linkState: 'disconnected' };
}

async function refuseNonMember(client: NodeClient, { message }: ReplyError, info: InfoFields): Promise<void> {
  if (isSentinelInfo(info)) throw new IsSentinel(client.address);
  if (isClusterDisabledError(message)) throw await notClustered(client);
}

function memoryIn(info: InfoFields): NodeView['memory'] {
  const usedBytes = infoNumber(info, 'used_memory');
  return usedBytes === undefined ? undefined : { usedBytes, maxBytes: infoNumber(info, 'maxmemory') ?? 0 };
}

function statisticsIn(clusterInfo: InfoFields, info: InfoFields): Statistics {
  return { votes: votesIn(clusterInfo), refusedResyncs: infoNumber(info, 'sync_partial_err') ?? 0 };
}

/** Takes CLUSTER INFO. */
export function votesIn(info: InfoFields): number {
  return infoNumber(info, 'cluster_stats_messages_auth-ack_received') ?? 0;
}

export function replicationIn(info: InfoFields): Replication {
  const [host, port] = [info.get('master_host'), infoNumber(info, 'master_port')];
  const cut = cutOf(info);
  return {
    offset: infoNumber(info, info.has('master_link_status') ? 'slave_repl_offset' : 'master_repl_offset'),
    syncing: info.get('master_sync_in_progress') === '1',
    ...(syncingReplicas(info) > 0 && { isCopying: true, copies: syncingReplicas(info) }),
    silentSeconds: infoNumber(info, 'master_last_io_seconds_ago'),
    id: replicationIdOf(info),
    former: cut && { id: cut.replicationId, offset: cut.offset },
    source: host === undefined || port === undefined ? undefined : { host, port },
    downSeconds: linkDownSeconds(info),
  };
}

/** For a link that was never up, servers before 6.2 count from 1970. */
function linkDownSeconds(info: InfoFields): number | undefined {
  const seconds = infoNumber(info, 'master_link_down_since_seconds');
  return seconds !== undefined && seconds > 1e9 ? -1 : seconds;
}

const noBytes = Buffer.alloc(0);

function bytesOf(address: Address, command: Command, reply: Reply | undefined, info: InfoFields): Buffer {
  if (!(reply instanceof ReplyError)) return Buffer.isBuffer(reply) ? reply : noBytes;
  const error = refusal(address, command, reply);
  if (reply.state === undefined) throw error;
  const hint = 'The node is running. Try again later, or name another node of the cluster.';
  throw new NotNow(error.text, { hint, cause: reply, loadedPercent: loadedPercentIn(info) });
}

/** Tells a view from the reason why a node has given none. */
export function isView(answer: NodeView | Text): answer is NodeView {
  return typeof answer === 'object' && 'id' in answer;
}
