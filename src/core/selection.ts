/** Which keys of a source the user has chosen, as plain data. Pure. */
import * as v from 'valibot';
import { counted } from './counted.ts';
import { TribError } from './errors.ts';
import { integer } from './schema.ts';

export interface Selection {
  /** Only the keys that match one of these patterns, as for SCAN. */
  readonly match?: string | readonly string[] | undefined;
  /** Leave out the keys that match one of these patterns. */
  readonly exclude?: string | readonly string[] | undefined;
  /** Skip keys of other databases; otherwise the cluster must have these databases. */
  readonly onlyDb0?: boolean | undefined;
  /** Only this database of the source, which becomes database `toDb`. */
  readonly fromDb?: number | undefined;
  /**
   * The only database of the target that gets keys. With 0, the default, each key keeps its database number
   * unless `fromDb` is given.
   */
  readonly toDb?: number | undefined;
}

/**
 * A selection in canonical form. Patterns are sorted and unique, fields that select all keys are absent, and
 * `fromDb: 0` becomes `onlyDb0`. If `toDb` is present, so is `fromDb` or `onlyDb0`.
 */
export interface NormalSelection {
  readonly match?: readonly string[];
  readonly exclude?: readonly string[];
  readonly onlyDb0?: true;
  readonly fromDb?: number;
  readonly toDb?: number;
}

/** Throws a TribError ("usage"). */
export function normalSelection({ onlyDb0, fromDb, toDb = 0, ...patterns }: Selection): NormalSelection {
  for (const [name, db = 0] of Object.entries({ fromDb, toDb }))
    if (!(Number.isSafeInteger(db) && db >= 0))
      throw new TribError('usage', `${name} must be the number of a database, not ${db}.`);
  if (onlyDb0 && fromDb)
    throw new TribError('usage', `--only-db0 contradicts the choice of database ${fromDb}: leave it out.`);
  const match = sorted(patterns.match);
  const exclude = sorted(patterns.exclude);
  return {
    ...(match.length > 0 && !match.includes('*') && { match }),
    ...(exclude.length > 0 && { exclude }),
    ...((onlyDb0 || fromDb === 0 || (toDb > 0 && fromDb === undefined)) && { onlyDb0: true }),
    ...(fromDb !== undefined && fromDb > 0 && { fromDb }),
    ...(toDb > 0 && { toDb }),
  };
}

function sorted(patterns: Selection['match'] = []): string[] {
  return [...new Set([patterns].flat())].sort();
}

/** Such as "keys of database 2 that match a:* or b:*". */
export function describeSelection({ match, exclude, onlyDb0, fromDb }: NormalSelection): string {
  const database = onlyDb0 ? 0 : fromDb;
  const conditions = [
    ...(match === undefined ? [] : [`match ${match.join(' or ')}`]),
    ...(exclude === undefined ? [] : [`do not match ${exclude.join(' or ')}`]),
  ];
  return [
    'keys',
    ...(database === undefined ? [] : [`of database ${database}`]),
    ...(conditions.length === 0 ? [] : [`that ${conditions.join(' and ')}`]),
  ].join(' ');
}

/** Such as "3 masters", or "database 2 of 3 masters". */
export function describeTarget({ toDb }: Pick<Selection, 'toDb'>, masters: number): string {
  return `${toDb ? `database ${toDb} of ` : ''}${counted(masters, 'master')}`;
}

/** The fields of a plan or a state file. `new Scope` takes them. */
export interface SavedSelection extends Selection {
  readonly onlyDb0: boolean;
}

/**
 * Earlier versions know one pattern and `onlyDb0`, and ignore other fields. For any other selection, `match` is a
 * list, so that they reject the file and do not take it for one about other keys.
 */
export function savedSelection({ match, exclude, onlyDb0, fromDb, toDb }: NormalSelection): SavedSelection {
  const isPlain = exclude === undefined && fromDb === undefined && (match?.length ?? 0) <= 1;
  return {
    match: isPlain ? match?.[0] : (match ?? ['*']),
    exclude,
    onlyDb0: onlyDb0 ?? false,
    fromDb,
    ...(toDb && { toDb }),
  };
}

/** For the schema of an object that has the fields of a `SavedSelection`. */
export function savedSelectionFields() {
  const patterns = v.optional(v.union([v.string(), v.array(v.string())]));
  return {
    match: patterns,
    exclude: patterns,
    onlyDb0: v.boolean(),
    fromDb: v.optional(integer()),
    toDb: v.optional(integer()),
  };
}

export type Databases = number | 'all';

export function sourceDbOf({ onlyDb0, fromDb }: Selection): Databases {
  return onlyDb0 ? 0 : (fromDb ?? 'all');
}

export function targetDbOf(selection: Selection): Databases {
  return sourceDbOf(selection) === 'all' ? 'all' : (selection.toDb ?? 0);
}
