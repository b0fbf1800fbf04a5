/** Defines the values of keys as they are decoded from RDB files and DUMP payloads. */

import type { Int64 } from '../../core/int64.ts';
import type { StreamId } from '../text/stream-id.ts';
import type { RdbVectorSet } from './vector-sets.ts';

export interface RdbStreamEntry {
  readonly id: StreamId;
  /** Field names. Entries with the same names as their node share its array. */
  readonly names: readonly string[];
  /** One value per name. */
  readonly values: readonly string[];
  /** Marked as deleted, but still part of the node. */
  readonly deleted: boolean;
}

/** Consecutive entries that Redis stores in one listpack. */
export interface RdbStreamNode {
  readonly id: StreamId;
  /** Entries with exactly these field names do not repeat them in the file. */
  readonly names: readonly string[];
  readonly entries: readonly RdbStreamEntry[];
}

export interface RdbConsumer {
  readonly name: string;
  /** Unix ms. */
  readonly seenAtMs: number;
  /** When it last received an entry, Unix ms. Older formats lack this and use seenAtMs. */
  readonly activeAtMs?: number;
}

export interface RdbPendingEntry {
  readonly id: StreamId;
  readonly consumer: string;
  /** Unix ms. */
  readonly deliveredAtMs: number;
  readonly deliveryCount: number;
}

export interface RdbStreamGroup {
  readonly name: string;
  readonly lastId: StreamId;
  /** Undefined if unknown. */
  readonly entriesRead: Int64 | undefined;
  readonly consumers: readonly RdbConsumer[];
  readonly pending: readonly RdbPendingEntry[];
  /**
   * Pending entries that XNACK took from their consumers, in the order of redelivery; absent if there are none.
   * `pending` has them under a consumer with an empty name, as XPENDING shows them.
   */
  readonly released?: readonly StreamId[];
}

/** What a stream remembers to recognise a repeated XADD with IDMP. */
export interface RdbIdempotency {
  /** How long a message is remembered, from the time in the id of its entry. */
  readonly seconds: number;
  readonly maxMessages: number;
  readonly producers: readonly {
    readonly name: string;
    readonly messages: readonly { readonly name: string; readonly id: StreamId }[];
  }[];
  readonly added: Int64;
  readonly duplicates: Int64;
}

export interface RdbStream {
  readonly type: 'stream';
  /** Number of entries without the deleted ones. */
  readonly size: number;
  readonly nodes: Iterable<RdbStreamNode>;
  readonly lastId: StreamId;
  readonly firstId: StreamId;
  readonly maxDeletedId: StreamId;
  readonly entriesAdded: Int64;
  readonly groups: readonly RdbStreamGroup[];
  /** Since Redis 8.6. */
  readonly idempotency?: RdbIdempotency;
}

export interface RdbList {
  readonly type: 'list';
  readonly size: number;
  readonly elements: Iterable<string>;
}

export interface RdbSet {
  readonly type: 'set';
  readonly size: number;
  readonly members: Iterable<string>;
}

/** `packed`: read from a listpack or ziplist. Redis keeps that encoding even if the texts exceed its limit. */
export interface RdbHash {
  readonly type: 'hash';
  readonly size: number;
  readonly packed?: boolean;
  readonly entries: Iterable<readonly [field: string, value: string]>;
  /** Expiry in Unix ms of the fields that have one. Absent if no field has. */
  readonly expiries?: ReadonlyMap<string, number>;
}

/** `packed`: as for a hash. */
export interface RdbSortedSet {
  readonly type: 'zset';
  readonly size: number;
  readonly packed?: boolean;
  /** In ascending order of score when written, in the order of the file when read. */
  readonly entries: Iterable<readonly [member: string, score: number]>;
}

export type RdbCollection = RdbList | RdbSet | RdbHash | RdbSortedSet | RdbStream | RdbVectorSet;

/**
 * A decoded value. Texts are latin1 strings, one character per byte. The caller owns the iterables: the elements of a
 * list are an array, the members of a set a Set, the entries of a hash or sorted set a Map. Collections too large for
 * a Set or Map are arrays without duplicates. Only a stream can be empty.
 */
export type RdbValue = string | RdbCollection;
