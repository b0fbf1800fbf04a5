/**
 * Prepares the steps of a rolling restart. Their failovers pass the preflight when they are due, because each replica has
 * a new version or configuration by then.
 */

import type { Topology } from '../cluster/model/topology.ts';
import type { OperationOptions } from '../context/options.ts';
import type { Restarts } from '../context/restart-options.ts';
import { withFlag } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import type { Plan } from '../plan/plan.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { restartedNode } from '../plan/steps/restart.ts';
import type { Inspector } from '../preflight/inspector.ts';
import { judge, refuseObjections } from '../preflight/rules.ts';

/** Throws a TribError ("usage") if the plan restarts nodes and the caller has not said how. */
export function requireRestartMeans({ steps }: Plan, { restartNode }: OperationOptions): void {
  if (restartNode !== undefined || !steps.some(({ kind }) => kind === 'restart')) return;
  throw new TribError('usage', 'The plan restarts nodes, and a plan never contains the command for that.', {
    hint: withFlag('Add --exec COMMAND; in the library, restartNode.', '--exec'),
  });
}

export function restartsOf(plan: Plan, topology: Topology, inspector: Inspector): Restarts {
  return {
    topology,
    earlier: stepsOf(plan.steps, 'restart').filter((step) => restartedNode(step, topology) !== undefined),
    copied: new Set(),
    async vet(step, present) {
      const results = judge(await inspector.inspect({ ...plan, steps: [step] }, present));
      refuseObjections(results, 'It was not promoted.');
      return results.filter(({ outcome }) => outcome === 'warning').map(({ message }) => message);
    },
  };
}
