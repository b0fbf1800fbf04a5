/** Refuses or warns of arguments that are valid, but were probably meant as something else. */

import { TribError } from '../../core/errors.ts';
import { foreign } from '../../core/secrets.ts';
import { mentionFlag, say } from '../../core/text.ts';
import {
  type Address,
  mention,
  parseEndpoint,
  sameAddress,
  takeEndpoint,
} from '../../protocol/text/addresses.ts';
import { isProfileName } from '../profiles/word.ts';
import type { Session } from '../session.ts';
import { writeWarning } from '../views/marks.ts';
import type { Token } from './typed-flags.ts';
import { unlessWrong } from './usage-error.ts';

/** An argument right after the value of a flag. */
export interface Follower {
  readonly flag: string;
  readonly value: string;
  readonly word: string;
  /** The address that begins with this argument, if any. */
  readonly address: Address | undefined;
  /** An earlier argument is an address or a profile. */
  readonly isAfterCluster: boolean;
}

export function followersIn(tokens: readonly Token[]): Follower[] {
  const followers: Follower[] = [];
  let before: Token | undefined;
  let isAfterCluster = false;
  const args = tokens.filter(({ type }) => type === 'arg');
  // An address has at most two words, HOST and PORT.
  const nextArgs = new Map(args.map((token, at) => [token, args[at + 1]?.input]));
  for (const token of tokens) {
    const { type, input: word } = token;
    // As in redis-cli, more weights may follow the first. They count as its value.
    if (type === 'arg' && before?.type === 'flag' && before.flag === 'weight' && word.includes('=')) continue;
    if (type === 'arg') {
      const address = unlessWrong(() => takeEndpoint([word, nextArgs.get(token) ?? []].flat()))?.endpoint;
      if (before?.type === 'flag')
        followers.push({ flag: before.flag, value: before.input, word, address, isAfterCluster });
      isAfterCluster ||= address !== undefined || isProfileName(word);
    }
    before = token;
  }
  return followers;
}

/** Throws a TribError ("usage") for "CLUSTER --from A B", where B would be another address of the cluster. */
export function refuseStrayNode(followers: readonly Follower[], listFlag: string, instead?: string): void {
  for (const { flag, address, isAfterCluster } of followers)
    if (flag === listFlag && address !== undefined && isAfterCluster)
      throw strayNodeError(flag, address, instead);
}

export function strayNodeError(
  flag: string,
  address: Address,
  instead = 'Separate the list with commas and no spaces.',
): TribError {
  const name = mention(address);
  return new TribError(
    'usage',
    say`${mentionFlag(`--${flag}`)} takes one argument, so ${name} is not a part of its list.`,
    {
      hint: say`${instead} If ${name} is an address of the cluster, put it before the flags.`,
    },
  );
}

/** Flags for nodes and slots, whose values look like addresses. */
const listLike = ['range', 'slots', 'node', 'to', 'master-id', 'away-from'];

/** A number alone is a port, so "--range 100 200" names one slot and a further address of the cluster. */
export function warnOfSecondValues(followers: readonly Follower[], session: Session): void {
  for (const { flag, word } of followers) {
    const address = listLike.includes(flag) ? unlessWrong(() => parseEndpoint(word)) : undefined;
    if (address === undefined || !session.cluster.seeds.slice(1).some((seed) => sameAddress(seed, address)))
      continue;
    const several = flag === 'range' ? ' To give several, separate them with commas.' : '';
    writeWarning(
      say`${mentionFlag(`--${flag}`)} takes one argument. The next is taken as an address of the cluster, ${mention(address)}.${several}`,
      session,
    );
  }
}

/** In drain and failover, the address after the cluster names one node. `instead`: a sentence about this command. */
export function warnOfSecondAddress(words: readonly string[], instead: string, session: Session): void {
  if (words.length === 2 && session.cluster.seeds.length > 1)
    writeWarning(
      `The argument after the address is taken as another address of the cluster. ${instead}`,
      session,
    );
}

const severalValues = say`To give several, separate them with commas: --from A,B`;

/** `word`: the argument B of "--from A B", which is an address of the cluster. */
export function warnOfStray(word: string | undefined, session: Session): void {
  // A profile is no slip, and a URL may hold a password.
  if (word === undefined || word.includes('@') || isProfileName(word)) return;
  const text = say`${foreign(word)} is taken as an address of the cluster, not as a value of --from. ${severalValues}`;
  writeWarning(text, session);
}

/** Rethrows the error about the addresses of a command line, with a hint if there is such a word. */
export function explainStray(error: unknown, word: string | undefined): never {
  if (word === undefined || isProfileName(word) || !(error instanceof TribError)) throw error;
  throw new TribError(error.code, error.text, {
    cause: error,
    hint: say`--from takes one argument. ${severalValues}`,
  });
}

export const repeatPatterns = 'To choose keys, give --match or --exclude before each pattern.';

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
