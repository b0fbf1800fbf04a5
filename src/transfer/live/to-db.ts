/** Chooses the database of a source whose keys go to the one that the target's URL names. */

import type { NodeClient } from '../../client/node-client.ts';
import { minBy } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import type { HintPart } from '../../core/hint.ts';
import { asAlternative } from '../../core/hint.ts';
import type { Selection } from '../../core/selection.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import type { DatabaseKeys } from '../../protocol/text/info.ts';
import { lackingDatabases } from '../../survey/databases.ts';
import { sumByDatabase } from './from-db.ts';

const toTakeAll = asAlternative(
  'To take the whole backup, each key in its own database, name the target by an address without a database.',
);

/** A refusal that other numbers of databases end. The command line prints itself with those of `working`. */
export class OtherDatabase extends TribError {
  readonly working: Working;

  constructor(code: 'usage' | 'unsafe', message: string, working: Working) {
    const { fromDb, toDb } = working;
    const target = toDb === 0 ? ', and name no database of the target' : '';
    const source = fromDb === undefined ? 'Choose no database of the source' : `Add --from-db ${fromDb}`;
    super(code, message, { unchanged: true, hint: [`${source}${target}.`, ...(working.otherwise ?? [])] });
    this.working = working;
  }
}

interface Working {
  readonly fromDb: number | undefined;
  readonly toDb: number;
  /** What a command with these numbers does: "To take database 2". */
  readonly aim: string;
  readonly otherwise?: readonly HintPart[];
}

export interface Databases {
  /** The keys of the source, by their real numbers. A database may be repeated. */
  readonly found: readonly DatabaseKeys[];
  /** The keys of a file do not change their database unasked: a profile may have one for another reason. */
  readonly isFile: boolean;
  readonly masters: readonly NodeClient[];
  /** A master of a source that may get keys later. */
  readonly followed?: NodeClient | undefined;
  /** The copy goes on without an end, so it must not guess where an empty source gets its keys. */
  readonly isEndless?: boolean | undefined;
}

/**
 * Returns the selection with a database of the source, if it has one of the target. Throws an OtherDatabase
 * ("usage").
 */
export async function withSourceDatabase(
  selection: Selection,
  { found, isFile, masters, followed, isEndless }: Databases,
): Promise<Selection> {
  const { toDb = 0 } = selection;
  if (toDb === 0) return selection;
  const used = sumByDatabase(found);
  const chosen = selection.onlyDb0 ? 0 : selection.fromDb;
  const likeliest = used.find(([db]) => db === toDb) ?? minBy(used, ([, keys]) => -keys);
  // An application usually keeps its number, so an empty source gets its keys there.
  const hasSame = async () =>
    followed !== undefined && (await lackingDatabases(followed, [toDb])).length === 0;
  const fromDb = chosen ?? likeliest?.[0] ?? ((await hasSame()) ? toDb : 0);
  for (const master of masters)
    if ((await lackingDatabases(master, [toDb])).length > 0)
      throw new OtherDatabase(
        'usage',
        `The target ${formatAddress(master.address)} has no database ${toDb}.`,
        {
          fromDb,
          toDb: 0,
          aim: 'To use its database 0',
        },
      );
  if (chosen === undefined && (used.length > 1 || (isFile && used.some(([db]) => db !== toDb)))) {
    const keys = used.map(([db, count]) => `${counted(count, 'key')} in database ${db}`).join(', ');
    const message = `The target names database ${toDb}, but the ${isFile ? 'backup' : 'source'} has ${keys}.`;
    const aim = `To take only database ${fromDb}`;
    throw new OtherDatabase('usage', message, { fromDb, toDb, aim, otherwise: isFile ? [toTakeAll] : [] });
  }
  if (chosen === undefined && used.length === 0 && isEndless) {
    const message = `The target names database ${toDb}, but the source has no keys that show which of its databases is meant.`;
    throw new OtherDatabase('usage', message, { fromDb, toDb, aim: `To follow database ${fromDb}` });
  }
  return { ...selection, fromDb };
}
