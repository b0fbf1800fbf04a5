/** Describes a master with its slots, and tells whether it has the writes that an earlier master had. Pure. */

import type { Peer } from '../../client/peer.ts';
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import { type SlotRange, SlotSet } from '../../protocol/slots/slot-set.ts';
import { cutOf, replicationIdOf } from '../../protocol/text/history.ts';
import { type InfoFields, infoNumber } from '../../protocol/text/info.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';

/** A point in a replication stream. */
export interface Position {
  /** The replication ID. */
  readonly id: string;
  readonly offset: number;
}

/** A server outside a cluster is one shard with all slots. */
export interface Shard extends Peer {
  /** The sections server, persistence, replication and keyspace. */
  readonly info: InfoFields;
  readonly position: Position;
  readonly replicas: readonly Peer[];
  readonly slots: readonly SlotRange[];
  readonly migrating: readonly number[];
  readonly importing: readonly number[];
}

export interface Layout {
  /** The masters that own or import slots. Together they own all slots. */
  readonly shards: readonly Shard[];
  /** All masters and replicas. */
  readonly nodes: readonly Peer[];
  /**
   * Layouts that have a name in common belong to the same data set: node IDs in a cluster; outside one, run IDs,
   * replication IDs, and Sentinels with the name of their master.
   */
  readonly names: readonly string[];
  /** The CLUSTER NODES of the masters. */
  readonly lines: readonly NodeLine[];
}

/** Throws a temporary error while a slot has no master that answers. */
export type Finder = (earlier: Layout | undefined) => Promise<Layout>;

export const allSlots: readonly SlotRange[] = [{ first: 0, last: SLOT_COUNT - 1 }];

export function positionIn(info: InfoFields): Position {
  return { id: replicationIdOf(info) ?? '', offset: infoNumber(info, 'master_repl_offset') ?? 0 };
}

/** True if the server is in the stream of `position`, or took that stream over without losing a write before it. */
export function continues(info: InfoFields, { id, offset }: Position): boolean {
  if (replicationIdOf(info) === id) return true;
  const cut = cutOf(info);
  return cut?.replicationId === id && offset <= cut.offset;
}

/** Without a backlog, a master has no stream, and its offset does not count its writes. */
export function hasBacklog(info: InfoFields): boolean {
  return info.get('repl_backlog_active') === '1';
}

/** The slots whose keys are all on this shard. */
export function closedSlots({ slots, migrating }: Shard): readonly SlotRange[] {
  if (migrating.length === 0) return slots;
  const closed = SlotSet.fromRanges(slots);
  for (const slot of migrating) closed.delete(slot);
  return closed.ranges();
}

/** All slots but those that stayed on a shard which lost no write. `intact`: such shards, with their earlier slots. */
export function slotsInDoubt(intact: readonly (readonly [Shard, readonly SlotRange[]])[]): SlotSet {
  const doubted = SlotSet.fromRanges(allSlots);
  for (const [shard, earlier] of intact) {
    const present = SlotSet.fromRanges(closedSlots(shard));
    for (const slot of SlotSet.fromRanges(earlier)) if (present.has(slot)) doubted.delete(slot);
  }
  return doubted;
}
