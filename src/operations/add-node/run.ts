/** Adds a new, empty node to a cluster. */
import { findProblems } from '../../cluster/health.ts';
import type { Topology } from '../../cluster/topology.ts';
import { runPlan } from '../../engine/run-plan.ts';
import { withTools } from '../../engine/with-tools.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import type { TribEvent } from '../../runtime/events.ts';
import type { SeededOptions } from '../../runtime/options.ts';
import { whenSettled } from '../../survey/at-rest.ts';
import { masterNamed } from '../../survey/named-node.ts';
import { survey } from '../../survey/survey.ts';
import { type AddNodeRequest, planAddNode } from './plan.ts';
import { surveyNewcomer } from './run-newcomer.ts';

export interface AddNodeOptions extends SeededOptions {
  readonly newNode: Address;
  /** Returns the request for the surveyed cluster, with nodes named by ID or address. */
  readonly request: (topology: Topology) => AddNodeRequest;
}

/**
 * Ends with a "finished" event. Throws a TribError: "usage" or "unsafe" before any change, "timeout" and others
 * later.
 */
export function addNode(options: AddNodeOptions): AsyncGenerator<TribEvent, void> {
  return withTools(options, async function* (tools) {
    const topology = await whenSettled(() => survey(tools.pool, options.seeds), tools.clock);
    yield { type: 'checked', topology, findings: findProblems(topology) };
    const asked = options.request(topology);
    const master =
      asked.masterId === undefined ? undefined : await masterNamed(tools.pool, topology, asked.masterId);
    const request = { ...asked, masterId: master?.id };
    const newcomer = await surveyNewcomer(tools.pool, options.newNode);
    const plan = planAddNode(topology, newcomer, request);
    yield yield* runPlan(plan, topology, tools, options);
  });
}
