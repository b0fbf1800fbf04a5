/**
 * Refuses a command line in which a space has split a flag's values, so that the second became an address of
 * the cluster. These are the cases that take a survey of the cluster to recognise.
 */

import { ifFailed } from '../../client/command.ts';
import { withPool } from '../../context/open-pool.ts';
import { filterAsync } from '../../core/collections.ts';
import { TribError } from '../../core/errors.ts';
import { mentionFlag, say } from '../../core/text.ts';
import { formatAddress, parseEndpoint } from '../../protocol/text/addresses.ts';
import { nodesNamed } from '../../survey/named-node.ts';
import { survey } from '../../survey/survey.ts';
import type { Session } from '../session.ts';
import { type Follower, strayNodeError } from './stray-words.ts';
import { unlessWrong } from './usage-error.ts';

/**
 * Throws a TribError ("usage") for a list such as "A, B" if B is a master with slots that `named` does not
 * include. Any other node can only be meant as an address of the cluster.
 */
export async function refuseSplitList(
  followers: readonly Follower[],
  listFlag: string,
  named: readonly (string | undefined)[],
  { cluster, connection, dialect }: Session,
): Promise<void> {
  const addresses = followers.flatMap(({ flag, value, word, address }) =>
    flag === listFlag && (value.trimEnd().endsWith(',') || word.startsWith(',')) ? (address ?? []) : [],
  );
  // A command line of redis-cli is not checked, because its translation puts the address after the flags.
  if (addresses.length === 0 || dialect !== undefined || named.includes('all')) return;
  await withPool(connection, async (pool) => {
    const topology = await survey(pool, cluster.seeds);
    const found = await Promise.all(
      named.flatMap((word) => (word ? nodesNamed({ pool }, topology, word) : [])),
    );
    const ids = found.flat().map(({ id }) => id);
    for (const address of addresses) {
      const nodes = await nodesNamed({ pool }, topology, formatAddress(address));
      if (nodes.some(({ id, role, slotCount }) => role === 'master' && slotCount > 0 && !ids.includes(id)))
        throw strayNodeError(listFlag, address);
    }
  });
}

const insteadOfSecondNumber: Readonly<Record<string, string>> = {
  range: 'To give several slots, separate them with commas.',
  slots: 'Write the number without spaces.',
  'from-db': 'Run the command once for each database.',
  database: 'Run the command once for each database.',
};

/** Throws a TribError ("usage") for "--range 100 200", unless 200 is the port of a member. */
export async function refuseSecondNumbers(followers: readonly Follower[], session: Session): Promise<void> {
  const numbers = followers.filter(
    ({ flag, word, isAfterCluster }) =>
      Object.hasOwn(insteadOfSecondNumber, flag) && isAfterCluster && /^\d+$/.test(word),
  );
  const [stray] = await withoutMembers(numbers, session);
  if (stray === undefined) return;
  throw new TribError(
    'usage',
    say`${mentionFlag(`--${stray.flag}`)} takes one argument, and ${stray.word} is no port of the cluster.`,
    { hint: insteadOfSecondNumber[stray.flag] },
  );
}

/**
 * Throws a TribError ("usage") if a further argument looks like a key, such as user:42, and is no member. A
 * command would otherwise write other keys than those that were meant. `instead`: a sentence about this
 * command.
 */
export async function refuseKeyAsAddress(
  words: readonly string[],
  instead: string,
  session: Session,
): Promise<void> {
  const suspects = words.slice(1).flatMap((word) => {
    const address = /^[\w-]+:\d+$/.test(word) ? unlessWrong(() => parseEndpoint(word)) : undefined;
    return address === undefined || address.host === 'localhost' ? [] : { word, address };
  });
  const [stray] = await withoutMembers(suspects, session);
  if (stray === undefined) return;
  throw new TribError('usage', `${stray.word} would be an address of the cluster, but no node has it.`, {
    hint: `${instead} If it is an address, join it to the first with a comma.`,
  });
}

async function withoutMembers<Word extends Pick<Follower, 'address'>>(
  words: readonly Word[],
  { cluster, connection, dialect }: Session,
): Promise<Word[]> {
  if (words.length === 0 || dialect !== undefined) return [];
  return withPool(connection, async (pool) => {
    // A failed survey is ignored: a single server has no members, and the command reports other failures.
    const topology = await survey(pool, cluster.seeds).catch(ifFailed(undefined));
    return filterAsync(
      words,
      async ({ address }) =>
        address !== undefined &&
        (topology === undefined ||
          (await nodesNamed({ pool }, topology, formatAddress(address))).length === 0),
    );
  });
}
