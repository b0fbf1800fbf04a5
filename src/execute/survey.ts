/** Surveys a cluster: queries all nodes concurrently and merges their views into one topology. Only reads. */
import { type Command, ConnectionLost, type Reply, ReplyError, refusal } from '../client/command.ts';
import type { ClientPool } from '../client/pool.ts';
import { knownAddresses, mergeViews } from '../cluster/merge.ts';
import {
  distinctViews,
  hasAddress,
  type NodeView,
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
  isNoClusterNode,
  isSentinelInfo,
  isUnavailable,
  type ServerVersion,
  versionFrom,
  versionOf,
  versionText,
} from '../protocol/text/server-replies.ts';
import { ownLineOf } from './cluster-nodes.ts';
import { settingsOf, settingsQuestions } from './settings.ts';
import { askMigrations, migrationQuestions, readMigrations } from './survey-migrations.ts';

export interface SurveyOptions {
  /** Also query the settings that should be the same on all nodes. */
  readonly settings?: boolean;
  /** Also query atomic slot migrations, if the seed's version supports them. */
  readonly migrations?: boolean;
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
  ['INFO', 'replication'],
  ['INFO', 'keyspace'],
  ['INFO', 'server'],
];

const allInfo: Command = ['INFO'];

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
  const seed = first.address;
  const migrationsOf = migrations ? migrationVersion(first) : undefined;
  const bounded: AskOptions = { ...forSeed, migrationsOf };
  // The seed's version is known only now, so query its migrations while the others answer.
  const ofSeed = askMigrations(pool.at(seed), migrationsOf).catch(() => undefined);
  const views: NodeView[] = [first];
  const silences: Silence[] = [];
  const asked = new Set<string>(views.map(({ id }) => id));
  for (;;) {
    // Nodes that only others know are found in a further round.
    const next = [...knownAddresses(views)].filter(([id]) => !asked.has(id));
    if (next.length === 0) {
      views.push(...(await askBySeeds(pool, seeds, views, bounded)));
      return mergeViews(seed, [{ ...first, migrations: await ofSeed }, ...views.slice(1)], silences);
    }
    for (const [id] of next) asked.add(id);
    const answers = await askAll(
      pool,
      next.map(([, address]) => address),
      bounded,
    );
    for (const [index, answer] of answers.entries()) {
      if ('reason' in answer) silences.push(answer);
      else if (answer.id === next[index]?.[0]) views.push(answer);
      else silences.push({ address: answer.address, reason: 'another node uses its address' });
    }
  }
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

/**
 * Queries the other seeds, and returns views of nodes that were not reached at their announced addresses, such as
 * behind NAT, or that the others list without an address, because another cluster has taken it.
 */
async function askBySeeds(
  pool: ClientPool,
  seeds: readonly Address[],
  views: readonly NodeView[],
  options: AskOptions,
): Promise<NodeView[]> {
  const asked = new Set(views.map(({ address }) => formatAddress(address)));
  const others = seeds.flatMap(({ host, port }) =>
    asked.has(formatAddress({ host, port })) ? [] : [{ host, port }],
  );
  if (others.length === 0) return [];
  const known = new Set(distinctViews(views).flatMap(({ lines }) => lines.map(({ id }) => id)));
  for (const { id } of views) known.delete(id);
  if (known.size === 0) return [];
  const answers = await askAll(pool, others, options);
  return answers.flatMap((answer) => ('id' in answer && known.delete(answer.id) ? [answer] : []));
}

