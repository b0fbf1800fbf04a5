/**
 * Waits until a replica is synchronized: it is connected, and has reached the offset that its master had when the
 * wait began. Under writes it never reaches the present offset.
 */
import { whyBehind } from '../cluster/readiness.ts';
import { lineIn, type NodeView } from '../cluster/topology.ts';
import { type Outcome, type StepContext, stillWaiting, waitFor } from '../context/context.ts';
import { TribError } from '../core/errors.ts';
import { type NodeRef, nameOfRef } from '../plan/plan.ts';
import type { WaitReplicaSync } from '../plan/steps/waits.ts';
import { formatAddress } from '../protocol/text/addresses.ts';
import { tryAskNodes } from '../survey/ask-node.ts';
import { presenceOf } from '../survey/presence.ts';

export async function waitReplicaSync(
  { replica, master }: WaitReplicaSync,
  context: StepContext,
): Promise<Outcome> {
  let goal: number | undefined;
  const giveUp = (reason: string) =>
    new TribError('timeout', `${formatAddress(replica.address)} has not caught up: ${reason}.`, {
      hint: 'See the logs of the replica and its master. A replica of an older version cannot read the data of a newer master. The synchronization continues: try again later, or increase --join-timeout.',
    });
  return waitFor(context, giveUp, async () => {
    const views = await tryAskNodes(context.pool, [replica]);
    if (typeof views === 'string') return stillWaiting(context, views);
    const [ofReplica] = views;
    refuseReplaced(ofReplica, master);
    if (goal === undefined) {
      if ((await presenceOf(master, context)) === 'gone')
        return stillWaiting(context, `its master ${nameOfRef(master)} does not answer`);
      const ofMaster = await tryAskNodes(context.pool, [master]);
      if (typeof ofMaster === 'string') return stillWaiting(context, ofMaster);
      goal = ofMaster[0]?.replication.offset;
    }
    const reason = whyBehind(ofReplica, master.id, goal);
    return reason === undefined ? undefined : stillWaiting(context, reason);
  });
}

/**
 * Throws a TribError ("unsafe") if another node has replaced the master, so that the replica receives nothing more
 * from it.
 */
function refuseReplaced(view: NodeView | undefined, master: NodeRef): void {
  const line = view === undefined ? undefined : lineIn(view, master.id);
  if (line === undefined) return;
  const isReplaced = line.flags.includes('slave') || (line.flags.includes('fail') && line.slots.length === 0);
  if (isReplaced) throw new TribError('unsafe', `${nameOfRef(master)} is no longer a master.`);
}
