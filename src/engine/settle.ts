/**
 * Surveys a cluster that may have changed a moment ago. Changes propagate within seconds, and until then the views of
 * the nodes differ although nothing is wrong. In this case the survey is repeated. Changes nothing.
 */

import { describeState, loadingMasters } from '../cluster/model/node-state.ts';
import { stillPassing } from '../cluster/model/readiness.ts';
import type { Topology } from '../cluster/model/topology.ts';
import type { Context } from '../context/context.ts';
import { type Attempt, growing } from '../core/poll.ts';
import { say, type Text } from '../core/text.ts';
import { DataWait, joinLimit } from '../data-wait/wait.ts';
import { type Worker, workersIn } from '../data-wait/workers.ts';
import { type Address, mention } from '../protocol/text/addresses.ts';
import { type SurveyOptions, survey } from '../survey/survey.ts';

/** Changes propagate within one or two node timeouts; a longer disagreement does not resolve itself. */
export const propagationMs = 10_000;

/** How long a command that may be the way out of an outage waits for a node that loads or is busy. */
export const outageWaitMs = 2000;

export interface Settling {
  /** What else to wait for, a clause each. */
  readonly whyUnsettled?: (topology: Topology, elapsedMs: number) => readonly Text[];
  /** How long to wait for nodes that load or are busy. Default: the join timeout, or while a load advances. */
  readonly loadingMs?: number;
  /** Default: the usual time of gossip. */
  readonly timeoutMs?: number | undefined;
  readonly parts?: SurveyOptions;
}

/** On timeout, returns the cluster as it is; the planner reports its problems. */
export async function surveySettled(
  context: Context,
  seeds: readonly Address[],
  { whyUnsettled, timeoutMs = propagationMs, loadingMs = Number.POSITIVE_INFINITY, parts }: Settling = {},
): Promise<Topology> {
  let topology!: Topology;
  let workers: Worker[] = [];
  const wait = new DataWait(context, joinLimit(context), () => workers);
  let loadedMs = 0;
  const whyNot = async ({ elapsedMs }: Attempt): Promise<Text | undefined> => {
    topology = await survey(context.pool, seeds, { ...parts, waitMs: loadingMs });
    const loading = elapsedMs < loadingMs ? loadingMasters(topology) : [];
    // The time for gossip begins when the masters have loaded.
    if (loading.length > 0) loadedMs = elapsedMs;
    const unsettled = whyUnsettled?.(topology, elapsedMs) ?? [];
    workers = workersIn(topology, unsettled.length > 0 ? topology.nodes : loading);
    const reasons = [
      ...loading.map((node) => say`${mention(node)} ${describeState(topology, node)}`),
      ...(elapsedMs - loadedMs < timeoutMs ? stillPassing(topology) : []),
      ...unsettled,
    ];
    return reasons[0] && wait.show(reasons[0], reasons.length);
  };
  await wait.poll(whyNot, growing(20, 200));
  return topology;
}
