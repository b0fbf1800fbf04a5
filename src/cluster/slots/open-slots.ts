/** Groups open slots by source and target master. Pure. */
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { type ClusterNode, nodeById, type Topology } from '../model/topology.ts';

export interface OpenSlots {
  readonly sourceId: string;
  readonly targetId: string;
  /** Ascending. */
  readonly slots: readonly number[];
  /** On which of the two masters the slots are open. */
  readonly ends: 'both' | 'source' | 'target';
}

/** Slots that are migrating from one master to another, or importing there. */
export function openBetween(source: ClusterNode, target: ClusterNode): SlotSet {
  return new SlotSet([
    ...source.migrating.filter(({ nodeId }) => nodeId === target.id).map(({ slot }) => slot),
    ...target.importing.filter(({ nodeId }) => nodeId === source.id).map(({ slot }) => slot),
  ]);
}

export function openSlotsIn(topology: Topology): OpenSlots[] {
  const ends = new Map<string, Set<'source' | 'target'>>();
  const mark = (slot: number, sourceId: string, targetId: string, end: 'source' | 'target'): void => {
    const key = `${slot} ${sourceId} ${targetId}`;
    ends.set(key, (ends.get(key) ?? new Set()).add(end));
  };
  // Replicas may list copies of their master's open slots.
  for (const { id, role, migrating, importing } of topology.nodes) {
    if (role !== 'master') continue;
    for (const { slot, nodeId } of migrating) mark(slot, id, nodeId, 'source');
    for (const { slot, nodeId } of importing) mark(slot, nodeId, id, 'target');
  }
  const groups = new Map<string, OpenSlots & { readonly slots: number[] }>();
  for (const [key, at] of ends) {
    const [slot = '', sourceId = '', targetId = ''] = key.split(' ');
    const which: OpenSlots['ends'] = at.size === 2 ? 'both' : at.has('source') ? 'source' : 'target';
    const name = `${sourceId} ${targetId} ${which}`;
    groups
      .getOrInsertComputed(name, () => ({ sourceId, targetId, slots: [], ends: which }))
      .slots.push(Number(slot));
  }
  const place = (id: string): number => nodeById(topology, id)?.address.port ?? 0;
  return [...groups.values()]
    .map((group) => ({ ...group, slots: group.slots.sort((a, b) => a - b) }))
    .sort((a, b) => (a.slots[0] ?? 0) - (b.slots[0] ?? 0) || place(a.sourceId) - place(b.sourceId));
}
