/** Checks the number of arguments of a command. */
import { counted } from '../core/counted.ts';
import { TribError } from '../core/errors.ts';

/** Returns the only argument. `usage` is that of the help, without "trib". Throws a TribError ("usage"). */
export function onlyWord(words: readonly string[], missing: string, usage: string): string {
  const [word, ...others] = words;
  if (word === undefined) throw wrongWords(missing, usage);
  refuseMore(others, usage);
  return word;
}

/** Throws a TribError ("usage") if there are extra arguments. */
export function refuseMore(words: readonly string[], usage: string): void {
  // Do not repeat the arguments: one may be a password.
  if (words.length > 0) throw wrongWords(`${counted(words.length, 'argument')} too many.`, usage);
}

export function wrongWords(message: string, usage: string): TribError {
  return new TribError('usage', message, { hint: `Usage: trib ${usage}` });
}
