/**
 * Voters refuse a replica that knows an older epoch of its master than they do. Redis then tells it the newer one, but Valkey 8
 * does not, and trib raises the epoch of a Valkey target with each batch of slots. Only a takeover ends that.
 */

import { ifFailed } from '../../client/command.ts';
import { type Peer, peerOfLine } from '../../client/peer.ts';
import type { ClientPool } from '../../client/pool.ts';
import type { NodeRef } from '../../plan/plan.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { infoNumber, parseInfo } from '../../protocol/text/info.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { isMaster } from '../../protocol/text/nodes.ts';
import { fetchNodes } from '../../survey/cluster-nodes.ts';

/** `lines`: the view of the replica. `epochs`: that of its master, for each voter that has answered. Pure. */
export function lacksVotes(lines: readonly NodeLine[], masterId: string, epochs: readonly number[]): boolean {
  const known = lines.find(({ id }) => id === masterId)?.configEpoch ?? Number.POSITIVE_INFINITY;
  const half = votersIn(lines).length / 2;
  return epochs.length > half && epochs.filter((epoch) => epoch <= known).length <= half;
}

function votersIn(lines: readonly NodeLine[]): NodeLine[] {
  return lines.filter((line) => isMaster(line) && line.slots.length > 0);
}

/** True if most voters have marked the master as failed, and would elect the replica but for that epoch. Throws a TribError. */
export async function isRefusedForEpoch(
  master: NodeRef,
  replica: NodeRef,
  pool: ClientPool,
): Promise<boolean> {
  const { lines, flagged } = await failFlagsOf(master, replica, pool);
  return lacksVotes(
    lines,
    master.id,
    flagged.map(({ configEpoch }) => configEpoch),
  );
}

/** For a replica that knows of no slot of its master. If the voters know of several, it has missed their keys too. Throws a TribError. */
export async function hasMissedFirstSlot(
  master: NodeRef,
  replica: NodeRef,
  pool: ClientPool,
): Promise<boolean> {
  const { flagged } = await failFlagsOf(master, replica, pool);
  return flagged.length > 0 && flagged.every(({ slots }) => SlotSet.fromRanges(slots).size === 1);
}

/** The view of the replica, and the lines of those voters that list its master as failed and with slots. Throws a TribError. */
async function failFlagsOf(
  master: NodeRef,
  replica: NodeRef,
  pool: ClientPool,
): Promise<{ readonly lines: readonly NodeLine[]; readonly flagged: readonly NodeLine[] }> {
  const linesOf = (node: Peer) => fetchNodes(pool.at(node), { timeoutMs: 500 });
  const lines = await linesOf(replica);
  const voters = votersIn(lines).filter(({ id }) => id !== master.id);
  const views = await Promise.all(voters.map((voter) => linesOf(peerOfLine(voter)).catch(ifFailed([]))));
  const flagged = views
    .flat()
    .filter(({ id, flags, slots }) => id === master.id && flags.includes('fail') && slots.length > 0);
  return { lines, flagged };
}

/** How often the replica has asked for votes. One whose data is too old never does. Throws a TribError. */
export async function countVoteRequests(replica: NodeRef, pool: ClientPool): Promise<number> {
  const info = await pool.at(replica).callOrFail(['CLUSTER', 'INFO'], { timeoutMs: 500 });
  return infoNumber(parseInfo(String(info)), 'cluster_stats_messages_auth-req_sent') ?? 0;
}
