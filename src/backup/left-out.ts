/** Names the data of modules that RDB files have outside their keys, and that a restore therefore leaves out. Only reads. */

import { basename } from 'node:path';
import type { Peer } from '../client/peer.ts';
import type { ClientPool } from '../client/pool.ts';
import {
  describeUnlisted,
  findIndexGaps,
  namesOfIndexes,
  warningOfGap,
} from '../cluster/checks/search-indexes.ts';
import { groupBy } from '../core/collections.ts';
import { counted } from '../core/counted.ts';
import type { Text } from '../core/text.ts';
import type { FoundFile } from '../plan/steps/restore-files.ts';
import { DICTIONARY_TYPE, knownModules } from '../protocol/modules/known.ts';
import { askModuleHost } from '../survey/search-indexes.ts';

/** Returns warnings; none about indexes that all masters have. Throws a TribError. */
export async function askLeftOut(
  files: readonly FoundFile[],
  masters: readonly Peer[],
  pool: ClientPool,
): Promise<Text[]> {
  const all = files.flatMap(({ file, moduleData = [] }) => moduleData.map((data) => ({ ...data, file })));
  const unnamed = groupBy(
    all.filter(({ indexes }) => indexes === undefined),
    ({ type }) => type,
  );
  const warnings = [...unnamed].map(([type, places]) => {
    const [what, read, write] = wordsFor(type);
    const [first, ...others] = new Set(places.map(({ file }) => basename(file)));
    const names = others.length === 0 ? first : `${first} and ${counted(others.length, 'more file')}`;
    return `trib neither restores nor compares the ${what} in ${names}. Start a server with the module on a copy of such a file, read the data with ${read}, and recreate it in the cluster${write}.`;
  });
  const wanted = [...new Set(all.flatMap(({ indexes }) => indexes ?? []))];
  if (wanted.length === 0) return warnings;
  const hosts = await Promise.all(masters.map((master) => askModuleHost(pool.at(master), master.id)));
  const lacks = [...findIndexGaps(wanted, hosts).map(warningOfGap), ...describeUnlisted(hosts)];
  if (lacks.length === 0) return warnings;
  return [
    `The backup has the ${namesOfIndexes(wanted.sort())}, which trib does not restore. To see a definition, start a server with the module on a copy of a file, and run FT.INFO.`,
    ...lacks,
    ...warnings,
  ];
}

function wordsFor(type: string): [what: string, read: string, write: string] {
  if (type === DICTIONARY_TYPE) return ['spelling dictionaries', 'FT.DICTDUMP', ' with FT.DICTADD'];
  if (knownModules.some(({ outsideKeys }) => outsideKeys?.types.includes(type)))
    return ['search indexes', 'FT._LIST and FT.INFO', ' with FT.CREATE'];
  return [`auxiliary data of the module type ${type}`, 'the commands of the module', ''];
}
