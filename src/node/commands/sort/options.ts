/** Parses the options of SORT and finds its keys. Source: Redis sort.c sortCommandGeneric, db.c sortGetKeys. */
import { error } from '../../../protocol/resp/encode.ts';
import { parseInteger } from '../table/arguments.ts';
import { NOT_AN_INTEGER, SYNTAX_ERROR } from '../table/errors.ts';
import type { KeyReference } from '../table/row.ts';

/** Reason to deny BY and GET patterns. They read keys that were not checked beforehand. */
type PatternsDenied =
  | 'in Cluster mode'
  | 'in Cluster mode when keys formed by the pattern may be in different slots'
  | 'due to insufficient ACL permissions';

/** Returns the reason to deny a pattern, if any. */
export type PatternCheck = (pattern: string) => PatternsDenied | undefined;

function denial(option: 'BY' | 'GET', why: PatternsDenied): string {
  return error(`ERR ${option} option of SORT denied ${why}.`);
}

export interface SortOptions {
  descending: boolean;
  alpha: boolean;
  /** As given. The offset may be negative; a negative limit means no limit. */
  offset: number;
  limit: number;
  /** Pattern of the keys whose values determine the order. Undefined: sort by the elements. */
  by: string | undefined;
  /** BY without '*': keep the order. */
  unsorted: boolean;
  /** Patterns of the values to return for each element. If empty, return the elements. */
  readonly gets: string[];
  store: string | undefined;
}

/** Parses the options from argv[2] on, or returns the error reply. */
export function parseSortOptions(
  argv: readonly string[],
  check: PatternCheck,
  readonly: boolean,
): SortOptions | string {
  const options: SortOptions = {
    descending: false,
    alpha: false,
    offset: 0,
    limit: -1,
    by: undefined,
    unsorted: false,
    gets: [],
    store: undefined,
  };
  for (let at = 2; at < argv.length;) {
    const taken = takeOption(options, argv, at, check, readonly);
    if (typeof taken === 'string') return taken;
    at += taken;
  }
  return options;
}

/** Parses the option at `at`. Returns its number of arguments, or the error reply. */
function takeOption(
  options: SortOptions,
  argv: readonly string[],
  at: number,
  check: PatternCheck,
  readonly: boolean,
): number | string {
  const word = (argv[at] as string).toLowerCase();
  const first = argv[at + 1];
  const second = argv[at + 2];
  if (word === 'asc' || word === 'desc') {
    options.descending = word === 'desc';
    return 1;
  }
  if (word === 'alpha') {
    options.alpha = true;
    return 1;
  }
  if (first === undefined) return SYNTAX_ERROR;
  if (word === 'limit' && second !== undefined) {
    const offset = parseInteger(first);
    const limit = parseInteger(second);
    if (offset === undefined || limit === undefined) return NOT_AN_INTEGER;
    options.offset = offset;
    options.limit = limit;
    return 3;
  }
  if (word === 'store' && !readonly) {
    options.store = first;
    return 2;
  }
  if (word === 'by') {
    options.by = first;
    if (!first.includes('*')) options.unsorted = true;
    else {
      const denied = check(first);
      if (denied !== undefined) return denial('BY', denied);
    }
    return 2;
  }
  if (word === 'get') {
    const denied = check(first);
    if (denied !== undefined) return denial('GET', denied);
    options.gets.push(first);
    return 2;
  }
  return SYNTAX_ERROR;
}

const valueCounts: Readonly<Record<string, number>> = { limit: 2, get: 1, by: 1 };

/** The source key and the destination: the last STORE counts. */
export function sortKeys(argv: readonly string[]): KeyReference[] {
  let store = 0;
  for (let i = 2; i < argv.length; i++) {
    const word = (argv[i] as string).toLowerCase();
    if (word === 'store' && i + 1 < argv.length) store = i + 1;
    i += valueCounts[word] ?? 0;
  }
  const sorted: KeyReference = { index: 1, flags: ['RO', 'access'] };
  return store === 0 ? [sorted] : [sorted, { index: store, flags: ['OW', 'update'] }];
}
