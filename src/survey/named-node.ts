/** Finds the node that an operator names: by ID, ID prefix, address, any host name that leads to it, or its short name. */

import type { ClientPool } from '../client/pool.ts';
import { findMaster, nodesMatching, onlyMatch, refuseAmbiguousNumber } from '../cluster/model/find-node.ts';
import { nodesCalled } from '../cluster/model/node-names.ts';
import type { NodeView } from '../cluster/model/topology.ts';
import { type ClusterNode, nodeById, type Topology } from '../cluster/model/topology.ts';
import { seedsOf } from '../cluster/remedies/remedy.ts';
import { advice, asAlternative } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { type Address, mention, parseAddress } from '../protocol/text/addresses.ts';
import { ipsOf, SharedAddress } from './addresses.ts';
import { findNodeAt } from './ask-node.ts';
import type { NodeUse } from './explain-node.ts';
import { noMember } from './explain-node.ts';
import { withHumanNames } from './human-names.ts';
import { survey } from './survey.ts';

/** The part of a run's context that is needed to find a node. */
export interface Naming {
  readonly pool: ClientPool;
  /** `formerHolders` has the IDs of the nodes that have moved since an earlier run, by their former addresses. */
  readonly learned?: { readonly formerHolders: ReadonlyMap<string, string> };
}

/** Throws a TribError ("usage") unless exactly one node matches. */
export async function nodeNamed(
  naming: Naming,
  topology: Topology,
  word: string,
  use: NodeUse = {},
): Promise<ClusterNode> {
  const { pool } = naming;
  const { nodes: found, outsider } = await lookUp(naming, topology, word);
  if (found.length === 1) return onlyMatch(topology, word, found);
  const named = await withHumanNames(pool, topology);
  if (found.length === 0) throw noMember(named, word.trim(), outsider, use);
  // The name of one node can resolve to a host with several.
  const called = await nodesWithName(pool, topology, word.trim());
  return onlyMatch(named, word, called.length === 1 ? called : found);
}

/** The topology, surveyed again if the address by which the operator has named this node is the only way to it. */
export async function withNamedNode(
  pool: ClientPool,
  topology: Topology,
  node: ClusterNode,
): Promise<Topology> {
  if (node.view !== undefined || !pool.directory.detours.has(node.id)) return topology;
  return survey(pool, [topology.seed, ...(topology.listed ?? []), pool.addressOf(node)]);
}

/** Like nodeNamed, but accepts only masters. */
export async function masterNamed(naming: Naming, topology: Topology, word: string): Promise<ClusterNode> {
  return findMaster(topology, (await nodeNamed(naming, topology, word)).id);
}

/** All nodes that the word may mean. A host without a port means every node on it. Throws a TribError. */
export async function nodesNamed(naming: Naming, topology: Topology, word: string): Promise<ClusterNode[]> {
  return (await lookUp(naming, topology, word)).nodes;
}

interface Found {
  readonly nodes: ClusterNode[];
  /** The server that answers at the named address, if it is no member. */
  readonly outsider?: NodeView;
}

async function lookUp(naming: Naming, topology: Topology, given: string): Promise<Found> {
  const { pool } = naming;
  const word = given.trim();
  if (/^\d+$/.test(word) && topology.nodes.some(({ id }) => id.startsWith(word)))
    refuseAmbiguousNumber(await withHumanNames(pool, topology), word);
  const found = await nodesAt(pool, topology, word);
  const former = await formerHolder(naming, topology, word);
  if (former === undefined)
    return found.nodes.length > 0 ? found : { ...found, nodes: await nodesWithName(pool, topology, word) };
  if (found.nodes.some(({ id }) => id !== former.id)) throw addressTaken(word, former, topology);
  return { nodes: [former] };
}

/**
 * Returns the member that has left the address which the word names. `holders` has the IDs by such addresses.
 */
