/**
 * Finds masters none of whose replicas would start an election. Pure.
 * Source: Redis 7.0 cluster.c clusterHandleSlaveFailover.
 */

import { joinText, say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type Finding, finding } from '../findings/finding.ts';
import { isUp } from '../model/node-state.ts';
import { type ClusterNode, replicasOf, slotHolders, type Topology } from '../model/topology.ts';
import { hasSynced } from '../outages/copies.ts';
import { inspect, redisCli } from '../remedies/remedy.ts';
import { isGettingCopy } from './sync-failure.ts';

const noFailover = 'cluster-replica-no-failover';
const pingPeriod = 'repl-ping-replica-period';

/** Settings that decide it, beside those that all nodes should share. */
export const failoverSettings = [noFailover, pingPeriod] as const;

/** Only for a survey with settings: a change to the cluster leaves replicas without a link for a moment. */
export function findIneligibleReplicas(topology: Topology): Finding[] {
  return slotHolders(topology).flatMap((master): Finding[] => {
    const replicas = replicasOf(topology, master.id).filter(isUp);
    const reasons = replicas.map((replica) => whyIneligible(topology, replica));
    if (replicas.length === 0 || reasons.includes(undefined)) return [];
    const list = joinText(
      replicas.map((replica, index) => say`${mention(replica)} ${reasons[index] ?? ''}`),
      '; ',
    );
    const message = say`No replica replaces master ${mention(master)} automatically: ${list}.`;
    const barred = replicas.find((replica) => isBarred(replica) && replica.view?.masterLinkUp !== false);
    // A replica that is allowed to replace a failed master does so at once, whatever its data.
    const allow = barred && isUp(master) && redisCli(barred, 'config', 'set', noFailover, 'no');
    const remedies = allow ? [inspect('If that is not intended, allow it', allow)] : [];
    return [
      {
        ...finding('no-automatic-failover', 'warning', message, [master, ...replicas]),
        remedies,
        ...(replicas.some(isBarred) && { setting: noFailover }),
      },
    ];
  });
}

function isBarred({ flags, view }: ClusterNode): boolean {
  const setting = view?.settings?.get(noFailover);
  return setting === undefined ? flags.includes('nofailover') : setting === 'yes';
}

function whyIneligible(topology: Topology, replica: ClusterNode): string | undefined {
  if (replica.view?.info === undefined) return undefined;
  return isGettingCopy(topology, replica) && !isBarred(replica) ? undefined : whyNoCandidate(replica);
}

/** Completes the name of a replica that would not start an election `inSeconds` from now. "It" is its master. */
export function whyNoCandidate(replica: ClusterNode, inSeconds = 0): string | undefined {
  const { settings, replication, masterLinkUp } = replica.view ?? {};
  if (isBarred(replica)) return `has ${noFailover} set`;
  const setting = (name: string): number => Number(settings?.get(name));
  const factor = setting('cluster-replica-validity-factor');
  if (masterLinkUp === true || factor === 0) return undefined;
  if (!hasSynced(replica))
    return `has not been connected to it since it started or became a replica${settings === undefined ? ', which counts unless cluster-replica-validity-factor is 0' : ''}`;
  const limitSeconds = setting(pingPeriod) + ((factor + 1) * setting('cluster-node-timeout')) / 1000;
  const downSeconds = replication?.downSeconds ?? 0;
  return downSeconds + inSeconds > limitSeconds
    ? `has been without it for ${downSeconds} s, ${downSeconds > limitSeconds ? '' : 'soon '}longer than cluster-replica-validity-factor allows`
    : undefined;
}
