/**
 * Surveys a cluster that may have changed a moment ago. Repeats the survey until all nodes know each other, agree
 * about slots, and every master serves clients: a new node, for example, is not known everywhere at once. Changes
 * nothing.
 */

import { isSettled } from '../cluster/merge.ts';
import { describeState, loadingMasters } from '../cluster/node-state.ts';
import {
  allAgreeAboutSlots,
  distinctViews,
  lineIn,
  mastersOf,
  nameOfNode,
  type Topology,
  viewsOf,
} from '../cluster/topology.ts';
import { delay } from '../core/clock.ts';
import { type Address, formatAddress } from '../protocol/text/addresses.ts';
import { maxLoadingMs } from '../survey/at-rest.ts';
import { survey } from '../survey/survey.ts';
import type { Context } from './context.ts';
import type { TribEvent } from './events.ts';

/** Changes propagate within one or two node timeouts; a longer disagreement does not resolve itself. */
const usualTimeoutMs = 10_000;
const firstPauseMs = 20;
const longestPauseMs = 250;

/** On timeout, returns the cluster as it is; the planner reports its problems. */
export async function* surveySettled(
  { pool, clock }: Pick<Context, 'pool' | 'clock'>,
  seeds: readonly Address[],
  timeoutMs = usualTimeoutMs,
): AsyncGenerator<TribEvent, Topology> {
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  for (let pauseMs = firstPauseMs; ; pauseMs = Math.min(pauseMs * 2, longestPauseMs)) {
    const topology = await survey(pool, seeds);
    const unsettled = temporaryConditions(topology);
    const [example] = unsettled;
    const extraMs = loadingMasters(topology).length > 0 ? maxLoadingMs : 0;
    if (example === undefined || clock.monotonicMs() > deadlineMs + extraMs) return topology;
    yield { type: 'waiting', missing: unsettled.length, example };
    await delay(clock, pauseMs);
  }
}

/** Temporary conditions, a clause each. */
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
