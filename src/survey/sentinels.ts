/** Surveys a group: queries all Sentinels, then all masters and replicas that they list. Only reads. */

import { type Command, ifFailed, LocalFailure, type Reply, ReplyError, refusal } from '../client/command.ts';
import type { NodeClient, RequestOptions } from '../client/node-client.ts';
import type { Peer } from '../client/peer.ts';
import type { ClientPool } from '../client/pool.ts';
import { describeServer, OtherServer } from '../client/proof.ts';
import type { Clock } from '../core/clock.ts';
import { groupBy } from '../core/collections.ts';
import { TribError } from '../core/errors.ts';
import { shortId } from '../core/short-id.ts';
import { say } from '../core/text.ts';
import { type Address, formatAddress, mention, sameAddress } from '../protocol/text/addresses.ts';
import { runIdOf } from '../protocol/text/history.ts';
import { type InfoFields, infoKeyCount, infoNumber, parseInfo } from '../protocol/text/info.ts';
import {
  type InstanceFields,
  instanceAddress,
  instanceFlags,
  instanceNumber,
  parseInstances,
} from '../protocol/text/sentinel.ts';
import { isSentinelInfo, versionOf, versionText } from '../protocol/text/server-replies.ts';
import {
  type Group,
  groupOf,
  type ListedSentinel,
  type ListedServer,
  lastSeen,
  listedServers,
  type MasterView,
  masterViewsOf,
  type SentinelNode,
  type Server,
  type ServerView,
  serversOf,
} from '../sentinel/group.ts';
import { asAnnounced } from '../sentinel/switch.ts';
import { type FoundServer, findServer, notTogether } from './addresses.ts';
import { replicationIn } from './ask-node.ts';
import { maskedSettingsOf, settingsQuestions, usersOf, usersQuestion } from './settings.ts';
import { surveyTimeoutMs } from './survey.ts';
import { withUnannounced } from './unannounced.ts';

const sentinelQuestions: readonly Command[] = [
  ['INFO', 'server'],
  ['INFO', 'sentinel'],
  ['SENTINEL', 'MYID'],
  ['SENTINEL', 'MASTERS'],
];

const serverQuestions: readonly Command[] = [
  ['INFO', 'replication'],
  ['INFO', 'keyspace'],
  ['INFO', 'server'],
];

/**
 * Queries all seeds, since Sentinels that do not know each other are only found through their addresses. Unreachable
 * Sentinels and servers are included with the reason. Throws a TribError if no seed answers.
 */
export async function surveyGroup(
  pool: ClientPool,
  seeds: readonly Address[],
  timeoutMs = surveyTimeoutMs,
): Promise<Group> {
  const startMs = pool.clock.monotonicMs();
  const given = new Map(seeds.map(({ host, port }) => [formatAddress({ host, port }), { host, port }]));
  const found = await Promise.all([...given.values()].map((seed) => askOrSilence(pool, seed, timeoutMs)));
  let sentinels = onceEach(found);
  const [first] = sentinels;
  if (first === undefined) throw noSeedAnswers(found);
  for (let next = unasked(sentinels); next.length > 0; next = unasked(sentinels)) {
    const answers = await Promise.all(
      next.map(async (listed): Promise<SentinelNode> => {
        const answer = await askOrSilence(pool, listed.address, timeoutMs);
        const isOther = answer.view !== undefined && answer.id !== '' && answer.id !== listed.id;
        return isOther
          ? { ...listed, view: undefined, silence: 'another Sentinel uses its address' }
          : { ...answer, id: listed.id };
      }),
    );
    sentinels.push(...answers);
  }
  sentinels = await withUnannounced(pool, sentinels, timeoutMs);
  const servers = listedServers(masterViewsOf(sentinels)).map(async (address) => {
    const check = (info: InfoFields) => refuseUnlisted(address, info, sentinels, startMs, pool.clock);
    const answer = await askView(pool.whoeverIsAt(address), timeoutMs, check).then(
      (view) => ({ view, silence: undefined }),
      unanswered,
    );
    return [formatAddress(address), answer] as const;
  });
  return groupOf(first.address, withListedIds(sentinels), new Map(await Promise.all(servers)));
}

