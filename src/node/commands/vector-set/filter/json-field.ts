/**
 * Reads one field of an attribute without parsing the rest, which need not be valid JSON.
 * Source: Redis 8 modules/vector-sets fastjson.c jsonExtractField.
 */
import { parseDouble } from '../../../../protocol/text/double.ts';
import type { FilterValue } from './operators.ts';

const patterns = {
  spaces: /[ \t-\r]*/y,
  string: /"([^"\\]*(?:\\.[^"\\]*)*)"/sy,
  number: /[\d+\-.eE]+/y,
  literal: /true|false|null/y,
  /** A literal ends here. */
  delimiter: /(?=[ \t-\r,\]}]|$)/y,
  /** The part of an object or list up to the next string or bracket. */
  plain: /[^"[\]{}]+/y,
} as const;

const literals: Readonly<Record<string, FilterValue>> = { true: 1, false: 0, null: null };
const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };
const closing: Readonly<Record<string, string>> = { '{': '}', '[': ']' };

class JsonReader {
  readonly #json: string;
  #at = 0;

  constructor(json: string) {
    this.#json = json;
  }

  field(name: string): FilterValue | undefined {
    this.#match('spaces');
    if (!this.#skip('{')) return undefined;
    for (;;) {
      this.#match('spaces');
      const key = this.#match('string')?.[1];
      this.#match('spaces');
      if (key === undefined || !this.#skip(':')) return undefined;
      this.#match('spaces');
      if (key === name) return this.#value();
      if (!this.#skipValue()) return undefined;
      this.#match('spaces');
      if (!this.#skip(',')) return undefined;
    }
  }

  /** Returns undefined for objects and invalid values. */
  #value(): FilterValue | undefined {
    const first = this.#json[this.#at] ?? '';
    if (first === '"')
      return this.#match('string')?.[1]?.replace(
        /\\(.)/gs,
        (_, escaped: string) => escapes[escaped] ?? escaped,
      );
    if (first === '[') return this.#list();
    if (/[\d+-]/.test(first)) return parseDouble(this.#match('number')?.[0] ?? '');
    const literal = this.#match('literal')?.[0];
    return literal === undefined || this.#match('delimiter') === undefined ? undefined : literals[literal];
  }

  #list(): FilterValue | undefined {
    const items: FilterValue[] = [];
    this.#at++;
    this.#match('spaces');
    if (this.#skip(']')) return items;
    for (;;) {
      this.#match('spaces');
      const item = this.#value();
      if (item === undefined) return undefined;
      items.push(item);
      this.#match('spaces');
      if (this.#skip(']')) return items;
      if (!this.#skip(',')) return undefined;
    }
  }

  #skipValue(): boolean {
    const first = this.#json[this.#at] ?? '';
    if (closing[first] !== undefined) return this.#skipNested(first);
    return (this.#match('string') ?? this.#match('literal') ?? this.#match('number')) !== undefined;
  }

  /** Skips an object or list, and counts only brackets of its own kind. */
  #skipNested(opening: string): boolean {
    this.#at++;
    for (let depth = 1; depth > 0;) {
      this.#match('plain');
      const next = this.#json[this.#at];
      if (next === undefined) return false;
      if (next === '"') {
        if (this.#match('string') === undefined) return false;
        continue;
      }
      if (next === opening) depth++;
      else if (next === closing[opening]) depth--;
      this.#at++;
    }
    return true;
  }

  #skip(character: string): boolean {
    if (this.#json[this.#at] !== character) return false;
    this.#at++;
    return true;
  }

  #match(name: keyof typeof patterns): RegExpExecArray | undefined {
    const pattern = patterns[name];
    pattern.lastIndex = this.#at;
    const match = pattern.exec(this.#json);
    if (match === null) return undefined;
    this.#at += match[0].length;
    return match;
  }
}

/** Returns undefined if the field is missing, an object or invalid. */
export function jsonField(json: string, name: string): FilterValue | undefined {
  return new JsonReader(json).field(name);
}
