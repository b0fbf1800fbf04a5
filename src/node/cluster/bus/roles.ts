/**
 * Changes the roles of nodes: this node becomes a replica, any node becomes a master or a replica of another one.
 * Source: Redis 7.0 cluster.c clusterSetMaster, clusterSetNodeAsMaster, and clusterProcessPacket's check for role
 * switches.
 */
import { nodeFlag } from '../../../protocol/bus/wire.ts';
import type { BusCore } from './bus-core.ts';
import type { ClusterNode } from './cluster-node.ts';
import type { ClusterState } from './cluster-state.ts';
import { endFailover } from './failover-state.ts';

/** Makes this node a replica of `master`. It must have no slots. */
export function followMaster(core: BusCore, master: ClusterNode): void {
  const { state } = core;
  const { myself } = state;
  const shardMaster = myself.isMaster ? myself : myself.master;
  if (master !== shardMaster && master.formerMaster !== shardMaster) {
    core.host.discardOffset();
    state.closeAllSlots();
  }
  if (myself.isMaster) {
    myself.mark(nodeFlag.master | nodeFlag.migrateTo, false);
    myself.mark(nodeFlag.replica, true);
    // Only newer masters tell their replicas about open slots.
    if (!core.settings.followsOpenSlots || !master.has(nodeFlag.lightPublish)) state.closeAllSlots();
    // Its successor has closed these as a replica, so no SETSLOT will follow.
    for (const [slot, target] of state.migrating)
      if (state.owner(slot) === target) state.migrating.delete(slot);
  } else if (myself.master !== undefined) {
    if (myself.master !== master) releaseSlotsOf(state, myself.master);
    state.detachReplica(myself.master, myself);
  }
  state.attachReplica(master, myself);
  followAddressOf(core, master);
  endFailover(core);
  core.announceSoon();
}

/** Ends subscriptions to the shard channels of a master that this replica leaves. */
export function releaseSlotsOf(state: ClusterState, master: ClusterNode): void {
  for (const slot of master.slots) state.onRelease?.(slot);
}

/** Starts replication from the current address of `master`. */
export function followAddressOf({ host, settings }: BusCore, { ip, port, plainPort }: ClusterNode): void {
  host.follow({ host: ip, port: settings.followsPlainPort && plainPort !== 0 ? plainPort : port });
}

export function becomeMaster(core: BusCore, node: ClusterNode): void {
  if (node.isMaster) return;
  if (node.master !== undefined) {
    node.formerMaster = node.master;
    core.state.detachReplica(node.master, node);
    if (node !== core.state.myself) node.mark(nodeFlag.migrateTo, true);
  }
  node.mark(nodeFlag.replica, false);
  node.mark(nodeFlag.master, true);
  node.masterSinceMs = core.nowMs;
  core.saveSoon('later');
  core.updateStateSoon();
}

/** Applies the role that a node reports for itself. `masterId` is undefined for a master. */
export function learnRole(core: BusCore, node: ClusterNode, masterId: string | undefined): void {
  const { state } = core;
  if (masterId === undefined) {
    becomeMaster(core, node);
    return;
  }
  if (node.isMaster) {
    state.deleteSlotsOf(node);
    node.mark(nodeFlag.master | nodeFlag.migrateTo, false);
    node.mark(nodeFlag.replica, true);
    core.saveSoon('later');
    core.updateStateSoon();
  }
  const master = state.node(masterId);
  if (master === undefined || node.master === master) return;
  if (node.master !== undefined) state.detachReplica(node.master, node);
  state.attachReplica(master, node);
  core.saveSoon('later');
}
