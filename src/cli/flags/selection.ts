/** Flags that choose the keys of a source or a backup. */

import { string } from '@oclif/core/flags';
import { TribError } from '../../core/errors.ts';
import { refuseEmptyPatterns } from '../../core/key-filter.ts';
import { normalSelection, type Selection } from '../../core/selection.ts';
import { say } from '../../core/text.ts';
import { databasesInUrl, splitAddresses } from '../../protocol/text/addresses.ts';
import { type FlagsOf, wholeNumber } from './shared.ts';

export type DatabaseFlags = FlagsOf<typeof databaseFlags> & { readonly from?: string | undefined };

type SelectionFlags = FlagsOf<typeof selectionFlags> & DatabaseFlags & { readonly 'only-db0': boolean };

export const databaseFlags = {
  'from-db': wholeNumber({
    summary: "Only the keys of this database, which go to database 0 or to that of the target's URL.",
    helpValue: 'N',
    min: 0,
    max: 2 ** 31 - 1,
  }),
};

const patterns = { helpValue: 'PATTERN', multiple: true, multipleNonGreedy: true } as const;

export const selectionFlags = {
  match: string({ summary: 'Only the keys that match this pattern, as for SCAN; repeatable.', ...patterns }),
  exclude: string({ summary: 'Leave out the keys that match this pattern; repeatable.', ...patterns }),
  ...databaseFlags,
};

/** Throws a TribError ("usage"). */
export function selectionOf(flags: SelectionFlags, toDb: number | undefined): Selection {
  const { match, exclude, 'only-db0': onlyDb0 } = flags;
  refuseEmptyPatterns({ match, exclude });
  const selection = { match, exclude, onlyDb0, fromDb: fromDbOf(flags, toDb), toDb };
  // Refuses contradictions before anything connects.
  normalSelection(selection);
  return selection;
}

/** From --from-db, or from the URLs in --from. Throws a TribError ("usage") if they disagree. */
export function fromDbOf(
  { from = '', 'from-db': given }: DatabaseFlags,
  toDb: number | undefined,
): number | undefined {
  const [named, other] = new Set(splitAddresses(from).flatMap(databasesInUrl));
  if (named !== undefined && other !== undefined)
    throw new TribError('usage', say`--from names the databases ${named} and ${other}: choose one.`);
  if (named !== undefined && given !== undefined && named !== given)
    throw new TribError('usage', say`--from names database ${named}, but --from-db ${given}: leave one out.`);
  // Database 0 in the URL counts only if the target names another database. Many URLs end with /0 by habit,
  // so otherwise the operation decides what it means.
  return given ?? (toDb ? named : named || undefined);
}
