/** Makes a node a replica with CLUSTER REPLICATE, and waits until it has reached its master. */

import { ReplyError, refusal } from '../client/command.ts';
import { lineIn, type NodeView } from '../cluster/model/topology.ts';
import { type StepOutcome, waitFor } from '../context/context.ts';
import { advice } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { untilTrimmed } from '../move/atomic/tasks.ts';
import type { MoveContext } from '../move/context.ts';
import { operationTraits } from '../plan/operation-traits.ts';
import { nameOfRef, type Replicate } from '../plan/plan.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { substitutesOf } from '../plan/steps/replicate.ts';
import { mention } from '../protocol/text/addresses.ts';
import { isUnknownNode } from '../protocol/text/server-replies.ts';
import { saveConfig } from '../routines/save-config.ts';
import { askNode } from '../survey/ask-node.ts';
import { isAbsent } from '../survey/presence.ts';
import { untilMasterAnswers, untilMasterIsReached } from './reach-master.ts';
import { untilCopyIsSpare } from './spare-copy.ts';

export async function replicate(step: Replicate, context: MoveContext): Promise<StepOutcome> {
  const outcome = await follow(step, context).catch(async (error: unknown) => {
    // The step that forgets its former master warns of a replica that has failed.
    const isLeftBehind = stepsOf(context.plan.steps, 'forget').some(({ id }) => id === step.formerMasterId);
    if (error instanceof TribError && isLeftBehind && (await isAbsent(step.node, context))) return undefined;
    throw error;
  });
  if (outcome === undefined) return 'already';
  // The rest of a repair is more urgent, and its final check reports a replica without a link.
  if (!operationTraits[context.plan.operation].isUrgent)
    await untilMasterIsReached(step.node, step.master, context);
  return outcome;
}

async function follow(step: Replicate, context: MoveContext): Promise<StepOutcome> {
  const { node, master } = step;
  const view = await askNode(context.pool, node);
  const masterId = view.lines.find(({ id }) => id === node.id)?.masterId;
  if (masterId === master.id) return 'already';
  if (['topology', 'replicate'].includes(context.plan.operation))
    refuseWithoutSubstitute(step, view, context);
  // A master must be empty, and Redis deletes the keys of an atomic migration after it has ended.
  if (masterId === undefined && view.keyCount > 0) await untilTrimmed(context.pool.at(node), context);
  // A replica of a dead master is never elected. A repair has judged its masters itself.
  if (
    (masterId !== undefined || view.keyCount > 0) &&
    !operationTraits[context.plan.operation].choosesSuccessors
  )
    await untilMasterAnswers(node, master, context);
  await untilCopyIsSpare(node, view.lines, context);
  const command = ['CLUSTER', 'REPLICATE', master.id];
  const giveUp = (reply: ReplyError) => refusal(node.address, command, reply);
  await waitFor(context, giveUp, async () => {
    const reply = await context.pool.at(node).callUnless(command, isUnknownNode);
    return reply instanceof ReplyError ? reply : undefined;
  });
  // After a power failure, the node would otherwise be a master, with the keys of its copy.
  await saveConfig(context.pool.at(node));
  return 'done';
}

/** Throws a TribError if the replica that was to take the place of this one has been elected. */
function refuseWithoutSubstitute(step: Replicate, view: NodeView, { plan }: MoveContext): void {
  const elected = substitutesOf(step, stepsOf(plan.steps, 'replicate')).find(
    ({ node }) => lineIn(view, node.id)?.slots.length,
  );
  if (elected === undefined) return;
  throw new TribError(
    'unsafe',
    say`${mention(step.node)} stays in its shard, because ${mention(elected.node)}, which was to take its place, has been elected master.`,
    {
      hint:
        plan.operation === 'replicate'
          ? say`For a new plan: ${advice`trib replicate ${nameOfRef(step.node)} --spread`}`
          : 'Apply the topology file again for a new plan.',
    },
  );
}
