/**
 * Keeps a replica that has fallen silent during its failover from taking the shard later. It may have won the election without any
 * node having heard of that. It would return with the highest epoch and old data, and undo all writes since.
 */

import { ifFailed, ReplyError } from '../../client/command.ts';
import type { StepContext } from '../../context/context.ts';
import { warning } from '../../context/events.ts';
import { type NodeRef, nameOfRef } from '../../plan/plan.ts';
import { fetchNodes, isMaster, ownLineOf } from '../../survey/cluster-nodes.ts';
import { presenceOf } from '../../survey/presence.ts';

const answering = { timeoutMs: 1000 };

/** Raises the epoch of the master if it still serves, and the replica does not answer. Returns true if it has. Throws no TribError. */
export async function outrankIfSilent(
  replica: NodeRef,
  master: NodeRef,
  { pool, emit }: StepContext,
): Promise<boolean> {
  const quickPool = pool.withoutRetries();
  try {
    if ((await presenceOf(replica, { pool: quickPool }, answering)) === 'there') return false;
    const client = quickPool.at(master);
    const own = ownLineOf(await fetchNodes(client, answering).catch(ifFailed([])));
    if (!isMaster(own) || own.slots.length === 0) return false;
    const [reply] = await client.pipeline([['CLUSTER', 'BUMPEPOCH']], answering).catch(ifFailed([]));
    if (reply !== undefined && !(reply instanceof ReplyError)) return true;
    emit(
      warning(
        `${nameOfRef(replica)} may have won its election. Before it returns, run CLUSTER BUMPEPOCH on ${nameOfRef(master)}: otherwise it can take the shard with old data.`,
      ),
    );
    return false;
  } finally {
    quickPool.close();
  }
}
