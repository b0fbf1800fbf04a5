/**
 * Reads streams in RDB: types 15 (Redis 5), 19 (7.0), 21 (7.2), 26 (8.6) and 27 (8.8). Source: Redis rdb.c
 * rdbLoadObject, and payloads of the servers.
 */
import { type ByteReader, BytesError } from '../../core/bytes.ts';
import { type Int64, narrow } from '../../core/int64.ts';
import { compareIds, MAX_ID, MIN_ID, type StreamId, toUint64 } from '../text/stream-id.ts';
import { readLength, readLength64 } from './lengths.ts';
import { entriesUpTo } from './stream-counter.ts';
import { readStreamNode } from './stream-nodes.ts';
import { readBytes, readString } from './strings.ts';
import type {
  RdbConsumer,
  RdbIdempotency,
  RdbPendingEntry,
  RdbStream,
  RdbStreamGroup,
  RdbStreamNode,
} from './values.ts';

/**
 * Version of the stream format: 2 added the number of entries ever added, 3 the active time of consumers, 4 idempotent
 * producers, 5 released entries.
 */
export type StreamGeneration = 1 | 2 | 3 | 4 | 5;

const ID_BYTES = 16;
/** An unknown number of read entries. */
const UNKNOWN = -1;

/** Reads a count, which servers treat as signed. */
function readCount(reader: ByteReader): Int64 {
  return narrow(BigInt.asIntN(64, readLength64(reader))) ?? 0;
}

/** Reads an id that is stored as two lengths. */
function readIdLengths(reader: ByteReader): StreamId {
  return { ms: toUint64(readLength64(reader)), seq: toUint64(readLength64(reader)) };
}

/** Reads an id that is stored as 16 bytes, big-endian. */
function readIdBytes(reader: ByteReader): StreamId {
  return { ms: toUint64(reader.u64be()), seq: toUint64(reader.u64be()) };
}

function readTimeMs(reader: ByteReader): number {
  const timeMs = Number(reader.i64le());
  if (!Number.isSafeInteger(timeMs)) throw new BytesError('a time out of range');
  return timeMs;
}

/**
 * Throws BytesError for streams that Redis rejects with sanitize-dump-payload, and for ids out of order. Like Redis, it
 * accepts a size that differs from the number of entries.
 */
export function readStream(reader: ByteReader, generation: StreamGeneration): RdbStream {
  const { nodes, firstFound, lastFound } = readNodes(reader);
  const size = readLength(reader);
  if (size > 0 && nodes.length === 0) throw new BytesError(`a stream of size ${size} without entries`);
  const lastId = readIdLengths(reader);
  if (lastFound !== undefined && compareIds(lastFound, lastId) > 0)
    throw new BytesError('a stream with an entry after its last id');
  const isCounted = generation >= 2;
  const stream = {
    type: 'stream' as const,
    size,
    nodes,
    lastId,
    // Older formats lack this. The first id of an empty stream is MAX_ID, as in Redis.
    firstId: isCounted ? readIdLengths(reader) : (firstFound ?? MAX_ID),
    maxDeletedId: isCounted ? readIdLengths(reader) : MIN_ID,
    entriesAdded: isCounted ? readCount(reader) : size,
  };
  const groups: RdbStreamGroup[] = [];
  const names = new Set<string>();
  for (let left = readLength(reader); left > 0; left--) {
    const group = readGroup(reader, stream, generation);
    if (names.has(group.name)) throw new BytesError('a stream with a duplicate group');
    names.add(group.name);
    groups.push(group);
  }
  return { ...stream, groups, ...(generation >= 4 && { idempotency: readIdempotency(reader) }) };
}

function readList<Item>(reader: ByteReader, readItem: () => Item): Item[] {
  const items: Item[] = [];
  for (let left = readLength(reader); left > 0; left--) items.push(readItem());
  return items;
}

function readIdempotency(reader: ByteReader): RdbIdempotency {
  return {
    seconds: readLength(reader),
    maxMessages: readLength(reader),
    producers: readList(reader, () => ({
      name: readString(reader),
      messages: readList(reader, () => ({ name: readString(reader), id: readIdLengths(reader) })),
    })),
    added: readCount(reader),
    duplicates: readCount(reader),
  };
}

