/** Limits what a screen shows of the messages about many files. Pure. */

import { keyLines } from '../core/key-lines.ts';
import { rendered } from '../core/render.ts';
import { joinText, type Text } from '../core/text.ts';

const maxInFull = 8;

/** Joins all but the first messages into one list. A terminal shortens such a list, and JSON has all of it. */
export function withRestAsList(messages: readonly Text[]): Text[] {
  const rest = messages.slice(maxInFull);
  if (rest.length < 2) return [...messages];
  const list = keyLines(rest.map(rendered), rest.length, rest.length);
  return [...messages.slice(0, maxInFull), joinText([`${rest.length} more about these files:`, ...list])];
}
