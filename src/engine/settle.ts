/**
 * Surveys a cluster that may have changed a moment ago. Changes propagate within seconds, and until then the views of
 * the nodes differ although nothing is wrong. In this case the survey is repeated. Changes nothing.
 */

import { isPropagating } from '../cluster/disagreement.ts';
import { isSettled } from '../cluster/merge.ts';
import { describeState, loadingMasters } from '../cluster/node-state.ts';
import { findSides } from '../cluster/sides.ts';
import {
  allAgreeAboutSlots,
  distinctViews,
  lineIn,
  mastersOf,
  nameOfNode,
  type Topology,
  viewsOf,
} from '../cluster/topology.ts';
import { type Context, stillWaiting } from '../context/context.ts';
import { growing, poll } from '../core/poll.ts';
import { type Address, formatAddress } from '../protocol/text/addresses.ts';
import { type SurveyOptions, survey } from '../survey/survey.ts';

/** Changes propagate within one or two node timeouts; a longer disagreement does not resolve itself. */
const usualTimeoutMs = 10_000;
const maxLoadingMs = 60_000;

export interface Settling {
  /** What to wait for and show to the operator, a clause each. Default: silently, new owners of slots to propagate. */
  readonly whyUnsettled?: (topology: Topology) => readonly string[];
  readonly timeoutMs?: number | undefined;
  /** How long to wait for a master that is loading its data. */
  readonly loadingMs?: number;
  readonly parts?: SurveyOptions;
}

/** On timeout, returns the cluster as it is; the planner reports its problems. */
export function surveySettled(
  context: Context,
  seeds: readonly Address[],
  { whyUnsettled, timeoutMs = usualTimeoutMs, loadingMs = maxLoadingMs, parts }: Settling = {},
): Promise<Topology> {
  const isUnsettled = (topology: Topology): boolean =>
    whyUnsettled === undefined ? willAgree(topology) : whyUnsettled(topology).length > 0;
  return poll(() => survey(context.pool, seeds, parts), {
    clock: context.clock,
    pauseMs: growing(20, 200),
    until: (topology, { elapsedMs }) => {
      const isLoading = elapsedMs < loadingMs && loadingMasters(topology).length > 0;
      return !isLoading && (elapsedMs > timeoutMs || !isUnsettled(topology));
    },
    onWait: (topology) => {
      const reasons = whyUnsettled?.(topology) ?? [];
      if (reasons[0] !== undefined) stillWaiting(context, reasons[0], reasons.length);
    },
  });
}

/** Nothing propagates between masters that are apart. */
function willAgree(topology: Topology): boolean {
  return isPropagating(topology) && findSides(topology).partitions.length === 1;
}

/**
 * Waits until all nodes know each other, agree about slots, and every master serves clients: a new node, for example,
 * is not known everywhere at once.
 */
export function untilJoined(timeoutMs = usualTimeoutMs): Settling {
  return { whyUnsettled: temporaryConditions, timeoutMs, loadingMs: timeoutMs + maxLoadingMs };
}

function temporaryConditions(topology: Topology): string[] {
  const views = viewsOf(topology);
  const distinct = distinctViews(views);
  const hasHandshakes = distinct.some(({ lines }) => !lines.every(isSettled));
  const unsettled = (hasHandshakes ? views : []).flatMap(({ address, lines }) =>
    lines
      .filter((line) => !isSettled(line))
      .map(
        ({ ip, port }) =>
          `${formatAddress({ host: ip, port })} has a handshake in progress with ${formatAddress(address)}`,
      ),
  );
  for (const node of topology.nodes) {
    if (node.view === undefined) continue;
    const stranger = distinct.find((view) => {
      const line = lineIn(view, node.id);
      return line === undefined || !isSettled(line);
    });
    if (stranger !== undefined) {
      unsettled.push(`${nameOfNode(node)} is not known to ${nameOfNode(stranger)} yet`);
    }
  }
  // A new master still refuses clients that are redirected to it. If all masters refuse, waiting does not help.
  if (views.some(({ state }) => state === 'ok')) {
    for (const node of mastersOf(topology)) {
      if (node.view?.state === 'fail') unsettled.push(`${nameOfNode(node)} does not serve clients yet`);
    }
  }
  for (const node of loadingMasters(topology))
    unsettled.push(`${nameOfNode(node)} ${describeState(topology, node)}`);
  if (!allAgreeAboutSlots(views)) unsettled.push('the nodes disagree about the owners of slots');
  return unsettled;
}
