/**
 * Waits until a replica is synchronized: it is connected, and has reached the offset that its master had when the
 * wait began. Under writes it never reaches the present offset.
 */
import { whyBehind } from '../cluster/readiness.ts';
import { lineIn, type NodeView } from '../cluster/topology.ts';
import { TribError } from '../core/errors.ts';
import { type NodeRef, nameOfRef } from '../plan/plan.ts';
import type { WaitReplicaSync } from '../plan/steps/wait-replica-sync.ts';
import { formatAddress } from '../protocol/text/addresses.ts';
import { poll, type StepContext } from '../runtime/context.ts';
import { presenceOf } from '../runtime/temporary-settings.ts';
import { askPatiently } from '../survey/ask-node.ts';

export async function waitReplicaSync(
  { replica, master }: WaitReplicaSync,
  context: StepContext,
): Promise<'done' | 'already'> {
  let rounds = 0;
  let goal: number | undefined;
  await poll(
    context,
    async () => {
      rounds++;
      const views = await askPatiently(context.pool, [replica]);
      if (typeof views === 'string') return tell(views, context);
      const [ofReplica] = views;
      refuseReplaced(ofReplica, master);
      if (goal === undefined) {
        if ((await presenceOf(master, context)) === 'gone')
          return tell(`its master ${nameOfRef(master)} does not answer`, context);
        const ofMaster = await askPatiently(context.pool, [master]);
        if (typeof ofMaster === 'string') return tell(ofMaster, context);
        goal = ofMaster[0]?.replication.offset;
      }
      const reason = whyBehind(ofReplica, master.id, goal);
      return reason === undefined ? undefined : tell(reason, context);
    },
    (reason) =>
      new TribError('timeout', `${formatAddress(replica.address)} has not caught up: ${reason}.`, {
        hint: 'See the logs of the replica and its master. A replica of an older version cannot read the data of a newer master. The synchronization continues: try again later, or increase --join-timeout.',
      }),
  );
  return rounds === 1 ? 'already' : 'done';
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

function tell(reason: string, { emit }: StepContext): string {
  emit({ type: 'waiting', missing: 1, example: reason });
  return reason;
}
