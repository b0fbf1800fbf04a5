/** Checks the arguments of a command: that none is missing or left over. */

import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { joinText, mentionFlag, say, type Text } from '../../core/text.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import type { NamedCluster } from '../access/seeds.ts';

/** Returns the only argument after the cluster. `usage` is that of the help, without "trib". Throws a TribError ("usage"). */
export function onlyWord(
  words: readonly string[],
  missing: string,
  usage: string,
  cluster: NamedCluster,
): string {
  const [word, ...others] = words;
  if (word === undefined) throw wrongWords(missing, usage, cluster);
  refuseMore(others, usage);
  return word;
}

/** Throws a TribError ("usage") if there are extra arguments. */
export function refuseMore(words: readonly string[], usage: string): void {
  // Do not repeat the arguments: one may be a password.
  if (words.length > 0) throw wrongWords(`${counted(words.length, 'argument')} too many.`, usage);
}

/** Throws a TribError ("usage") if one of these flags is given. `subject`: what they work with. */
export function refuseFlags(names: readonly string[], given: ReadonlySet<string>, subject: string): void {
  const name = names.find((one) => given.has(one));
  if (name !== undefined)
    throw new TribError('usage', say`${mentionFlag(`--${name}`)} only works with ${subject}.`);
}

/** With `cluster`, the error says what was taken for it: that argument may have been meant as the missing one. */
export function wrongWords(message: Text, usage: string, cluster?: NamedCluster): TribError {
  const lines = [...(cluster === undefined ? [] : howUnderstood(cluster)), `Usage: trib ${usage}`];
  return new TribError('usage', message, { hint: joinText(lines) });
}

function howUnderstood({ seeds, profile, origin, answer }: NamedCluster): string[] {
  if (profile !== undefined || origin !== undefined || answer !== undefined) return [];
  const instead = process.env['TRIB_CLUSTER'] ? ', in place of TRIB_CLUSTER' : '';
  return [
    `${seeds.map(formatAddress).join(',')} was taken as the address of the cluster${instead}. If you meant it as the next argument, put the cluster before it.`,
  ];
}

/** For commands that copy into the cluster, or compare it. Throws a TribError ("usage") without --from. */
export function requireFrom(from: string | undefined, what: string): string {
  if (from) return from;
  throw new TribError('usage', say`Missing --from HOST:PORT, ${what}.`, {
    reason: 'source-missing',
    hint: say`An address without --from is taken as the target. Put --from before the address of the source.`,
  });
}