async function askFirst(pool: ClientPool, seeds: readonly Address[], options: AskOptions): Promise<NodeView> {
  const failures: string[] = [];
  for (const [index, { host, port }] of seeds.entries()) {
    try {
      // Drop other fields of the seed: as typed, it may contain a password.
      return await askNode(pool, { host, port }, options);
    } catch (error) {
      // Errors of a single seed, and of one that answers unexpectedly, are reported unchanged.
      const isTemporary =
        error instanceof ConnectionLost || (error instanceof TribError && error.code === 'timeout');
      if (!isTemporary || (seeds.length === 1 && index === 0)) throw error;
      failures.push(error.message);
    }
  }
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
const mostAtOnce = 200;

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
        if (error instanceof TribError && error.code === 'auth') throw error;
        return { address, reason: messageOf(error) };
      });
    }
  };
  await Promise.all(Array.from({ length: mostAtOnce }, askNext));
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
  const asked = [...questions, ...forMigrations, ...(settings ? [allInfo, ...settingsQuestions] : [])];
  const bound = timeoutMs === undefined ? {} : { timeoutMs };
  const answers = await pool.at(address).pipeline(asked, { repeatable: true, ...bound });
  const replies = answers.slice(0, questions.length);
  const ofSettings = answers.slice(questions.length + forMigrations.length);
  if (replies[0] instanceof ReplyError && isSentinelInfo(parseInfo(String(replies[4]))))
    throw new IsSentinel(address);
  const [nodes = noBytes, ...infos] = replies.map((reply, index) =>
    bytesOf(address, questions[index] as Command, reply),
  );
  const [cluster = '', replication = '', keyspace = '', server = ''] = infos.map(String);
  const { lines, kind } = parser.parse(nodes);
  const own = ownLineOf(lines);
  if (own === undefined) {
    throw new TribError('failed', `${formatAddress(address)} does not list itself in CLUSTER NODES.`);
  }
  const clusterInfo = parseInfo(cluster);
  const replicationInfo = parseInfo(replication);
  const serverInfo = parseInfo(server);
  const linkStatus = replicationInfo.get('master_link_status');
  return {
    id: own.id,
    address,
    lines,
    kind,
    state: clusterInfo.get('cluster_state') === 'ok' ? 'ok' : 'fail',
    currentEpoch: infoNumber(clusterInfo, 'cluster_current_epoch') ?? 0,
    keyCount: infoKeyCount(parseInfo(keyspace)),
    masterLinkUp: linkStatus === undefined ? undefined : linkStatus === 'up',
    replication: {
      offset: infoNumber(
        replicationInfo,
        linkStatus === undefined ? 'master_repl_offset' : 'slave_repl_offset',
      ),
      syncing: replicationInfo.get('master_sync_in_progress') === '1',
      silentSeconds: infoNumber(replicationInfo, 'master_last_io_seconds_ago'),
    },
    version: versionText(serverInfo),
    brand: versionOf(serverInfo).brand,
    runId: serverInfo.get('run_id'),
    ...(isBundledNode(serverInfo) && { isBundled: true as const }),
    zone: serverInfo.get('availability_zone') ?? '',
    settings: settings ? settingsOf(ofSettings.slice(1)) : undefined,
    info: settings ? infoOf(ofSettings[0]) : undefined,
    migrations:
      forMigrations.length === 0 || migrationsOf === undefined
        ? undefined
        : await readMigrations(pool.at(address), migrationsOf, answers[questions.length]),
  };
}

/** The version that decides how migrations are listed: bundled nodes do it like Valkey 9. */
function migrationVersion(view: NodeView): ServerVersion {
  return view.isBundled ? { brand: 'valkey', major: 9, minor: 0 } : versionFrom(view);
}

function infoOf(reply: Reply | undefined): InfoFields | undefined {
  return Buffer.isBuffer(reply) ? parseInfo(reply.toString()) : undefined;
}

const noBytes = Buffer.alloc(0);

function bytesOf(address: Address, command: Command, reply: Reply): Buffer {
  if (reply instanceof ReplyError) {
    if (isNoClusterNode(reply.message)) {
      throw new TribError(
        'failed',
        `[ERR] Node ${formatAddress(address)} is not configured as a cluster node.`,
        {
          hint: 'Restart it with --cluster-enabled yes.',
        },
      );
    }
    throw refusal(address, command, reply);
  }
  return Buffer.isBuffer(reply) ? reply : noBytes;
}
