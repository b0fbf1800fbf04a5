/** Restarts all nodes of a cluster, one at a time. */

import { dataLossOf, downtimeOf, whyUnsteady } from '../../cluster/checks/restart-risks.ts';
import { copiesUnderWay } from '../../cluster/model/readiness.ts';
import { inOrder, type Topology } from '../../cluster/model/topology.ts';
import type { SeededOptions } from '../../context/options.ts';
import { distinctTexts, type Text } from '../../core/text.ts';
import { runPlan } from '../../engine/run-plan.ts';
import { propagationMs, surveySettled } from '../../engine/settle.ts';
import { withContext } from '../../engine/with-context.ts';
import { type TribEvent, warning } from '../../events/events.ts';
import { planRestart } from './plan.ts';

export interface RestartOptions extends SeededOptions {
  /** Also restart nodes without which clients get errors, such as masters without a replica. */
  readonly allowDowntime?: boolean | undefined;
}

/**
 * Needs `restartNode`, except in a dry run. Ends with a "finished" event. Throws a TribError: "usage" or "unsafe" before
 * any change, "failed", "timeout" and others later.
 */
export function restart(options: RestartOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* (context) {
    const topology = await surveySettled(context, options.seeds, {
      whyUnsettled: (now, elapsedMs) =>
        elapsedMs < (options.joinTimeoutMs ?? propagationMs)
          ? whyUnsettled(now)
          : copiesUnderWay(now, now.nodes),
      parts: { settings: true, migrations: true },
    });
    yield { type: 'surveyed', topology };
    const plan = planRestart(topology, options);
    const risks = inOrder(topology).flatMap((node) => [
      downtimeOf(topology, node),
      dataLossOf(topology, node),
    ]);
    for (const message of distinctTexts(risks.filter((risk) => risk !== undefined))) yield warning(message);
    yield yield* runPlan(plan, topology, context);
  });
}

/** Waits for the replicas of a new cluster to connect and for new roles to propagate, but not for a repair. */
function whyUnsettled(topology: Topology): Text[] {
  const needsRepair = topology.nodes.some(
    ({ view, migrating }) => view === undefined || migrating.length > 0,
  );
  return needsRepair ? [] : [whyUnsteady(topology) ?? []].flat();
}
