/**
 * Presents one database of a source or a target as database 0. The two swap their numbers, so that all other
 * databases stay visible, and the same function leads back. Pure.
 */

import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { DatabaseKeys, InfoFields } from '../../protocol/text/info.ts';

export function swapDatabase(db: number, chosen = 0): number {
  return db === chosen ? 0 : db === 0 ? chosen : db;
}

/** Renames the lines of the section keyspace. */
export function swapInInfo(info: InfoFields, chosen: number): InfoFields {
  const renamed = (name: string): string =>
    name === 'db0' ? `db${chosen}` : name === `db${chosen}` ? 'db0' : name;
  return new Map(Array.from(info, ([name, value]) => [renamed(name), value]));
}

/** Each database once, in ascending order. */
export function sumByDatabase(found: readonly DatabaseKeys[]): [database: number, keys: number][] {
  const sums = new Map<number, number>();
  for (const { database, keys } of found) sums.set(database, (sums.get(database) ?? 0) + keys);
  return [...sums].sort(([a], [b]) => a - b);
}

/** Undefined unless `fromDb` was chosen and has no keys. `found`: by the real numbers; a database may be repeated. */
export function emptyDatabase(
  fromDb: number | undefined,
  found: readonly DatabaseKeys[],
  place: string,
): string | undefined {
  if (fromDb === undefined || found.some(({ database }) => database === fromDb)) return undefined;
  const others = sumByDatabase(found).map(([db, keys]) => `database ${db} has ${counted(keys, 'key')}`);
  return `${[`Database ${fromDb} of ${place} is empty`, ...others].join('; ')}.`;
}

export function noSuchDatabase(source: string, fromDb: number): TribError {
  return new TribError('usage', say`The source ${mention(source)} has no database ${fromDb}.`, {
    hint: 'INFO keyspace on the source lists the databases that have keys.',
  });
}
