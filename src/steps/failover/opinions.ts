/** Asks all nodes who serves a shard after a failover. Its master and its replica can both be cut off, and still answer trib. */

import { ifFailed } from '../../client/command.ts';
import { type Peer, peerOfLine } from '../../client/peer.ts';
import type { ClientPool } from '../../client/pool.ts';
import { isFailing, isSettled } from '../../cluster/model/merge.ts';
import type { Failover } from '../../plan/steps/failover.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { fetchNodes } from '../../survey/cluster-nodes.ts';

export const answering = { timeoutMs: 1000 };

export interface Opinions {
  /** The nodes that list the replica with slots, and not as failing. */
  readonly forReplica: number;
  readonly answers: number;
}

/** Throws no TribError. */
export async function askOpinions({ master, replica }: Failover, given: ClientPool): Promise<Opinions> {
  using pool = given.withoutRetries();
  const known = (await Promise.all([linesOf(master, pool), linesOf(replica, pool)])).flat();
  const working = known.filter((line) => isSettled(line) && line.ip !== '' && !line.flags.includes('fail'));
  const nodes = new Map([...working.map(peerOfLine), master, replica].map((node) => [node.id, node]));
  const views = await Promise.all(Array.from(nodes.values(), (node) => linesOf(node, pool)));
  const serves = (line: NodeLine): boolean =>
    line.id === replica.id && line.slots.length > 0 && !isFailing(line);
  return {
    forReplica: views.filter((lines) => lines.some(serves)).length,
    answers: views.filter(({ length }) => length > 0).length,
  };
}

/** Empty if the node does not answer. */
export function linesOf(node: Peer, pool: ClientPool): Promise<NodeLine[]> {
  return fetchNodes(pool.at(node), answering).catch(ifFailed([]));
}
