/** Makes a new node a replica of a master, and promotes it once it has the data. */

import { ifFailed } from '../../client/command.ts';
import type { StepContext, StepOutcome } from '../../context/context.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import type { MoveContext } from '../../move/context.ts';
import type { NodeRef } from '../../plan/plan.ts';
import { slotsOfPlan } from '../../plan/slots-of-plan.ts';
import type { TakeOver } from '../../plan/steps/failover.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { serverHas } from '../../protocol/text/server-replies.ts';
import { untilAppendOnlyFile } from '../../routines/append-only-file.ts';
import { askNode } from '../../survey/ask-node.ts';
import { probeClientPort, proberFor } from '../../transfer/migrate/probe-port.ts';
import { replicate } from '../replicate.ts';
import { waitReplicaSync } from '../wait-replica-sync.ts';
import { hasWon, isServing } from './promote.ts';
import { untilRejoinDelayEnds } from './rejoin-delay.ts';
import { failover } from './run.ts';
import { Unheard } from './unheard.ts';

export async function takeOver(
  { node, master }: TakeOver,
  context: MoveContext,
  beforePromotion?: () => Promise<void>,
): Promise<StepOutcome> {
  const before = await askNode(context.pool, node);
  if (isServing(before)) return 'already';
  const joinedMs = context.clock.monotonicMs();
  try {
    await replicate({ kind: 'replicate', node, master, formerMasterId: '' }, context);
    await waitReplicaSync({ kind: 'wait-replica-sync', replica: node, master }, context);
    await refuseClosedPort(node, master, context);
    // Until then, a crash of the new master would leave its shard empty.
    await untilAppendOnlyFile(context.pool.at(node), context);
    // A bundled node that is alone does not count as a minority.
    if (!serverHas(before, 'serves-at-once')) await untilRejoinDelayEnds(node, joinedMs, context);
    await beforePromotion?.();
    return await failover({ kind: 'failover', replica: node, master, way: 'manual' }, context);
  } catch (error) {
    if (!(error instanceof TribError) || error instanceof Unheard) throw error;
    // If the master dies, the cluster may elect this node.
    const view = await askNode(context.pool, node).catch(ifFailed(undefined));
    if (view !== undefined && hasWon(view, master)) return 'done';
    throw error;
  }
}

/** The new node has connected to its master, which does not show that replicas can connect to it. */
async function refuseClosedPort(
  node: NodeRef,
  master: NodeRef,
  { pool, plan, restarts }: StepContext,
): Promise<void> {
  if (!stepsOf(plan.steps, 'replicate').some((step) => step.master.id === node.id)) return;
  const prober = proberFor(master, node, restarts.topology);
  if (prober === undefined) return;
  const closed = await askNode(pool, prober, { timeoutMs: 1000 })
    .then((view) => probeClientPort(pool, view, node, 'replication', slotsOfPlan(plan)))
    .catch(ifFailed(undefined));
  if (closed === undefined) return;
  throw new TribError(
    'unsafe',
    say`${mention(prober)} cannot connect to ${mention(closed.address)}, so replicas may be unable to follow that node: ${closed.cause}.`,
    { hint: say`${mention(master)} is still the master. ${closed.remedy}.` },
  );
}
