/** Finds the causes and remedies for groups of nodes that are apart, and the copies that joining them would overwrite. Pure. */

import { advice, asAlternative, type Remedy } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { joinText, say } from '../../core/text.ts';
import { formatRanges } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { Finding } from '../findings/finding.ts';
import { listNodes } from '../findings/finding.ts';
import { isUp, loadingMasters } from '../model/node-state.ts';
import { type ClusterNode, nodeById, replicasOf, slotHolders, type Topology } from '../model/topology.ts';
import { choicesBeside, fixRemedy, lossyFix } from '../remedies/by-fix.ts';
import { savedFileOf, saveRemedy } from '../remedies/for-findings.ts';
import { inspect, seedsOf } from '../remedies/remedy.ts';
import { cause, holdings, reportCopy } from './cause-finding.ts';
import { hasAllWritesOf, keysOf, lagBehind, slotsFollowedBy } from './copies.ts';
import type { Recovery } from './recovery.ts';

export function splitFindings(topology: Topology, recovery: Recovery): Finding[] {
  const { partitions, memberships, rivals, reconnect, isPartitioned } = recovery;
  if (!isPartitioned && reconnect === undefined) return [];
  const nodes = partitions.flat();
  const connect = networkRemedy(topology);
  const losers = [...new Set(rivals.filter(({ losesData }) => losesData).map(({ loser }) => loser))];
  const areTwoClusters = rivals.some(
    ({ winner, loser }) => !memberships.some((side) => side.includes(winner) && side.includes(loser)),
  );
  if (losers.length === 0) {
    const groups = joinText(partitions.map(listNodes), '; ');
    if (isPartitioned)
      return [
        cause('partition', say`These groups of nodes do not reach each other: ${groups}.`, nodes, [
          ...exposedNodes(topology, recovery).map(saveRemedy),
          connect,
        ]),
      ];
    if (reconnect === 'forgotten') return [];
    const message = 'The nodes have new addresses, and look for each other at the old ones.';
    const { ahead } = recovery;
    const remedies =
      ahead.length === 0
        ? [fixRemedy(topology, recovery, 'Reconnect them')]
        : choicesBeside(topology, recovery, ahead);
    return [
      cause('partition', joinText([message, ...ahead.map((one) => one.message)], ' '), nodes, remedies),
    ];
  }
  const sides = (areTwoClusters ? memberships : partitions).map((side) => {
    const keys = side.reduce((sum, node) => sum + (node.role === 'master' ? keysOf(node) : 0), 0);
    return side.some(({ role }) => role === 'master')
      ? say`${listNodes(side)} with ${counted(keys, 'key')}`
      : listNodes(side);
  });
  const keys = losers.reduce((sum, loser) => sum + keysOf(loser), 0);
  const headline = areTwoClusters
    ? 'Two clusters are entangled'
    : 'The cluster is split, and both sides may have taken writes';
  const message = say`${headline}: ${joinText(sides, '; ')}. They claim the same slots. If they join, the masters with the lower epoch delete their keys: ${holdings(losers)}.`;
  const join = lossyFix(topology, recovery, 'Join them', `up to ${counted(keys, 'key')}`);
  const separate = inspect(
    'To keep both clusters, send no CLUSTER MEET. On each node, run CLUSTER FORGET for every node of the other cluster, all within 60 s',
  );
  const next: Remedy[] = isPartitioned
    ? [connect]
    : areTwoClusters
      ? [separate, asAlternative({ ...join, text: 'Or join them' })]
      : [join];
  return [
    {
      ...cause(areTwoClusters ? 'two-clusters' : 'split-brain', message, nodes, [
        ...[...new Set([...losers, ...exposedNodes(topology, recovery)])].map(saveRemedy),
        ...next,
        ...(isPartitioned || areTwoClusters ? [] : restoreRemedies(topology, rivals)),
      ]),
      slots: rivals.flatMap(({ slots }) => slots.ranges()),
      copies: [...new Set(rivals.flatMap(({ winner, loser }) => [winner, loser]))].map(reportCopy),
    },
  ];
}

/** For masters whose rivals have none of the keys, as a replica that was elected with the data of another shard. */
function restoreRemedies(topology: Topology, rivals: Recovery['rivals']): Remedy[] {
  const isOfOtherShard = (winner: ClusterNode): boolean =>
    keysOf(winner) === 0 ||
    slotHolders(topology).some(
      (other) =>
        other !== winner &&
        other.view?.replication.id === winner.view?.replication.former?.id &&
        !rivals.some(({ loser }) => loser === other),
    );
  return rivals
    .filter(({ winner, losesData }) => losesData && isOfOtherShard(winner))
    .map(({ loser, slots }) => ({
      action: 'run',
      text: say`Bring back the saved keys of ${mention(loser)}`,
      command: advice`trib restore ${savedFileOf(loser)} ${seedsOf(topology)} --range ${formatRanges(slots.ranges(), ',')}`,
    }));
}

/** Nodes that may have the only copy of some keys, and lose it when the sides join. */
function exposedNodes(topology: Topology, { partitions }: Recovery): ClusterNode[] {
  return [isExposedMaster, isExposedReplica].flatMap((isExposed) =>
    partitions.flatMap((side) => side.filter((node) => isExposed(topology, node, side))),
  );
}

/**
 * A replica that will copy a master on another side which does not continue its history. That may have restarted without
 * its data, and new writes hide that in the number of its keys.
 */
function isExposedReplica(topology: Topology, node: ClusterNode, side: readonly ClusterNode[]): boolean {
  if (node.role !== 'replica' || keysOf(node) === 0 || node.view?.masterLinkUp === true) return false;
  const followed = slotsFollowedBy(node);
  return slotHolders(topology).some(
    (master) =>
      isUp(master) &&
      !side.includes(master) &&
      (master.id === node.masterId || master.slots.some(({ first }) => followed.has(first))) &&
      (lagBehind(master, node) ?? 1) > 0,
  );
}

/** A master that may yet be replaced by a replica on another side, which lacks its last writes. */
function isExposedMaster(topology: Topology, node: ClusterNode, side: readonly ClusterNode[]): boolean {
  return (
    keysOf(node) > 0 &&
    node.suspectedBy.some((id) => nodeById(topology, id)?.role === 'master') &&
    replicasOf(topology, node.id).some(
      (replica) => isUp(replica) && !side.includes(replica) && !hasAllWritesOf(replica, node),
    )
  );
}

/** A master that is loading may have writes that it discards when the network is back. */
function networkRemedy(topology: Topology): Remedy {
  const loading = loadingMasters(topology);
  if (loading.length === 0)
    return { action: 'connect', text: 'Restore the network between them, for client ports and bus ports' };
  const text = say`Before you restore the network, let ${listNodes(loading)} finish loading, and check again`;
  return { action: 'wait', text, nodes: loading.map(({ id }) => id) };
}
