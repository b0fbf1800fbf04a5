/**
 * Generates random commands from the grammar in redis-server's COMMAND DOCS, with few different keys and values, so
 * that commands affect each other, and with occasional mistakes. Omits commands that depend on time, random choice or
 * the state of the server.
 */
import type { Random } from '../../../src/core/random.ts';
import { type Parsed, parseReply } from '../clients/parse-reply.ts';
import { CALL_SCRIPT } from './alike.ts';

interface Argument {
  readonly name: string;
  readonly type: string;
  readonly token: string | undefined;
  readonly optional: boolean;
  readonly multiple: boolean;
  /** The token is repeated before each value. */
  readonly multipleToken: boolean;
  readonly parts: readonly Argument[];
}

export interface Form {
  /** The name of the command, or its name and subcommand. */
  readonly words: readonly string[];
  readonly group: string;
  readonly parts: readonly Argument[];
}

const groups = new Set(
  'string bitmap list hash set sorted-set stream geo hyperloglog generic scripting transactions'.split(' '),
);
const excluded = new Set([
  // They depend on time or random choice, block, or have their own tests.
  ...[
    'randomkey',
    'wait',
    'migrate',
    'restore',
    'dump',
    'pfselftest',
    'pfdebug',
    'fcall',
    'fcall_ro',
    'evalsha',
    'evalsha_ro',
  ],
  ...[
    'function',
    'script',
    'object freq',
    'object idletime',
    'object help',
    'xinfo help',
    'xgroup help',
    'move',
  ],
]);

const texts = [
  'a',
  'b',
  'c',
  'd',
  'ab',
  '',
  '1',
  '2',
  '10',
  '-5',
  '3.5',
  'x'.repeat(65),
  '\0\xff\r\n',
  'a b',
];
const integers = ['0', '1', '2', '3', '5', '-1', '-2', '-3', '10', '100'];
const wrongIntegers = [
  '',
  'x',
  '1.5',
  ' 1',
  '9223372036854775807',
  '-9223372036854775808',
  '9223372036854775808',
  '+1',
];
const doubles = ['0', '1', '2', '-1.5', '3.25', '1e2', '0.1', 'inf', '-inf', '+inf', '-0'];
const wrongDoubles = ['nan', 'x', '', '1e999', '0x10', ' 1', '(1', '1 '];
const year2100 = 4102444800;

/** Values for arguments with these names. Valid ones are more frequent. */
const byName: Readonly<Record<string, readonly string[]>> = {
  pattern: ['*', 'a*', '?', '[a-c]', 'h:*', 'nosuch', 'w_*', '*->a', '#', '\\*'],
  cursor: ['0'],
  timeout: ['0.001', '0.001', '0.001', '-1', 'x'],
  seconds: ['100000', '100000', '0', '-1', 'x', '9223372036854775807'],
  milliseconds: ['100000000', '100000000', '0', '-1', 'x'],
  'unix-time-seconds': [String(year2100), String(year2100), '1', '-1', 'x'],
  'unix-time-milliseconds': [`${year2100}000`, `${year2100}000`, '1', '-1', 'x'],
  bit: ['0', '1', '2'],
  encoding: ['u8', 'i8', 'u4', 'i5', 'u63', 'i64', 'u64', 'u0', 'x'],
  operation: ['AND', 'OR', 'XOR', 'NOT', 'and', 'x'],
  longitude: ['13.361389', '15.087269', '2.349014', '-122.41942', '0', '181', 'x'],
  latitude: ['38.115556', '37.502669', '48.864716', '37.77493', '0', '86', 'x'],
  radius: ['100', '200.5', '20000', '0', '-1', 'x'],
  width: ['400', '1000', '0', 'x'],
  height: ['400', '1000', '0', 'x'],
  id: [
    '0',
    '0-1',
    '1-1',
    '2-0',
    '3-7',
    '5',
    '1-*',
    '$',
    '>',
    '-',
    '+',
    'x',
    '18446744073709551615-18446744073709551615',
  ],
  'last-id': ['0', '5-5', '3-0', 'x'],
  group: ['g1', 'g2', 'nosuch'],
  consumer: ['c1', 'c2'],
  groupname: ['g1', 'g1', 'g2'],
  consumername: ['c1', 'c2'],
  'min-idle-time': ['0', '1000000000', 'x'],
  ms: ['0', '1000000000'],
  threshold: ['0', '1', '2', '3', '2-0', 'x'],
  max_deleted_entry_id: ['0-0', '2-0', '9-9', 'x'],
  entries_added: ['0', '1', '10', 'x'],
  'destination-db': ['0', '0', '1', '99', 'x'],
  script: [
    'return KEYS[1]',
    "return redis.call('type', KEYS[1])",
    "return redis.call('set', KEYS[1], ARGV[1] or 'v')",
    "return redis.pcall('incr', KEYS[1])",
    "return {1, 2.5, 'x', false, {ok = 'fine'}, nil, 3}",
    "return redis.error_reply('MY ' .. (ARGV[1] or ''))",
    'return #ARGV + #KEYS',
    'return cjson.encode({KEYS[1], ARGV[1], 1, 1.5})',
    "return redis.call('nosuch')",
    'return x',
  ],
  // Indexes, scores, members and ids: each command rejects the unsuitable ones.
  start: ['0', '1', '-2', '-', '(1', '1-1', '2', '-inf', '[a', '(b'],
  end: ['-1', '1', '3', '+', '(2-0', '5', 'x'],
  stop: ['-1', '1', '3', '+inf', '(3', '[c', '+'],
  min: ['-inf', '0', '(1', '2', '-', '[a', '(b', 'x'],
  max: ['+inf', '2', '(3', '1', '+', '[c', '(a', 'x'],
};

