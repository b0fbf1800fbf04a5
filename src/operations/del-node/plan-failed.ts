/** Plans how the dead nodes leave a cluster. Pure. */

import { isGone } from '../../cluster/model/node-state.ts';
import type { ClusterNode, Topology } from '../../cluster/model/topology.ts';
import { hasAddress, inOrder, lineIn, viewsOf } from '../../cluster/model/topology.ts';
import { argumentFor, seedsOf } from '../../cluster/remedies/remedy.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import type { PlainPlan } from '../../plan/plan.ts';
import { plainPlan } from '../../plan/plan.ts';
import { whyDeadNodesStay } from '../../plan/steps/forget.ts';
import type { Step } from '../../plan/steps/kinds.ts';
import { refTo } from '../../plan/steps/step-kind.ts';
import { rehomingSteps } from './plan.ts';

/** Nodes that the cluster has marked as failed, that nothing shows to run, and that have no slots. */
export function failedNodes(topology: Topology): ClusterNode[] {
  const isMarked = ({ id }: ClusterNode): boolean =>
    viewsOf(topology).some((view) => lineIn(view, id)?.flags.includes('fail'));
  return inOrder(topology).filter((node) => node.slotCount === 0 && isGone(topology, node) && isMarked(node));
}

/** The plan has no steps if no node has failed. Throws a TribError ("unsafe") while a dead node may have keys that are needed. */
export function planDelFailed(topology: Topology): PlainPlan {
  const reason = whyDeadNodesStay(topology);
  if (reason !== undefined)
    throw new TribError('unsafe', reason, {
      reason: 'cluster-unhealthy',
      unchanged: true,
      hint: say`See what to do first: ${advice`trib check ${seedsOf(topology)}`}`,
    });
  const failed = failedNodes(topology);
  const nodes = topology.nodes.filter((node) => !failed.includes(node) && hasAddress(node)).map(refTo);
  return plainPlan('del-node', topology.seed, [
    ...failed.flatMap((node) => rehomingSteps(topology, node, [])),
    ...failed.map(
      (node): Step => ({ kind: 'forget', id: node.id, name: argumentFor(node), nodes, onlyIfFailed: true }),
    ),
  ]);
}
