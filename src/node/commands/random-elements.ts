/**
 * Chooses random elements for SRANDMEMBER, HRANDFIELD and ZRANDMEMBER with a count.
 * Source: Redis t_set.c srandmemberWithCountCommand; t_hash.c hrandfieldWithCountCommand.
 */
import type { Random } from '../../core/random.ts';
import { error } from '../../protocol/resp/encode.ts';
import { parseInt64 } from './table/arguments.ts';
import { NOT_AN_INTEGER, SYNTAX_ERROR } from './table/errors.ts';

const COUNT_OUT_OF_RANGE = error(
  'ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807',
);
const OUT_OF_RANGE = error('ERR value is out of range');

/** Maximum number of elements with repetitions. A reply could not hold many more. */
const MAX_REPEATED = 10_000_000;
/** A value per element doubles the length of the reply, which must fit into 64 bits. */
const MAX_WITH_VALUES = 2 ** 62;
/** Shuffle all elements if more than 1 in this many is needed. */
const SHUFFLE_SHARE = 3;

/** The elements to choose from. Equal elements must be the same value (===). */
export interface Choices<T> {
  readonly size: number;
  all(): Iterable<T>;
  /** Returns a random element, uniformly distributed. */
  pick(): T;
}

/** Parses the count, or returns the error reply. Rounds counts above 2^53, which exceed any collection. */
export function parseCount(text: string): number | string {
  const count = parseInt64(text);
  if (count === undefined) return NOT_AN_INTEGER;
  return count < -9223372036854775807n ? COUNT_OUT_OF_RANGE : Number(count);
}

/**
 * Parses "count [option]" of HRANDFIELD and ZRANDMEMBER from argv[2] on, or returns the error reply. `option`, in
 * lower case, requests the value or score of each element.
 */
export function parseCountAndOption(
  argv: readonly string[],
  option: string,
): { readonly count: number; readonly withValues: boolean } | string {
  const count = parseCount(argv[2] as string);
  if (typeof count === 'string') return count;
  const withValues = argv.length > 3;
  if (withValues && (argv.length > 4 || argv[3]?.toLowerCase() !== option)) return SYNTAX_ERROR;
  return withValues && Math.abs(count) >= MAX_WITH_VALUES ? OUT_OF_RANGE : { count, withValues };
}

/**
 * Chooses up to `count` distinct elements or, if it is negative, exactly -count elements with repetitions. Returns
 * an error reply if there are too many. Consume the result before the next change.
 */
export function chooseElements<T>(choices: Choices<T>, count: number, random: Random): Iterable<T> | string {
  if (count >= 0) return chooseDistinct(choices, count, random);
  if (-count > MAX_REPEATED) return OUT_OF_RANGE;
  return repeated(choices, -count);
}

function* repeated<T>(choices: Choices<T>, count: number): Iterable<T> {
  for (let left = count; left > 0; left--) yield choices.pick();
}

function chooseDistinct<T>(choices: Choices<T>, count: number, random: Random): Iterable<T> {
  if (count >= choices.size) return choices.all();
  if (count * SHUFFLE_SHARE > choices.size) return shuffled([...choices.all()], count, random);
  const chosen = new Set<T>();
  while (chosen.size < count) chosen.add(choices.pick());
  return chosen;
}

/** The first `count` elements of a Fisher-Yates shuffle. */
function shuffled<T>(elements: T[], count: number, random: Random): T[] {
  for (let place = 0; place < count; place++) {
    const other = place + random.below(elements.length - place);
    [elements[place], elements[other]] = [elements[other] as T, elements[place] as T];
  }
  elements.length = count;
  return elements;
}
