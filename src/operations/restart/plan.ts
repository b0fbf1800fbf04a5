/**
 * Plans a rolling restart: all replicas, all masters, then the failovers that restore the roles. In this order a node only
 * has to load the snapshot of the same or an older version, and each candidate has forgotten its earlier elections. Pure.
 */

import {
  type AcceptedRisks,
  blockingFindings,
  downtimeOf,
  lastingKeys,
  needsPassword,
  persistenceOf,
  refuseRisks,
  whyUnsteady,
} from '../../cluster/checks/restart-risks.ts';
import { directRemediesOf } from '../../cluster/findings/diagnosis.ts';
import { type ClusterNode, inOrder, replicasOf, type Topology } from '../../cluster/model/topology.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { enabledUsers } from '../../cluster/settings/acl-users.ts';
import { advice, asState } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { type PlainPlan, plainPlan, refTo, type Step } from '../../plan/plan.ts';
import type { Restart } from '../../plan/steps/restart.ts';
import { mention } from '../../protocol/text/addresses.ts';

/** Throws a TribError ("unsafe") if the cluster has a problem, or the restart has a risk that was not accepted. */
export function planRestart(topology: Topology, accepted: AcceptedRisks): PlainPlan {
  refuseUnsteady(topology);
  const nodes = inOrder(topology);
  refuseRisks(topology, nodes, accepted);
  const masters = nodes.filter(({ role }) => role === 'master');
  const replaced = masters.filter(
    ({ id, slotCount }) => slotCount > 0 && replicasOf(topology, id).length > 0,
  );
  const restarts = [...nodes.filter(({ role }) => role === 'replica'), ...masters].map(
    (node): Step => ({
      kind: 'restart',
      node: refTo(node),
      runId: runIdOf(node),
      keys: lastingKeys(node),
      handsOver: replaced.includes(node),
      downtime: downtimeOf(topology, node) !== undefined,
      ...setupOf(node),
    }),
  );
  const failBacks = replaced.map(
    (node): Step => ({
      kind: 'fail-back',
      node: refTo(node),
      slot: node.slots[0]?.first ?? 0,
      replicas: replicasOf(topology, node.id).map(refTo),
    }),
  );
  return plainPlan('restart', topology.seed, [...restarts, ...failBacks]);
}

/** Records what a restart could lose, so that a resumed run can tell what has changed on the nodes that are done. */
function setupOf(node: ClusterNode): Pick<Restart, 'hadPassword' | 'hadUsers' | 'hadPersistence'> {
  const [hadUsers, hadPersistence] = [enabledUsers(node.view?.users ?? new Map()), persistenceOf(node)];
  return {
    ...(needsPassword(node) && { hadPassword: true }),
    ...(hadUsers.some((name) => name !== 'default') && { hadUsers }),
    ...(hadPersistence && { hadPersistence }),
  };
}

function refuseUnsteady(topology: Topology): void {
  const reason = whyUnsteady(topology);
  if (reason === undefined) return;
  const blocking = blockingFindings(topology).slice(0, 1);
  const directRemedies = directRemediesOf(blocking);
  throw new TribError('unsafe', '*** Please fix your cluster problems before restarting nodes', {
    reason: blocking.length > 0 ? 'cluster-unhealthy' : 'cluster-unsettled',
    hint: [
      asState(say`${reason}.`),
      ...(directRemedies.length > 0
        ? directRemedies
        : [say`See ${advice`trib check ${seedsOf(topology)}`}.`]),
    ],
  });
}

function runIdOf(node: ClusterNode): string {
  if (node.view?.runId !== undefined) return node.view.runId;
  throw new TribError(
    'unsafe',
    say`${mention(node)} reports no run_id, so its restart could not be confirmed.`,
  );
}
