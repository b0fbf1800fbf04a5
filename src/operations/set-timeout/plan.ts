/** Plans the change of the node timeout on all nodes. Pure. Source: redis-cli.c clusterManagerCommandSetTimeout. */
import { hasAddress, type Topology } from '../../cluster/topology.ts';
import { TribError } from '../../core/errors.ts';
import { type PlainPlan, plainPlan, refTo, type Step } from '../../plan/plan.ts';

export const shortestNodeTimeoutMs = 100;

/**
 * Throws a TribError ("usage") if the timeout is too short. The plan includes nodes that do not answer; they count as
 * failed.
 */
export function planSetTimeout(topology: Topology, timeoutMs: number): PlainPlan {
  if (!Number.isSafeInteger(timeoutMs) || timeoutMs < shortestNodeTimeoutMs) {
    throw new TribError(
      'usage',
      `Setting a node timeout of less than ${shortestNodeTimeoutMs} milliseconds is a bad idea.`,
    );
  }
  const addressed = topology.nodes.filter(hasAddress);
  const steps: Step[] = addressed.map((node) => ({ kind: 'set-node-timeout', node: refTo(node), timeoutMs }));
  return plainPlan('set-timeout', topology.seed, steps);
}
