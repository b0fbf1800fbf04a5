/** Names the search indexes of a source that masters of the target lack. Only reads. */

import {
  describeUnlisted,
  indexesOn,
  type ModuleHost,
  warningOfGap,
} from '../../cluster/checks/search-indexes.ts';
import type { Text } from '../../core/text.ts';
import { askIndexGaps, askModuleHost } from '../../survey/search-indexes.ts';
import type { Ends } from '../../sync/ends.ts';
import type { DataSet } from '../../transfer/live/data-set.ts';

/** Returns warnings. Throws a TribError. */
export async function compareIndexes({ source, target }: Ends): Promise<Text[]> {
  const sources = await hostsOf(source);
  const masters = indexesOn(sources).length === 0 ? [] : await hostsOf(target);
  const gaps = await askIndexGaps(sources, masters, (host) => source.pool.at(host));
  return [...gaps.map(warningOfGap), ...describeUnlisted([...sources, ...masters])];
}

function hostsOf({ shards, pool }: DataSet): Promise<ModuleHost[]> {
  return Promise.all(shards.map((shard) => askModuleHost(pool.at(shard), shard.id)));
}