/** The group as the first reachable seed lists it, without querying other nodes. Throws a TribError. */
export async function surveySentinel(pool: ClientPool, seeds: readonly Address[]): Promise<Group> {
  const failures: SentinelNode[] = [];
  for (const { host, port } of seeds) {
    const sentinel = await askOrSilence(pool, { host, port }, surveyTimeoutMs);
    if (sentinel.view === undefined) {
      failures.push(sentinel);
      continue;
    }
    const notQueried = { view: undefined, silence: undefined };
    const listed = unasked([sentinel]).map(({ id, address }) => ({ id, address, ...notQueried }));
    return groupOf(sentinel.address, [sentinel, ...listed], new Map());
  }
  throw noSeedAnswers(failures);
}

/** Throws a TribError ("usage") if a seed answers that is neither a Sentinel nor a server of the group. */
export async function refuseOtherGroups(
  pool: ClientPool,
  group: Group,
  seeds: readonly Address[],
): Promise<void> {
  const servers = group.masters.flatMap(serversOf);
  const belongs = async (seed: Address): Promise<boolean> => {
    const { id, address, info } = await findServer(pool, seed, { timeoutMs: surveyTimeoutMs });
    if (!isSentinelInfo(info))
      return servers.some((one) => one.id === id || sameAddress(one.address, address));
    const other = await askSentinel(pool, address, surveyTimeoutMs);
    // Sentinels that watch the same servers may not know each other.
    return (
      group.sentinels.some((one) => one.id === other.id && one.id !== '') ||
      listedServers(masterViewsOf([other])).some((listed) =>
        servers.some((one) => sameAddress(one.address, listed)),
      )
    );
  };
  const others = seeds.filter((seed) => !group.sentinels.some(({ address }) => sameAddress(address, seed)));
  const answers = await Promise.all(others.map((seed) => belongs(seed).catch(ifFailed(true))));
  const stranger = others[answers.indexOf(false)];
  if (stranger !== undefined) throw notTogether(group.seed, stranger);
}

/** Sentinels that answered. Several seeds may be names of the same one. */
function onceEach(found: readonly SentinelNode[]): SentinelNode[] {
  const answering = found.filter(({ view }) => view !== undefined);
  return [...groupBy(answering, ({ view }) => view?.runId).values()].map(([first]) => first);
}

/** Redis 6.0 does not report its own ID, but other Sentinels do. */
function withListedIds(sentinels: readonly SentinelNode[]): SentinelNode[] {
  const listed = masterViewsOf(sentinels).flatMap((master) => master.sentinels);
  return sentinels.map((sentinel) => ({
    ...sentinel,
    id: sentinel.id || (listed.find(({ address }) => sameAddress(address, sentinel.address))?.id ?? ''),
  }));
}

/** Listed Sentinels that were not queried yet, once each. */
function unasked(sentinels: readonly SentinelNode[]): ListedSentinel[] {
  const ids = new Set(sentinels.map(({ id }) => id));
  const addresses = new Set(
    sentinels.filter(({ id }) => id === '').map(({ address }) => formatAddress(address)),
  );
  const next = new Map<string, ListedSentinel>();
  for (const one of masterViewsOf(sentinels).flatMap((master) => master.sentinels))
    if (!ids.has(one.id) && !addresses.has(formatAddress(one.address))) next.set(one.id, one);
  return [...next.values()];
}

function noSeedAnswers(found: readonly SentinelNode[]): TribError {
  const reasons = found.map(({ silence = '' }) => silence).join(' ');
  return new TribError('connect', found.length === 1 ? reasons : `No Sentinel answers. ${reasons}`, {
    hint: 'Check that the Sentinels are running, and that the ports are theirs.',
  });
}

