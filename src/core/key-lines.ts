/** Lists the names of keys in a message. Pure. */

import { type Text, textOfLines } from './text.ts';

const maxKeysShown = 50;

/** One line per name, and one with the number of omitted names. */
export function keyLines(names: readonly string[], count = names.length, most = maxKeysShown): Text[] {
  const shown = names.slice(0, most).map((name) => textOfLines([{ pieces: [name], role: 'item' }]));
  const more = count - shown.length;
  return more > 0 ? [...shown, textOfLines([{ pieces: [`${more}`], role: 'unnamed' }])] : shown;
}
