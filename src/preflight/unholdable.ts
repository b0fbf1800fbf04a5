/**
 * Estimates the keys of a sync that its target cannot hold: from INFO, the modules and the sample, without a
 * scan.
 */

import { ifFailed, ReplyError } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { groupBy, sumOf } from '../core/collections.ts';
import { coreTypes } from '../core/key-filter.ts';
import type { Modules } from '../protocol/modules/loaded.ts';
import { addedModules, lackingModules, readsType } from '../protocol/modules/loaded.ts';
import { readsArrays } from '../protocol/rdb/older-formats.ts';
import { VECTOR_SET } from '../protocol/rdb/vector-sets.ts';
import { LAST_SHARED_VERSION } from '../protocol/rdb/version.ts';
import { infoDatabases, infoExpiringHashes } from '../protocol/text/info.ts';
import { rdbVersionOf } from '../protocol/text/releases.ts';
import { serverHas, versionOf } from '../protocol/text/server-replies.ts';
import { swapDatabase } from '../transfer/live/from-db.ts';
import type { Scope } from '../transfer/live/scope.ts';
import type { Connect, Load, Mismatch, Route, Server, WithSource } from './facts.ts';

type Pair = WithSource<Route> & Load;

export async function findUnholdable(pair: Pair, scope: Scope, connect: Connect): Promise<Mismatch[]> {
  const { source, target, keys, sample } = pair;
  const databases = infoDatabases(source.info)
    .map(({ database }) => database)
    .filter((database) => scope.hasDatabase(swapDatabase(database, scope.selection.fromDb)));
  const hasFields = rdbVersionOf(versionOf(target.info)) > LAST_SHARED_VERSION;
  const hashes = hasFields ? 0 : sumOf(databases, (database) => infoExpiringHashes(source.info, database));
  const [from, to] = [modulesOf(source), modulesOf(target)];
  const [hasArrays, takesArrays] = [source, target].map(({ info }) =>
    readsArrays(rdbVersionOf(versionOf(info))),
  );
  const lacksArrays = hasArrays === true && !takesArrays;
  const needsTypes = lacksArrays || lackingModules(from, to).length > 0 || (hashes > 0 && scope.hasPatterns);
  const types = needsTypes ? await askTypes(connect(source), databases, sample) : [];
  const found = [...groupBy(types, (type) => type)]
    .filter(([type]) =>
      type === 'array' ? lacksArrays : !coreTypes.includes(type) && readsType(type, from, to) === false,
    )
    .map(
      ([type, own]): Mismatch => ({
        kind: 'unholdable',
        type,
        keys: Math.ceil((own.length * keys) / sample.length),
      }),
    );
  // With patterns, the hashes count only if the sample has one, because INFO does not say whether they match.
  const isSelected = hashes > 0 && (!scope.hasPatterns || types.includes('hash'));
  return isSelected ? [{ kind: 'unholdable', type: 'hash', keys: hashes }, ...found] : found;
}

/**
 * Asks for the types of the keys in every database, because the sample does not say which one each key is in.
 */
async function askTypes(
  source: NodeClient,
  databases: readonly number[],
  keys: readonly Buffer[],
): Promise<string[]> {
  const questions = keys.map((key) => ['TYPE', key]);
  const asking = databases.map((database) =>
    source.in(database).pipeline(questions, { repeatable: true }).catch(ifFailed([])),
  );
  const replies = (await Promise.all(asking)).flat();
  return replies.flatMap((reply) =>
    reply instanceof ReplyError || String(reply) === 'none' ? [] : String(reply),
  );
}

/** Of the built-in modules only vector sets have a type, and a bundled node reads it without listing it. */
export function modulesOf({ info, loadedModules }: Server): Modules {
  const hasVectorSets =
    serverHas(info, 'has-unlisted-vector-sets') || loadedModules.some(({ name }) => name === VECTOR_SET);
  return [...addedModules(loadedModules), ...(hasVectorSets ? [{ name: VECTOR_SET, version: 1 }] : [])];
}
