/**
 * Waits until a cluster is available: every node reports cluster_state:ok, and every replica is connected to
 * its master. A new master refuses clients for its node timeout (at most 5 s). Replicas among the nodes are
 * then listed for clients. That is part of the step, so that a run which is stopped meanwhile can be
 * continued.
 */

import { refusals } from '../../cluster/model/readiness.ts';
import type { NodeView } from '../../cluster/model/topology.ts';
import { type StepContext, type StepOutcome, waitFor } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { say, type Text } from '../../core/text.ts';
import type { WaitServing } from '../../plan/plan.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { tryAskNodes } from '../../survey/ask-node.ts';
import { untilListed } from './until-listed.ts';

export async function waitServing({ nodes }: WaitServing, context: StepContext): Promise<StepOutcome> {
  const giveUp = (reason: Text) =>
    new TribError('timeout', say`The cluster was created, but ${reason}.`, {
      hint: say`To wait until it is available, use ${advice`trib wait`}.`,
    });
  let ready: readonly NodeView[] = [];
  const outcome = await waitFor(context, giveUp, async () => {
    const views = await tryAskNodes(context.pool, nodes);
    if (!Array.isArray(views)) return views;
    ready = views;
    const unlinked = views.find(({ masterLinkUp }) => masterLinkUp === false);
    return (
      refusals(views)[0] ?? (unlinked && say`${mention(unlinked.address)} is not connected to its master yet`)
    );
  });
  await untilListed(ready, context);
  return outcome;
}
