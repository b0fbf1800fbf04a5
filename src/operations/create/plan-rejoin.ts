/**
 * Plans what `trib create --rejoin` does for members that have returned at new addresses, or without their files. Nobody watches
 * that command, so it plans nothing unless every shard is served from its data and the network is whole. Pure.
 *
 * The hostname that a node announces says whom it succeeds: in a StatefulSet it belongs to one pod, whatever its address and ID.
 */

import { usesFormerAddress } from '../../cluster/addresses/listed-addresses.ts';
import { isAlone, isGone, isUp } from '../../cluster/model/node-state.ts';
import { missingFor } from '../../cluster/model/readiness.ts';
import {
  type ClusterNode,
  homeAddressOf,
  lineIn,
  nameOfNode,
  nodeById,
  replicasOf,
  slotHolders,
  type Topology,
  viewsOf,
} from '../../cluster/model/topology.ts';
import { keysOf } from '../../cluster/outages/copies.ts';
import { replicasAhead } from '../../cluster/outages/detached-replicas.ts';
import { planRecovery } from '../../cluster/outages/recovery.ts';
import { findSides, rivalry } from '../../cluster/outages/sides.ts';
import { homeFor } from '../../cluster/placement/replica-homes.ts';
import { choicesBeside } from '../../cluster/remedies/by-fix.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { joinText, say } from '../../core/text.ts';
import { type Plan, plainPlan, refTo } from '../../plan/plan.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { planRestOfAddNode } from '../add-node/plan-rest.ts';
import { leavingSteps } from '../del-node/plan.ts';

/** A member that does not answer, and the node that announces its hostname and port now. */
export interface Succession {
  readonly former: ClusterNode;
  readonly node: ClusterNode;
}

/** A successor is blank, or has become a member in an earlier run. */
export function successionsIn(cluster: Topology): Succession[] {
  const isBlank = (node: ClusterNode): boolean => isAlone(node) && node.slotCount + keysOf(node) === 0;
  const running = [...cluster.nodes, ...(cluster.outsiders ?? []).filter(isBlank)].filter(isUp);
  return cluster.nodes
    .filter(({ view, refusal, hostname }) => view === undefined && refusal === undefined && hostname !== '')
    .flatMap((former) => {
      // Peers drop the port of a node whose address another has taken.
      const hasPort = ({ id, view }: ClusterNode): boolean =>
        [0, view && lineIn(view, id)?.port].includes(former.address.port);
      const [node, ...others] = running.filter((one) => one.hostname === former.hostname && hasPort(one));
      return node === undefined || others.length > 0 ? [] : { former, node };
    });
}

/** Throws a TribError ("unsafe") for what a person has to decide, because a master or replica would give up its keys. */
function refuseOverwriting(cluster: Topology): void {
  const seeds = seedsOf(cluster);
  for (const master of slotHolders(cluster).filter(isUp)) {
    const slots = SlotSet.fromRanges(master.slots);
    const successor = slotHolders(cluster).find(
      (other) => !isUp(other) && other.configEpoch > master.configEpoch && slots.within(other.slots).size > 0,
    );
    if (successor !== undefined)
      throw new TribError(
        'unsafe',
        say`${mention(master)} may have the only copy of its keys: the node that has replaced it, ${successor.id.slice(0, 8)}, does not answer.`,
        {
          reason: 'data-at-risk',
          node: nameOfNode(master),
          hint: say`If that node will not return with its files, start no pod, and run this twice, to reconnect the nodes and then to promote this copy: ${advice`trib fix ${seeds} --fix-with-unreachable-masters --allow-data-loss`}`,
        },
      );
  }
  const rival = findSides(cluster, true).rivals.find(({ losesData }) => losesData);
  if (rival !== undefined) throw rivalry(rival, seeds);
  const ahead = replicasAhead(cluster);
  if (ahead.length > 0)
    throw new TribError(
      'unsafe',
      joinText(
        ahead.map(({ message }) => message),
        ' ',
      ),
      {
        reason: 'data-at-risk',
        hint: choicesBeside(cluster, planRecovery(cluster), ahead),
      },
    );
}

/** Undefined unless members have to meet again, and all shards have their master then. Throws a TribError ("unsafe"). */
export function planReconnect(cluster: Topology): Plan | undefined {
  const { outages, reconnect, isPartitioned } = planRecovery(cluster);
  const isNeeded = reconnect === 'new-addresses' || (!reconnect && viewsOf(cluster).some(usesFormerAddress));
  if (!isNeeded || isPartitioned || outages.length > 0) return undefined;
  refuseOverwriting(cluster);
  return plainPlan('fix', cluster.seed, [
    { kind: 'reconnect', nodes: cluster.nodes.filter(isUp).map(refTo) },
  ]);
}

/** True once the cluster has dealt with the failure by itself. */
export function mayFollow(cluster: Topology, { former }: Succession): boolean {
  const { outages, partitions, reconnect } = planRecovery(cluster);
  return (
    isGone(cluster, former) &&
    viewsOf(cluster).every((view) => (lineIn(view, former.id)?.slots.length ?? 0) === 0) &&
    replicasOf(cluster, former.id).every(({ view }) => view === undefined) &&
    outages.length === 0 &&
    partitions.length === 1 &&
    reconnect === undefined &&
    missingFor('ok', cluster).length === 0
  );
}

/** Makes the successor a replica. Once it is one, forgets the former ID. Throws a TribError ("unsafe"). */
export function planSuccession(cluster: Topology, { former, node }: Succession, libraries: number): Plan {
  const isIdle = node.role === 'master' && node.slotCount === 0 && replicasOf(cluster, node.id).length === 0;
  const followed = nodeById(cluster, former.masterId ?? '');
  // The shard of a former master is the one that its failover has left with a replica less.
  const master =
    followed !== undefined && isUp(followed) && followed.slotCount > 0
      ? followed
      : homeFor(cluster, { host: homeAddressOf(node).host, except: new Set([node.id]) });
  const request = { as: 'replica', masterId: master?.id } as const;
  const joining = isIdle ? planRestOfAddNode(cluster, { node, libraries }, request) : undefined;
  return joining ?? plainPlan('del-node', cluster.seed, leavingSteps(cluster, former));
}
