/** Releases every node of a source that can be reached, also while a master is down. */

import { isTemporary } from '../../client/command.ts';
import type { Peer } from '../../client/peer.ts';
import type { ClientPool } from '../../client/pool.ts';
import type { Context } from '../../context/context.ts';
import type { TribError } from '../../core/errors.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { replicationIdOf } from '../../protocol/text/history.ts';
import { isSentinelInfo } from '../../protocol/text/server-replies.ts';
import { findMasterNamed } from '../../sentinel/find.ts';
import { serversOf } from '../../sentinel/group.ts';
import { type FoundServer, findServer } from '../../survey/addresses.ts';
import { findListedServer, surveySentinel } from '../../survey/sentinels.ts';
import { surveySeed } from '../../survey/survey.ts';
import { openSource, type SourceAddress } from '../../sync/ends.ts';
import { failureOf, type NodeFailure, Release } from '../../sync/lock-node.ts';
import { surveyOptions } from '../../transfer/live/ask-master.ts';
import { poolOfSource } from '../../transfer/source.ts';

export interface Released {
  /** The number of nodes that were locked. */
  readonly nodes: number;
  /** Why nodes may still be locked; each reason names its node. */
  readonly failures: readonly string[];
  /** The names of the data set, as in a layout; without its masters, those that the other nodes tell. */
  readonly names: readonly string[];
}

interface Found extends Omit<Released, 'nodes'> {
  readonly pool: ClientPool;
  readonly nodes: readonly Peer[];
}

/** Throws a TribError if no node answers. */
export async function releaseNodes(address: SourceAddress, context: Context): Promise<Released> {
  const { pool, nodes, names, failures } = await findNodes(address, context);
  try {
    const release = new Release(false);
    const failed = await Promise.all(
      nodes.map((node) => failureOf(node.address, () => release.on(pool.at(node, 'lock')), pool.clock)),
    );
    await release.save(context);
    return { nodes: release.count, failures: [...failures, ...reasonsOf(failed)], names };
  } finally {
    pool.close();
  }
}

async function findNodes(address: SourceAddress, context: Context): Promise<Found> {
  try {
    const { pool, layout } = await openSource(address, { ...context, joinTimeoutMs: 0 });
    return { pool, nodes: layout.nodes, names: layout.names, failures: [] };
  } catch (error) {
    if (!isTemporary(error)) throw error;
    const pool = poolOfSource(context.pool, context.options);
    try {
      return await withoutMaster(pool, address, error);
    } catch (other) {
      pool.close();
      throw other;
    }
  }
}

/** `cause`: why the masters were not found. */
async function withoutMaster(pool: ClientPool, address: SourceAddress, cause: TribError): Promise<Found> {
  const given = await findEach(pool, address.source, (seed) => findServer(pool, seed, surveyOptions));
  const [first] = given.nodes;
  if (first === undefined) throw cause;
  if (first.info.get('cluster_enabled') === '1') {
    const { nodes } = await surveySeed(
      pool,
      given.nodes.map(({ address }) => address),
    );
    return { pool, nodes, names: nodes.map(({ id }) => id), failures: [] };
  }
  if (!isSentinelInfo(first.info))
    return { ...given, failures: given.failures.length > 0 ? given.failures : [cause.message] };
  const group = await surveySentinel(pool, [first.address]);
  const listed = serversOf(findMasterNamed(group, address.fromMaster, '--from-master'))
    .map((server) => server.address)
    // Sentinels list a replication link of trib as a replica with port 0.
    .filter(({ port }) => port !== 0);
  return findEach(pool, listed, (one) => findListedServer(pool, group, { address: one }, surveyOptions));
}

async function findEach(
  pool: ClientPool,
  addresses: readonly Address[],
  find: (address: Address) => Promise<FoundServer>,
): Promise<Found & { readonly nodes: readonly FoundServer[] }> {
  const nodes: FoundServer[] = [];
  const failed = await Promise.all(
    addresses.map((address) => failureOf(address, async () => nodes.push(await find(address)), pool.clock)),
  );
  const names = nodes.flatMap(({ id, info }) => [id, replicationIdOf(info) ?? id]);
  return { pool, nodes, names, failures: reasonsOf(failed) };
}

function reasonsOf(failed: readonly NodeFailure[][]): string[] {
  return failed.flat().map(({ reason }) => reason);
}
