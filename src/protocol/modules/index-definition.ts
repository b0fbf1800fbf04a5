/**
 * Turns FT.INFO of RediSearch into arguments of FT.CREATE. They are advice and never executed, because FT.INFO leaves
 * out parts of a definition. Pure. Source: RediSearch info_command.c, 2.0 to 8.8.
 */

export const hiddenByInfo = 'PHONETIC, TEMPORARY, EF_RUNTIME, EPSILON, aliases or synonyms';

const indexOptions = ['NOFREQS', 'NOFIELDS', 'NOOFFSETS', 'NOHL', 'MAXTEXTFIELDS'];
const ruleOptions = new Map([
  ['key_type', 'ON'],
  ['filter', 'FILTER'],
  ['default_language', 'LANGUAGE'],
  ['language_field', 'LANGUAGE_FIELD'],
  ['default_score', 'SCORE'],
  ['score_field', 'SCORE_FIELD'],
  ['payload_field', 'PAYLOAD_FIELD'],
]);
/** In an order that FT.CREATE accepts; it rejects that of FT.INFO. */
const fieldFlags = [
  'NOSTEM',
  'CASESENSITIVE',
  'WITHSUFFIXTRIE',
  'INDEXEMPTY',
  'INDEXMISSING',
  'SORTABLE',
  'UNF',
  'NOINDEX',
];
const vectorOptions = new Map([
  ['data_type', 'TYPE'],
  ['dim', 'DIM'],
  ['distance_metric', 'DISTANCE_METRIC'],
  ['M', 'M'],
  ['ef_construction', 'EF_CONSTRUCTION'],
]);

/** Undefined stands for something that is not understood. */
type Words = (string | undefined)[];

/** The arguments after the name of the index. Undefined if the reply has an option that is not known here. */
export function definitionIn(reply: unknown): string[] | undefined {
  const info = new Map(pairsOf(reply));
  const [rule, fields] = [pairsOf(info.get('index_definition')), itemsOf(info.get('attributes'))];
  if (rule.length === 0 || fields.length === 0) return undefined;
  const words = [
    ...rule.flatMap(ruleWords),
    ...itemsOf(info.get('index_options')).map((option) => indexOptions.find((one) => one === String(option))),
    ...(info.has('stopwords_list') ? countedWords('STOPWORDS', info.get('stopwords_list')) : []),
    'SCHEMA',
    ...fields.flatMap((field) => fieldWords(itemsOf(field).map(String))),
  ];
  // Control characters and invalid UTF-8 would not survive a terminal.
  return words.every((word): word is string => word !== undefined && !/[\p{Cc}\ufffd]/u.test(word))
    ? words
    : undefined;
}

function ruleWords([name, value]: [string, unknown]): Words {
  if (name === 'prefixes') return countedWords('PREFIX', value);
  if (name === 'indexes_all') return String(value) === 'true' ? ['INDEXALL', 'ENABLE'] : [];
  if (name === 'default_score' && String(value) === '1') return [];
  return [ruleOptions.get(name), String(value)];
}

function fieldWords(field: readonly string[]): Words {
  const [first, path, second, name, third, type, ...rest] = field;
  if (first !== 'identifier' || second !== 'attribute' || third !== 'type') return [undefined];
  const options = pairsOf(rest.filter((word) => !fieldFlags.includes(word)));
  return [
    path,
    ...(name === path ? [] : ['AS', name]),
    type,
    ...(type === 'VECTOR' ? vectorWords(options) : options.flatMap(optionWords)),
    ...fieldFlags.filter((flag) => rest.includes(flag)),
  ];
}

function optionWords([name, value]: [string, unknown]): Words {
  if (name === 'coord_system') return [String(value)];
  if (name === 'WEIGHT') return value === '1' ? [] : [name, String(value)];
  // Tags in JSON have no separator by default.
  if (name === 'SEPARATOR') return value === '' ? [] : [name, String(value)];
  return [undefined];
}

function vectorWords([algorithm, ...options]: [string, unknown][]): Words {
  if (algorithm?.[0] !== 'algorithm') return [undefined];
  const words = options.flatMap(([name, value]) => [vectorOptions.get(name), String(value)]);
  return [String(algorithm[1]), String(words.length), ...words];
}

function countedWords(option: string, list: unknown): Words {
  return [option, String(itemsOf(list).length), ...itemsOf(list).map(String)];
}

function itemsOf(reply: unknown): unknown[] {
  return Array.isArray(reply) ? reply : [];
}

function pairsOf(reply: unknown): [string, unknown][] {
  return itemsOf(reply).flatMap((name, at, all) => (at % 2 === 0 ? [[String(name), all[at + 1]]] : []));
}
