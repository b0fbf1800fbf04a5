/** Makes sure, at the end of `trib failover`, that its replicas still serve. The wait before that passes over failed nodes. */

import { asFailure } from '../../client/command.ts';
import type { StepContext } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { say, type Text } from '../../core/text.ts';
import type { Failover } from '../../plan/steps/failover.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { fetchOwnNode } from '../../survey/cluster-nodes.ts';
import { isBesideMaster } from './beside-master.ts';
import { askOpinions } from './opinions.ts';

/** Throws a TribError. */
export async function confirmPromotions(context: StepContext): Promise<void> {
  const { plan } = context;
  for (const step of plan.operation === 'failover' ? stepsOf(plan.steps, 'failover') : []) {
    const reason = await whyNotServing(step, context);
    if (reason !== undefined)
      throw new TribError('failed', say`${mention(step.replica)} was promoted, but ${reason}`, {
        hint: say`Before you stop any node of its shard, see ${advice`trib check`}.`,
      });
  }
}

async function whyNotServing(step: Failover, context: StepContext): Promise<Text | undefined> {
  const { pool } = context;
  const { forReplica, answers } = await askOpinions(step, pool);
  // The replica is asked last: a node that has gone silent delays the opinions.
  const own = await fetchOwnNode(pool.at(step.replica)).catch(asFailure);
  if (own instanceof TribError) return say`cannot be asked any more. ${own.text}`;
  if (!own?.slots.length) return 'has lost its slots again.';
  // In an outage, a takeover is meant to do without the majority.
  if (step.way === 'takeover' && !isBesideMaster(step, context)) return undefined;
  return 2 * forReplica > answers
    ? undefined
    : `only ${forReplica} of ${answers} nodes take it for a working master.`;
}
