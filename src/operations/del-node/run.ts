/** Removes a node from a cluster. */

import type { Topology } from '../../cluster/topology.ts';
import { runPlan } from '../../engine/run-plan.ts';
import { withTools } from '../../engine/with-tools.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import type { TribEvent } from '../../runtime/events.ts';
import type { OperationOptions } from '../../runtime/options.ts';
import { whenSettled } from '../../survey/at-rest.ts';
import { measureRoom } from '../../survey/measure-room.ts';
import { nodeNamed } from '../../survey/named-node.ts';
import { survey } from '../../survey/survey.ts';
import { type DelNodeRequest, planDelNode } from './plan.ts';

export interface DelNodeOptions extends OperationOptions {
  /** Nodes of the cluster, tried in order; may include the leaving node. */
  readonly seeds: readonly Address[];
  readonly request: (topology: Topology) => DelNodeRequest;
}

/** Ends with a "finished" event. Throws a TribError: "usage" or "unsafe" before any change, and others. */
export function delNode(options: DelNodeOptions): AsyncGenerator<TribEvent, void> {
  return withTools(options, async function* (tools) {
    const topology = await whenSettled(() => survey(tools.pool, options.seeds), tools.clock);
    yield { type: 'surveyed', topology };
    const asked = options.request(topology);
    const request = { ...asked, nodeId: (await nodeNamed(tools.pool, topology, asked.nodeId)).id };
    const room = request.drain ? await measureRoom(tools.pool, topology, request.nodeId) : undefined;
    const plan = planDelNode(topology, request, room);
    yield yield* runPlan(plan, topology, tools, options);
  });
}
