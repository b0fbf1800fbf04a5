/** Gives a new node a unique config epoch, so that the claims of two masters never have the same rank. */
import { ReplyError } from '../client/command.ts';
import type { StepContext, StepOutcome } from '../context/context.ts';
import type { SetConfigEpoch } from '../plan/steps/set-config-epoch.ts';
import { hasEpoch } from '../protocol/text/server-replies.ts';

export async function setConfigEpoch(step: SetConfigEpoch, context: StepContext): Promise<StepOutcome> {
  const command = ['CLUSTER', 'SET-CONFIG-EPOCH', step.epoch];
  // A node with an epoch or known nodes resolves collisions itself.
  const reply = await context.pool.at(step.node).callUnless(command, hasEpoch, { repeatable: false });
  return reply instanceof ReplyError ? 'already' : 'done';
}
