/** Waits between the rounds of a repair until new masters and links are in place. */

import { isUp, loadingMasters } from '../../cluster/model/node-state.ts';
import { refusals, slotDisagreement } from '../../cluster/model/readiness.ts';
import { type Topology, viewsOf } from '../../cluster/model/topology.ts';
import { planRecovery } from '../../cluster/outages/recovery.ts';
import { isPropagating } from '../../cluster/slots/disagreement.ts';
import { slotsInDoubt } from '../../cluster/slots/slot-facts.ts';
import type { Context } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { say, type Text } from '../../core/text.ts';
import { DataWait, joinLimit } from '../../data-wait/wait.ts';
import { type Worker, workersIn } from '../../data-wait/workers.ts';
import { recoverySteps } from './plan-recovery.ts';

/** True while shards lack their masters, or nodes their links. */
export function isRecovering(topology: Topology): boolean {
  const recovery = planRecovery(topology);
  return (
    recovery.outages.some(({ decision }) => decision.action === 'wait') ||
    recoverySteps(topology, recovery).length > 0
  );
}

/** Waits for new masters and links, so that the next round sees only lasting problems. Throws a TribError ("timeout"). */
export async function untilRecovered(resurvey: () => Promise<Topology>, context: Context): Promise<void> {
  let workers: Worker[] = [];
  const wait = new DataWait(context, joinLimit(context), () => workers);
  const reason = await wait.poll(async () => {
    const topology = await resurvey();
    workers = workersIn(topology, loadingMasters(topology));
    const why = whyNotYet(topology);
    return why && wait.show(why);
  });
  if (reason === undefined || context.signal.aborted) return;
  throw new TribError('timeout', say`The cluster has not recovered: ${reason}.`, {
    hint: say`To see why, use ${advice`trib check`}.`,
  });
}

function whyNotYet(topology: Topology): Text | undefined {
  const nodes = topology.nodes.filter(isUp);
  const { outages, ghosts, reconnect } = planRecovery(topology);
  // The next round repairs these; until then nodes may refuse clients.
  if (outages.length + ghosts.length > 0 || reconnect !== undefined) return undefined;
  if (nodes.some(({ importing }) => importing.length > 0)) return undefined;
  if (isPropagating(topology)) return slotDisagreement(viewsOf(topology));
  if (slotsInDoubt(topology).size > 0) return undefined;
  return refusals(nodes.flatMap(({ view }) => view ?? []))[0];
}