/** Values for arguments whose names have another meaning in these commands. */
const byCommand: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>> = {
  // Large offsets create long strings; beyond 512 MB they are rejected.
  setrange: { offset: ['0', '1', '5', '100', '-1', '536870912', 'x'] },
  setbit: { offset: ['0', '1', '7', '100', '-1', '4294967296', 'x'] },
  bitfield: { offset: ['0', '1', '7', '#1', '#3', '100', '-1', 'x'] },
  getbit: { offset: ['0', '1', '7', '100', '4294967295', '-1', 'x'] },
  // Without a count, SPOP chooses at random.
  spop: { count: ['100'] },
  xread: { milliseconds: ['1', 'x', '-1'] },
  xreadgroup: { milliseconds: ['1', 'x', '-1'] },
  zincrby: { increment: [...doubles, 'x'] },
  incrbyfloat: { increment: ['1.5', '-0.25', '1e2', '3', 'x', 'inf'] },
  hincrbyfloat: { increment: ['1.5', '-0.25', '1e2', '3', 'x', 'inf'] },
};

const letters: Readonly<Record<string, string>> = {
  ...{ string: 's', bitmap: 's', list: 'l', hash: 'h', set: 'e', 'sorted-set': 'z', stream: 'x', geo: 'p' },
  ...{ hyperloglog: 'y' },
};

/** All keys that occur in the commands, without hash tags. */
export const allKeys: readonly string[] = Object.values(letters).flatMap((letter) =>
  [1, 2, 3].map((number) => `${letter}:${number}`),
);

/** Parses the reply of COMMAND DOCS, RESP2. */
export function formsOf(docs: string): readonly Form[] {
  const forms: Form[] = [];
  const add = (words: readonly string[], doc: Map<string, Parsed>): void => {
    const children = (doc.get('subcommands') ?? []) as Parsed[];
    for (let i = 0; i < children.length; i += 2) add(String(children[i]).split('|'), mapOf(children[i + 1]));
    const group = String(doc.get('group'));
    if (
      children.length > 0 ||
      !groups.has(group) ||
      excluded.has(words.join(' ')) ||
      excluded.has(words[0] ?? '')
    )
      return;
    forms.push({ words, group, parts: partsOf(doc) });
  };
  const all = parseReply(docs) as Parsed[];
  for (let i = 0; i < all.length; i += 2) add([String(all[i])], mapOf(all[i + 1]));
  return forms.sort((a, b) => (a.words.join(' ') < b.words.join(' ') ? -1 : 1));
}

function mapOf(flat: Parsed | undefined): Map<string, Parsed> {
  const list = flat as Parsed[];
  return new Map(
    list.flatMap((name, i) => (i % 2 === 0 ? [[String(name), list[i + 1] ?? null] as const] : [])),
  );
}

function partsOf(doc: Map<string, Parsed>): Argument[] {
  return ((doc.get('arguments') ?? []) as Parsed[]).map((each) => {
    const argument = mapOf(each);
    const flags = ((argument.get('flags') ?? []) as string[]).map(String);
    return {
      name: String(argument.get('name')),
      type: String(argument.get('type')),
      token: argument.get('token') === undefined ? undefined : String(argument.get('token')),
      optional: flags.includes('optional'),
      multiple: flags.includes('multiple'),
      multipleToken: flags.includes('multiple_token'),
      parts: partsOf(argument),
    };
  });
}

