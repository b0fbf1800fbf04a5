/** Limits what a screen shows of the messages about many files. Pure. */

import { joinText, type Text } from '../core/advice.ts';
import { keyLines } from '../core/key-lines.ts';

const maxInFull = 8;

/** Joins all but the first messages into one list. A terminal shortens such a list, and JSON has all of it. */
export function withRestAsList(messages: readonly string[]): Text[] {
  const rest = messages.slice(maxInFull);
  if (rest.length < 2) return [...messages];
  const list = keyLines(rest, rest.length, rest.length);
  return [...messages.slice(0, maxInFull), joinText([`${rest.length} more about these files:`, ...list])];
}