export async function formerHolder(
  { pool, learned }: Naming,
  topology: Topology,
  word: string,
  holders: ReadonlyMap<string, string> = learned?.formerHolders ?? new Map(),
): Promise<ClusterNode | undefined> {
  const id = holders.get(word);
  if (id !== undefined || holders.size === 0) return nodeById(topology, id ?? '');
  // A port or a host name means a former address only if it leads to no member now.
  const former = [...holders].map(([address, id]) => ({ id, address: parseAddress(address) }));
  const [, host, port] = /^(?:(.+):)?(\d+)$/.exec(word) ?? [];
  const atPort = former.filter(({ address }) => address.port === Number(port));
  const [one, other] = host === undefined ? atPort : await onHost(pool, atPort, host);
  if (one === undefined || other !== undefined) return undefined;
  return (await nodesAt(pool, topology, word)).nodes.length === 0 ? nodeById(topology, one.id) : undefined;
}

/**
 * Returns the refusal for an address that another node has taken since the unfinished run. Restarted
 * containers can swap their addresses, so the command could mean either node.
 */
export function addressTaken(word: string, former: ClusterNode, topology: Topology): TribError {
  const message = say`The unfinished run meant another node than the one that has ${word} now. That node is at ${mention(former)}.`;
  return new TribError('unsafe', message, {
    reason: 'unfinished-run',
    unchanged: true,
    hint: [
      say`To finish that run: ${advice`trib resume ${seedsOf(topology)}`}`,
      asAlternative('If you mean the node that has the address now, name it by its ID.'),
    ],
  });
}

/** By the names that terminals show. */
export async function nodesWithName(
  pool: ClientPool,
  topology: Topology,
  word: string,
): Promise<ClusterNode[]> {
  const { nodes } = await withHumanNames(pool, topology);
  return nodesCalled(nodes, word).flatMap(({ id }) => nodeById(topology, id) ?? []);
}

async function nodesAt(pool: ClientPool, topology: Topology, word: string): Promise<Found> {
  const matching = nodesMatching(topology, word);
  if (matching.length > 0 || /^[0-9a-f]*$/i.test(word)) return { nodes: matching };
  if (!word.includes(':')) return { nodes: await onHost(pool, topology.nodes, word) };
  try {
    const address = parseAddress(word);
    const found = await atAddress(pool, topology.nodes, address);
    if (found.length > 0 || pool.options.onlyMembers === true) return { nodes: found };
    // A short name can lead to a server of another domain, which must not get the password.
    if ((await nodesWithName(pool, topology, word)).length > 0) return { nodes: [] };
    // A machine has several addresses, and the cluster knows only one of them.
    const view = await findNodeAt(pool, address);
    const member = nodeById(topology, view.id);
    return member === undefined ? { nodes: [], outsider: view } : { nodes: [member] };
  } catch (error) {
    if (error instanceof TribError && !(error instanceof SharedAddress)) return { nodes: [] };
    throw error;
  }
}

type Located = Pick<ClusterNode, 'address'> & Partial<Pick<ClusterNode, 'ip' | 'hostname'>>;

/** The nodes at this address, under whichever name. They need not answer. */
export function atAddress<Node extends Located>(
  pool: ClientPool,
  nodes: readonly Node[],
  { host, port }: Address,
): Promise<Node[]> {
  return onHost(
    pool,
    nodes.filter(({ address }) => address.port === port),
    host,
  );
}

/** The nodes on this host, under whichever name. They need not answer. */
export async function onHost<Node extends Located>(
  pool: ClientPool,
  nodes: readonly Node[],
  host: string,
): Promise<Node[]> {
  if (nodes.length === 0) return [];
  const wanted = new Set([host.toLowerCase(), ...(await ipsOf(pool, host))]);
  const names = await Promise.all(
    nodes.map(async ({ address, ip = '', hostname = '' }) => [
      address.host,
      hostname,
      ...(ip === '' ? await ipsOf(pool, address.host) : [ip]),
    ]),
  );
  return nodes.filter((_, at) => names[at]?.some((name) => name !== '' && wanted.has(name.toLowerCase())));
}
