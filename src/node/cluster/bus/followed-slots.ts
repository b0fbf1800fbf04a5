/**
 * Keeps the slots that are open on a master open on its replicas: a replica gets them with the data set, and each later
 * SETSLOT in the stream. A replica that is promoted would otherwise accept keys for slots that are leaving.
 * Source: Valkey 8 cluster_legacy.c clusterCommandSetSlot, clusterEncodeOpenSlotsAuxField.
 */
import { nodeFlag } from '../../../protocol/bus/wire.ts';
import { SLOT_COUNT } from '../../../protocol/slots/key-slot.ts';
import type { BusCore } from './bus-core.ts';
import type { ClusterState } from './cluster-state.ts';

/** The open slots as text for the data set of a full sync: "6000<ID,7>ID,". */
export function formatOpenSlots({ importing, migrating }: ClusterState): string {
  const from = [...importing].map(([slot, { id }]) => `${slot}<${id},`);
  const to = [...migrating].map(([slot, { id }]) => `${slot}>${id},`);
  return [...from, ...to].join('');
}

/** Opens the slots of such a text, except towards nodes that this one does not know. */
export function followOpenSlots(core: BusCore, openSlots: string): void {
  if (!core.settings.followsOpenSlots) return;
  for (const [, slot, direction, nodeId] of openSlots.matchAll(/(\d+)([<>])([0-9a-f]{40}),/g))
    if (Number(slot) < SLOT_COUNT)
      followSetSlot(core, Number(slot), direction === '<' ? 'importing' : 'migrating', nodeId);
}

/** `action` is in lower case. Never refused: the master has already checked the command. */
export function followSetSlot(core: BusCore, slot: number, action: string, nodeId: string | undefined): void {
  const { state } = core;
  const node = nodeId === undefined ? undefined : state.node(nodeId);
  if (action === 'stable' || action === 'node') {
    state.migrating.delete(slot);
    state.importing.delete(slot);
  }
  if (node !== undefined && action === 'migrating') state.migrating.set(slot, node);
  if (node !== undefined && action === 'importing') state.importing.set(slot, node);
  if (node !== undefined && action === 'node' && state.owner(slot) !== node) {
    state.deleteSlot(slot);
    state.addSlot(node, slot);
  }
  core.updateStateSoon();
  core.saveSoon('later');
}

/** False if a replica may be a Redis server, which refuses SETSLOT on replicas and logs an error. */
export function replicasFollowSetSlot({ state: { myself } }: BusCore): boolean {
  return myself.replicas.length > 0 && myself.replicas.every((replica) => replica.has(nodeFlag.lightPublish));
}
