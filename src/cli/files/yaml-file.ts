/** Reads YAML as people save it. Errors name the line. */

import type { Document, LineCounter, Node } from 'yaml';
import type { Hint } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { quotedInput } from '../../core/secrets.ts';
import { withoutFullStop } from '../../core/sentence.ts';
import { say, type Text } from '../../core/text.ts';
import { reasonOfYaml } from './yaml-errors.ts';

type Yaml = typeof import('yaml');

/** The parser recurses into each level. */
const maxDepth = 32;
/** The parser compares each name of a mapping with all others. */
const maxEntries = 5000;
/** A topology file of 1000 nodes has about a third of these. */
const maxTokens = 100_000;
/** Merges of merges can double the work with each line. */
const maxMerges = 100;

export interface Field {
  readonly name: string;
  readonly at: number;
  readonly value: unknown;
}

/** A mapping of the file: values by name, with their positions. */
export interface Fields {
  readonly at: number;
  readonly values: ReadonlyMap<string, Field>;
}

export interface YamlFormat {
  /** Such as "a topology file". */
  readonly kind: string;
  /** Says where the format is described. */
  readonly hint: string;
}

/** `name` is the name of the file in errors. Throws a TribError ("usage"), as `interpret` may. */
export async function readYaml<Result>(
  saved: string,
  name: string,
  format: YamlFormat,
  interpret: (file: YamlFile) => Result,
): Promise<Result> {
  // The parser ignores lone carriage returns, which end lines in YAML. No-break spaces look like spaces in an editor.
  const text = saved.replace(/\r\n?/g, '\n').replaceAll('\u00a0', ' ');
  // Half a megabyte of code that most commands do not need.
  const yaml = await import('yaml');
  const limit = exceededLimit(yaml, text);
  if (limit !== undefined)
    throw new TribError('usage', `Cannot use ${name}: ${format.kind} has at most ${limit}.`, {
      hint: format.hint,
    });
  const file = new YamlFile(yaml, text, name, format);
  const [error] = [...file.document.errors, ...file.document.warnings];
  if (error !== undefined) throw file.wrong(error.pos[0], reasonOfYaml(error, lineAt(text, error.pos[0])));
  return interpret(file);
}

/** Reads token by token, and so stops before the text has cost much time or stack. */
function exceededLimit({ Lexer, Parser }: Yaml, text: string): string | undefined {
  const parser = new Parser();
  let tokens = 0;
  for (const token of new Lexer().lex(text)) {
    if (++tokens > maxTokens) return `${maxTokens} YAML tokens`;
    Array.from(parser.next(token));
    const open = parser.stack.filter((one) => 'items' in one);
    if (open.length > maxDepth) return `${maxDepth} levels of nesting`;
    if (open.some(({ items }) => items.length > maxEntries))
      return `${maxEntries} entries in a list or mapping`;
  }
  return undefined;
}

function lineAt(text: string, at: number): string {
  return text.slice(text.lastIndexOf('\n', at - 1) + 1).split('\n')[0] ?? '';
}

export class YamlFile {
  readonly yaml: Yaml;
  readonly document: Document;
  readonly #lines: LineCounter;
  readonly #name: string;
  readonly #format: YamlFormat;
  /** What each alias refers to. The parser would search the whole document for each. */
  readonly #aliased = new Map<unknown, unknown>();

