/** Reads from CLUSTER SLOTS which replicas each node lists for its clients. */

import type { ClientPool } from '../client/pool.ts';
import type { ClusterNode, Topology } from '../cluster/model/topology.ts';
import { TribError } from '../core/errors.ts';
import { lacksPermission } from '../protocol/text/server-replies.ts';

/** The user may not run CLUSTER SLOTS. */
export class SlotsDenied extends TribError {}

/** Adds `listedReplicaIds` to the view of each node that has one. Throws a TribError. */
export async function withListedReplicas(
  pool: ClientPool,
  topology: Topology,
  timeoutMs: number,
): Promise<Topology> {
  const withListed = async (node: ClusterNode): Promise<ClusterNode> => {
    if (node.view === undefined) return node;
    const options = { repeatable: true, timeoutMs, waitMs: 0 };
    const ranges = await pool.at(node).callOrFail(['CLUSTER', 'SLOTS'], options).catch(explainDenial);
    // A range has its first and last slot, its master, and then its replicas. The third field of a node is
    // its ID.
    const ids = listOf(ranges).flatMap((range) =>
      listOf(range)
        .slice(3)
        .map((replica) => String(listOf(replica)[2])),
    );
    return { ...node, view: { ...node.view, listedReplicaIds: [...new Set(ids)] } };
  };
  return { ...topology, nodes: await Promise.all(topology.nodes.map(withListed)) };
}

function explainDenial(error: unknown): never {
  if (!(error instanceof TribError && lacksPermission(error.message))) throw error;
  throw new SlotsDenied(error.code, error.text, {
    cause: error,
    hint: 'Add to the ACL rules of the user: +cluster|slots',
  });
}

function listOf(value: unknown): unknown[] {
  return Array.isArray(value) ? value : [];
}
