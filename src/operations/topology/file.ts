/** Reads topology files (docs/reference/topology-file.md) from YAML to a layout. Errors name the line. */

import { existsSync } from 'node:fs';
import { isStandardInput, nameOfFile, readNamedFile } from '../../cli/files/named-file.ts';
import { type Fields, readYaml, type YamlFile } from '../../cli/files/yaml-file.ts';
import { countMasters, isAt, type Layout, type LayoutNode } from '../../cluster/placement/layout.ts';
import { TribError } from '../../core/errors.ts';
import { foreign, quotedInput } from '../../core/secrets.ts';
import { say } from '../../core/text.ts';
import { type Address, mention, parseAddress } from '../../protocol/text/addresses.ts';

/** For a longer text of another kind, the parser can take a minute to find out what is wrong. */
const quicklyParsedLength = 32 * 1024;

/** True if the argument is a topology file instead of addresses. No address ends in .yaml or .yml. */
export function isTopologyFile(words: readonly string[]): boolean {
  const [word, ...others] = words;
  if (word === undefined || others.length > 0) return false;
  return isStandardInput(word) || /\.ya?ml$/i.test(word) || (!/:\d+$|^\d+$/.test(word) && existsSync(word));
}

/** Throws a TribError ("usage"). */
export async function layoutIn(file: string): Promise<Layout> {
  return parseTopologyFile(await readNamedFile(file), nameOfFile(file));
}

/** `file` is the name in errors. Throws a TribError ("usage"). */
export async function parseTopologyFile(text: string, name: string): Promise<Layout> {
  if (text.length > quicklyParsedLength && !/\bnodes["']?\s*:/.test(text))
    throw new TribError('usage', `${name} is not a topology file: "nodes" is missing.`);
  const format = { kind: 'a topology file', hint: 'For the format, see: trib help apply' };
  return readYaml(text, name, format, parseLayout);
}

/** A node of the file, with its position. */
interface Listed extends LayoutNode {
  readonly at: number;
  readonly replicaOfAt: number;
}

const topFields = ['masters', 'replicas', 'nodes'];
const nodeFields = ['address', 'zone', 'role', 'replica-of', 'weight'];

function parseLayout(file: YamlFile): Layout {
  const { contents } = file.document;
  if (contents === null) throw file.wrong(0, 'the file is empty');
  const top = file.fields(contents, topFields, 'the file');
  const list = top.values.get('nodes');
  if (list === undefined) throw file.wrong(top.at, '"nodes" is missing');
  const items = file.resolved(list.value);
  if (!file.yaml.isSeq(items) || items.items.length === 0)
    throw file.wrong(list.at, '"nodes" must be a list of nodes');
  const nodes = items.items.map((item) => nodeAt(file, item, list.at));
  refuseDuplicates(file, nodes);
  refuseStrangeMasters(file, nodes);
  const layout: Layout = {
    masters: numberIn(file, top, 'masters', 'whole number', 1),
    replicas: numberIn(file, top, 'replicas', 'whole number'),
    nodes: nodes.map(({ at: _, replicaOfAt: __, ...node }) => node),
  };
  const countAt = top.values.get('masters')?.at ?? top.values.get('replicas')?.at ?? list.at;
  file.parsedAt(countAt, () => countMasters(layout));
  return layout;
}

function nodeAt(file: YamlFile, item: unknown, listAt: number): Listed {
  const value = file.resolved(item);
  if (file.yaml.isScalar(value)) {
    const at = file.startOf(value, listAt);
    const address = addressAt(file, value.value, at);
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
  const fields = file.fields(value, nodeFields, 'a node', listAt);
  const field = fields.values.get('address');
  if (field === undefined) throw file.wrong(fields.at, 'a node has no address');
  const address = addressAt(file, file.scalar(field), field.at);
  const master = fields.values.get('replica-of');
  const replicaOf = master === undefined ? undefined : addressAt(file, file.scalar(master), master.at);
  const role = roleIn(file, fields);
  const weight = numberIn(file, fields, 'weight', 'number');
  if (replicaOf !== undefined && role === 'master') {
    throw file.wrong(master?.at ?? fields.at, say`${mention(address)} cannot be both master and replica`);
  }
  const isReplica = replicaOf !== undefined || role === 'replica';
  if (isReplica && weight !== undefined) {
    throw file.wrong(fields.values.get('weight')?.at ?? fields.at, '"weight" is only for masters');
  }
  const zone = fields.values.get('zone');
  return {
    at: field.at,
    address,
    zone: zone === undefined ? undefined : file.text(zone),
    role: isReplica ? 'replica' : weight === undefined ? role : 'master',
    replicaOf,
    weight: weight ?? 1,
    replicaOfAt: master?.at ?? field.at,
  };
}

function roleIn(file: YamlFile, fields: Fields): 'master' | 'replica' | undefined {
  const field = fields.values.get('role');
  if (field === undefined) return undefined;
  const word = file.text(field);
  if (word === 'master' || word === 'replica') return word;
  throw file.wrong(field.at, `"role" must be master or replica, not ${quotedInput(word)}`);
}

const numberKinds = { number: Number.isFinite, 'whole number': Number.isSafeInteger };

function numberIn(file: YamlFile, fields: Fields, name: string, kind: keyof typeof numberKinds, least = 0) {
  const field = fields.values.get(name);
  if (field === undefined) return undefined;
  const value = file.number(field);
  if (typeof value === 'number' && numberKinds[kind](value) && value >= least) return value;
  throw file.wrong(
    field.at,
    `"${name}" must be a ${kind}, ${least} or more, not ${foreign(JSON.stringify(value))}`,
  );
}

function addressAt(file: YamlFile, value: unknown, at: number): Address {
  const hint = 'Write host:port; IPv6 in quotes: "[::1]:7000".';
  return file.parsedAt(at, () => parseAddress(String(value)), hint);
}

function refuseDuplicates(file: YamlFile, nodes: readonly Listed[]): void {
  for (const [index, node] of nodes.entries()) {
    if (!nodes.slice(0, index).some((other) => isAt(other, node.address))) continue;
    throw file.wrong(node.at, say`${mention(node.address)} is listed more than once`);
  }
}

function refuseStrangeMasters(file: YamlFile, nodes: readonly Listed[]): void {
  for (const { address, replicaOf, replicaOfAt } of nodes) {
    if (replicaOf === undefined) continue;
    const name = mention(replicaOf);
    const master = nodes.find((node) => isAt(node, replicaOf));
    const fault =
      master === undefined ? 'is not in the file' : master.role === 'replica' && 'is a replica itself';
    if (fault)
      throw file.wrong(replicaOfAt, say`${mention(address)} is a replica of ${name}, which ${fault}`);
  }
}