function askOrSilence(pool: ClientPool, address: Address, timeoutMs: number): Promise<SentinelNode> {
  return askSentinel(pool, address, timeoutMs).catch((error) => ({ id: '', address, ...unanswered(error) }));
}

/** Throws errors other than a lost connection, a timeout or a refusal of this node. */
function unanswered(error: unknown): Pick<Server, 'silence' | 'isRefused'> & { readonly view: undefined } {
  if (!(error instanceof TribError) || error.code === 'auth' || error instanceof LocalFailure) throw error;
  return { view: undefined, silence: error.message, isRefused: error.reason === 'connection-refused' };
}

/** Throws a TribError. */
async function askSentinel(pool: ClientPool, address: Address, timeoutMs: number): Promise<SentinelNode> {
  const client = pool.whoeverIsAt(address);
  const options = { repeatable: true, timeoutMs };
  const [server = null, sentinel = null, id, masters] = await client.pipeline(sentinelQuestions, options);
  const serverInfo = parseInfo(textOf(address, ['INFO'], server));
  if (!isSentinelInfo(serverInfo)) throw new TribError('failed', say`${mention(address)} is not a Sentinel.`);
  client.noteRunId(runIdOf(serverInfo));
  const listed = parseInstances(masters);
  const lists = await client.pipeline(
    listed.flatMap((fields) => {
      const name = fields.get('name') ?? '';
      // Redis 6 and older know only the word "slaves", which newer servers still accept.
      return [
        ['SENTINEL', 'SENTINELS', name],
        ['SENTINEL', 'SLAVES', name],
      ];
    }),
    options,
  );
  return {
    id: Buffer.isBuffer(id) ? id.toString() : '',
    // Without an ID, others recognise it by its IP address.
    address: Buffer.isBuffer(id) ? address : { host: await client.remoteIp(), port: address.port },
    silence: undefined,
    view: {
      version: versionText(serverInfo),
      runId: runIdOf(serverInfo) ?? '',
      tilt: parseInfo(String(sentinel)).get('sentinel_tilt') === '1',
      masters: listed.map((fields, index) =>
        asAnnounced(masterView(fields, lists[2 * index], lists[2 * index + 1]), fields.get('failover-state')),
      ),
    },
  };
}

function masterView(
  fields: InstanceFields,
  sentinels: Reply | undefined,
  replicas: Reply | undefined,
): MasterView {
  const number = (name: string): number => instanceNumber(fields, name);
  return {
    name: fields.get('name') ?? '',
    ...listedServer(fields),
    configEpoch: number('config-epoch'),
    quorum: number('quorum'),
    downAfterMs: number('down-after-milliseconds'),
    failoverTimeoutMs: number('failover-timeout'),
    parallelSyncs: number('parallel-syncs'),
    sentinels: parseInstances(sentinels).map((one) => ({
      id: one.get('runid') ?? '',
      address: instanceAddress(one),
      flags: instanceFlags(one),
    })),
    replicas: parseInstances(replicas).map(listedServer),
    ...(number('num-slaves') > parseInstances(replicas).length && { hidesReplicas: true }),
  };
}

function listedServer(fields: InstanceFields): ListedServer {
  const [runId, agoMs] = [fields.get('runid') ?? '', instanceNumber(fields, 'info-refresh')];
  return {
    address: instanceAddress(fields),
    flags: instanceFlags(fields),
    seen: runId === '' ? undefined : { runId, agoMs },
    // A Sentinel that never had a reply from a server counts from when it learned of it: after a failover, for instance.
    silentMs: agoMs > 0 ? instanceNumber(fields, 'last-ok-ping-reply') : Number.POSITIVE_INFINITY,
  };
}

/**
 * Throws an OtherServer unless the Sentinels know the server under this address. They learn of a restart only with
 * their next INFO, so a server that has started since then counts as the one that they mean. Their lists are not
 * older than the monotonic time `startMs`.
 */
