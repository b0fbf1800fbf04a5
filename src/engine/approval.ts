/** Lets a program decline an operation that has no steps, such as `call`. */

import type { Topology } from '../cluster/model/topology.ts';
import type { OperationOptions } from '../context/options.ts';
import type { Finished } from '../events/events.ts';
import { type PlainPlan, plainPlan } from '../plan/plan.ts';

/** `approve` gets a plan without steps. The topology has no nodes if the servers are no cluster, or were not surveyed. */
export async function isDeclined(
  operation: Finished['operation'],
  topology: Topology,
  { approve }: OperationOptions,
): Promise<boolean> {
  const plan = plainPlan(operation as PlainPlan['operation'], topology.seed, []);
  return approve !== undefined && !(await approve(plan, topology));
}
