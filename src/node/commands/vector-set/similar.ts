/** VSIM. Source: Redis 8 modules/vector-sets vset.c VSIM_RedisCommand, VSIM_execute. */
import { array, bulk, bulkOrNull, double, EMPTY_ARRAY, error } from '../../../protocol/resp/encode.ts';
import { ReplyWriter } from '../../../protocol/resp/reply-writer.ts';
import { formatShortest } from '../../../protocol/text/double.ts';
import type { VectorSet } from '../../keyspace/types/vector-set/vector-set.ts';
import type { Context } from '../dispatch/context.ts';
import { parseInteger } from '../table/arguments.ts';
import { parseExactDouble } from '../table/double.ts';
import type { CommandRow, Reply } from '../table/row.ts';
import { compileFilter, type FilterExpression } from './filter/expression.ts';
import { common, setToRead, withArguments } from './lookup.ts';
import {
  INVALID_VECTOR,
  parseVector,
  type VectorArgument,
  wrongDimension,
  wrongInputDimension,
} from './vector-arguments.ts';

const NO_ELEMENT = error('ERR element not found in set');
const WRONG_SYNTAX = error('ERR syntax error in VSIM command');

const DEFAULT_COUNT = 10;
const DEFAULT_EFFORT = 100;
/** With a filter, a search ends after this many elements for each one that is wanted. */
const FILTER_EFFORT = 100;

interface Options {
  withScores: boolean;
  withAttributes: boolean;
  /** Compare all elements. */
  exact: boolean;
  count: number;
  effort: number;
  filterEffort: number;
  /** Lowest score is 1 less this. */
  tolerance: number;
  filter: FilterExpression | undefined;
}

const switches: Readonly<Record<string, (options: Options) => void>> = {
  WITHSCORES: (options) => {
    options.withScores = true;
  },
  WITHATTRIBS: (options) => {
    options.withAttributes = true;
  },
  TRUTH: (options) => {
    options.exact = true;
  },
  // There are no threads.
  NOTHREAD: () => {},
};

const counts = { COUNT: 'count', EF: 'effort', 'FILTER-EF': 'filterEffort' } as const;

/** Parses the options from argv[at] on, or returns the encoded error. */
function parseOptions(argv: readonly string[], start: number): Options | string {
  const options: Options = {
    ...{ withScores: false, withAttributes: false, exact: false, count: DEFAULT_COUNT },
    ...{ effort: 0, filterEffort: 0, tolerance: 1, filter: undefined },
  };
  for (let at = start; at < argv.length; at++) {
    const word = (argv[at] as string).toUpperCase();
    if (switches[word] !== undefined) {
      switches[word](options);
      continue;
    }
    const refusal = parseValue(options, word, argv[++at]);
    if (refusal !== undefined) return refusal;
  }
  return options;
}

function parseValue(options: Options, word: string, value: string | undefined): string | undefined {
  if (value === undefined) return WRONG_SYNTAX;
  if (word === 'COUNT' || word === 'EF' || word === 'FILTER-EF') {
    const number = parseInteger(value) ?? 0;
    if (number < 1) return error(`ERR invalid ${word}`);
    options[counts[word]] = number;
    return undefined;
  }
  if (word === 'EPSILON') {
    const tolerance = parseExactDouble(value) ?? 0;
    if (tolerance <= 0) return error('ERR invalid EPSILON');
    options.tolerance = Math.fround(tolerance);
    return undefined;
  }
  if (word !== 'FILTER') return WRONG_SYNTAX;
  const filter = compileFilter(value);
  if (typeof filter === 'string') return error(`ERR syntax error in FILTER expression near: ${filter}`);
  options.filter = filter;
  return undefined;
}

/** Parses the vector of the query, or returns the encoded error. */
function parseQuery(set: VectorSet, argv: readonly string[]): VectorArgument | string {
  const { dimension, projection } = set.form;
  if (argv[2]?.toUpperCase() === 'ELE') {
    const element = set.find(argv[3] as string);
    return element === undefined ? NO_ELEMENT : { vector: set.vectorOf(element), end: 4 };
  }
  const query = parseVector(argv, 2);
  if (query === undefined) return INVALID_VECTOR;
  const { vector, end } = query;
  if (vector.length === dimension) return query;
  if (projection === undefined) return wrongDimension(vector.length, dimension);
  const { inputDimension } = projection;
  if (vector.length !== inputDimension) return wrongInputDimension(vector.length, inputDimension);
  return { vector: projection.apply(vector), end };
}

function vsim(context: Context, argv: readonly string[]): Reply {
  const set = setToRead(context, argv[1] as string);
  if (set === undefined) return EMPTY_ARRAY;
  if (typeof set === 'string') return set;
  const query = parseQuery(set, argv);
  if (typeof query === 'string') return query;
  const options = parseOptions(argv, query.end);
  if (typeof options === 'string') return options;
  const { count, exact, filter, tolerance } = options;
  const accepting = filter && {
    accepts: ({ attribute }: { readonly attribute: string | undefined }) =>
      attribute !== undefined && filter.matches(attribute),
    effort: options.filterEffort || count * FILTER_EFFORT,
  };
  const wanted = Math.max(count, options.effort || DEFAULT_EFFORT);
  const found = set
    .search(query.vector, wanted, exact, accepting)
    .slice(0, count)
    .filter(({ distance }) => !(distance / 2 > tolerance));
  return matchesReply(context, found, options);
}

type Found = ReturnType<VectorSet['search']>;

/** In RESP3 a map from each element to its score, its attribute or both. */
function matchesReply({ resp }: Context, found: Found, options: Options): Reply {
  const { withScores, withAttributes } = options;
  const isNested = resp === 3 && withScores && withAttributes;
  const items = new ReplyWriter();
  for (const { value, distance } of found) {
    const details = [
      ...(withScores ? [double(1 - distance / 2, resp, formatShortest)] : []),
      ...(withAttributes ? [bulkOrNull(value.attribute, resp)] : []),
    ];
    items.add(bulk(value.key));
    for (const detail of isNested ? [array(details)] : details) items.add(detail);
  }
  return resp === 3 && (withScores || withAttributes) ? items.map(resp) : items.array();
}

export const similarRow: CommandRow = {
  ...common,
  name: 'vsim',
  flags: ['readonly'],
  summary: 'Finds the elements whose vectors are most similar to a vector',
  complexity: 'O(log(N)) for a set of N elements',
  handler: withArguments('VSIM', 4, Number.POSITIVE_INFINITY, vsim),
};
