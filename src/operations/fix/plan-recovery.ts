/** Plans the first part of a repair, which gives each shard a master with its data and reconnects the nodes. Pure. */

import { isCutOff, mayHaveMoved } from '../../cluster/addresses/separation.ts';
import { explainInParts } from '../../cluster/findings/diagnosis.ts';
import { findProblems } from '../../cluster/findings/health.ts';
import {
  describeState,
  isUp,
  peerConnectedTo,
  seemsJustFailed,
  stateOf,
} from '../../cluster/model/node-state.ts';
import { type ClusterNode, lineIn, namesOf, type Topology } from '../../cluster/model/topology.ts';
import { orphanedTargets } from '../../cluster/outages/broken-moves.ts';
import { MastersUnreachable } from '../../cluster/outages/masters-unreachable.ts';
import { type Outage, type Recovery, replacesUnreachable } from '../../cluster/outages/recovery.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { advice, asAlternative } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { say, type Text } from '../../core/text.ts';
import { promotionStep } from '../../move/recovery/plan-shards.ts';
import { type NodeRef, refTo, type Step } from '../../plan/plan.ts';
import { replicateStep } from '../../plan/steps/replicate.ts';
import { mention } from '../../protocol/text/addresses.ts';

/** Throws a TribError ("unsafe") if the operator has to act first. Its hint is the advice of `trib check`. */
export function refuseRecovery(topology: Topology, recovery: Recovery, withUnreachable: boolean): void {
  const obstacle = whyNotRecover(topology, recovery, withUnreachable);
  if (obstacle === undefined) return;
  const hint =
    mayHaveMoved(topology) && !withUnreachable
      ? [
          say`If the nodes have new addresses, list them all: ${advice`trib fix HOST:PORT HOST:PORT HOST:PORT...`}`,
          asAlternative(say`Otherwise see: ${advice`trib check ${seedsOf(topology)}`}`),
        ]
      : explainInParts(topology, findProblems(topology));
  if (!Array.isArray(obstacle))
    throw new TribError('unsafe', obstacle, { reason: 'cluster-unhealthy', hint });
  const message = say`These masters are unreachable and may hold the only copy of some keys: ${namesOf(obstacle)}.`;
  throw new MastersUnreachable(message, obstacle.length, hint);
}

/** A sentence, or the unreachable masters that the repair would replace. */
function whyNotRecover(
  topology: Topology,
  recovery: Recovery,
  withUnreachable: boolean,
): Text | ClusterNode[] | undefined {
  const { outages, isPartitioned } = recovery;
  const running = outages.flatMap(({ decision }) => (decision.action === 'wait' ? [decision.node] : []));
  const refusing = running.find(({ refusal, view }) => (refusal ?? view?.countFailure) !== undefined);
  if (refusing !== undefined)
    return say`${mention(refusing)} ${describeState(topology, refusing)}. A repair without it could lose its keys.`;
  const silent = outages.flatMap((outage) =>
    replacesUnreachable(topology, outage) ? (outage.master ?? []) : [],
  );
  if (silent.length > 0 && !withUnreachable) {
    const others = topology.nodes.filter(({ view }) => view === undefined);
    return isCutOff(topology)
      ? say`${mention({ address: topology.seed })} cannot reach any of the ${others.length} other nodes (${namesOf(others)}).`
      : silent;
  }
  for (const node of running) {
    if (seemsJustFailed(topology, node))
      return say`${mention(node)} ${describeState(topology, node)}. Until they flag it as failing, its slots stay with it.`;
    const peer = peerConnectedTo(topology, node);
    if (peer !== undefined)
      return say`${mention(node)} does not answer trib, but ${mention(peer)} is connected to it. Reassigning its slots would lose their keys.`;
  }
  if (isPartitioned) return 'The nodes cannot agree on a repair while the network separates them.';
  const hasMaster = topology.nodes.some((node) => isUp(node) && node.role === 'master');
  return hasMaster || outages.some((outage) => successorIn(outage) !== undefined)
    ? undefined
    : 'No master answers, so slots cannot be assigned.';
}

/** The replica to promote. A shard that is given up keeps its slots if it has a replica, though an empty one. */
function successorIn({ decision, copies }: Outage): ClusterNode | undefined {
  if (decision.action === 'give-up') return copies.find(({ masterId }) => masterId === decision.master.id);
  return 'promotedReplica' in decision ? decision.promotedReplica : undefined;
}

/** Empty if only slots are left to repair. */
export function recoverySteps(
  topology: Topology,
  { outages, ghosts, rehomings, reconnect }: Recovery,
): Step[] {
  const nodes = topology.nodes.filter(isUp).map(refTo);
  const [promotions, adoptions, notices, removals]: [Step[], Step[], Step[], Step[]] = [[], [], [], []];
  for (const outage of outages) {
    const successor = successorIn(outage);
    if (successor === undefined) continue;
    const { master, decision } = outage;
    const [node, slots] = [refTo(successor), outage.slots.ranges()];
    const members = nodes.filter(({ id }) => id !== node.id);
    if (master !== undefined && decision.action !== 'adopt') {
      // An election needs a majority, and fails within two node timeouts of another one.
      promotions.push({ kind: 'failover', replica: node, master: refTo(master), way: 'takeover' });
      // It inherits only the slots of which it has heard.
      const known = successor.view && lineIn(successor.view, master.id);
      if (known !== undefined && outage.slots.within(known.slots).size < outage.slots.size)
        adoptions.push({ kind: 'adopt', node, slots, members });
      else if (members.length > 0)
        notices.push({ kind: 'announce-slots', owner: node, slots, nodes: members });
      continue;
    }
    adoptions.push({ kind: 'adopt', node, slots, members });
    if (master !== undefined && stateOf(topology, master) === 'replaced')
      removals.push(forgetting(master, [node, ...members]));
  }
  const meeting: Step = { kind: 'reconnect', nodes, ...(reconnect === 'forgotten' && { forgotten: true }) };
  return [
    // Promote first: a replica that finds its empty master copies it.
    ...promotions,
    ...orphanedTargets(topology).map(promotionStep),
    ...(reconnect === undefined ? [] : [meeting]),
    ...notices,
    ...adoptions,
    ...rehomings.map(({ replica, master }) => replicateStep(replica, master)),
    ...removals,
    ...ghosts.map((ghost) => forgetting(ghost, nodes)),
  ];
}

function forgetting({ id }: ClusterNode, nodes: readonly NodeRef[]): Step {
  return { kind: 'forget', id, name: `the old node ID ${id.slice(0, 8)}`, nodes, superseded: true };
}
