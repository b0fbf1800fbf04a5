/** Surveys a cluster: queries all nodes concurrently and merges their views into one topology. Only reads. */

import { ConnectionBroke, ifFailed, ifThrown, isTemporary, ProtectedMode } from '../client/command.ts';
import { addressQuestion } from '../client/dial.ts';
import type { ClientPool } from '../client/pool.ts';
import { OtherServer } from '../client/proof.ts';
import { areOfClones } from '../cluster/model/clones.ts';
import { Discovery } from '../cluster/model/discovery.ts';
import { knownAddresses, mergeViews } from '../cluster/model/merge.ts';
import { isAlone } from '../cluster/model/node-state.ts';
import { hasAddress, lineIn, type NodeView, type Silence, type Topology } from '../cluster/model/topology.ts';
import { distinctAdvice, type Hint } from '../core/advice.ts';
import { filterAsync } from '../core/collections.ts';
import { messageOf, TribError } from '../core/errors.ts';
import { shortId } from '../core/short-id.ts';
import { joinText, say } from '../core/text.ts';
import { refuseSameIds } from '../plan/same-ids.ts';
import { type Address, formatAddress, mention, sameAddress } from '../protocol/text/addresses.ts';
import { NodesParser } from '../protocol/text/many-nodes.ts';
import { type ServerVersion, serverHas, versionFrom } from '../protocol/text/server-replies.ts';
import { ipsOf, notTogether, OnlyBalancer, recordsOf, SharedAddress } from './addresses.ts';
import { type AskOptions, findNodeAt, IsSentinel, unlessFailed } from './ask-node.ts';
import { withHumanNames } from './human-names.ts';
import { askMigrations } from './migrations.ts';
import { NotClustered, silenceOf, withCountedKeys, withLastingLinks } from './outage.ts';
import { standaloneReplaced } from './standalone.ts';

export interface SurveyOptions
  extends Pick<AskOptions, 'settings' | 'memory' | 'timeoutMs' | 'waitMs' | 'onlyMembers'> {
  /** Also query atomic slot migrations, if the seed's version supports them. */
  readonly migrations?: boolean;
  /** Report nodes other than the seed that refuse the login, instead of throwing. */
  readonly reportDenied?: boolean;
  /** Accept another cluster than the one to which the seeds led earlier in the operation. */
  readonly anyCluster?: boolean;
}

type Options = AskOptions & SurveyOptions;

/** Returns undefined if the seed is a Sentinel, for commands that work with Sentinels too. */
export function unlessSentinel(surveying: Promise<Topology>): Promise<Topology | undefined> {
  return surveying.catch(ifThrown(IsSentinel, undefined));
}

/** Reply timeout, so that a node that hangs does not delay the survey. */
export const surveyTimeoutMs = 5000;

/**
 * Surveys the cluster of the first seed that answers. Unreachable nodes are included with the reason. Throws a
 * TribError if no seed answers, the first that does is not a cluster node, or only a load balancer can be reached.
 */
export async function survey(
  pool: ClientPool,
  seeds: readonly Address[],
  options: SurveyOptions = {},
): Promise<Topology> {
  const waitMs = options.timeoutMs ?? Number.POSITIVE_INFINITY;
  const forSeed = { timeoutMs: surveyTimeoutMs, waitMs, parser: new NodesParser(), ...options };
  const first = await askFirst(pool, seeds, forSeed);
  const migrationsOf = options.migrations ? migrationVersion(first) : undefined;
  const isRecent = options.settings === true && versionFrom(first).major >= 7;
  const isFirstShared = pool.directory.isShared(first.address);
  // The seed's version is known only now, so query its migrations while the others answer.
  const ofSeed = isFirstShared
    ? undefined
    : askMigrations(pool.at(first), migrationsOf).catch(ifFailed(undefined));
  const found = new Discovery(first, seeds, { isFirstShared, detours: pool.directory.detours });
  const views = isFirstShared ? [] : [first];
  const forOthers = { ...forSeed, migrationsOf, isRecent };
  // Nodes that only others know are found in a further round.
  for (;;) {
    const named = found.unasked();
    const answers =
      named.length > 0 ? await askAll(pool, named, forOthers) : await search(pool, found, seeds, forOthers);
    if (answers.length === 0) break;
    views.push(...answers.filter((answer) => 'id' in answer));
    found.add(answers);
  }
  refuseClones(pool, views, seeds);
  const { start } = found;
  if (start === undefined) throw new OnlyBalancer(first);
  const topology = found.topology(isFirstShared ? start : { ...start, migrations: await ofSeed });
  noteCluster(pool, topology, seeds);
  return withNames(pool, await withCountedKeys(pool, await withLastingLinks(pool, topology)), options);
}

