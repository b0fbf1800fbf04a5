/** Surveys a cluster: queries all nodes concurrently and merges their views into one topology. Only reads. */

import { type Command, ConnectionLost, type Reply, ReplyError, refusal } from '../client/command.ts';
import type { ClientPool } from '../client/pool.ts';
import { Discovery } from '../cluster/discovery.ts';
import { mergeViews } from '../cluster/merge.ts';
import { isAlone } from '../cluster/node-state.ts';
import {
  hasAddress,
  type NodeView,
  type Replication,
  type Silence,
  type Topology,
} from '../cluster/topology.ts';
import { messageOf, TribError } from '../core/errors.ts';
import { refuseSameIds } from '../plan/same-ids.ts';
import { type Address, formatAddress } from '../protocol/text/addresses.ts';
import { type InfoFields, infoKeyCount, infoNumber, parseInfo } from '../protocol/text/info.ts';
import { NodesParser } from '../protocol/text/many-nodes.ts';
import {
  isBundledNode,
  isClusterDisabledError,
  isSentinelInfo,
  isUnavailable,
  type ServerVersion,
  versionFrom,
  versionOf,
  versionText,
} from '../protocol/text/server-replies.ts';
import { ownLineOf } from './cluster-nodes.ts';
import { askMigrations, migrationQuestions, readMigrations } from './migrations.ts';
import {
  loadedPercentIn,
  NodeRefuses,
  notClustered,
  refusalIn,
  silenceOf,
  withKeysBySlot,
} from './outage.ts';
import { settingsOf, settingsQuestions, usersOf, usersQuestion } from './settings.ts';

export interface SurveyOptions {
  /** Also query the settings that should be the same on all nodes. */
  readonly settings?: boolean;
  /** Also query atomic slot migrations, if the seed's version supports them. */
  readonly migrations?: boolean;
  /** Report nodes other than the seed that refuse the login, instead of throwing. */
  readonly reportDenied?: boolean;
  /** Reply timeout of a node; by default that of the pool. */
  readonly timeoutMs?: number;
}

/** The address is that of a Sentinel. */
export class IsSentinel extends TribError {
  constructor(address: Address) {
    super('failed', `${formatAddress(address)} is a Sentinel, not a node of a cluster.`, {
      hint: 'With a Sentinel, use check, nodes, watch, wait, failover or call.',
    });
  }
}

/** Returns undefined if the seed is a Sentinel, for commands that work with Sentinels too. */
export async function unlessSentinel(surveying: Promise<Topology>): Promise<Topology | undefined> {
  try {
    return await surveying;
  } catch (error) {
    if (error instanceof IsSentinel) return undefined;
    throw error;
  }
}

interface AskOptions extends Omit<SurveyOptions, 'migrations'> {
  /** Server version that determines how migrations are listed. */
  readonly migrationsOf?: ServerVersion | undefined;
  /** Shared by all nodes of a survey. */
  readonly parser?: NodesParser;
}

const questions: readonly Command[] = [
  ['CLUSTER', 'NODES'],
  ['CLUSTER', 'INFO'],
  ['INFO', 'server'],
  ['INFO', 'replication'],
  ['INFO', 'keyspace'],
  ['INFO', 'persistence'],
];

/** The default sections of INFO include those above. */
const questionsWithSettings: readonly Command[] = [...questions.slice(0, 2), ['INFO']];

/** Reply timeout, so that a node that hangs does not delay the survey. */
const surveyTimeoutMs = 5000;

/**
 * Surveys the cluster of the first seed that answers. Unreachable nodes are included with the reason. Throws a
 * TribError if no seed answers, or the first that does is not a cluster node.
 */
