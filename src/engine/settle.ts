/**
 * Surveys a cluster that may have changed a moment ago. Changes propagate within seconds, and until then the views of
 * the nodes differ although nothing is wrong. In this case the survey is repeated. Changes nothing.
 */

import { describeState, loadingMasters } from '../cluster/node-state.ts';
import { stillPassing } from '../cluster/readiness.ts';
import { nameOfNode, type Topology } from '../cluster/topology.ts';
import { type Context, stillWaiting } from '../context/context.ts';
import { type Attempt, growing, poll } from '../core/poll.ts';
import type { Address } from '../protocol/text/addresses.ts';
import { type SurveyOptions, survey } from '../survey/survey.ts';

/** Changes propagate within one or two node timeouts; a longer disagreement does not resolve itself. */
export const propagationMs = 10_000;

/** How long a command that may be the way out of an outage waits for a node that loads or is busy. */
export const outageWaitMs = 2000;

export interface Settling {
  /** What else to wait for, a clause each. */
  readonly whyUnsettled?: (topology: Topology, elapsedMs: number) => readonly string[];
  /** How long to wait for nodes that load or are busy. Default: the join timeout. */
  readonly loadingMs?: number;
  /** Default: the usual time of gossip. */
  readonly timeoutMs?: number | undefined;
  readonly parts?: SurveyOptions;
}

/** On timeout, returns the cluster as it is; the planner reports its problems. */
export async function surveySettled(
  context: Context,
  seeds: readonly Address[],
  { whyUnsettled, timeoutMs = propagationMs, loadingMs = context.joinTimeoutMs, parts }: Settling = {},
): Promise<Topology> {
  const { pool, clock, signal, joinTimeoutMs } = context;
  const ask = async ({ elapsedMs }: Attempt) => {
    const topology = await survey(pool, seeds, { ...parts, waitMs: loadingMs });
    const loading = elapsedMs < loadingMs ? loadingMasters(topology) : [];
    const reasons = [
      ...loading.map((node) => `${nameOfNode(node)} ${describeState(topology, node)}`),
      ...(elapsedMs < timeoutMs ? stillPassing(topology) : []),
      ...(whyUnsettled?.(topology, elapsedMs) ?? []),
    ];
    return { topology, reasons };
  };
  const { topology } = await poll(ask, {
    ...{ clock, signal, timeoutMs: joinTimeoutMs, pauseMs: growing(20, 200) },
    until: ({ reasons }) => reasons.length === 0,
    onWait: ({ reasons }) => stillWaiting(context, reasons[0] as string, reasons.length),
  });
  return topology;
}
