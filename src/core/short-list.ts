/** Shortens a list to one line. */

import { plainText } from './render.ts';
import { joinText, say, type Text } from './text.ts';

/** A line of 80 columns, after an indent. */
const lineLength = 76;

interface Room {
  readonly maxLength?: number;
  /** The number of further items. */
  readonly unnamed?: number;
}

/** "a, b and 12 more". The first item is always there. A list of strings is a string. */
export function shortList(items: readonly string[], separator?: string, room?: Room): string;
export function shortList(items: readonly Text[], separator?: string, room?: Room): Text;
export function shortList(
  items: readonly Text[],
  separator = ', ',
  { maxLength = lineLength, unnamed = 0 }: Room = {},
): Text {
  const words = items.map((item) => (typeof item === 'string' ? item : plainText(item)));
  if (unnamed === 0 && (words.join(separator).length <= maxLength || items.length === 1))
    return joinText(items, separator);
  const restAfter = (count: number): string => ` and ${items.length - count + unnamed} more`;
  const fits = (count: number): boolean =>
    (words.slice(0, count).join(separator) + restAfter(count)).length <= maxLength;
  let count = 1;
  while (count < items.length && fits(count + 1)) count++;
  return say`${joinText(items.slice(0, count), separator)}${restAfter(count)}`;
}

/** The smallest and the largest of some numbers: "2048 to 8192", or "4096" if they read the same. */
export function span(values: readonly number[], format: (value: number) => string = String): string {
  return [...new Set([format(Math.min(...values)), format(Math.max(...values))])].join(' to ');
}
