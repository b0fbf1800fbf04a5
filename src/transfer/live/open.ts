/** Opens the DataSet of a cluster, of a single server, or behind Sentinels, and makes its first survey. */

import type { Peer } from '../../client/peer.ts';
import type { ClientPool } from '../../client/pool.ts';
import type { Context } from '../../context/context.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { OnlyBalancer } from '../../survey/addresses.ts';
import { DataSet } from './data-set.ts';
import { findInCluster } from './find-in-cluster.ts';
import { finderFor } from './find-shards.ts';
import { retryUnavailable } from './retry-unavailable.ts';
import type { Layout } from './shard.ts';

/**
 * The settings for a data set that is only read. Reading every key would otherwise erase what a cache knows about their
 * use.
 */
export function forReading(pool: ClientPool): ClientPool {
  return pool.with({ noTouch: true });
}

/** Connects with the settings of `like`, and waits for a failover in progress. The caller closes it. Throws a TribError. */
export async function openDataSet(
  seeds: readonly Address[],
  context: Context,
  like: ClientPool = context.pool,
  masterName?: string,
  chosenDb = 0,
): Promise<DataSet> {
  const pool = poolLike(like);
  pool.options.names?.noteGiven(seeds);
  const find = await finderFor(pool, seeds, masterName).catch((error: unknown) => {
    pool.close();
    throw error;
  });
  return surveyed(new DataSet(pool, context.crashes, find, chosenDb), seeds[0] as Address, context);
}

async function surveyed(data: DataSet, seed: Address, context: Context): Promise<DataSet> {
  try {
    // Waiting helps with a failover, but not a missing route.
    const resurvey = (): Promise<unknown> =>
      data
        .survey()
        .catch((error: unknown) => (error instanceof OnlyBalancer ? error : Promise.reject(error)));
    const result = await retryUnavailable(context, seed, resurvey);
    if (result instanceof OnlyBalancer) throw result;
    return data;
  } catch (error) {
    data.close();
    throw error;
  }
}

/** For the nodes of a plan, whose addresses may lead to other servers by now: one of the nodes must prove its ID. */
export function openClusterOf(nodes: readonly Peer[], context: Context): Promise<DataSet> {
  const pool = poolLike(context.pool);
  const known: Layout = { shards: [], nodes, names: [], lines: [] };
  const data = new DataSet(pool, context.crashes, (earlier = known) => findInCluster(pool, [], earlier), 0);
  return surveyed(data, (nodes[0] as Peer).address, context);
}

function poolLike(pool: ClientPool): ClientPool {
  return pool.with({ retryTimeoutMs: 0 });
}
