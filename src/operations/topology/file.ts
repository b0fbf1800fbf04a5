/** Parses topology files (docs/topology-file.md) from YAML to a layout. Errors name the line. */
import { type Fields, readYaml, type YamlFile } from '../../cli/yaml-file.ts';
import { countMasters, isAt, type Layout, type LayoutNode } from '../../cluster/layout.ts';
import { messageOf, TribError } from '../../core/errors.ts';
import { type Address, formatAddress, parseAddress } from '../../protocol/text/addresses.ts';

/** For a longer text of another kind, the parser can take a minute to find out what is wrong. */
const quicklyParsedLength = 32 * 1024;

/** `file` is the name in errors. Throws a TribError ("usage"). */
export async function parseTopologyFile(text: string, name: string): Promise<Layout> {
  if (text.length > quicklyParsedLength && !/\bnodes["']?\s*:/.test(text))
    throw new TribError('usage', `${name} is not a topology file: "nodes" is missing.`);
  const format = {
    fields: [...topFields, ...nodeFields],
    hint: 'docs/topology-file.md describes the format.',
  };
  return readYaml(text, name, format, (file) => new Reader(file).layout());
}

/** A node of the file, with its position. */
interface Listed extends LayoutNode {
  readonly at: number;
  readonly replicaOfAt: number;
}

const topFields = ['masters', 'replicas', 'nodes'];
const nodeFields = ['address', 'zone', 'role', 'replica-of', 'weight'];

class Reader {
  readonly #file: YamlFile;

  constructor(file: YamlFile) {
    this.#file = file;
  }

  layout(): Layout {
    const { contents } = this.#file.document;
    if (contents === null) throw this.#file.wrong(0, 'the file is empty');
    const top = this.#file.fields(contents, topFields, 'the file');
    const list = top.values.get('nodes');
    if (list === undefined) throw this.#file.wrong(top.at, '"nodes" is missing');
    const items = this.#file.resolved(list.value);
    if (!this.#file.yaml.isSeq(items) || items.items.length === 0)
      throw this.#file.wrong(list.at, '"nodes" must be a list of nodes');
    const nodes = items.items.map((item) => this.#node(item, list.at));
    this.#refuseDuplicates(nodes);
    this.#refuseStrangeMasters(nodes);
    const layout: Layout = {
      masters: this.#whole(top, 'masters', 1),
      replicas: this.#whole(top, 'replicas', 0),
      nodes: nodes.map(({ at: _, replicaOfAt: __, ...node }) => node),
    };
    try {
      countMasters(layout);
    } catch (error) {
      const at = top.values.get('masters')?.at ?? top.values.get('replicas')?.at ?? list.at;
      throw this.#file.wrong(at, messageOf(error).replace(/\.$/, ''));
    }
    return layout;
  }

  #node(item: unknown, listAt: number): Listed {
    const value = this.#file.resolved(item);
    if (this.#file.yaml.isScalar(value)) {
      const at = this.#file.startOf(value, listAt);
      const address = this.#address(value.value, at);
      return {
        at,
        address,
        zone: undefined,
        role: undefined,
        replicaOf: undefined,
        weight: 1,
        replicaOfAt: at,
      };
    }
    const fields = this.#file.fields(value, nodeFields, 'a node', listAt);
    const field = fields.values.get('address');
    if (field === undefined) throw this.#file.wrong(fields.at, 'a node has no address');
    const address = this.#address(this.#file.scalar(field), field.at);
    const master = fields.values.get('replica-of');
    const replicaOf = master === undefined ? undefined : this.#address(this.#file.scalar(master), master.at);
    const role = this.#role(fields);
    const weight = this.#weight(fields);
    if (replicaOf !== undefined && role === 'master') {
      throw this.#file.wrong(
        master?.at ?? fields.at,
        `${formatAddress(address)} cannot be both master and replica`,
      );
    }
    const isReplica = replicaOf !== undefined || role === 'replica';
    if (isReplica && weight !== undefined) {
      throw this.#file.wrong(fields.values.get('weight')?.at ?? fields.at, '"weight" is only for masters');
    }
    const zone = fields.values.get('zone');
    return {
      at: field.at,
      address,
      zone: zone === undefined ? undefined : this.#file.text(zone),
      role: isReplica ? 'replica' : weight === undefined ? role : 'master',
      replicaOf,
      weight: weight ?? 1,
      replicaOfAt: master?.at ?? field.at,
    };
  }

  #role(fields: Fields): 'master' | 'replica' | undefined {
    const field = fields.values.get('role');
    if (field === undefined) return undefined;
    const word = this.#file.text(field);
    if (word === 'master' || word === 'replica') return word;
    throw this.#file.wrong(field.at, `"role" must be master or replica, not "${word}"`);
  }

  #weight(fields: Fields): number | undefined {
    const field = fields.values.get('weight');
    if (field === undefined) return undefined;
    const value = this.#file.number(field);
    if (typeof value === 'number' && Number.isFinite(value) && value >= 0) return value;
    throw this.#file.wrong(field.at, `"weight" must be a number, 0 or more, not ${JSON.stringify(value)}`);
  }

  #whole(fields: Fields, name: string, least: number): number | undefined {
    const field = fields.values.get(name);
    if (field === undefined) return undefined;
    const value = this.#file.number(field);
    if (typeof value === 'number' && Number.isSafeInteger(value) && value >= least) return value;
    throw this.#file.wrong(
      field.at,
      `"${name}" must be a whole number, ${least} or more, not ${JSON.stringify(value)}`,
    );
  }

  #address(value: unknown, at: number): Address {
    try {
      return parseAddress(String(value));
    } catch (error) {
      throw this.#file.wrong(
        at,
        messageOf(error).replace(/\.$/, ''),
        'Write host:port; IPv6 in quotes: "[::1]:7000".',
      );
    }
  }

  #refuseDuplicates(nodes: readonly Listed[]): void {
    for (const [index, node] of nodes.entries()) {
      if (!nodes.slice(0, index).some((other) => isAt(other, node.address))) continue;
      throw this.#file.wrong(node.at, `${formatAddress(node.address)} is listed more than once`);
    }
  }

  #refuseStrangeMasters(nodes: readonly Listed[]): void {
    for (const { address, replicaOf, replicaOfAt } of nodes) {
      if (replicaOf === undefined) continue;
      const name = formatAddress(replicaOf);
      const master = nodes.find((node) => isAt(node, replicaOf));
      if (master === undefined) {
        throw this.#file.wrong(
          replicaOfAt,
          `${formatAddress(address)} is a replica of ${name}, which is not in the file`,
        );
      }
      if (master.role === 'replica') {
        throw this.#file.wrong(
          replicaOfAt,
          `${formatAddress(address)} is a replica of ${name}, which is a replica itself`,
        );
      }
    }
  }
}