/** Generates the same sequence of commands for the same seed. */
export class RandomCommands {
  readonly #forms: readonly Form[];
  readonly #random: Random;
  /** Prefixes of the keys: hash tags in a cluster. */
  readonly #tags: readonly string[];
  /** Number of keys announced by `numkeys`. */
  #keyCount = 0;
  /** Number of hash fields announced by `numfields`. */
  #fieldCount = 0;
  /** The prefix of most keys in the current command. */
  #tag = '';
  #inTransaction = false;

  constructor(forms: readonly Form[], random: Random, tags: readonly string[] = ['']) {
    this.#forms = forms;
    this.#random = random;
    this.#tags = tags;
  }

  next(): string[] {
    // Keep transactions short.
    if (this.#inTransaction && this.#chance(0.2)) {
      this.#inTransaction = false;
      return ['exec'];
    }
    const form = this.#one(this.#forms);
    if (form.words[0] === 'multi') this.#inTransaction = true;
    this.#keyCount = 0;
    this.#fieldCount = 0;
    this.#tag = this.#one(this.#tags);
    const words = [...form.words, ...form.parts.flatMap((part) => this.#argument(form, part))];
    if (this.#chance(0.04)) this.#addMistake(words);
    return this.#chance(0.05) ? ['eval', CALL_SCRIPT, '0', ...words] : words;
  }

  #chance(part: number): boolean {
    return this.#random.below(1_000_000) < part * 1_000_000;
  }

  #one<T>(choices: readonly T[]): T {
    return choices[this.#random.below(choices.length)] as T;
  }

  #addMistake(words: string[]): void {
    const at = 1 + this.#random.below(words.length);
    const how = this.#random.below(3);
    if (how === 0) words.splice(at, 1);
    else if (how === 1) words.splice(at, 0, this.#one(texts));
    else words.splice(at, 0, words[at] ?? this.#one(texts));
  }

  #argument(form: Form, part: Argument): string[] {
    const always = form.words[0] === 'spop';
    if (part.optional && !always && this.#chance(part.parts.length > 0 ? 0.5 : 0.65)) return [];
    const announced = part.type === 'key' ? this.#keyCount : this.#fieldCount;
    const times = part.multiple ? announced || 1 + this.#random.below(3) : 1;
    const words: string[] = [];
    for (let i = 0; i < times; i++) {
      if (part.token !== undefined && part.type !== 'pure-token' && (i === 0 || part.multipleToken))
        words.push(part.token);
      words.push(...this.#value(form, part));
    }
    return words;
  }

  #value(form: Form, part: Argument): string[] {
    const { name, type } = part;
    // Ids generated by the server contain the time.
    if (part.token === '*') return [this.#one(byName['id'] ?? [])];
    // GT and LT depend on the exact time of both commands if expiries are relative.
    if (/^h?p?expire$/.test(form.words[0] ?? '') && /^[GL]T$/.test(part.token ?? '')) return ['XX'];
    // With OVERFLOW FAIL, redis-server creates a key that it neither saves nor replicates.
    if (part.token === 'FAIL') return ['SAT'];
    if (type === 'pure-token')
      return [this.#chance(0.2) ? (part.token ?? '').toLowerCase() : (part.token ?? '')];
    if (type === 'oneof') return this.#argument(form, { ...this.#one(part.parts), optional: false });
    if (type === 'block') return part.parts.flatMap((each) => this.#argument(form, each));
    if (type === 'key') return [this.#key(form)];
    if (name === 'numkeys') {
      this.#keyCount = 1 + this.#random.below(3);
      return [this.#chance(0.95) ? String(this.#keyCount) : this.#one(integers)];
    }
    if (name === 'numfields') {
      this.#fieldCount = 1 + this.#random.below(3);
      return [this.#chance(0.95) ? String(this.#fieldCount) : this.#one(integers)];
    }
    const own = byCommand[form.words[0] ?? '']?.[name] ?? byName[name];
    if (own !== undefined) return [this.#one(own)];
    const wrong = this.#chance(0.06);
    if (type === 'integer') return [this.#one(wrong ? wrongIntegers : integers)];
    if (type === 'double') return [this.#one(wrong ? wrongDoubles : doubles)];
    return [this.#one(texts)];
  }

  /** Usually chooses a key of the type that the command is for. */
  #key({ group }: Form): string {
    const letter = this.#chance(0.06) ? undefined : letters[group];
    const tag = this.#chance(0.95) ? this.#tag : this.#one(this.#tags);
    return `${tag}${letter ?? this.#one(Object.values(letters))}:${1 + this.#random.below(3)}`;
  }
}
