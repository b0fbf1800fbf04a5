/** Checks the arguments of a command: their number, and one that may be meant for --from. */

import { counted } from '../core/counted.ts';
import { TribError } from '../core/errors.ts';
import { formatAddress } from '../protocol/text/addresses.ts';
import { isProfileName, type NamedCluster } from './seeds.ts';
import type { Session } from './session.ts';
import { writeWarning } from './views/marks.ts';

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
  if (name !== undefined) throw new TribError('usage', `--${name} only works with ${subject}.`);
}

/** With `cluster`, the error says what was taken for it: that argument may have been meant as the missing one. */
export function wrongWords(message: string, usage: string, cluster?: NamedCluster): TribError {
  const lines = [...(cluster === undefined ? [] : howUnderstood(cluster)), `Usage: trib ${usage}`];
  return new TribError('usage', message, { hint: lines.join('\n') });
}

function howUnderstood({ seeds, profile, origin }: NamedCluster): string[] {
  if (profile !== undefined || origin !== undefined) return [];
  const instead = process.env['TRIB_CLUSTER'] ? ', in place of TRIB_CLUSTER' : '';
  return [
    `${seeds.map(formatAddress).join(',')} was taken as the address of the cluster${instead}. If you meant it as the next argument, put the cluster before it.`,
  ];
}

/** For commands that copy into the cluster, or compare it. Throws a TribError ("usage") without --from. */
export function requireFrom(from: string | undefined, what: string): string {
  if (from) return from;
  throw new TribError('usage', `Missing --from HOST:PORT, ${what}.`, {
    hint: 'An address without --from is taken as the target. Put --from before the address of the source.',
  });
}

/** In drain and failover, the address after the cluster names one node. `instead`: a sentence about this command. */
export function warnOfSecondAddress(words: readonly string[], instead: string, session: Session): void {
  if (words.length === 2 && session.cluster.seeds.length > 1)
    writeWarning(
      `The argument after the address is taken as another address of the cluster. ${instead}`,
      session,
    );
}

const severalValues = 'To give several, separate them with commas: --from A,B';

/** `word`: the argument B of "--from A B", which is an address of the cluster. */
export function warnOfStray(word: string | undefined, session: Session): void {
  // A profile is no slip, and a URL may hold a password.
  if (word === undefined || word.includes('@')) return;
  const text = `${word} is taken as an address of the cluster, not as a value of --from. ${severalValues}`;
  writeWarning(text, session);
}

/** Rethrows the error about the addresses of a command line, with a hint if there is such a word. */
export function explainStray(error: unknown, word: string | undefined): never {
  if (word === undefined || isProfileName(word) || !(error instanceof TribError)) throw error;
  throw new TribError(error.code, error.message, { hint: `--from takes one argument. ${severalValues}` });
}

/** A sentence if one of several `addresses` may be meant as another pattern. It names none, since a URL may hold a password. */
function strayPattern(addresses: readonly string[], afterPatterns: readonly string[]): string | undefined {
  if (addresses.length < 2 || !addresses.some((word) => afterPatterns.includes(word))) return undefined;
  return 'The argument after a pattern is taken as an address: repeat --match or --exclude for each pattern, and put the addresses first.';
}

/** Throws a TribError ("usage"). */
export function refuseStrayPattern(addresses: readonly string[], afterPatterns: readonly string[]): void {
  const text = strayPattern(addresses, afterPatterns);
  if (text !== undefined) throw new TribError('usage', text);
}

/** For commands whose scripts may rely on addresses in that place. */
export function warnOfStrayPattern(
  addresses: readonly string[],
  afterPatterns: readonly string[],
  session: Session,
): void {
  const text = strayPattern(addresses, afterPatterns);
  if (text !== undefined) writeWarning(text, session);
}
