/** Shows nodes by their short names on a terminal. Pipes, JSON and advised commands get their addresses. */

import { type NamedNode, shortNames } from '../../cluster/model/node-names.ts';
import { hasAddress, nameOfNode } from '../../cluster/model/topology.ts';
import { groupBy } from '../../core/collections.ts';
import { plainText } from '../../core/render.ts';
import { mapMentions, type Text } from '../../core/text.ts';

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

  inText(text: Text): Text {
    return this.#replace(text, (name) => name);
  }

  /** A problem of one or two nodes may lie in their addresses, and its commands use them. So the first mention has both. */
  inProblem(text: Text): Text {
    const mentioned = new Set<string>();
    const short = this.#replace(text, (name, address) => mentioned.add(address) && name);
    if (mentioned.size > 2) return short;
    return this.#replace(text, (name, address) =>
      mentioned.delete(address) && !name.endsWith(')') ? `${name} (${address})` : name,
    );
  }

  #replace(text: Text, shown: (name: string, address: string) => string): Text {
    if (this.#names.size === 0) return text;
    return mapMentions(text, ({ of, words }) => {
      const name = of === 'node' ? this.#names.get(words) : undefined;
      return name && shown(name, words);
    });
  }
}

/** Returns a text as the terminal shows it, for a cell or a line that is not wrapped. */
export function withShortNames(text: Text, names: ShownNames | undefined): string {
  return plainText(names?.inText(text) ?? text);
}