export async function survey(
  pool: ClientPool,
  seeds: readonly Address[],
  options: SurveyOptions = {},
): Promise<Topology> {
  const { migrations = false, ...others } = options;
  const forSeed = { timeoutMs: surveyTimeoutMs, parser: new NodesParser(), ...others };
  const first = await askFirst(pool, seeds, forSeed);
  const migrationsOf = migrations ? migrationVersion(first) : undefined;
  const bounded: AskOptions = { ...forSeed, migrationsOf };
  // The seed's version is known only now, so query its migrations while the others answer.
  const ofSeed = askMigrations(pool.at(first.address), migrationsOf).catch(() => undefined);
  const found = new Discovery(first, seeds);
  // Nodes that only others know are found in a further round.
  for (let next = found.unasked(); next.length > 0; next = found.unasked())
    found.add(await askAll(pool, next, bounded));
  return withKeysBySlot(pool, found.topology({ ...first, migrations: await ofSeed }));
}

/** Surveys the cluster after a change during which nodes may have failed. Throws a TribError if none answers. */
export async function surveyNow(
  { nodes }: Topology,
  { pool }: { readonly pool: ClientPool },
): Promise<Topology> {
  const impatient = pool.impatient();
  try {
    const seeds = nodes.filter(hasAddress);
    return await survey(
      impatient,
      seeds.map(({ address }) => address),
    );
  } finally {
    impatient.close();
  }
}

/** The cluster as the first reachable seed sees it, without querying other nodes. Throws like `survey`. */
export async function surveySeed(pool: ClientPool, seeds: readonly Address[]): Promise<Topology> {
  const first = await askFirst(pool, seeds, { timeoutMs: surveyTimeoutMs });
  return mergeViews(first.address, [first]);
}

async function askFirst(pool: ClientPool, seeds: readonly Address[], options: AskOptions): Promise<NodeView> {
  const failures: string[] = [];
  let lone: NodeView | undefined;
  for (const { host, port } of seeds) {
    try {
      // Drop other fields of the seed: as typed, it may contain a password.
      const view = await askNode(pool, { host, port }, options);
      // A node that was reset knows nothing of the cluster; a later seed may.
      if (!isAlone({ view })) return view;
      lone ??= view;
    } catch (error) {
      // Errors of a single seed, and of one that answers unexpectedly, are reported unchanged.
      const isTemporary =
        error instanceof ConnectionLost ||
        (error instanceof TribError && error.code === 'timeout') ||
        (error instanceof NodeRefuses && error.refusal !== 'not-clustered');
      if (lone === undefined && (!isTemporary || seeds.length === 1)) throw error;
      failures.push(messageOf(error));
    }
  }
  if (lone !== undefined) return lone;
  throw new TribError('connect', `No node answers. ${failures.join(' ')}`, {
    hint: 'Check that the nodes are running, and that the ports are their client ports.',
  });
}

/**
 * Surveys each node separately, whether they know each other or not. Throws a TribError if one does not answer or two
 * have the same ID.
 */
export async function surveyEach(pool: ClientPool, addresses: readonly Address[]): Promise<Topology> {
  const [seed] = addresses;
  if (seed === undefined) throw new TribError('usage', 'No node was given.');
  const views = await Promise.all(addresses.map((address) => askNode(pool, address)));
  refuseSameIds(views);
  return mergeViews(seed, views);
}

/** With more, the last ones would have to wait for so long that they seem to hang. */
const maxAtOnce = 200;

/** One result per address, in order. */
async function askAll(
  pool: ClientPool,
  addresses: readonly Address[],
  options: AskOptions,
): Promise<(NodeView | Silence)[]> {
  const answers: (NodeView | Silence)[] = [];
  const left = addresses.entries();
  const askNext = async (): Promise<void> => {
    for (const [index, address] of left) {
      answers[index] = await askNode(pool, address, options).catch((error: unknown) => {
        const silence = silenceOf(address, error);
        if (silence.refusal === 'denied' && options.reportDenied !== true) throw error;
        return silence;
      });
    }
  };
  await Promise.all(Array.from({ length: maxAtOnce }, askNext));
  return answers;
}

/**
 * The views of all nodes in order, or the reason for a temporary failure: a node loads its data, or its connection
 * broke. Throws a TribError for permanent errors.
 */