/** Human names cost a request, so they are asked only for terminals and reports. */
async function withNames(
  pool: ClientPool,
  found: Topology,
  { memory, settings }: SurveyOptions,
): Promise<Topology> {
  const { onSurvey } = pool.options;
  const topology = onSurvey || memory || settings ? await withHumanNames(pool, found) : found;
  onSurvey?.(topology);
  return topology;
}

/** Looks for missing members at the hostnames that they have announced, and behind the seeds. Returns what may be one of them. */
async function search(
  pool: ClientPool,
  found: Discovery,
  seeds: readonly Address[],
  options: Options,
): Promise<(NodeView | Silence)[]> {
  const ask = async (addresses: readonly Address[]) =>
    (await askAll(pool, addresses, { ...options, reportDenied: true })).filter(
      (answer) => 'id' in answer || answer.refusal === 'loading' || answer.refusal === 'busy',
    );
  // Only a proxy knows where a name leads for it.
  const leadsElsewhere = async (name: { address: Address; listed: Address }): Promise<boolean> =>
    pool.options.proxy !== undefined ||
    (await ipsOf(pool, name.address.host)).some((ip) => ip !== name.listed.host);
  const names = await filterAsync(found.unaskedHostnames(), leadsElsewhere);
  const answers = await ask(names.map(({ address }) => address));
  if (answers.length > 0 || !found.lacksMembers) return answers;
  return ask(found.unaskedRecords(await recordsOf(pool, seeds)));
}

/** Surveys the cluster after a change during which nodes may have failed. Throws a TribError if none answers. */
export async function surveyNow(
  { nodes }: Topology,
  { pool }: { readonly pool: ClientPool },
): Promise<Topology> {
  using quickPool = pool.withoutRetries();
  const seeds = nodes.filter(hasAddress).map(({ address }) => address);
  return await survey(quickPool, seeds);
}

/**
 * The members of the cluster as the first reachable seed sees them. Queries other nodes only to find the way to them.
 * Throws like `survey`, and a TribError ("usage") if another seed belongs elsewhere.
 */
export async function surveySeed(pool: ClientPool, seeds: readonly Address[]): Promise<Topology> {
  const options = { timeoutMs: surveyTimeoutMs, onlyMembers: true, reportDenied: true };
  const first = await askFirst(pool, seeds, options);
  if (pool.directory.isShared(first.address)) return survey(pool, seeds, options);
  const known = new Set([first.address, ...knownAddresses([first]).values()].map(formatAddress));
  const others = seeds.filter((seed) => !known.has(formatAddress(seed)));
  const views = new Map([[first.id, first]]);
  const answers = await askAll(pool, others, options);
  refuseClones(pool, [first, ...answers.filter((answer) => 'id' in answer)], seeds);
  for (const answer of answers) {
    if ('reason' in answer) {
      if (answer.refusal === 'not-clustered') throw notTogether(first.address, answer.address);
    } else if (answer.lines.some(({ id }) => lineIn(first, id))) {
      if (!views.has(answer.id)) views.set(answer.id, answer);
    } else if (answer.lines.some(({ slots }) => slots.length > 0))
      throw notTogether(first.address, answer.address);
  }
  const topology = mergeViews(first.address, [...views.values()]);
  noteCluster(pool, topology, seeds);
  pool.options.onSurvey?.(topology);
  return topology;
}

/** Throws a TribError ("usage") if given addresses lead to a cluster and to its clone. Only detours can do that. */
function refuseClones(
  { directory }: ClientPool,
  views: readonly NodeView[],
  seeds: readonly Address[],
): void {
  if (directory.detours.size === 0) return;
  const given = views.filter(({ address }) => seeds.some((seed) => sameAddress(seed, address)));
  for (const [index, view] of given.entries()) {
    const [first] = views;
    const twin = given.slice(0, index).find(({ id }) => id === view.id);
    const clone = [twin, first].find((other) => other !== undefined && areOfClones(other, view));
    if (clone === undefined || !(directory.detours.has(view.id) || directory.detours.has(clone.id))) continue;
    const names = say`${mention(clone.address)} and ${mention(view.address)}`;
    throw new TribError(
      'usage',
      say`${names} belong to two clusters with the same node IDs: one is a copy of the other.`,
      {
        hint: 'Check where these addresses lead, and list only nodes of one cluster.',
      },
    );
  }
}

/** Later surveys must find the same cluster at these addresses. An empty node is no cluster yet. */
function noteCluster({ directory }: ClientPool, { nodes }: Topology, seeds: readonly Address[]): void {
  if (nodes.length === 1 && nodes[0]?.slotCount === 0) return;
  directory.noteCluster(
    [...seeds, ...nodes.map(({ address }) => address)],
    new Set(nodes.map(({ id }) => id)),
  );
}

/** A name with several records may have led to a node that knows nothing of the cluster. */
async function askFirst(pool: ClientPool, seeds: readonly Address[], options: Options): Promise<NodeView> {
  const view = await askSeeds(pool, seeds, options);
  const records = isAlone({ view }) ? await recordsOf(pool, seeds) : [];
  const other = records.length > 0 ? await askSeeds(pool, records, options).catch(ifFailed(view)) : view;
  return isAlone({ view: other }) ? view : other;
}

