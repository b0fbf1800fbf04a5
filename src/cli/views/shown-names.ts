/** Shows nodes by their short names on a terminal. Messages name them by address, as pipes, JSON and advised commands need. */

import { type NamedNode, shortNames } from '../../cluster/model/node-names.ts';
import { hasAddress, nameOfNode } from '../../cluster/model/topology.ts';
import { mapWords, type Text } from '../../core/advice.ts';
import { groupBy } from '../../core/collections.ts';

const addressPattern = String.raw`(?:\[[0-9a-f:.]+\]|[\w.-]+):\d+`;

/** A quotation, which stays as it is; or, as group 1, an address or the short ID of a node without one. */
const mention = new RegExp(
  String.raw`"[^"\n]*"|(?<![^\s(])(${addressPattern}|[0-9a-f]{8}\.{3})(?=[.,;:)?]*(?:\s|$))`,
  'g',
);

export class ShownNames {
  /** By what messages call the node. Nodes that have left stay. */
  readonly #names = new Map<string, string>();

  learn({
    nodes,
    outsiders = [],
  }: {
    readonly nodes: readonly NamedNode[];
    readonly outsiders?: readonly NamedNode[];
  }): void {
    const names = shortNames(nodes);
    if (names.size + this.#names.size === 0) return;
    const namesakes = groupBy(names.values(), (name) => name);
    for (const [address, [node, ...others]] of groupBy(nodes, nameOfNode)) {
      const name = names.get(node.id);
      if (name === undefined || others.some(({ id }) => names.get(id) !== name)) this.#names.delete(address);
      else {
        const isClear = hasAddress(node) && namesakes.get(name)?.length === 1;
        this.#names.set(address, isClear ? name : `${name} (${address})`);
      }
    }
    for (const node of outsiders) {
      const name = names.get(nodes.find(({ hostname }) => hostname === node.address.host)?.id ?? '');
      const isOwnAddress = nodes.every((member) => nameOfNode(member) !== nameOfNode(node));
      if (name !== undefined && !name.includes(':') && isOwnAddress)
        this.#names.set(nameOfNode(node), `${name} (new ID)`);
    }
  }

  inText<T extends Text>(text: T): T {
    return this.#replace(text, (name) => name);
  }

  /** A problem of one or two nodes may lie in their addresses, and its commands use them. So the first mention has both. */
  inProblem<T extends Text>(text: T): T {
    const mentioned = new Set<string>();
    const short = this.#replace(text, (name, address) => mentioned.add(address) && name);
    if (mentioned.size > 2) return short;
    return this.#replace(text, (name, address) =>
      mentioned.delete(address) && !name.endsWith(')') ? `${name} (${address})` : name,
    );
  }

  #replace<T extends Text>(text: T, shown: (name: string, address: string) => string): T {
    if (this.#names.size === 0) return text;
    const inWords = (words: string): string =>
      words.replace(mention, (found, address: string | undefined, at: number) => {
        const name = this.#names.get(address ?? '');
        // The text can have been through here before.
        return name === undefined || words.endsWith(`${name.split(' ')[0]} (`, at)
          ? found
          : shown(name, found);
      });
    return mapWords(text, inWords) as T;
  }
}
