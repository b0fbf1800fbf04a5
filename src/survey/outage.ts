/** The questions that a survey asks only if something is wrong: why a node refuses, and what its keys are worth. */

import { ifFailed, LocalFailure, NotNow, ProtectedMode, ReplyError } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import type { ClientPool } from '../client/pool.ts';
import { CertificateExpired, isTlsFailure } from '../client/tls.ts';
import { isUp, stateOf } from '../cluster/model/node-state.ts';
import {
  type ClusterNode,
  lineIn,
  type NodeView,
  nodeById,
  type Silence,
  slotHolders,
  type Topology,
} from '../cluster/model/topology.ts';
import { hasKeysBeyond, unplacedCopies } from '../cluster/outages/copies.ts';
import { advice } from '../core/advice.ts';
import { messageOf, TribError, textOfError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { keySlot, SLOT_COUNT } from '../protocol/slots/key-slot.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { type Address, formatAddress, mention } from '../protocol/text/addresses.ts';
import { hasAppendOnlyFile, type InfoFields, infoDatabases, infoNumber } from '../protocol/text/info.ts';
import { NodesTextError, parseNodes } from '../protocol/text/nodes.ts';
import { isMaxClients, sentinelHostsIn } from '../protocol/text/server-replies.ts';
import { askPings, ignoresPings, type Pings } from './pings.ts';
import { countKeysBySlot } from './slot-keys.ts';

/** A server runs without cluster mode. */
export class NotClustered extends TribError {}

/** What the failure of a query tells about a node. Rethrows what must not pass for a dead node: a bug, or a lost proxy. */
export function silenceOf(address: Address, error: unknown): Silence {
  if (!(error instanceof TribError || error instanceof ReplyError || error instanceof NodesTextError))
    throw error;
  if (error instanceof LocalFailure) throw error;
  const reason = textOfError(error);
  if (error instanceof NotClustered) return { address, reason, refusal: 'not-clustered' };
  if (error instanceof ProtectedMode) return { address, reason, refusal: 'protected' };
  if (error instanceof NotNow && error.state !== undefined)
    return { address, reason, refusal: error.state, loadedPercent: error.loadedPercent };
  if (error instanceof CertificateExpired)
    return { address, reason, refusal: 'denied', kind: 'tls', certificate: error.validity };
  if (error instanceof TribError && error.code === 'auth')
    return { address, reason, refusal: 'denied', ...(isTlsFailure(error) && { kind: 'tls' }) };
  if (error instanceof TribError && error.code === 'timeout') return { address, reason, kind: 'no-reply' };
  // The server's last words are part of the error of a lost connection.
  return isMaxClients(messageOf(error)) ? { address, reason, refusal: 'max-clients' } : { address, reason };
}

/** Undefined unless INFO shows that the node is loading. */
export function loadedPercentIn(info: InfoFields): number | undefined {
  return info.get('loading') === '1' ? Number.parseFloat(info.get('loading_loaded_perc') ?? '0') : undefined;
}

/**
 * Parses the lines of failing nodes again, because the views of a survey share their lines and thus their ping times. A
 * server that starts sets the time of every last answer to that of its start.
 */
export function failedSecondsIn(nodes: Buffer, info: InfoFields): Map<string, number> {
  const nowMs = (infoNumber(info, 'server_time_usec') ?? Number.NaN) / 1000;
  const sinceStart = (infoNumber(info, 'uptime_in_seconds') ?? 0) - 1;
  const texts = String(nodes).split('\n');
  return new Map(
    parseNodes(texts.filter((text) => text.includes(',fail')).join('\n'))
      .map(({ id, pongReceivedMs }) => [id, (nowMs - pongReceivedMs) / 1000] as const)
      .filter(([, seconds]) => seconds < sinceStart),
  );
}

/** True if the node has received a bus message since its start. CONFIG RESETSTAT clears the counter on Valkey 9. */
export function hasBusTraffic(nodes: Buffer, clusterInfo: InfoFields, info: InfoFields): boolean {
  if (clusterInfo.get('cluster_stats_messages_received') !== '0') return true;
  const nowMs = (infoNumber(info, 'server_time_usec') ?? Number.NaN) / 1000;
  // The uptime has whole seconds, and the start itself counts as a PONG.
  const afterStartMs = nowMs - ((infoNumber(info, 'uptime_in_seconds') ?? 0) - 2) * 1000;
  return parseNodes(String(nodes)).some(({ pongReceivedMs }) => pongReceivedMs > afterStartMs);
}

/** The error for a server without cluster mode. Sentinels show among the clients of the servers that they watch. */
export async function notClustered(client: NodeClient): Promise<NotClustered> {
  const clients = await client.call(['CLIENT', 'LIST']).catch(ifFailed(''));
  const hosts = sentinelHostsIn(String(clients));
  return new NotClustered(
    'failed',
    say`[ERR] Node ${mention(client.address)} is not configured as a cluster node.`,
    {
      reason: 'cluster-disabled',
      node: formatAddress(client.address),
      hint:
        hosts.length === 0
          ? 'Restart it with --cluster-enabled yes.'
          : say`Sentinels on ${hosts.join(', ')} watch it. Only check, nodes, watch, wait, failover and call work on such a group, through a Sentinel, usually on port 26379: ${advice`trib check ${hosts[0] ?? 'HOST'}:PORT`}`,
    },
  );
}

/**
 * Checks again the links to silent nodes, and keeps only those that last, because a peer's attempt to
 * reconnect to a dead node looks like a link. If the whole machine is gone, such a link lasts too, and only
 * the unanswered PINGs show the failure.
 */
export async function withLastingLinks(pool: ClientPool, topology: Topology): Promise<Topology> {
  const silent = topology.nodes.filter((node) => stateOf(topology, node) === 'unreachable-from-here');
  if (silent.length === 0) return topology;
  const pingsOfPeers: Pings[] = [];
  const confirm = async (node: ClusterNode): Promise<ClusterNode> => {
    const { view } = node;
    if (view === undefined) return node;
    const linked = silent.filter(({ id }) => lineIn(view, id)?.linkState === 'connected').map(({ id }) => id);
    if (linked.length === 0) return node;
    const later = await askPings(pool.at(node)).catch(ifFailed(undefined));
    if (later === undefined) return node;
    pingsOfPeers.push(later);
    const lost = later.lines.filter(({ id, linkState }) => linked.includes(id) && linkState !== 'connected');
    if (lost.length === 0) return node;
    const lines = view.lines.map((line) =>
      lost.some(({ id }) => id === line.id) ? { ...line, linkState: 'disconnected' as const } : line,
    );
    return { ...node, view: { ...view, lines, kind: undefined } };
  };
  const nodes = await Promise.all(topology.nodes.map(confirm));
  const mark = (node: ClusterNode): ClusterNode =>
    silent.includes(node) && node.silenceKind !== 'displaced' && ignoresPings(pingsOfPeers, node.id)
      ? { ...node, silenceKind: 'no-pong' }
      : node;
  return { ...topology, nodes: nodes.map(mark) };
}

/** Counts the keys of nodes whose INFO does not tell what they are worth. */
export async function withCountedKeys(pool: ClientPool, topology: Topology): Promise<Topology> {
  return withKeysBySlot(pool, await withLiveKeys(pool, topology));
}

/** A scan of that many takes a second or two. */
const maxScannedKeys = 1_000_000;

async function withLiveKeys(pool: ClientPool, topology: Topology): Promise<Topology> {
  const count = async (node: ClusterNode): Promise<ClusterNode> => {
    const { view, masterId = '' } = node;
    const master = view?.masterLinkUp === false ? nodeById(topology, masterId)?.view : undefined;
    if (view === undefined || master === undefined || !hasKeysBeyond(view, master)) return node;
    const foreign = (await hasKeptData(pool, master, view)) ? slotsOfOthers(topology, masterId) : undefined;
    return { ...node, view: await withLiveKeysOf(pool, view, foreign) };
  };
  if (!topology.nodes.some(({ view }) => view?.masterLinkUp === false)) return topology;
  return { ...topology, nodes: await Promise.all(topology.nodes.map(count)) };
}

/** False for a master that may have restarted from a snapshot. The slots that it has given away since may have lacked keys. */
async function hasKeptData(pool: ClientPool, master: NodeView, replica: NodeView): Promise<boolean> {
  if (
    (master.uptimeSeconds ?? 0) > (replica.uptimeSeconds ?? 0) + 1 &&
    master.replication.former === undefined
  )
    return true;
  return pool.at(master).info('persistence', { waitMs: 0 }).then(hasAppendOnlyFile).catch(ifFailed(false));
}

/** Those that other masters serve, and that are not on their way to this one. */
function slotsOfOthers(topology: Topology, masterId: string): SlotSet {
  const master = nodeById(topology, masterId);
  const others = slotHolders(topology).filter((node) => node !== master && isUp(node));
  const slots = SlotSet.fromRanges(others.flatMap((node) => node.slots));
  for (const { slot } of [...others.flatMap((node) => node.migrating), ...(master?.importing ?? [])])
    slots.delete(slot);
  for (const slot of SlotSet.fromRanges(master?.slots ?? [])) slots.delete(slot);
  return slots;
}

/** A detached replica keeps the keys that have expired, which SCAN leaves out, and those that have moved to `foreign` slots. */
export async function withLiveKeysOf(
  pool: ClientPool,
  view: NodeView,
  foreign = new SlotSet(),
): Promise<NodeView> {
  if (view.keyCount > maxScannedKeys) return view;
  return { ...view, liveKeys: await countByScan(pool.at(view), foreign).catch(ifFailed(undefined)) };
}

async function countByScan(client: NodeClient, foreign: SlotSet): Promise<number> {
  const options = { repeatable: true, waitMs: 0 };
  let count = 0;
  for (const { database } of infoDatabases(await client.info('keyspace', options))) {
    let cursor = '0';
    do {
      const page = await client.in(database).callOrFail(['SCAN', cursor, 'COUNT', 1000], options);
      const [next, names] = page as [Buffer, Buffer[]];
      cursor = String(next);
      count += names.filter((name) => !foreign.has(keySlot(name.latin1Slice()))).length;
    } while (cursor !== '0');
  }
  return count;
}

/** Adds `keysBySlot` to the nodes that hold keys outside any shard. */
async function withKeysBySlot(pool: ClientPool, topology: Topology): Promise<Topology> {
  const unplaced = new Set(unplacedCopies(topology));
  if (unplaced.size === 0) return topology;
  const slots = Array.from({ length: SLOT_COUNT }, (_, slot) => slot);
  const count = async (node: ClusterNode): Promise<ClusterNode> => {
    if (!unplaced.has(node) || node.view === undefined) return node;
    try {
      const keysBySlot = await countKeysBySlot(pool.at(node), slots);
      return { ...node, view: { ...node.view, keysBySlot } };
    } catch (error) {
      if (!(error instanceof TribError) || error.code === 'auth') throw error;
      // It has begun to load or has failed since it answered.
      return { ...node, view: { ...node.view, countFailure: error.message } };
    }
  };
  return {
    ...topology,
    nodes: await Promise.all(topology.nodes.map(count)),
    outsiders: await Promise.all((topology.outsiders ?? []).map(count)),
  };
}