  constructor(yaml: Yaml, text: string, name: string, format: YamlFormat) {
    this.yaml = yaml;
    this.#lines = new yaml.LineCounter();
    this.document = yaml.parseDocument(text, { lineCounter: this.#lines, prettyErrors: false });
    this.#name = name;
    this.#format = format;
    const anchors = new Map<string, Node>();
    yaml.visit(this.document, {
      Alias: (_, alias) => void this.#aliased.set(alias, anchors.get(alias.source)),
      Value: (_, node) => void (node.anchor && anchors.set(node.anchor, node)),
    });
  }

  /** "cluster.yaml, line 7: ... ." */
  wrong(at: number, what: Text, hint: Hint = this.#format.hint): TribError {
    return new TribError('usage', say`${this.#name}, line ${this.#lines.linePos(at).line}: ${what}.`, {
      hint,
    });
  }

  /** Adds the line to the TribError of a parser. */
  parsedAt<Result>(at: number, parse: () => Result, hint?: string): Result {
    try {
      return parse();
    } catch (error) {
      if (!(error instanceof TribError)) throw error;
      throw this.wrong(at, withoutFullStop(error.message), hint ?? error.remedies);
    }
  }

  /** Accepts quoted numbers, which spreadsheets and templates produce. */
  number(field: Field): unknown {
    const value = this.scalar(field);
    return typeof value === 'string' && /^\s*\d+(\.\d+)?\s*$/.test(value) ? Number(value) : value;
  }

  text(field: Field): string {
    const { at, name } = field;
    const node = this.resolved(field.value);
    const value = this.scalar(field);
    if (typeof value === 'string' && value.includes('\ufffd'))
      throw this.wrong(at, `"${name}" contains characters that are not UTF-8`, 'Save the file as UTF-8.');
    if (typeof value === 'string') return value;
    // Keep the original text: zones 1.1 and 1.10 differ.
    if (typeof value === 'number' && this.yaml.isScalar(node)) return node.source ?? String(value);
    throw this.wrong(at, `"${name}" must be text`);
  }

  scalar({ at, value, name }: Field): unknown {
    const node = this.resolved(value);
    if (node === null || (this.yaml.isScalar(node) && node.value === null))
      throw this.wrong(at, `"${name}" has no value`);
    if (this.yaml.isScalar(node)) return node.value;
    throw this.wrong(at, 'expected a single value; put IPv6 addresses in quotes');
  }

  /** `known`: the names that are allowed; undefined: any. */
  fields(value: unknown, known: readonly string[] | undefined, what: string, near = 0): Fields {
    return this.#fields(value, known, what, near, { count: 0 });
  }

  #fields(
    value: unknown,
    known: readonly string[] | undefined,
    what: string,
    near: number,
    merges: { count: number },
  ): Fields {
    const map = this.resolved(value);
    if (!this.yaml.isMap(map))
      throw this.wrong(this.startOf(map, near), `${what} must be a mapping of fields`);
    const at = this.startOf(map, near);
    const values = new Map<string, Field>();
    const merged: Fields[] = [];
    for (const { key, value: held } of map.items) {
      const name = this.yaml.isScalar(key) ? (key.source ?? String(key.value)) : '';
      const keyAt = this.startOf(key, at);
      if (name === '<<') {
        const maps = this.#mergedMaps(held, keyAt, merges);
        merged.push(...maps.map((item) => this.#fields(item, known, 'a merged value', keyAt, merges)));
        continue;
      }
      // YAML reads "role:master" as one name. The part after the colon may be a password, so it is not quoted.
      const [start = ''] = name.split(':', 1);
      if (start !== name && known?.includes(start))
        throw this.wrong(keyAt, `missing space after "${start}:"`);
      if (known?.includes(name) === false)
        throw this.wrong(
          keyAt,
          `unknown field ${quotedInput(name)}`,
          `Known fields of ${what}: ${known.join(', ')}.`,
        );
      values.set(name, { name, at: keyAt, value: held });
    }
    // Own fields take precedence, then earlier merged mappings.
    for (const fields of merged)
      for (const [name, field] of fields.values) if (!values.has(name)) values.set(name, field);
    return { at, values };
  }

  #mergedMaps(held: unknown, at: number, merges: { count: number }): unknown[] {
    const from = this.resolved(held);
    const maps = this.yaml.isSeq(from) ? from.items : [from];
    merges.count += maps.length;
    if (merges.count > maxMerges)
      throw this.wrong(
        at,
        `${this.#format.kind} has at most ${maxMerges} merges (<<) into one mapping, and none into itself`,
      );
    return maps;
  }

  resolved(value: unknown): unknown {
    return this.yaml.isAlias(value) ? this.#aliased.get(value) : value;
  }

  startOf(node: unknown, otherwise: number): number {
    return this.yaml.isNode(node) ? ((node as Node).range?.[0] ?? otherwise) : otherwise;
  }
}
