/** Gives nodes the short names that terminals show and operators type. trib never connects by them. Pure. */

import { groupBy } from '../../core/collections.ts';
import { type ClusterNode, nameOfNode } from './topology.ts';

export type NamedNode = Pick<ClusterNode, 'id' | 'address' | 'hostname' | 'humanName'>;

/** With a longer name, a row of `trib nodes` would not fit into 80 columns. */
const longName = 30;

const known = new WeakMap<object, ReadonlyMap<string, string>>();

/** By ID, for the nodes that announce a name. A pod that has returned with a new ID has the name of its predecessor. */
export function shortNames(nodes: readonly NamedNode[]): ReadonlyMap<string, string> {
  return known.getOrInsertComputed(nodes, () => {
    const byHostname = groupBy(nodes.filter(hasHostname), ({ hostname }) => hostname);
    const shorten = shortenerOf([...byHostname.keys()]);
    const nameOf = ({ hostname, humanName, address: { port } }: NamedNode): string | undefined => {
      const isShared = byHostname
        .get(hostname)
        ?.some(({ address }) => port > 0 && ![0, port].includes(address.port));
      if (isShared === undefined || (isShared && humanName)) return humanName || undefined;
      return isShared ? `${shorten(hostname)}:${port}` : shorten(hostname);
    };
    // Typed, a name such as "db1" would mean the node whose ID begins with it.
    const isTaken = (name: string): boolean =>
      /^[0-9a-f]+$/i.test(name) &&
      nodes.some(({ id, address }) => id.startsWith(name.toLowerCase()) || String(address.port) === name);
    return new Map(
      nodes.flatMap((node) => {
        const name = nameOf(node);
        return name === undefined ? [] : [[node.id, isTaken(name) ? `${name}:${node.address.port}` : name]];
      }),
    );
  });
}

/** Some nodes announce an IP address as their hostname. */
function hasHostname({ hostname }: NamedNode): boolean {
  return /[^\d.]/.test(hostname);
}

/** Drops the domain that all share. If names stay long, and their first parts differ, it keeps only those. */
function shortenerOf(hostnames: readonly string[]): (hostname: string) => string {
  const all = hostnames.map((hostname) => hostname.split('.'));
  let shared = 0;
  while (
    all[0] &&
    all.every((parts) => parts.length > shared + 1 && parts.at(-shared - 1) === all[0]?.at(-shared - 1))
  )
    shared++;
  const withoutDomain = (hostname: string): string =>
    hostname
      .split('.')
      .slice(0, -shared || undefined)
      .join('.');
  const first = (hostname: string): string => hostname.split('.')[0] ?? '';
  const areLong = hostnames.some((hostname) => withoutDomain(hostname).length > longName);
  return areLong && new Set(hostnames.map(first)).size === hostnames.length ? first : withoutDomain;
}

/** The nodes with this short or human name, or whose hostname begins with these parts. A port may follow. */
export function nodesCalled<Node extends NamedNode>(nodes: readonly Node[], word: string): Node[] {
  // A narrow table cuts names.
  const [start = '', end] = word.split(/\.{3,}/);
  const isShownAs = (name: string | undefined): boolean =>
    name === word ||
    (end !== undefined && start + end !== '' && name?.startsWith(start) === true && name.endsWith(end));
  const shown = nodes.filter((node) => isShownAs(shortNames(nodes).get(node.id) ?? nameOfNode(node)));
  if (shown.length > 0) return shown;
  return nodes.filter((node) => {
    const name = word.toLowerCase().replace(new RegExp(`:${node.address.port}$`), '');
    const isOfHostname = hasHostname(node) && `${node.hostname.toLowerCase()}.`.startsWith(`${name}.`);
    return name !== '' && (isOfHostname || node.humanName?.toLowerCase() === name);
  });
}
