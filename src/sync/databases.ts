/** Compares the databases that syncs read and write with each other, and with those that have keys. Pure. */

import { asAlternative, type Hint, remediesOf } from '../core/advice.ts';
import type { Databases } from '../core/selection.ts';
import { normalSelection, type Selection, sourceDbOf, targetDbOf } from '../core/selection.ts';
import { nameDatabases, withOtherLine } from '../transfer/live/other-line.ts';

export function overlap(one: Databases, other: Databases): boolean {
  return one === other || one === 'all' || other === 'all';
}

/** True if both put a key into the same database. A sync of all databases keeps their numbers. */
export function mapsAlike(earlier: Selection, { fromDb = 0, toDb = 0 }: Selection): boolean {
  if (sourceDbOf(earlier) === 'all') return fromDb === toDb;
  return (earlier.fromDb ?? 0) === fromDb && (earlier.toDb ?? 0) === toDb;
}

/** True for syncs in opposite directions, if each writes the database that the other has chosen to read. */
export function isMirror(one: Selection, other: Selection): boolean {
  return (one.fromDb ?? 0) === (other.toDb ?? 0) && (one.toDb ?? 0) === (other.fromDb ?? 0);
}

/**
 * Returns the databases that would reverse an opposite sync, if `selection` would write keys to another
 * database than they came from. `opposites` has the latest sync first, and `used` has the databases of the
 * source that contain keys.
 */
export function missedWayBack(
  selection: Selection,
  opposites: readonly Selection[],
  used: readonly number[],
): { readonly fromDb: number; readonly toDb: number } | undefined {
  const read = sourceDbOf(selection);
  const ordered = samePatternsFirst(selection, opposites);
  for (const db of read === 'all' ? used : [read]) {
    const filling = ordered.find((one) => overlap(targetDbOf(one), db));
    if (filling === undefined) continue;
    const origin = sourceDbOf(filling) === 'all' ? db : (filling.fromDb ?? 0);
    if (origin !== (read === 'all' ? db : (selection.toDb ?? 0))) return { fromDb: db, toDb: origin };
    if (read !== 'all') return undefined;
  }
  if (read === 'all') return undefined;
  // This finds the case in which the operator has swapped the addresses, but has kept --from-db.
  const kept = ordered.find(({ fromDb }) => fromDb === read && read !== (selection.toDb ?? 0));
  return kept && { fromDb: kept.toDb ?? 0, toDb: read };
}

/** Returns the databases that reverse the latest opposite sync, if no such sync has filled database 0. */
export function wayBackBesideZero(
  selection: Selection,
  opposites: readonly Selection[],
): { readonly fromDb: number; readonly toDb: number } | undefined {
  const [latest] = samePatternsFirst(selection, opposites);
  if (latest === undefined || opposites.some((one) => overlap(targetDbOf(one), 0))) return undefined;
  return { fromDb: latest.toDb ?? 0, toDb: latest.fromDb ?? 0 };
}

/** Returns the database to which the latest opposite sync has copied database `db`. */
export function copiedTo(db: number | undefined, opposites: readonly Selection[]): number | undefined {
  const sync = opposites.find((one) => sourceDbOf(one) === db);
  return sync && (sync.toDb ?? 0);
}

/** Returns the databases that the latest opposite sync into database 0 has written: 0, or all. */
export function filledWithZero(selection: Selection, opposites: readonly Selection[]): Databases | undefined {
  const written = samePatternsFirst(selection, opposites).map(targetDbOf);
  return written.find((db) => overlap(db, 0));
}

/**
 * Puts the syncs with the same patterns first, because others may have filled the same database from
 * elsewhere.
 */
function samePatternsFirst(selection: Selection, syncs: readonly Selection[]): Selection[] {
  return [...syncs.filter((one) => patternsOf(one) === patternsOf(selection)), ...syncs];
}

function patternsOf({ match, exclude }: Selection): string {
  return JSON.stringify(normalSelection({ match, exclude }));
}

/**
 * Advises syncing single databases before `remedy`, if a sync of all is blocked by keys in a database that
 * the source does not use. That spares the keys of other services. `used` has the databases of the source
 * that contain keys.
 */
export function sparingOthers(
  remedy: Hint,
  selection: Selection,
  inTheWay: Iterable<number>,
  used: readonly number[],
): Hint {
  const [first = 0, ...further] = used.toSorted((a, b) => a - b);
  const unused = [...inTheWay].filter((db) => db !== first && !further.includes(db));
  if (sourceDbOf(selection) !== 'all' || unused.length === 0) return remedy;
  const aim = `The source has no keys in ${nameDatabases(unused)}. To keep those of the target, sync only database ${first}`;
  return [
    withOtherLine({ aim, fromDb: first, toDb: first, keepsConsent: false }),
    ...(further.length === 0 ? [] : [`Do the same for ${nameDatabases(further)}.`]),
    ...remediesOf(remedy).map((part) => (part.isState ? part : asAlternative(part))),
  ];
}
