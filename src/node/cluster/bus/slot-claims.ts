/**
 * Resolves slot claims of masters: the greater config epoch wins. A master that loses its last slot becomes a
 * replica, and the keys of lost slots are deleted.
 * Source: Redis 7.0 cluster.c clusterUpdateSlotsConfigWith, and clusterProcessPacket's check for stale claims.
 */
import { SlotSet } from '../../../protocol/slots/slot-set.ts';
import type { BusCore } from './bus-core.ts';
import type { ClusterNode } from './cluster-node.ts';
import type { ClusterState } from './cluster-state.ts';
import { sendUpdate } from './compose.ts';
import { followMaster } from './roles.ts';

/** Assigns the slots that `claimant` claims with `configEpoch`. The bitmap has 2048 bytes. */
export function acceptClaim(
  core: BusCore,
  claimant: ClusterNode,
  configEpoch: number,
  claimed: Uint8Array,
): void {
  const { state } = core;
  const { myself } = state;
  const shardMaster = myself.isMaster ? myself : myself.master;
  const dirtySlots: number[] = [];
  let lostCount = 0;
  let changed = false;
  for (const slot of changedSlots(state, claimant, claimed)) {
    const owner = state.owner(slot);
    if (!hasBit(claimed, slot)) {
      // Keep the owner so that clients are still redirected, but do not report the slot as its own to other nodes.
      if (owner === claimant) state.notClaimed.add(slot);
      continue;
    }
    if (owner === claimant) {
      state.notClaimed.delete(slot);
      continue;
    }
    // Only the operator closes an open slot, but its source may have been replaced. A replica may have missed that
    // command in a full synchronization, and follows the claim, as in Valkey.
    const source = state.importing.get(slot);
    const isReplaced = source !== undefined && source === claimant.formerMaster;
    if (source !== undefined && !isReplaced && !myself.isReplica) continue;
    if (owner !== undefined && !state.notClaimed.has(slot) && owner.configEpoch >= configEpoch) continue;
    if (owner === myself && core.host.countKeysInSlot(slot) > 0) dirtySlots.push(slot);
    if (owner !== undefined && owner === shardMaster) lostCount++;
    if (isReplaced) state.importing.set(slot, claimant);
    else if (source !== claimant) state.importing.delete(slot);
    if (myself.isReplica && state.migrating.get(slot) === claimant) state.migrating.delete(slot);
    state.deleteSlot(slot);
    state.addSlot(claimant, slot);
    changed = true;
  }
  if (changed) {
    followTarget(state, claimant);
    core.saveSoon('synced');
    core.updateStateSoon();
  }
  const claimsOnlyOurs = lostCount > 0 && SlotSet.fromBitmap(claimed).size === lostCount;
  settleRole(core, claimant, shardMaster, lostCount, claimsOnlyOurs, dirtySlots);
}

/** After a failover of the target of migrating slots, they migrate to its successor. */
function followTarget({ migrating }: ClusterState, claimant: ClusterNode): void {
  const { formerMaster } = claimant;
  if (formerMaster === undefined || formerMaster.slots.size > 0) return;
  for (const [slot, target] of migrating) if (target === formerMaster) migrating.set(slot, claimant);
}

/** Slots whose claim differs from our table, or that are unclaimed. Usually none, so compare whole bytes. */
function changedSlots(state: ClusterState, claimant: ClusterNode, claimed: Uint8Array): number[] {
  const held = claimant.slots.bitmap;
  const uncertain = state.notClaimed.bitmap;
  const slots: number[] = [];
  for (let index = 0; index < claimed.length; index++) {
    const bits = ((claimed[index] as number) ^ (held[index] as number)) | (uncertain[index] as number);
    for (let bit = 0; bits !== 0 && bit < 8; bit++) if (bits & (1 << bit)) slots.push(index * 8 + bit);
  }
  return slots;
}

function hasBit(bitmap: Uint8Array, slot: number): boolean {
  return ((bitmap[slot >> 3] as number) & (1 << (slot & 7))) !== 0;
}

function settleRole(
  core: BusCore,
  claimant: ClusterNode,
  shardMaster: ClusterNode | undefined,
  lostCount: number,
  claimsOnlyOurs: boolean,
  dirtySlots: readonly number[],
): void {
  const hasLostAll = lostCount > 0 && shardMaster?.slots.size === 0;
  if (hasLostAll && (core.settings.allowReplicaMigration || claimsOnlyOurs)) {
    // After a failover or a complete reshard the claimant has the data of this shard.
    core.log(
      'warning',
      `Configuration change detected. Reconfiguring myself as a replica of ${claimant.title}`,
    );
    becomeReplicaOf(core, claimant);
    return;
  }
  if (hasLostAll && core.state.myself.isMaster) logEmptied(core, claimant);
  if (!followGrandmaster(core) && dirtySlots.length > 0) core.host.deleteKeysInSlots(dirtySlots);
}

export function logEmptied(core: BusCore, target: ClusterNode): void {
  core.log('notice', `My last slot was migrated to node ${target.title}. I am now an empty primary.`);
}

/** If this node's master has become a replica, follows its master. Returns true if it did. */
export function followGrandmaster(core: BusCore): boolean {
  const { myself } = core.state;
  const grandmaster = myself.master?.master;
  if (grandmaster === undefined || grandmaster === myself) return false;
  core.log(
    'warning',
    `I'm a sub-replica! Reconfiguring myself as a replica of grandmaster ${grandmaster.title}`,
  );
  becomeReplicaOf(core, grandmaster);
  return true;
}

function becomeReplicaOf(core: BusCore, master: ClusterNode): void {
  followMaster(core, master);
  core.saveSoon('synced');
  core.updateStateSoon();
}

/** Sends an UPDATE to a node that claims a slot with an outdated epoch. */
export function correctStaleClaim(
  core: BusCore,
  sender: ClusterNode,
  configEpoch: number,
  claimed: Uint8Array,
): void {
  const { state } = core;
  for (const slot of changedSlots(state, sender, claimed)) {
    if (!hasBit(claimed, slot)) continue;
    const owner = state.owner(slot);
    if (owner === undefined || owner === sender || state.notClaimed.has(slot)) continue;
    if (owner.configEpoch <= configEpoch) continue;
    core.log(
      'verbose',
      `Node ${sender.title} has old slots configuration, sending an UPDATE message about ${owner.title}`,
    );
    if (sender.link !== undefined) sendUpdate(core, sender.link, owner);
    return;
  }
}