function refuseUnlisted(
  address: Address,
  info: InfoFields,
  sentinels: readonly SentinelNode[],
  startMs: number,
  clock: Clock,
): void {
  const seen = lastSeen(sentinels, address);
  if (seen === undefined || seen.runId === runIdOf(info)) return;
  // The uptime is the difference of two whole seconds.
  const uptimeMs = ((infoNumber(info, 'uptime_in_seconds') ?? 0) - 1) * 1000;
  if (uptimeMs > seen.agoMs + clock.monotonicMs() - startMs)
    throw new OtherServer(address, describeServer(info), `${shortId(seen.runId)}, which the Sentinels watch`);
}

/** Returns the master or replica that a group has just listed. Throws a TribError. */
export async function findListedServer(
  pool: ClientPool,
  { sentinels }: Group,
  { address }: Pick<Server, 'address'>,
  options?: RequestOptions,
): Promise<FoundServer> {
  const startMs = pool.clock.monotonicMs();
  const server = await findServer(pool, address, options);
  refuseUnlisted(address, server.info, sentinels, startMs, pool.clock);
  return server;
}

/** Returns a Sentinel that a group has just listed. Throws a TribError. */
export async function findListedSentinel(pool: ClientPool, listed: SentinelNode): Promise<Peer> {
  const found = listed.view === undefined ? await askSentinel(pool, listed.address, surveyTimeoutMs) : listed;
  if (found.id !== '' && found.id !== listed.id)
    throw new OtherServer(listed.address, `Sentinel ${shortId(found.id)}`, shortId(listed.id));
  return peerOfSentinel(found);
}

/** For a Sentinel that has answered. */
export function peerOfSentinel({ address, view }: SentinelNode): Peer {
  return { id: view?.runId ?? '', address };
}

/** Queries a master or replica. Throws a TribError. */
export function askServer(pool: ClientPool, server: Peer, timeoutMs = surveyTimeoutMs): Promise<ServerView> {
  return askView(pool.at(server), timeoutMs);
}

/** Like `askServer`, for the process that trib has started at this address. */
export function askLocalServer(pool: ClientPool, address: Address): Promise<ServerView> {
  return askView(pool.whoeverIsAt(address), surveyTimeoutMs);
}

async function askView(
  client: NodeClient,
  timeoutMs: number,
  check?: (server: InfoFields) => void,
): Promise<ServerView> {
  const { address } = client;
  const replies = await client.pipeline([...serverQuestions, ['PING'], ...settingsQuestions, usersQuestion], {
    repeatable: true,
    timeoutMs,
  });
  const ping = replies[serverQuestions.length];
  const sections = serverQuestions.map((question, at) => textOf(address, question, replies[at] ?? null));
  const info = parseInfo(sections.join('\n'));
  client.noteRunId(runIdOf(info));
  check?.(info);
  const isMaster = info.get('role') === 'master';
  const { source, downSeconds, syncing, offset, id, former } = replicationIn(info);
  return {
    runId: runIdOf(info) ?? '',
    role: isMaster ? 'master' : 'replica',
    master: source,
    linkUp: isMaster ? undefined : info.get('master_link_status') === 'up',
    linkDownSeconds: downSeconds,
    syncing,
    loading: ping instanceof ReplyError && ping.state === 'loading',
    offset,
    replicationId: id,
    former: former && { replicationId: former.id, endOffset: former.offset + 1 },
    uptimeSeconds: infoNumber(info, 'uptime_in_seconds'),
    priority: infoNumber(info, 'slave_priority'),
    keyCount: infoKeyCount(info),
    version: versionText(info),
    brand: versionOf(info).brand,
    settings: maskedSettingsOf(replies.slice(serverQuestions.length + 1, -1)),
    users: usersOf(replies.at(-1)),
  };
}

function textOf(address: Address, command: Command, reply: Reply): string {
  if (reply instanceof ReplyError) throw refusal(address, command, reply);
  return Buffer.isBuffer(reply) ? reply.toString() : '';
}
