/** Reads weights as the command line has them: NODE=NUMBER. Pure. */

import { TribError } from '../../core/errors.ts';
import { foreign, quotedInput } from '../../core/secrets.ts';

/** Throws a TribError ("usage"). */
export function weightsIn(words: readonly string[]): Map<string, number> {
  const weights = new Map<string, number>();
  for (const word of words) {
    const [name, weight] = weightOf(word);
    if (weights.has(name))
      throw new TribError('usage', `The node of ${quotedInput(word)} has more than one weight.`);
    weights.set(name, weight);
  }
  return weights;
}

/** "id=1.5". Throws a TribError ("usage"). */
function weightOf(word: string): [string, number] {
  const at = word.indexOf('=');
  const [name, value] = [word.slice(0, at), word.slice(at + 1)];
  if (at < 1 || !/^\d+(\.\d+)?$|^\.\d+$/.test(value)) {
    throw new TribError('usage', `*** invalid input ${foreign(word)}`, {
      hint: 'Write a weight as NODE=NUMBER, for example 5b2c=1.5. The number must be 0 or more.',
    });
  }
  return [name, Number(value)];
}
