/**
 * Sorts elements by number or by text. Many positions and numbers are in typed arrays, outside the JavaScript heap: an object
 * for each element would need more of it than the list itself.
 * Source: Redis sort.c sortCompare.
 */
import { compareTexts } from '../../../core/compare-texts.ts';
import { parseExactDouble } from '../table/double.ts';
import type { Lookup } from './pattern.ts';

/** Compares the elements at two positions. */
type Compare = (a: number, b: number) => number;

type Numbers = number[] | Float64Array | Uint32Array;

/** A typed array takes longer to allocate than a short list takes to sort. */
const MIN_TYPED_LENGTH = 1024;

function numbers(length: number, Typed: new (length: number) => Numbers): Numbers {
  return length < MIN_TYPED_LENGTH ? new Array<number>(length) : new Typed(length);
}

/** Parses a number like C: skips leading whitespace, and an empty text is 0. Returns undefined if it is invalid. */
function numberOf(text: string): number | undefined {
  const read = cString(text);
  return read === '' ? 0 : parseExactDouble(read.replace(/^[ \t-\r]+/, ''));
}

/** Truncates a text at the first zero byte, like a C string. */
function cString(text: string): string {
  const end = text.indexOf('\0');
  return end < 0 ? text : text.slice(0, end);
}

/** Sorts by number, then by element. A missing value counts as 0. Returns undefined if a value is not a number. */
export function sortByNumbers(elements: readonly string[], weightOf: Lookup): string[] | undefined {
  const weights = numbers(elements.length, Float64Array);
  for (let at = 0; at < elements.length; at++) {
    const text = weightOf(elements[at] as string);
    const weight = text === undefined ? 0 : numberOf(text);
    if (weight === undefined) return undefined;
    weights[at] = weight;
  }
  return sorted(elements, [...elements], (a, b) => {
    const first = weights[a] as number;
    const second = weights[b] as number;
    if (first !== second) return first < second ? -1 : 1;
    return compareTexts(elements[a] as string, elements[b] as string);
  });
}

/**
 * Sorts by text; missing values come first, and equal ones keep their order. `whole` compares all bytes, which
 * gives stored results the same order on all nodes; otherwise texts end at a zero byte.
 */
export function sortByTexts(
  elements: readonly string[],
  weightOf: Lookup,
  { whole, descending }: { readonly whole: boolean; readonly descending: boolean },
): string[] {
  const weights = elements.map((element) => {
    const text = weightOf(element);
    return text === undefined || whole ? text : cString(text);
  });
  const sign = descending ? -1 : 1;
  return sorted(elements, weights, (a, b) => {
    const first = weights[a];
    const second = weights[b];
    if (first === undefined || second === undefined)
      return first === second ? 0 : first === undefined ? -sign : sign;
    return sign * compareTexts(first, second);
  });
}

/**
 * A stable merge sort: the built-in one copies even a typed array to the heap. The result overwrites `target`, an array of
 * the same length, after the last comparison.
 */
function sorted(elements: readonly string[], target: (string | undefined)[], compare: Compare): string[] {
  const { length } = elements;
  // The first half has the order. The second is scratch space.
  const positions = numbers(2 * length, Uint32Array);
  for (let at = 0; at < length; at++) positions[at] = at;
  for (let width = 1; width < length; width *= 2)
    for (let start = 0; start + width < length; start += 2 * width)
      merge(positions, start, start + width, Math.min(start + 2 * width, length), compare);
  for (let at = 0; at < length; at++) target[at] = elements[positions[at] as number];
  return target as string[];
}

/** Merges the sorted ranges [start, middle) and [middle, end). */
function merge(positions: Numbers, start: number, middle: number, end: number, compare: Compare): void {
  if (compare(positions[middle - 1] as number, positions[middle] as number) <= 0) return;
  let left = positions.length / 2;
  let leftEnd = left;
  for (let at = start; at < middle; at++) positions[leftEnd++] = positions[at] as number;
  for (let at = start, right = middle; left < leftEnd; at++) {
    const takesRight = right < end && compare(positions[left] as number, positions[right] as number) > 0;
    positions[at] = positions[takesRight ? right++ : left++] as number;
  }
}
