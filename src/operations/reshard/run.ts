/** Moves a number of slots to one master. */
import { findProblems } from '../../cluster/health.ts';
import type { Topology } from '../../cluster/topology.ts';
import { runPlan } from '../../engine/run-plan.ts';
import { withTools } from '../../engine/with-tools.ts';
import type { TribEvent } from '../../runtime/events.ts';
import type { SeededOptions } from '../../runtime/options.ts';
import { whenSettled } from '../../survey/at-rest.ts';
import { survey } from '../../survey/survey.ts';
import { planReshard, type ReshardRequest } from './plan.ts';

export interface ReshardOptions extends SeededOptions {
  /** Returns the request for the surveyed cluster, with nodes named by ID. */
  readonly request: (topology: Topology) => ReshardRequest | Promise<ReshardRequest>;
}

/** Ends with a "finished" event. Throws a TribError: "usage" or "unsafe" before any change, and others. */
export function reshard(options: ReshardOptions): AsyncGenerator<TribEvent, void> {
  return withTools(options, async function* (tools) {
    const topology = await whenSettled(() => survey(tools.pool, options.seeds), tools.clock);
    yield { type: 'checked', topology, findings: findProblems(topology) };
    const plan = planReshard(topology, await options.request(topology));
    yield yield* runPlan(plan, topology, tools, options);
  });
}
