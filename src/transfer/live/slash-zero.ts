/**
 * Decides what a URL that ends in /0 means for a copy of keys. Applications mean database 0 by it, but
 * scripts rely on it to copy all databases. So it means all of them unless that could destroy keys. Pure.
 */

import { asAlternative, type Remedy } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import type { Selection } from '../../core/selection.ts';
import type { TribEvent } from '../../events/events.ts';
import { note, warning } from '../../events/events.ts';
import type { OtherLine } from './other-line.ts';
import { nameDatabases, withOtherLine } from './other-line.ts';

/** What an operation learns from the URLs that the command line or the library has parsed. */
export interface TypedUrls {
  /** A URL of the source or the target names database 0. */
  readonly namesZero?: boolean | undefined;
}

/** "alone": only database 0. "all": every database, each under its own number. */
export type ZeroMeaning = 'alone' | 'all';

/** The lists leave out database 0. */
export interface OtherDatabases {
  /** The databases of the source from which a copy of all would take keys. */
  readonly copied: readonly number[];
  /** The databases of the target with keys that did not come from earlier runs of the same sync or import. */
  readonly occupied: readonly number[];
  /** The copy deletes its keys on the source. */
  readonly isMove?: boolean;
  /** The meaning with which an earlier run has begun this copy. The copy keeps it, or is refused. */
  readonly begunAs?: ZeroMeaning | undefined;
  /** A sync in the other direction has covered all databases. */
  readonly isBackFromAll?: boolean;
}

export type ZeroVerdict =
  | { readonly is: ZeroMeaning; readonly remarks: readonly TribEvent[] }
  | { readonly is: 'unclear'; readonly refusal: TribError };

/** True if a URL names database 0, and nothing else in the request says which databases are meant. */
export function isZeroOpen({ namesZero, fromDb, onlyDb0, toDb }: Selection & TypedUrls): boolean {
  return namesZero === true && fromDb === undefined && !onlyDb0 && !toDb;
}

/**
 * Returns the target's database, given the one in its URL. A /0 chooses none unless the source has a database too. It
 * may just be part of an application's URL, so it must not decide where a sync back puts its keys.
 */
export function targetDatabase(
  named: number | undefined,
  { fromDb, onlyDb0 }: Selection,
): number | undefined {
  return named === 0 && fromDb === undefined && !onlyDb0 ? undefined : named;
}

export function judgeZero(databases: OtherDatabases): ZeroVerdict {
  const { copied, occupied, isMove = false, begunAs, isBackFromAll = false } = databases;
  const onSource = `The source has keys in ${nameDatabases(copied)} too`;
  const onTarget = `The target has keys in ${nameDatabases(occupied)}`;
  if (begunAs === 'all' && occupied.length > 0)
    return unclear(`${onTarget} that are not the copies of the earlier run, which covered all databases.`);
  if (copied.length === 0) {
    // The way back is refused, because the application may have deleted these keys since its cutover.
    if (occupied.length > 0 && isBackFromAll)
      return unclear(
        `The sync in the other direction covered all databases. ${onTarget}, where the source has none now. Only a sync of all databases deletes them.`,
      );
    if (occupied.length > 0)
      return { is: 'alone', remarks: [note(`${onTarget}, so /0 means database 0 alone.`)] };
    return { is: begunAs ?? 'all', remarks: [] };
  }
  if (begunAs === 'alone') return unclear(`${onSource}, which the earlier run has left out.`);
  if (occupied.length > 0) return unclear(`${onSource}. ${onTarget} that trib cannot show to be its copies.`);
  if (isMove && begunAs === undefined) return unclear(`${onSource}, which the import would delete there.`);
  const effect = `${onSource}, and trib ${isMove ? 'moves' : 'copies'} them although a URL ends in /0.`;
  return { is: 'all', remarks: [warning(`${effect} For database 0 alone, add --from-db 0.`)] };
}

/** The line for database 0 alone comes first, because it cannot harm another database. */
export function waysToSettleZero({ keepsConsent }: Pick<OtherLine, 'keepsConsent'>): Remedy[] {
  return [
    withOtherLine({ aim: 'For database 0 alone', fromDb: 0, toDb: 0, keepsConsent }),
    asAlternative(
      withOtherLine({ aim: 'For all databases', fromDb: undefined, toDb: 0, keepsConsent: false }),
    ),
  ];
}

function unclear(why: string): ZeroVerdict {
  const message = `A URL that ends in /0 can mean database 0 alone, or all databases. ${why}`;
  const hint = waysToSettleZero({ keepsConsent: true });
  return { is: 'unclear', refusal: new TribError('usage', message, { unchanged: true, hint }) };
}
