/** Advises how a master gives its slots to its own replica, which keeps the shard. Pure. */
import { advice } from '../../core/advice.ts';
import { say, type Text } from '../../core/text.ts';
import type { ClusterNode, Topology } from '../model/topology.ts';
import { replicasOf } from '../model/topology.ts';
import { argumentFor, seedsOf } from './remedy.ts';

/**
 * Returns `aim`, followed by the command that promotes a replica of the master. The result is empty if the
 * master has no slots, or no replica in sync.
 */
export function failoverAdvice(topology: Topology, master: ClusterNode, aim: string): Text[] {
  const promotedReplica = replicasOf(topology, master.id).find(({ view }) => view?.masterLinkUp === true);
  if (promotedReplica === undefined || master.slotCount === 0) return [];
  return [say`${aim}: ${advice`trib failover ${seedsOf(topology)} ${argumentFor(promotedReplica)}`}`];
}
