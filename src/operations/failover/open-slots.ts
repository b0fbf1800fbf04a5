/**
 * Checks the open slots of the masters that a plan replaces. Redis tells a replica nothing of open slots, so their moved
 * keys are out of reach after its promotion. Only reads.
 */

import { type ClusterNode, nameOfNode, nodeById, type Topology } from '../../cluster/model/topology.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { openSlotsOf } from '../../cluster/slots/replica-slots.ts';
import type { Context } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { type TribEvent, warningIfAccepted } from '../../events/events.ts';
import { runningJobs } from '../../jobs/running-jobs.ts';
import type { Plan } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { nameSlots, SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { hasTrait } from '../../protocol/text/releases.ts';
import { versionFrom } from '../../protocol/text/server-replies.ts';

/** Returns the warnings for forced failovers. Throws a TribError ("unsafe") for others. */
export async function checkOpenSlots(
  { steps }: Plan,
  topology: Topology,
  { pool }: Context,
): Promise<TribEvent[]> {
  const warnings: TribEvent[] = [];
  for (const step of stepsOf(steps, 'failover')) {
    const master = nodeById(topology, step.master.id);
    if (master === undefined || !forgetsOpenSlots(master)) continue;
    // A running move of trib follows the failover, and closes its slots on the new master.
    if ((await runningJobs(pool, [master])).length > 0) continue;
    const message = say`${mention(master)} has ${nameSlots(new SlotSet(openSlotsOf(master)))} open, and its replica does not know that. After a failover, clients miss the moved keys until trib fix closes the slots.`;
    const refusal = new TribError('unsafe', message, {
      reason: 'data-at-risk',
      node: nameOfNode(master),
      hint: say`Let the tool that moves them finish, or close them first: ${advice`trib fix ${seedsOf(topology)}`}`,
    });
    warnings.push(warningIfAccepted(step.way !== 'manual', refusal));
  }
  return warnings;
}

function forgetsOpenSlots(master: ClusterNode): boolean {
  const { view } = master;
  return (
    view !== undefined && openSlotsOf(master).length > 0 && !hasTrait(versionFrom(view), 'replicates-setslot')
  );
}
