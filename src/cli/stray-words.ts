/** Warns of words of a command line that were probably meant otherwise than trib has to take them. */

import { chosenDatabase, formatAddress, parseEndpoint, sameAddress } from '../protocol/text/addresses.ts';
import type { Session } from './session.ts';
import { unlessWrong } from './usage-error.ts';
import { writeWarning } from './views/marks.ts';

/** An argument right after the value of a flag. */
export interface Follower {
  readonly flag: string;
  readonly word: string;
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
      `--${flag} takes one argument. The next is taken as an address of the cluster, ${formatAddress(address)}.${several}`,
      session,
    );
  }
}

/** For commands that copy or compare keys. `words`: the arguments that name the cluster. */
export function warnOfTargetDatabase(words: readonly string[], session: Session): void {
  const database = databaseNamedBy(words);
  if (database)
    writeWarning(
      `Database ${database} in the URL of the cluster is ignored: keys keep their database, or go to database 0 if you choose one of the source.`,
      session,
    );
}

/** The database in the URLs of these arguments, or else in that of TRIB_CLUSTER. Throws a TribError ("usage"). */
export function databaseNamedBy(words: readonly string[], given?: number): number | undefined {
  return chosenDatabase(words.length > 0 ? words : [process.env['TRIB_CLUSTER'] ?? ''], given);
}
