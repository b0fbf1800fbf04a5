/** Describes a master with its slots, and tells whether it has the writes that an earlier master had. Pure. */
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import { type SlotRange, SlotSet } from '../../protocol/slots/slot-set.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { type InfoFields, infoNumber } from '../../protocol/text/info.ts';

/** A point in a replication stream. */
export interface Position {
  /** The replication ID. */
  readonly id: string;
  readonly offset: number;
}

/** A server outside a cluster is one shard with all slots. */
export interface Shard {
  readonly address: Address;
  /** The sections server, persistence, replication and keyspace. */
  readonly info: InfoFields;
  readonly position: Position;
  readonly replicas: readonly Address[];
  readonly slots: readonly SlotRange[];
  readonly migrating: readonly number[];
  readonly importing: readonly number[];
}

export const allSlots: readonly SlotRange[] = [{ first: 0, last: SLOT_COUNT - 1 }];

export function positionIn(info: InfoFields): Position {
  return { id: info.get('master_replid') ?? '', offset: infoNumber(info, 'master_repl_offset') ?? 0 };
}

/** True if the server is in the stream of `position`, or took that stream over without losing a write before it. */
export function continues(info: InfoFields, { id, offset }: Position): boolean {
  if (info.get('master_replid') === id) return true;
  return info.get('master_replid2') === id && offset < (infoNumber(info, 'second_repl_offset') ?? 0);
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
