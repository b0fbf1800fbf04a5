/** Plans the promotion of a replica. Pure. */

import { syncRemedies } from '../../cluster/checks/sync-failure.ts';
import { explainInParts } from '../../cluster/findings/diagnosis.ts';
import { adviceAbout, findProblems } from '../../cluster/findings/health.ts';
import { describeState, isPutOff, isUp } from '../../cluster/model/node-state.ts';
import { copiesUnderWay } from '../../cluster/model/readiness.ts';
import {
  allAgreeAboutSlots,
  answeringNodes,
  type ClusterNode,
  nameOfNode,
  namesOf,
  nodeById,
  replicasOf,
  type Topology,
  viewsOf,
} from '../../cluster/model/topology.ts';
import { hasSynced } from '../../cluster/outages/copies.ts';
import { findSides, peersOf } from '../../cluster/outages/sides.ts';
import { failoverAdvice } from '../../cluster/remedies/failover-advice.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { advice, asAlternative, asState, type Hint, withFlag } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { type PlainPlan, plainPlan, refTo, type Step } from '../../plan/plan.ts';
import type { FailoverWay } from '../../plan/steps/failover.ts';
import { agreementOf } from '../../plan/steps/waits.ts';
import { mention } from '../../protocol/text/addresses.ts';

export interface FailoverRequest {
  /** The ID or address of the replica to promote. */
  readonly replicaId: string;
  /**
   * The kind of CLUSTER FAILOVER: "manual" loses no write, "force" does without the master, and "takeover"
   * also without an election.
   */
  readonly way: FailoverWay;
}

/** Throws a TribError: "usage" if the node is not a replica, "unsafe" if this kind of failover cannot succeed. */
export function planFailover(topology: Topology, { replicaId, way }: FailoverRequest): PlainPlan {
  const replica = nodeById(topology, replicaId);
  if (replica === undefined)
    throw new TribError('usage', `${replicaId} is not the ID of a node of the cluster.`);
  const master = masterOf(topology, replica);
  const [copying] = way === 'manual' ? copiesUnderWay(topology, [replica]) : [];
  if (copying !== undefined)
    throw new TribError('unsafe', say`${copying}.`, {
      reason: 'replica-not-ready',
      node: nameOfNode(replica),
      hint: say`Try again when it is in sync: ${advice`trib wait ${seedsOf(topology)} --for replicas`}`,
    });
  if (replica.view === undefined)
    throw new TribError('unsafe', say`${mention(replica)} does not answer, so it cannot be promoted.`, {
      reason: 'unreachable',
      node: nameOfNode(replica),
      hint: adviceAbout(topology, replica),
    });
  if (master.slotCount === 0) {
    throw new TribError('unsafe', say`${mention(master)} has no slots, so its replica cannot be promoted.`);
  }
  if (way === 'manual') refuseWithoutMaster(topology, replica, master);
  const steps = [failoverStep(replica, master, way), ...waitingSteps(topology, replica, master)];
  return plainPlan('failover', topology.seed, steps);
}

export function failoverStep(replica: ClusterNode, master: ClusterNode, way: FailoverWay): Step {
  return { kind: 'failover', replica: refTo(replica), master: refTo(master), way };
}

/** Nodes that are cut off, or disagree for another reason, would never agree. A node ignores claims to slots that it imports. */
function waitingSteps(topology: Topology, replica: ClusterNode, master: ClusterNode): Step[] {
  const nodes = answeringNodes(topology);
  const { partitions, hasForgotten } = findSides(topology);
  const canAgree =
    partitions.length === 1 &&
    !hasForgotten &&
    allAgreeAboutSlots(viewsOf(topology)) &&
    nodes.every((node) => node.importing.length === 0 && (isUp(node) || node.role === 'replica'));
  if (canAgree) return [agreementOf(topology, { roles: true })];
  const peers = peersOf(topology, replica).map(refTo);
  return peers.length === 0
    ? []
    : [{ kind: 'announce-slots', owner: refTo(replica), slots: master.slots, nodes: peers }];
}

/** In an outage, one takeover can restore the majority, which then elects the next replica before the operator gets to it. */
export function wasElectedMeanwhile(topology: Topology, { replicaId, way }: FailoverRequest): boolean {
  const node = nodeById(topology, replicaId);
  const wasPromoted = node?.view?.replication.former !== undefined && node.slotCount > 0;
  const hasReplacedMaster = topology.nodes.some(
    (other) => other.role === 'master' && !isUp(other) && other.slotCount === 0,
  );
  return way === 'takeover' && wasPromoted && hasReplacedMaster;
}

function masterOf(topology: Topology, replica: ClusterNode): ClusterNode {
  const name = mention(replica);
  if (replica.role === 'master') {
    throw new TribError('usage', say`${name} is a master; name the replica to promote.`, {
      hint: waysFromMaster(topology, replica),
    });
  }
  const master = nodeById(topology, replica.masterId ?? '');
  if (master !== undefined) return master;
  throw new TribError('unsafe', say`The cluster does not know the master of ${name}.`, {
    reason: 'cluster-unhealthy',
    hint: adviceAbout(topology, replica),
  });
}

function waysFromMaster(topology: Topology, master: ClusterNode): Hint {
  const replicas = replicasOf(topology, master.id);
  const list = replicas.length === 0 ? 'It has no replicas.' : say`Its replicas: ${namesOf(replicas)}.`;
  const facts =
    master.slotCount === 0 && replicas.length > 0 ? say`${list} It has no slots to hand over.` : list;
  const failover = isUp(master) ? failoverAdvice(topology, master, 'To promote a replica in its place') : [];
  // A finished failover that is repeated ends here too, and the advised command would undo it.
  if (failover.length > 0)
    return [asState(say`${facts} If it is to stay the master, there is nothing to do.`), ...failover];
  const ways = adviceAbout(topology, master, ...replicas);
  return ways.length === 0 ? facts : [asState(facts), ...ways];
}

/** In a manual failover both nodes cooperate, so that no write is lost. */
function refuseWithoutMaster(topology: Topology, replica: ClusterNode, master: ClusterNode): void {
  const force = asAlternative(
    withFlag(
      'To promote the replica without its master, add --force; to skip the vote of the other masters too, add --takeover. Writes that the replica has not received are lost.',
      '--force',
      '--takeover',
    ),
  );
  if (isPutOff(master))
    throw new TribError(
      'unsafe',
      say`${mention(master)} ${describeState(topology, master)}, so it cannot hand over its slots now.`,
      {
        reason: 'node-not-ready',
        node: nameOfNode(master),
        hint: explainInParts(topology, findProblems(topology)),
      },
    );
  if (master.view === undefined)
    throw new TribError(
      'unsafe',
      say`${mention(master)} does not answer, so it cannot hand over its slots.`,
      {
        reason: 'masters-unreachable',
        node: nameOfNode(master),
        hint: [...explainInParts(topology, findProblems(topology)), force],
      },
    );
  if (replica.view?.masterLinkUp === false) {
    throw new TribError(
      'unsafe',
      say`${mention(replica)} is not connected to its master ${mention(master)}.`,
      {
        reason: 'replica-not-ready',
        node: nameOfNode(replica),
        hint:
          hasSynced(replica) || replica.view.keyCount > 0
            ? [...syncRemedies(topology, replica), force]
            : [asState('It has no copy yet.'), ...syncRemedies(topology, replica)],
      },
    );
  }
}
