/**
 * Waits for elections before a plan continues. A replica that an interrupted plan barred from elections is allowed to
 * be elected again.
 */

import { nameOfNode, replicasOf, type Topology } from '../cluster/topology.ts';
import { awaitingElection } from '../plan/follow-failovers.ts';
import type { Plan, Step } from '../plan/plan.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { type Context, Interrupted, poll } from '../runtime/context.ts';
import { noFailover, setBack } from '../runtime/temporary-settings.ts';

/** Surveys the cluster until no election is expected for the masters in `steps`, or until the timeout. */
export async function surveyAfterElections(
  look: () => Promise<Topology>,
  steps: readonly Step[],
  plan: Plan,
  context: Context,
): Promise<Topology> {
  let topology = await look();
  let isOld = false;
  const held = new Set(
    stepsOf(plan.steps, 'replica-failover').flatMap((step) => step.nodes.map(({ id }) => id)),
  );
  try {
    await poll(
      context,
      async (elapsedMs) => {
        if (isOld) topology = await look();
        isOld = true;
        const failed = awaitingElection(steps, plan, topology);
        const [master] = failed;
        if (master === undefined || elapsedMs >= context.joinTimeoutMs) return undefined;
        const candidates = replicasOf(topology, master.id).filter(({ id }) => held.delete(id));
        await setBack(candidates, noFailover, 'no', context);
        const example = `${nameOfNode(master)} does not answer, and no replica has been promoted yet`;
        context.emit({ type: 'waiting', missing: failed.length, example });
        return example;
      },
      (reason) => new Error(reason),
    );
  } catch (error) {
    if (!(error instanceof Interrupted)) throw error;
  }
  return topology;
}