/** `firstFound`, `lastFound`: the first and last entry that are not deleted. */
function readNodes(reader: ByteReader) {
  const nodes: RdbStreamNode[] = [];
  let firstFound: StreamId | undefined;
  let lastFound: StreamId | undefined;
  let last: StreamId | undefined;
  for (let left = readLength(reader); left > 0; left--) {
    const key = readBytes(reader);
    if (key.length !== ID_BYTES) throw new BytesError(`a stream node with an id of ${key.length} bytes`);
    const id = { ms: toUint64(key.readBigUInt64BE(0)), seq: toUint64(key.readBigUInt64BE(8)) };
    if (last !== undefined && compareIds(last, id) >= 0) throw outOfOrder();
    const node = readStreamNode(readBytes(reader), id);
    if (node.entries.length === 0) throw new BytesError('a stream node without entries');
    last = undefined;
    for (const entry of node.entries) {
      // The first entry may have the same id as its node.
      if (last === undefined ? compareIds(id, entry.id) > 0 : compareIds(last, entry.id) >= 0)
        throw outOfOrder();
      last = entry.id;
      if (entry.deleted) continue;
      firstFound ??= entry.id;
      lastFound = entry.id;
    }
    nodes.push(node);
  }
  return { nodes, firstFound, lastFound };
}

function outOfOrder(): BytesError {
  return new BytesError('a stream with entries out of order');
}

type PendingOwner = Omit<RdbPendingEntry, 'consumer'> & { consumer: string | undefined };

function readGroup(
  reader: ByteReader,
  stream: Omit<RdbStream, 'groups'>,
  generation: StreamGeneration,
): RdbStreamGroup {
  const name = readString(reader);
  const lastId = readIdLengths(reader);
  const counted = generation >= 2 ? readCount(reader) : entriesUpTo(stream, lastId);
  const owners = readPending(reader);
  const consumers: RdbConsumer[] = [];
  const names = new Set<string>();
  for (let left = readLength(reader); left > 0; left--) {
    const consumer = readConsumer(reader, owners, generation);
    if (names.has(consumer.name)) throw new BytesError('a group with a duplicate consumer');
    names.add(consumer.name);
    consumers.push(consumer);
  }
  const released = generation >= 5 ? readOwned(reader, owners, '') : [];
  if (released.length > 0 && !names.has('')) consumers.unshift({ name: '', seenAtMs: 0, activeAtMs: 0 });
  const pending: RdbPendingEntry[] = [];
  for (const { consumer, id, deliveredAtMs, deliveryCount } of owners.values()) {
    if (consumer === undefined) throw new BytesError('a pending entry without a consumer');
    pending.push({ id, consumer, deliveredAtMs, deliveryCount });
  }
  const entriesRead = counted === UNKNOWN ? undefined : counted;
  return { name, lastId, entriesRead, consumers, pending, ...(released.length > 0 && { released }) };
}

/** Returns the entries in order of their ids, keyed by the 16 bytes of the id. */
function readPending(reader: ByteReader): Map<string, PendingOwner> {
  const owners = new Map<string, PendingOwner>();
  let before: StreamId | undefined;
  for (let left = readLength(reader); left > 0; left--) {
    const start = reader.offset;
    const id = readIdBytes(reader);
    const key = reader.bytes.latin1Slice(start, reader.offset);
    const deliveredAtMs = readTimeMs(reader);
    const deliveryCount = Math.min(readLength(reader), Number.MAX_SAFE_INTEGER);
    if (before !== undefined && compareIds(before, id) >= 0)
      throw new BytesError('a group with pending entries out of order');
    before = id;
    owners.set(key, { consumer: undefined, id, deliveredAtMs, deliveryCount });
  }
  return owners;
}

function readConsumer(
  reader: ByteReader,
  owners: ReadonlyMap<string, PendingOwner>,
  generation: StreamGeneration,
): RdbConsumer {
  const name = readString(reader);
  const seenAtMs = readTimeMs(reader);
  const activeAtMs = generation >= 3 ? readTimeMs(reader) : seenAtMs;
  readOwned(reader, owners, name);
  return { name, seenAtMs, activeAtMs };
}

/** Reads ids of pending entries, and assigns these to a consumer. */
function readOwned(reader: ByteReader, owners: ReadonlyMap<string, PendingOwner>, name: string): StreamId[] {
  return readList(reader, () => {
    const owner = owners.get(reader.latin1(ID_BYTES));
    if (owner === undefined)
      throw new BytesError('a consumer with an entry that is not pending in its group');
    if (owner.consumer !== undefined) throw new BytesError('a pending entry with two consumers');
    owner.consumer = name;
    return owner.id;
  });
}
