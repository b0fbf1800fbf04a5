/** Finds a node by ID, unique ID prefix, host:port or port. survey/named-node.ts adds names that must be resolved. */
import { TribError } from '../core/errors.ts';
import { quotedInput } from '../core/secrets.ts';
import { formatAddress } from '../protocol/text/addresses.ts';
import { announcedBy, type ClusterNode, hasAddress, nameOfNode, type Topology } from './topology.ts';

/** Throws a TribError ("usage") unless exactly one node matches. */
export function findNode(topology: Topology, given: string): ClusterNode {
  return onlyMatch(topology, given, nodesMatching(topology, given));
}

export function nodesMatching(topology: Topology, given: string): ClusterNode[] {
  // Copied text may contain blanks or a Windows line end.
  const word = given.trim();
  const found = topology.nodes.filter((node) => fits(node, word));
  // A number is a port only if no ID begins with it.
  return found.length > 0 ? found : topology.nodes.filter(({ address }) => String(address.port) === word);
}

/** Throws a TribError ("usage") unless exactly one node was found. */
export function onlyMatch(topology: Topology, given: string, found: readonly ClusterNode[]): ClusterNode {
  const word = given.trim();
  const [node] = found;
  if (node === undefined) {
    throw new TribError('usage', `No node of the cluster matches ${quotedInput(word)}.`, {
      reason: 'unknown-node',
      node: word,
      hint: `Give a node ID, a unique prefix of one, or host:port. Nodes: ${topology.nodes.map(short).join(', ')}.`,
    });
  }
  if (found.length > 1) {
    throw new TribError(
      'usage',
      `${quotedInput(word)} matches ${found.length} nodes: ${found.map(short).join(', ')}.`,
      {
        hint: node.id.startsWith(word.toLowerCase())
          ? 'Give more characters of the ID.'
          : 'Give the ID of one of them.',
      },
    );
  }
  return node;
}

/** Like findNode, but accepts only masters. */
export function findMaster(topology: Topology, word: string): ClusterNode {
  const node = findNode(topology, word);
  if (node.role === 'master') return node;
  const master = topology.nodes.find(({ id }) => id === node.masterId);
  throw new TribError('usage', `${nameOfNode(node)} is a replica; only masters have slots.`, {
    reason: 'not-a-master',
    node: nameOfNode(node),
    hint: master && `Its master is ${master.id} (${nameOfNode(master)}).`,
  });
}

function fits(node: ClusterNode, word: string): boolean {
  if (/^[0-9a-f]{1,40}$/i.test(word) && node.id.startsWith(word.toLowerCase())) return true;
  const { port } = node.address;
  const names = [nameOfNode(node), `:${port}`];
  // Behind a forwarded port, the node announces another one.
  const announced = (node.view && announcedBy(node.view)?.port) ?? port;
  for (const host of [node.ip, node.hostname])
    if (host !== '') names.push(formatAddress({ host, port: announced }));
  return names.includes(word);
}

function short(node: ClusterNode): string {
  return `${node.id.slice(0, 8)} (${hasAddress(node) ? nameOfNode(node) : 'gone, and without an address'})`;
}
