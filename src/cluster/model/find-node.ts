/** Finds a node by ID, unique ID prefix, host:port or port. survey/named-node.ts adds names that must be resolved. */

import { advice, type Hint, remediesOf } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { quotedInput } from '../../core/secrets.ts';
import { shortList } from '../../core/short-list.ts';
import { nearest } from '../../core/suggest.ts';
import { say, type Text } from '../../core/text.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';
import { shortNames } from './node-names.ts';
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
  if (node === undefined) throw noMatch(word, nearestHint(topology, word));
  if (found.length > 1) {
    throw new TribError(
      'usage',
      say`${quotedInput(word)} matches ${found.length} nodes: ${shortList(found.map(short))}.`,
      {
        hint: node.id.startsWith(word.toLowerCase())
          ? 'Give more characters of the ID.'
          : 'Give the ID of one of them.',
      },
    );
  }
  return node;
}

export function noMatch(word: string, hint: Hint): TribError {
  const message = `No node of the cluster matches ${quotedInput(word)}.`;
  return new TribError('usage', message, { reason: 'unknown-node', node: word, hint });
}

/** Throws a TribError ("usage") if the number begins the ID of one node and ends the name of another. */
export function refuseAmbiguousNumber({ nodes }: Topology, digits: string): void {
  const shown = (node: ClusterNode): string => shortNames(nodes).get(node.id) ?? nameOfNode(node);
  const byId = nodes.find(({ id }) => id.startsWith(digits));
  const ending = new RegExp(String.raw`\D0*${digits}$`);
  const byName = nodes.find((node) => node !== byId && ending.test(shown(node)));
  if (byId === undefined || byName === undefined) return;
  throw new TribError(
    'usage',
    say`${quotedInput(digits)} begins the ID ${byId.id.slice(0, 8)} of ${mention(shown(byId))}, and ends the name of ${mention(shown(byName))}.`,
    { hint: 'Give the whole name, or more characters of the ID.' },
  );
}

/** Names the three nodes whose name, address or ID is most like the word. */
export function nearestHint(topology: Topology, word: string): Text {
  const names = shortNames(topology.nodes);
  const spellings = topology.nodes.map((node) => {
    const name = names.get(node.id) ?? nameOfNode(node);
    const id =
      /^[0-9a-f]+$/i.test(word) && !/^\d{1,5}$/.test(word)
        ? [node.id.slice(0, Math.max(8, word.length))]
        : [];
    return nearest(word, [name, nameOfNode(node), node.hostname || name, ...id])[0] ?? name;
  });
  const closest = nearest(word, [...new Set(spellings)]).slice(0, 3);
  return say`The nearest are ${closest.map((name) => `"${name}"`).join(', ')}. To list all nodes: ${advice`trib nodes ${formatAddress(topology.seed)}`}`;
}

/** Like findNode, but accepts only masters. `further`: more advice for a replica. */
export function findMaster(
  topology: Topology,
  word: string,
  further?: (replica: ClusterNode) => Hint,
): ClusterNode {
  const node = findNode(topology, word);
  if (node.role === 'master') return node;
  const master = topology.nodes.find(({ id }) => id === node.masterId);
  throw new TribError('usage', say`${mention(node)} is a replica; only masters have slots.`, {
    reason: 'not-a-master',
    node: nameOfNode(node),
    hint: master && [say`Its master is ${master.id} (${mention(master)}).`, ...remediesOf(further?.(node))],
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

function short(node: ClusterNode): Text {
  return say`${node.id.slice(0, 8)} (${hasAddress(node) ? say`${mention(node)}${node.silence === undefined ? '' : ', unreachable'}` : 'gone, and without an address'})`;
}
