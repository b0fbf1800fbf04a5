/**
 * Finds the elections that were undone before a run could follow them: a replica has replaced its master, and that has won the shard
 * back by an epoch which it had given itself. The roles are then as before, but the servers' statistics are not. Pure.
 */

import { type ClusterNode, nodeById, slotHolders, type Topology } from '../../cluster/model/topology.ts';
import { isSameRun } from '../../protocol/text/history.ts';
import type { MasterInventory } from '../evidence/records.ts';

export function undoneElectionOf({ id, statistics = [] }: MasterInventory, topology: Topology) {
  const since = ({ id, view }: ClusterNode, count: 'votes' | 'refusedResyncs'): number => {
    const before = statistics.find((one) => one.id === id && isSameRun(one, view));
    const now = view?.statistics?.[count] ?? 0;
    // A restart and CONFIG RESETSTAT begin the count anew.
    return before === undefined || now < before[count] ? now : now - before[count];
  };
  const master = nodeById(topology, id);
  // A master that has received votes has won its shard back in a regular failover.
  if (master?.view === undefined || since(master, 'votes') > 0) return undefined;
  const majority = Math.floor(slotHolders(topology).length / 2) + 1;
  const wasDemoted = (replica: ClusterNode): boolean => {
    const follows = replica.masterId === id;
    // Elections that fail bring votes too. Only one that was won begins a replication stream which the master cannot continue.
    const hasDiverged =
      since(master, 'refusedResyncs') > 0 ||
      (follows && replica.view?.replication.former?.id === master.view?.replication.id);
    const wins = Math.floor(since(replica, 'votes') / majority);
    return hasDiverged && (follows ? wins >= 1 : master.masterId === replica.id && wins >= 2);
  };
  const replica = statistics
    .flatMap((one) => (one.id === id ? [] : (nodeById(topology, one.id) ?? [])))
    .find(wasDemoted);
  return replica && { master, replica, slots: [...master.slots, ...replica.slots] };
}