async function askSeeds(pool: ClientPool, seeds: readonly Address[], options: Options): Promise<NodeView> {
  const failures: unknown[] = [];
  let lone: NodeView | undefined;
  for (const [index, seed] of seeds.entries()) {
    try {
      const view = await unlessFailed(pool, seeds.slice(index + 1), askSeed(pool, seed, options));
      pool.directory.noteFailures(view.lines);
      // A node that was reset knows nothing of the cluster; a later seed may.
      if (!isAlone({ view })) return view;
      lone ??= view;
    } catch (error) {
      // Errors of a single seed, and of one that answers unexpectedly, are reported unchanged.
      const hasLeft = error instanceof NotClustered && pool.directory.clusterAt(seed) !== undefined;
      if (lone === undefined && (!(isTemporary(error) || hasLeft) || seeds.length === 1)) throw error;
      failures.push(error);
    }
  }
  if (lone !== undefined) return lone;
  throw new TribError('connect', `No node answers. ${[...new Set(failures.map(messageOf))].join(' ')}`, {
    cause: failures.find((error) => error instanceof ConnectionBroke),
    hint: failures.find((error) => error instanceof ProtectedMode)?.remedies ?? adviceForAll(failures),
  });
}

/** Returns the advice for each cause once. */
function adviceForAll(failures: readonly unknown[]): Hint {
  const parts = failures.filter(isTemporary).flatMap((error) => error.remedies);
  const forRefused = 'Check that the nodes are running, and that the ports are their client ports.';
  return parts.length === 0
    ? forRefused
    : distinctAdvice(parts).map((part) => (part === addressQuestion ? forRefused : part));
}

async function askSeed(pool: ClientPool, seed: Address, options: Options): Promise<NodeView> {
  const view = await findNodeAt(pool, seed, options).catch((error: unknown) => {
    if (error instanceof SharedAddress) return error.view;
    throw error;
  });
  const members = options.anyCluster ? undefined : pool.directory.clusterAt(seed);
  if (members === undefined || view.lines.some(({ id }) => members.has(id))) return view;
  if (pool.options.standalone) throw standaloneReplaced(seed);
  throw new OtherServer(seed, `node ${shortId(view.id)}`, 'a member of the cluster that answered before');
}

/**
 * Surveys each node separately, whether they know each other or not. Throws a TribError if one does not answer or two
 * have the same ID.
 */
export async function surveyEach(pool: ClientPool, addresses: readonly Address[]): Promise<Topology> {
  const [seed] = addresses;
  if (seed === undefined) throw new TribError('usage', 'No node was given.');
  const asking = addresses.map((address) => findNodeAt(pool, address));
  const views = await Promise.all(asking).catch(async (first: unknown) => {
    throw first instanceof TribError && first.code === 'connect'
      ? await withOtherFailures(first, asking)
      : first;
  });
  refuseSameIds(views);
  return mergeViews(seed, views);
}

/** Names all nodes that cannot be reached, so that the operator can correct them at once. */
async function withOtherFailures(first: TribError, asking: readonly Promise<unknown>[]): Promise<TribError> {
  const failures = (await Promise.allSettled(asking)).flatMap((result) =>
    result.status === 'rejected' && result.reason instanceof TribError && result.reason.code === 'connect'
      ? result.reason
      : [],
  );
  if (failures.length === 1) return first;
  return new TribError('connect', joinText(failures.map(({ text }) => text)), {
    ...first.asCause,
    hint: distinctAdvice(failures.flatMap(({ remedies }) => remedies)),
  });
}

/** With more, the last ones would have to wait for so long that they seem to hang. */
const maxAtOnce = 200;

/** One result per address, in order. */
async function askAll(
  pool: ClientPool,
  addresses: readonly Address[],
  options: Options,
): Promise<(NodeView | Silence)[]> {
  const answers: (NodeView | Silence)[] = [];
  const left = addresses.entries();
  const askNext = async (): Promise<void> => {
    for (const [index, address] of left) {
      answers[index] = await findNodeAt(pool, address, options).catch((error: unknown) => {
        if (error instanceof IsSentinel)
          return { address, reason: error.text, refusal: 'not-clustered' as const };
        const silence = silenceOf(address, error);
        if (silence.refusal === 'denied' && options.reportDenied !== true) throw error;
        return silence;
      });
    }
  };
  await Promise.all(Array.from({ length: maxAtOnce }, askNext));
  return answers;
}

/** The version that decides how migrations are listed: bundled nodes do it like Valkey 9. */
function migrationVersion(view: NodeView): ServerVersion {
  return serverHas(view, 'migrates-without-fork')
    ? { brand: 'valkey', major: 9, minor: 0, patch: 0 }
    : versionFrom(view);
}
