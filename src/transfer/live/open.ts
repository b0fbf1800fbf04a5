/**
 * Opens the DataSet of a cluster, of a single server, or behind Sentinels, and makes its first survey. That queries only
 * masters, so that it can run many times a second.
 */

import type { Peer } from '../../client/peer.ts';
import { ClientPool } from '../../client/pool.ts';
import type { Context } from '../../context/context.ts';
import { TribError } from '../../core/errors.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import type { InfoFields } from '../../protocol/text/info.ts';
import { isSentinelInfo } from '../../protocol/text/server-replies.ts';
import { findServer, OnlyBalancer } from '../../survey/addresses.ts';
import { DataSet } from './data-set.ts';
import { findInCluster } from './find-in-cluster.ts';
import { sentinelFinder, serverFinder } from './find-server.ts';
import { retryUnavailable } from './retry-unavailable.ts';
import type { Finder, Layout } from './shard.ts';

/**
 * The settings for a data set that is only read. Reading every key would otherwise erase what a cache knows about their
 * use.
 */
export function forReading({ options, clock, directory }: ClientPool): ClientPool {
  return new ClientPool({ ...options, noTouch: true }, clock, directory);
}

/** Connects with the settings of `like`, and waits for a failover in progress. The caller closes it. Throws a TribError. */
export async function openDataSet(
  seeds: readonly Address[],
  context: Context,
  like: ClientPool = context.pool,
  masterName?: string,
  fromDb = 0,
): Promise<DataSet> {
  const pool = poolLike(like);
  const find = await finderFor(pool, seeds, masterName).catch((error: unknown) => {
    pool.close();
    throw error;
  });
  return surveyed(new DataSet(pool, context.crashes, find, fromDb), seeds[0] as Address, context);
}

/** `masterName` chooses among the masters that Sentinels watch. Throws a TribError. */
async function finderFor(
  pool: ClientPool,
  seeds: readonly Address[],
  masterName: string | undefined,
): Promise<Finder> {
  const info = await firstInfo(pool, seeds);
  if (isSentinelInfo(info)) return sentinelFinder(pool, seeds, masterName);
  if (masterName !== undefined)
    throw new TribError('usage', '--from-master needs the address of a Sentinel in --from.');
  if (info.get('cluster_enabled') === '1') return (earlier) => findInCluster(pool, seeds, earlier);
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

async function surveyed(data: DataSet, seed: Address, context: Context): Promise<DataSet> {
  try {
    // Waiting cures a failover, but not a missing route.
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

function poolLike({ options, clock, directory }: ClientPool): ClientPool {
  return new ClientPool({ ...options, retryTimeoutMs: 0 }, clock, directory);
}
