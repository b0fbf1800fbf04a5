/**
 * Voters refuse a replica that knows an older epoch of its master than they do. Redis then tells it the newer one, but Valkey 8
 * does not, and a target raises its epoch when it takes slots. Only a takeover ends that, which the operator decides.
 */

import { ifFailed } from '../../client/command.ts';
import { type Peer, peerOfLine } from '../../client/peer.ts';
import type { ClientPool } from '../../client/pool.ts';
import { advice } from '../../core/advice.ts';
import { type NodeRef, nameOfRef } from '../../plan/plan.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { fetchNodes, isMaster } from '../../survey/cluster-nodes.ts';

/** `lines`: the view of the replica. `epochs`: that of its master, for each voter that has answered. Pure. */
export function lacksVotes(lines: readonly NodeLine[], masterId: string, epochs: readonly number[]): boolean {
  const known = lines.find(({ id }) => id === masterId)?.configEpoch ?? Number.POSITIVE_INFINITY;
  const half = votersIn(lines).length / 2;
  return epochs.length > half && epochs.filter((epoch) => epoch <= known).length <= half;
}

function votersIn(lines: readonly NodeLine[]): NodeLine[] {
  return lines.filter((line) => isMaster(line) && line.slots.length > 0);
}

/** For a master that has failed. Undefined if nothing of this kind keeps the replica from its election. Throws a TribError. */
export async function whyNoVotes(
  master: NodeRef,
  replica: NodeRef,
  pool: ClientPool,
): Promise<string | undefined> {
  const linesOf = (node: Peer) => fetchNodes(pool.at(node), { timeoutMs: 500 });
  const lines = await linesOf(replica);
  const voters = votersIn(lines).filter(({ id }) => id !== master.id);
  const views = await Promise.all(voters.map((voter) => linesOf(peerOfLine(voter)).catch(ifFailed([]))));
  const epochs = views.flat().flatMap(({ id, configEpoch }) => (id === master.id ? configEpoch : []));
  const name = nameOfRef(replica);
  return lacksVotes(lines, master.id, epochs)
    ? `${name} gets no votes, because it has missed the last epoch of ${nameOfRef(master)}. If that master stays down, stop trib, and promote the replica without them: ${advice`trib failover ${name} ${name} --takeover`}. Then run ${advice`trib resume ${name}`}.`
    : undefined;
}
