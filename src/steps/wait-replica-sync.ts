/**
 * Waits until a replica is synchronized: it is connected, and has reached the offset that its master had when the
 * wait began. Under writes it never reaches the present offset.
 */

import { whyBehind } from '../cluster/model/readiness.ts';
import { lineIn, type NodeView, type Replication } from '../cluster/model/topology.ts';
import type { StepContext, StepOutcome } from '../context/context.ts';
import { advice } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { say, type Text } from '../core/text.ts';
import { DataWait, joinLimit } from '../data-wait/wait.ts';
import { workerOfPlan } from '../data-wait/workers.ts';
import type { NodeRef } from '../plan/plan.ts';
import type { WaitReplicaSync } from '../plan/steps/waits.ts';
import { mention } from '../protocol/text/addresses.ts';
import type { DataProgress } from '../protocol/text/data-progress.ts';
import { tryAskNodes } from '../survey/ask-node.ts';
import { presenceOf, refuseFailed } from '../survey/presence.ts';

const answering = { timeoutMs: 1000 };

export async function waitReplicaSync(
  { replica, master }: WaitReplicaSync,
  context: StepContext,
): Promise<StepOutcome> {
  let goal: Replication | undefined;
  const wait = new DataWait(context, joinLimit(context, 'advance'), () => [
    workerOfPlan(replica, context, master),
  ]);
  const giveUp = (reason: Text) => notCaughtUp(replica, reason, wait.progressOf(replica));
  // The reasons call the replica "it", because the error begins with its name.
  const show = (reason: Text): Text => {
    wait.show(say`${mention(replica)} is behind: ${reason}`);
    return reason;
  };
  return wait.until(giveUp, async () => {
    const views = await tryAskNodes(context.pool, [replica]);
    if (!Array.isArray(views)) {
      await refuseFailed(replica, [master], context.pool).catch(async (error: unknown) => {
        if (!(await wait.isAlive(replica))) throw error;
      });
      return wait.show(views);
    }
    const [ofReplica] = views;
    await refuseLost(ofReplica, master, context);
    // A master that restarts counts anew, under another replication ID.
    if (goal === undefined || (ofReplica?.masterLinkUp === true && ofReplica.replication.id !== goal.id)) {
      if ((await presenceOf(master, context)) === 'gone')
        return show(say`its master ${mention(master)} does not answer`);
      const ofMaster = await tryAskNodes(context.pool, [master]);
      if (!Array.isArray(ofMaster)) return wait.show(ofMaster);
      goal = ofMaster[0]?.replication;
    }
    const reason = whyBehind(ofReplica, master.id, goal?.offset);
    if (reason === undefined) return undefined;
    return show(reason);
  });
}

function notCaughtUp(replica: NodeRef, reason: Text, progress: DataProgress | undefined): TribError {
  const error = (why: Text, cause = '') =>
    new TribError('timeout', say`${mention(replica)} has not caught up: ${why}.`, {
      reason: 'replica-not-ready',
      hint: `See the logs of the replica and its master. ${cause}The synchronization continues: try again later, or increase --join-timeout.`,
    });
  if (progress?.hasStartedAgain) return error('its copy has started again');
  if (progress?.phase !== undefined && progress.phase !== 'catch-up')
    return error('its copy has stopped advancing');
  return error(reason, 'A replica of an older version cannot read the data of a newer master. ');
}

/** Throws a TribError if the master has failed or was replaced. The executor then waits for its successor. */
async function refuseLost(view: NodeView | undefined, master: NodeRef, context: StepContext): Promise<void> {
  const line = view === undefined ? undefined : lineIn(view, master.id);
  if (line === undefined) return;
  const hasFailed = line.flags.includes('fail');
  if (line.flags.includes('slave') || (hasFailed && line.slots.length === 0))
    throw new TribError('unsafe', say`${mention(master)} is no longer a master.`);
  // One that has returned keeps the mark for up to twice the node timeout.
  if (hasFailed && (await presenceOf(master, context, answering)) !== 'there')
    throw new TribError('failed', say`${mention(master)} has failed.`, {
      hint: say`See ${advice`trib check`}.`,
    });
}
