/**
 * Ends a plan that has given slots a master. A master that has seen its cluster down answers CLUSTERDOWN for its node
 * timeout after that, at most 5 s. Source: Redis cluster.c clusterUpdateState.
 */

import { ifFailed } from '../../client/command.ts';
import type { Peer } from '../../client/peer.ts';
import { isAboutToServe, refusals } from '../../cluster/model/readiness.ts';
import { answeringNodes } from '../../cluster/model/topology.ts';
import type { StepContext } from '../../context/context.ts';
import { joinLimits, stillWaiting } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import { say, type Text } from '../../core/text.ts';
import { takesByForce } from '../../plan/changes.ts';
import { NodesParser } from '../../protocol/text/many-nodes.ts';
import { askNode } from '../../survey/ask-node.ts';

const answering = { timeoutMs: 1000, waitMs: 0 };

/** Passes over nodes that need another repair. Throws a TribError ("timeout"). */
export async function untilSlotsServed(context: StepContext): Promise<void> {
  const { plan, restarts, signal } = context;
  const endsOutage = plan.steps.some((step) => takesByForce(step) || step.kind === 'reconnect');
  // A new cluster has steps for this, unless the operator has chosen not to wait.
  if (!endsOutage || plan.operation === 'create') return;
  let nodes: readonly Peer[] = answeringNodes(restarts.topology);
  const pool = context.pool.withoutRetries();
  const whyNot = async (): Promise<Text | undefined> => {
    const options = { ...answering, parser: new NodesParser() };
    const views = await Promise.all(nodes.map((node) => askNode(pool, node, options).catch(ifFailed([]))));
    const delayed = views.flat().filter(isAboutToServe);
    nodes = delayed;
    return refusals(delayed)[0];
  };
  const reason = await poll(whyNot, {
    ...joinLimits(context),
    until: (why) => why === undefined,
    onWait: (why) => stillWaiting(context, why as Text),
  }).finally(() => pool.close());
  if (reason === undefined || signal.aborted) return;
  throw new TribError('timeout', say`All slots have a master, but ${reason}.`, {
    hint: say`To wait until it serves: ${advice`trib wait`}`,
  });
}
