/** Parses topology files (docs/topology-file.md) from YAML to a layout. Errors name the line. */
import type { Document, LineCounter, Node } from 'yaml';
import { reasonOfYaml } from '../../cli/yaml-errors.ts';
import { countMasters, isAt, type Layout, type LayoutNode } from '../../cluster/layout.ts';
import { messageOf, TribError } from '../../core/errors.ts';
import { type Address, formatAddress, parseAddress } from '../../protocol/text/addresses.ts';

type Yaml = typeof import('yaml');

/** For a longer text of another kind, the parser can take a minute to find out what is wrong. */
const quicklyParsedLength = 32 * 1024;

/** `file` is the name in errors. Throws a TribError ("usage"). */
export async function parseTopologyFile(saved: string, file: string): Promise<Layout> {
  // The parser ignores lone carriage returns, which end lines in YAML. No-break spaces look like spaces in an editor.
  const text = saved.replace(/\r\n?/g, '\n').replaceAll('\u00a0', ' ');
  if (text.length > quicklyParsedLength && !/\bnodes["']?\s*:/.test(text))
    throw new TribError('usage', `${file} is not a topology file: "nodes" is missing.`);
  // Half a megabyte of code that only topology files need.
  const yaml = await import('yaml');
  const lines = new yaml.LineCounter();
  const document = yaml.parseDocument(text, { lineCounter: lines, prettyErrors: false });
  const reader = new Reader(yaml, document, lines, file);
  try {
    const [error] = [...document.errors, ...document.warnings];
    if (error !== undefined)
      throw reader.wrong(error.pos[0], reasonOfYaml(error, lineAt(text, error.pos[0])));
    return reader.layout();
  } catch (error) {
    // YAML reads "replicas:1" as a string and reports another error, often in another line.
    const found = missingSpace.exec(text);
    if (found === null) throw error;
    const [before = '', name] = [found[1], found[2]];
    throw reader.wrong(found.index + before.length, `missing space after "${name}:"`);
  }
}

function lineAt(text: string, at: number): string {
  return text.slice(text.lastIndexOf('\n', at - 1) + 1).split('\n')[0] ?? '';
}

interface Field {
  readonly name: string;
  readonly at: number;
  readonly value: unknown;
}

/** A mapping of the file: values by name, with their positions. */
interface Fields {
  readonly at: number;
  readonly values: ReadonlyMap<string, Field>;
}

/** A node of the file, with its position. */
interface Listed extends LayoutNode {
  readonly at: number;
  readonly replicaOfAt: number;
}

const topFields = ['masters', 'replicas', 'nodes'];
const nodeFields = ['address', 'zone', 'role', 'replica-of', 'weight'];

/** A known field without a space between colon and value. */
const missingSpace = new RegExp(
  `(^[ \\t]*(?:- +)?|^[^#"'\\n]*[{,] *)(${[...topFields, ...nodeFields].join('|')}):(?=[^ \\t\\n,}])`,
  'm',
);

class Reader {
  readonly #yaml: Yaml;
  readonly #document: Document;
  readonly #lines: LineCounter;
  readonly #file: string;

  constructor(yaml: Yaml, document: Document, lines: LineCounter, file: string) {
    this.#yaml = yaml;
    this.#document = document;
    this.#lines = lines;
    this.#file = file;
  }

  layout(): Layout {
    const { contents } = this.#document;
    if (contents === null) throw this.wrong(0, 'the file is empty');
    const top = this.#fields(contents, topFields, 'the file');
    const list = top.values.get('nodes');
    if (list === undefined) throw this.wrong(top.at, '"nodes" is missing');
    const items = this.#resolved(list.value);
    if (!this.#yaml.isSeq(items) || items.items.length === 0)
      throw this.wrong(list.at, '"nodes" must be a list of nodes');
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
      throw this.wrong(at, messageOf(error).replace(/\.$/, ''));
    }
    return layout;
  }

  /** "cluster.yaml, line 7: ... ." */
  wrong(at: number, what: string, hint = 'docs/topology-file.md describes the format.'): TribError {
    const line = this.#lines.linePos(at).line;
    return new TribError('usage', `${this.#file}, line ${line}: ${what}.`, { hint });
  }

  #node(item: unknown, listAt: number): Listed {
    const value = this.#resolved(item);
    if (this.#yaml.isScalar(value)) {
      const at = this.#startOf(value, listAt);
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
    const fields = this.#fields(value, nodeFields, 'a node', listAt);
    const field = fields.values.get('address');
    if (field === undefined) throw this.wrong(fields.at, 'a node has no address');
    const address = this.#address(this.#scalar(field), field.at);
    const master = fields.values.get('replica-of');
    const replicaOf = master === undefined ? undefined : this.#address(this.#scalar(master), master.at);
    const role = this.#role(fields);
    const weight = this.#weight(fields);
    if (replicaOf !== undefined && role === 'master') {
      throw this.wrong(
        master?.at ?? fields.at,
        `${formatAddress(address)} cannot be both master and replica`,
      );
    }
    const isReplica = replicaOf !== undefined || role === 'replica';
    if (isReplica && weight !== undefined) {
      throw this.wrong(fields.values.get('weight')?.at ?? fields.at, '"weight" is only for masters');
    }
    const zone = fields.values.get('zone');
    return {
      at: field.at,
      address,
      zone: zone === undefined ? undefined : this.#text(zone, 'zone'),
      role: isReplica ? 'replica' : weight === undefined ? role : 'master',
      replicaOf,
      weight: weight ?? 1,
      replicaOfAt: master?.at ?? field.at,
    };
  }

  #role(fields: Fields): 'master' | 'replica' | undefined {
    const field = fields.values.get('role');
    if (field === undefined) return undefined;
    const word = this.#text(field, 'role');
    if (word === 'master' || word === 'replica') return word;
    throw this.wrong(field.at, `"role" must be master or replica, not "${word}"`);
  }

  #weight(fields: Fields): number | undefined {
    const field = fields.values.get('weight');
    if (field === undefined) return undefined;
    const value = this.#number(field);
    if (typeof value === 'number' && Number.isFinite(value) && value >= 0) return value;
    throw this.wrong(field.at, `"weight" must be a number, 0 or more, not ${JSON.stringify(value)}`);
  }

  #whole(fields: Fields, name: string, least: number): number | undefined {
    const field = fields.values.get(name);
    if (field === undefined) return undefined;
    const value = this.#number(field);
    if (typeof value === 'number' && Number.isSafeInteger(value) && value >= least) return value;
    throw this.wrong(
      field.at,
      `"${name}" must be a whole number, ${least} or more, not ${JSON.stringify(value)}`,
    );
  }

  /** Accepts quoted numbers, which spreadsheets and templates produce. */
  #number(field: Field): unknown {
    const value = this.#scalar(field);
    return typeof value === 'string' && /^\s*\d+(\.\d+)?\s*$/.test(value) ? Number(value) : value;
  }

  #text(field: Field, name: string): string {
    const node = this.#resolved(field.value);
    const value = this.#scalar(field);
    if (typeof value === 'string' && value.includes('\ufffd'))
      throw this.wrong(
        field.at,
        `"${name}" contains characters that are not UTF-8`,
        'Save the file as UTF-8.',
      );
    if (typeof value === 'string') return value;
    // Keep the original text: zones 1.1 and 1.10 differ.
    if (typeof value === 'number' && this.#yaml.isScalar(node)) return node.source ?? String(value);
    throw this.wrong(field.at, `"${name}" must be text`);
  }

  #address(value: unknown, at: number): Address {
    try {
      return parseAddress(String(value));
    } catch (error) {
      throw this.wrong(
        at,
        messageOf(error).replace(/\.$/, ''),
        'Write host:port; IPv6 in quotes: "[::1]:7000".',
      );
    }
  }

  #scalar({ at, value, name }: Field): unknown {
    const node = this.#resolved(value);
    if (node === null || (this.#yaml.isScalar(node) && node.value === null))
      throw this.wrong(at, `"${name}" has no value`);
    if (this.#yaml.isScalar(node)) return node.value;
    throw this.wrong(at, 'expected a single value; put IPv6 addresses in quotes');
  }

  #fields(value: unknown, known: readonly string[], what: string, near = 0): Fields {
    const map = this.#resolved(value);
    if (!this.#yaml.isMap(map))
      throw this.wrong(this.#startOf(map, near), `${what} must be a mapping of fields`);
    const at = this.#startOf(map, near);
    const values = new Map<string, Field>();
    const merged: Fields[] = [];
    for (const { key, value: held } of map.items) {
      const name = this.#yaml.isScalar(key) ? String(key.value) : '';
      const keyAt = this.#startOf(key, at);
      if (name === '<<') {
        const from = this.#resolved(held);
        const maps = this.#yaml.isSeq(from) ? from.items : [from];
        merged.push(...maps.map((item) => this.#fields(item, known, 'a merged value', keyAt)));
        continue;
      }
      if (!known.includes(name)) {
        throw this.wrong(keyAt, `unknown field "${name}"`, `Known fields of ${what}: ${known.join(', ')}.`);
      }
      values.set(name, { name, at: keyAt, value: held });
    }
    // Own fields take precedence, then earlier merged mappings.
    for (const fields of merged)
      for (const [name, field] of fields.values) if (!values.has(name)) values.set(name, field);
    return { at, values };
  }

  #resolved(value: unknown): unknown {
    return this.#yaml.isAlias(value) ? value.resolve(this.#document) : value;
  }

  #startOf(node: unknown, otherwise: number): number {
    return this.#yaml.isNode(node) ? ((node as Node).range?.[0] ?? otherwise) : otherwise;
  }

  #refuseDuplicates(nodes: readonly Listed[]): void {
    for (const [index, node] of nodes.entries()) {
      if (!nodes.slice(0, index).some((other) => isAt(other, node.address))) continue;
      throw this.wrong(node.at, `${formatAddress(node.address)} is listed more than once`);
    }
  }

  #refuseStrangeMasters(nodes: readonly Listed[]): void {
    for (const { address, replicaOf, replicaOfAt } of nodes) {
      if (replicaOf === undefined) continue;
      const name = formatAddress(replicaOf);
      const master = nodes.find((node) => isAt(node, replicaOf));
      if (master === undefined) {
        throw this.wrong(
          replicaOfAt,
          `${formatAddress(address)} is a replica of ${name}, which is not in the file`,
        );
      }
      if (master.role === 'replica') {
        throw this.wrong(
          replicaOfAt,
          `${formatAddress(address)} is a replica of ${name}, which is a replica itself`,
        );
      }
    }
  }
}
