/** Gives a replica another master. */

import { isUp } from '../../cluster/node-state.ts';
import { nameOfNode } from '../../cluster/topology.ts';
import type { TribEvent } from '../../context/events.ts';
import { unchanged } from '../../context/events.ts';
import type { SeededOptions } from '../../context/options.ts';
import { runPlan } from '../../engine/run-plan.ts';
import { surveySettled } from '../../engine/settle.ts';
import { withContext } from '../../engine/with-context.ts';
import { nodeNamed } from '../../survey/named-node.ts';
import { planReplicate } from './plan.ts';

export interface ReplicateOptions extends SeededOptions {
  /** IDs or addresses. */
  readonly replica: string;
  readonly master: string;
}

/** Ends with a "finished" event. Throws a TribError: "usage" or "unsafe" before any change, and others. */
export function replicate(options: ReplicateOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* (context) {
    const { pool } = context;
    const topology = await surveySettled(context, options.seeds);
    yield { type: 'surveyed', topology };
    const node = await nodeNamed(pool, topology, options.replica);
    const master = await nodeNamed(pool, topology, options.master);
    if (node.masterId === master.id && isUp(node)) {
      const state = `${nameOfNode(node)} is a replica of ${nameOfNode(master)} already.`;
      return yield* unchanged('replicate', state, context.elapsedMs());
    }
    const plan = planReplicate(topology, node, master);

    yield yield* runPlan(plan, topology, context);
  });
}
