/** Promotes a replica, once the other nodes are ready for that. */

import { ifFailed } from '../../client/command.ts';
import { isFailing } from '../../cluster/model/merge.ts';
import type { NodeView } from '../../cluster/model/topology.ts';
import { joinLimits, type StepContext, type StepOutcome } from '../../context/context.ts';
import { Interrupted } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import type { NodeRef } from '../../plan/plan.ts';
import type { Failover } from '../../plan/steps/failover.ts';
import { idsOf } from '../../plan/steps/step-kind.ts';
import { hasBug } from '../../protocol/text/releases.ts';
import { versionFrom } from '../../protocol/text/server-replies.ts';
import { askNode } from '../../survey/ask-node.ts';
import { waitAgreement } from '../waits/wait-agreement.ts';
import { endPause } from './end-pause.ts';
import { isServing, promote, refuseOtherShard } from './promote.ts';
import { untilHeard } from './unheard.ts';

/** A new replica is known everywhere within half a node timeout; MEET speeds this up. */
const knownWithinMs = 5000;

export async function failover(step: Failover, context: StepContext): Promise<StepOutcome> {
  const { replica, way } = step;
  const view = await askNode(context.pool, replica);
  if (isServing(view)) return 'already';
  refuseOtherShard(step, view, context);
  if (way !== 'takeover') await untilKnownAsReplica(replica, view, context);
  if (way === 'manual' && hasBug(versionFrom(view), 'hands-over-only-writes'))
    await untilWritten(replica, context);
  await untilHeard(step, context, () => promote(step, context));
  if (way === 'manual') await endPause(step.master, context);
  return 'done';
}

/**
 * Waits until the master and the voters know the node as a replica: otherwise the master does not hand over and the
 * others do not vote. On timeout the failover itself reports the reason.
 */
async function untilKnownAsReplica(replica: NodeRef, view: NodeView, context: StepContext): Promise<void> {
  // The cluster marks a silent node only after the node timeout.
  const silentIds = idsOf(context.restarts.topology.nodes.filter((node) => node.view === undefined));
  const voters = view.lines
    .filter(({ id }) => !silentIds.includes(id))
    .filter(
      (line) =>
        line.flags.includes('master') && line.linkState === 'connected' && !isFailing(line) && line.ip !== '',
    )
    .map(({ id, ip, port, busPort }): NodeRef => ({ id, address: { host: ip, port }, busPort }));
  const limited = {
    ...context,
    joinTimeoutMs: Math.min(context.joinTimeoutMs, knownWithinMs),
    isJoinTimeoutGiven: true,
  };
  const step = { kind: 'wait-agreement', nodes: [replica, ...voters], roles: true } as const;
  await waitAgreement(step, limited).catch(ifFailed(undefined));
}

/** By default a master sends its replicas a PING every 10 s, which counts as a write. */
const pingWithinMs = 12_000;

/**
 * Waits for the first bytes of the master's replication stream. On timeout the failover itself reports the reason.
 */
async function untilWritten(node: NodeRef, context: StepContext): Promise<void> {
  const timeoutMs = Math.min(pingWithinMs, context.joinTimeoutMs);
  const hasOffset = async () => ((await askNode(context.pool, node)).replication.offset ?? 0) > 0;
  const isWritten = await poll(hasOffset, { ...joinLimits(context), timeoutMs });
  if (!isWritten && context.signal.aborted) throw new Interrupted();
}