export async function askPatiently(
  pool: ClientPool,
  addresses: readonly Address[],
  parser = new NodesParser(),
): Promise<readonly NodeView[] | string> {
  try {
    return await Promise.all(addresses.map((address) => askNode(pool, address, { parser })));
  } catch (error) {
    const isTemporary = error instanceof ConnectionLost || isUnavailable(messageOf(error));
    if (!isTemporary) throw error;
    return messageOf(error).replace(/\.$/, '');
  }
}

/** Queries the view and the state of one node. Throws a TribError. */
export async function askNode(
  pool: ClientPool,
  address: Address,
  { settings = false, timeoutMs, migrationsOf, parser = new NodesParser() }: AskOptions = {},
): Promise<NodeView> {
  const forMigrations = migrationQuestions(migrationsOf);
  const basics = settings ? questionsWithSettings : questions;
  const asked = [...basics, ...forMigrations, ...(settings ? [...settingsQuestions, usersQuestion] : [])];
  const bound = timeoutMs === undefined ? {} : { timeoutMs };
  const answers = await pool.at(address).pipeline(asked, { repeatable: true, ...bound });
  const info = parseInfo(answers.slice(2, basics.length).filter(Buffer.isBuffer).join('\n'));
  if (answers[0] instanceof ReplyError) {
    if (isSentinelInfo(info)) throw new IsSentinel(address);
    if (isClusterDisabledError(answers[0].message)) throw await notClustered(pool, address);
  }
  const [nodes = noBytes, cluster] = basics.map((command, index) =>
    bytesOf(address, command, answers[index], info),
  );
  const { lines, kind } = parser.parse(nodes);
  const own = ownLineOf(lines);
  if (own === undefined) {
    throw new TribError('failed', `${formatAddress(address)} does not list itself in CLUSTER NODES.`);
  }
  const clusterInfo = parseInfo(String(cluster));
  const linkStatus = info.get('master_link_status');
  return {
    id: own.id,
    address,
    lines,
    kind,
    state: clusterInfo.get('cluster_state') === 'ok' ? 'ok' : 'fail',
    currentEpoch: infoNumber(clusterInfo, 'cluster_current_epoch') ?? 0,
    keyCount: infoKeyCount(info),
    loadedPercent: loadedPercentIn(info),
    uptimeSeconds: infoNumber(info, 'uptime_in_seconds'),
    masterLinkUp: linkStatus === undefined ? undefined : linkStatus === 'up',
    replication: replicationIn(info),
    version: versionText(info),
    brand: versionOf(info).brand,
    runId: info.get('run_id'),
    ...(isBundledNode(info) && { isBundled: true as const }),
    zone: info.get('availability_zone') ?? '',
    settings: settings ? settingsOf(answers.slice(basics.length + forMigrations.length, -1)) : undefined,
    users: settings ? usersOf(answers.at(-1)) : undefined,
    info: settings ? info : undefined,
    migrations:
      forMigrations.length === 0 || migrationsOf === undefined
        ? undefined
        : await readMigrations(pool.at(address), migrationsOf, answers[basics.length]),
  };
}

/** The version that decides how migrations are listed: bundled nodes do it like Valkey 9. */
function migrationVersion(view: NodeView): ServerVersion {
  return view.isBundled ? { brand: 'valkey', major: 9, minor: 0 } : versionFrom(view);
}

function replicationIn(info: InfoFields): Replication {
  const [host, port] = [info.get('master_host'), infoNumber(info, 'master_port')];
  const formerId = info.get('master_replid2');
  // The first byte that is not part of the former history, or -1.
  const fork = infoNumber(info, 'second_repl_offset') ?? -1;
  return {
    offset: infoNumber(info, info.has('master_link_status') ? 'slave_repl_offset' : 'master_repl_offset'),
    syncing: info.get('master_sync_in_progress') === '1',
    silentSeconds: infoNumber(info, 'master_last_io_seconds_ago'),
    id: info.get('master_replid'),
    former: formerId === undefined || fork < 0 ? undefined : { id: formerId, offset: fork - 1 },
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
  const state = refusalIn(reply.message);
  if (state === undefined) throw error;
  const hint = 'The node is running. Try again later, or name another node of the cluster.';
  throw new NodeRefuses(state, error.message, { hint, loadedPercent: loadedPercentIn(info) });
}
