/** Chooses the database of a source whose keys go to the one that the target's URL names. */

import type { NodeClient } from '../../client/node-client.ts';
import { asAlternative, type Remedy } from '../../core/advice.ts';
import { minBy } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import type { Selection } from '../../core/selection.ts';
import { say, type Text } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { DatabaseKeys } from '../../protocol/text/info.ts';
import { lackingDatabases } from '../../survey/databases.ts';
import { sumByDatabase } from './from-db.ts';
import type { OtherLine } from './other-line.ts';
import { withOtherLine } from './other-line.ts';

const toTakeAll = asAlternative(
  'To take the whole backup, each key in its own database, name the target by an address without a database.',
);

/** Returns a refusal that advises the same command with other database numbers. */
export function otherDatabase(
  code: 'usage' | 'unsafe',
  message: Text,
  line: Omit<OtherLine, 'keepsConsent'>,
  otherwise: readonly Remedy[] = [],
): TribError {
  // Advice for database 0 drops flags such as --replace, which the operator gave for the named database.
  const working = withOtherLine({ ...line, keepsConsent: line.toDb !== 0 });
  return new TribError(code, message, { unchanged: true, hint: [working, ...otherwise] });
}

export interface Databases {
  /** The keys of the source, by their real numbers. A database may be repeated. */
  readonly found: readonly DatabaseKeys[];
  /**
   * True for a backup. Its keys change their database only on request, because the target's database may come
   * from a profile that names it for another reason.
   */
  readonly isFile: boolean;
  readonly masters: readonly NodeClient[];
  /** A master of the source, if trib follows that source and so may copy keys that it gets later. */
  readonly followed?: NodeClient | undefined;
  /** The copy goes on without an end, so it must not guess where an empty source gets its keys. */
  readonly isEndless?: boolean | undefined;
  /** The database of the source that a sync in the other direction has filled from the target's. */
  readonly filled?: number | undefined;
}

/**
 * Returns the selection with a database of the source, if it has one of the target. Throws a TribError
 * ("usage").
 */
export async function withSourceDatabase(
  selection: Selection,
  { found, isFile, masters, followed, isEndless, filled }: Databases,
): Promise<Selection> {
  const { toDb = 0 } = selection;
  if (toDb === 0) return selection;
  const used = sumByDatabase(found);
  const chosen = selection.onlyDb0 ? 0 : selection.fromDb;
  const likeliest =
    used.find(([db]) => db === filled) ??
    used.find(([db]) => db === toDb) ??
    minBy(used, ([, keys]) => -keys);
  // For an empty source, the target's number is assumed, because an application usually keeps its database.
  const hasSame = async () =>
    followed !== undefined && (await lackingDatabases(followed, [toDb])).length === 0;
  const fromDb = chosen ?? likeliest?.[0] ?? ((await hasSame()) ? toDb : 0);
  for (const master of masters)
    if ((await lackingDatabases(master, [toDb])).length > 0)
      throw otherDatabase('usage', say`The target ${mention(master.address)} has no database ${toDb}.`, {
        fromDb,
        toDb: 0,
        aim: 'To use its database 0',
      });
  if (chosen === undefined && (used.length > 1 || (isFile && used.some(([db]) => db !== toDb)))) {
    const keys = used.map(([db, count]) => `${counted(count, 'key')} in database ${db}`).join(', ');
    const message = `The target names database ${toDb}, but the ${isFile ? 'backup' : 'source'} has ${keys}.`;
    const aim = `To take only database ${fromDb}`;
    throw otherDatabase('usage', message, { fromDb, toDb, aim }, isFile ? [toTakeAll] : []);
  }
  if (chosen === undefined && used.length === 0 && isEndless) {
    const message = `The target names database ${toDb}, but the source has no keys that show which of its databases is meant.`;
    throw otherDatabase('usage', message, { fromDb, toDb, aim: `To follow database ${fromDb}` });
  }
  return { ...selection, fromDb };
}
