/**
 * Finds the present masters of a cluster, of a single server, or behind Sentinels. Unlike a survey it queries only
 * masters, so that it can run many times a second.
 */

import type { ClientPool } from '../../client/pool.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import type { InfoFields } from '../../protocol/text/info.ts';
import { isSentinelInfo } from '../../protocol/text/server-replies.ts';
import { findServer } from '../../survey/addresses.ts';
import { findInCluster } from './find-in-cluster.ts';
import { sentinelFinder, serverFinder } from './find-server.ts';
import type { Finder } from './shard.ts';

/** `masterName` chooses among the masters that Sentinels watch. Throws a TribError. */
export async function finderFor(
  pool: ClientPool,
  seeds: readonly Address[],
  masterName: string | undefined,
): Promise<Finder> {
  const inCluster: Finder = (earlier) => findInCluster(pool, seeds, earlier);
  const info = await firstInfo(pool, seeds);
  // The finder of a server would follow a replica to its master.
  if (pool.options.standalone) return inCluster;
  if (isSentinelInfo(info)) return sentinelFinder(pool, seeds, masterName);
  if (masterName !== undefined)
    throw new TribError('usage', say`--from-master needs the address of a Sentinel in --from.`);
  if (info.get('cluster_enabled') === '1') return inCluster;
  return serverFinder(pool, seeds);
}

/** Throws the first error if no seed answers. */
async function firstInfo(pool: ClientPool, seeds: readonly Address[]): Promise<InfoFields> {
  let failure: unknown;
  for (const seed of seeds) {
    try {
      return (await findServer(pool, seed, {})).info;
    } catch (error) {
      failure ??= error;
    }
  }
  throw failure;
}
