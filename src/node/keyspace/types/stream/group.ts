/**
 * Consumer groups: the last delivered ID, the consumers, and the pending entries, which were
 * delivered but not acknowledged.
 * Source: Redis stream.h streamCG, streamConsumer, streamNACK; t_stream.c streamDelConsumer.
 */
import type { Int64 } from '../../../../core/int64.ts';
import type { RdbStreamGroup } from '../../../../protocol/rdb/values.ts';
import type { StreamId } from '../../../../protocol/text/stream-id.ts';
import { Counted, textBytes } from '../memory.ts';
import { IdList } from './id-list.ts';

/** Measured in V8: a group, a consumer, and a pending entry in both lists. */
const GROUP_BYTES = 500;
const CONSUMER_BYTES = 250;
const PENDING_BYTES = 90;

/** An entry that was delivered but not acknowledged. */
export interface PendingEntry {
  readonly id: StreamId;
  consumer: Consumer;
  /** Unix ms. */
  deliveredAtMs: number;
  deliveryCount: number;
}

export class Consumer {
  readonly name: string;
  /** Unix ms. */
  seenAtMs: number;
  /** When it last received or claimed an entry, Unix ms; -1 if it never did. */
  activeAtMs: number;
  readonly pending = new IdList<PendingEntry>();

  constructor(name: string, seenAtMs: number, activeAtMs: number) {
    this.name = name;
    this.seenAtMs = seenAtMs;
    this.activeAtMs = activeAtMs;
  }
}

/** Sorts by the bytes of the names, the order of Redis's radix trees. */
export function byName<T extends { readonly name: string }>(named: Iterable<T>): T[] {
  return [...named].sort((a, b) => (a.name < b.name ? -1 : 1));
}

export class Group extends Counted {
  readonly name: string;
  /** ID of the last delivered entry. */
  lastId: StreamId;
  /** Number of entries ever added to the stream that the group has read; undefined if unknown. */
  entriesRead: Int64 | undefined;
  readonly consumers = new Map<string, Consumer>();
  readonly pending = new IdList<PendingEntry>();

  constructor(name: string, lastId: StreamId, entriesRead: Int64 | undefined) {
    super(GROUP_BYTES + textBytes(name));
    this.name = name;
    this.lastId = lastId;
    this.entriesRead = entriesRead;
  }

  static from({ name, lastId, entriesRead, consumers, pending }: RdbStreamGroup): Group {
    const group = new Group(name, lastId, entriesRead);
    for (const consumer of consumers)
      group.addConsumer(consumer.name, consumer.seenAtMs, consumer.activeAtMs ?? consumer.seenAtMs);
    for (const { id, consumer: owner, deliveredAtMs, deliveryCount } of pending) {
      const consumer = group.consumers.get(owner);
      if (consumer === undefined)
        throw new Error(`the consumer '${owner}' of a pending entry does not exist`);
      group.#insert({ id, consumer, deliveredAtMs, deliveryCount });
    }
    return group;
  }

  /** Adds a consumer whose name does not exist yet. */
  addConsumer(name: string, nowMs: number, activeAtMs = -1): Consumer {
    const consumer = new Consumer(name, nowMs, activeAtMs);
    this.consumers.set(name, consumer);
    this.count(CONSUMER_BYTES + textBytes(name));
    return consumer;
  }

  /** Removes the consumer and its pending entries. */
  removeConsumer(consumer: Consumer): void {
    for (const { id } of consumer.pending) this.pending.delete(id);
    this.consumers.delete(consumer.name);
    this.count(-CONSUMER_BYTES - textBytes(consumer.name) - consumer.pending.size * PENDING_BYTES);
  }

  /** Delivers an entry to a consumer and resets its delivery count, even if it is pending for another consumer. */
  deliver(id: StreamId, consumer: Consumer, nowMs: number): PendingEntry {
    const known = this.pending.find(id);
    if (known === undefined) {
      const entry = { id, consumer, deliveredAtMs: nowMs, deliveryCount: 1 };
      this.#insert(entry);
      return entry;
    }
    this.give(known, consumer);
    known.deliveredAtMs = nowMs;
    known.deliveryCount = 1;
    return known;
  }

  /** Assigns a pending entry to a consumer, which may already own it. */
  give(entry: PendingEntry, consumer: Consumer): void {
    if (entry.consumer === consumer) return;
    entry.consumer.pending.delete(entry.id);
    entry.consumer = consumer;
    consumer.pending.add(entry);
  }

  /** Removes a pending entry. */
  remove(entry: PendingEntry): void {
    if (!this.pending.delete(entry.id)) return;
    entry.consumer.pending.delete(entry.id);
    this.count(-PENDING_BYTES);
  }

  copy(): Group {
    return Group.from(this.toRdb());
  }

  toRdb(): RdbStreamGroup {
    const { name, lastId, entriesRead, consumers } = this;
    const pending = Array.from(this.pending, (entry) => ({ ...entry, consumer: entry.consumer.name }));
    return { name, lastId, entriesRead, consumers: [...consumers.values()], pending };
  }

  #insert(entry: PendingEntry): void {
    this.pending.add(entry);
    entry.consumer.pending.add(entry);
    this.count(PENDING_BYTES);
  }
}
