/** Makes sure, at the end of `trib failover`, that its replicas still serve. The wait before that passes over failed nodes. */

import { asFailure } from '../../client/command.ts';
import type { StepContext } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { nameOfRef } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { fetchOwnNode } from '../../survey/cluster-nodes.ts';

/** Throws a TribError. */
export async function confirmPromotions({ plan, pool }: StepContext): Promise<void> {
  for (const { replica } of plan.operation === 'failover' ? stepsOf(plan.steps, 'failover') : []) {
    const own = await fetchOwnNode(pool.at(replica)).catch(asFailure);
    if (!(own instanceof TribError) && own?.slots.length) continue;
    const state =
      own instanceof TribError ? `cannot be asked any more. ${own.message}` : 'has lost its slots again.';
    throw new TribError('failed', `${nameOfRef(replica)} was promoted, but ${state}`, {
      hint: `Before you stop any node of its shard, see ${advice`trib check`}.`,
    });
  }
}
