/** Opens a DataSet and makes its first survey. */
import type { Peer } from '../../client/peer.ts';
import { ClientPool } from '../../client/pool.ts';
import type { Context } from '../../context/context.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { OnlyBalancer } from '../../survey/addresses.ts';
import { DataSet } from './data-set.ts';
import { retryUnavailable } from './retry-unavailable.ts';

/**
 * The settings for a data set that is only read. Reading every key would otherwise erase what a cache knows about their
 * use.
 */
export function forReading({ options, clock, directory }: ClientPool): ClientPool {
  return new ClientPool({ ...options, noTouch: true }, clock, directory);
}

/** Waits for a failover in progress. The caller closes it. Throws a TribError. */
export async function openDataSet(
  seeds: readonly Address[],
  context: Context,
  pool: ClientPool = context.pool,
  masterName?: string,
  fromDb = 0,
): Promise<DataSet> {
  return surveyed(
    await DataSet.open(pool, context.crashes, seeds, masterName, fromDb),
    seeds[0] as Address,
    context,
  );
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

/** Like `openDataSet`, for the nodes of a plan, whose addresses may lead to other servers by now. */
export function openClusterOf(nodes: readonly Peer[], context: Context): Promise<DataSet> {
  return surveyed(DataSet.ofNodes(context.pool, context.crashes, nodes), (nodes[0] as Peer).address, context);
}
