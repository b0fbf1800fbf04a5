/** Writes streams in RDB: the formats of Redis 5 to 8.6. Source: Redis rdb.c rdbSaveObject, rdbSaveStreamPEL. */
import { ByteWriter } from '../../core/bytes.ts';
import type { Int64 } from '../../core/int64.ts';
import type { StreamId, Uint64 } from '../text/stream-id.ts';
import { writeLength, writeLength64 } from './lengths.ts';
import { writeStreamNode } from './stream-nodes.ts';
import type { StreamGeneration } from './stream-reader.ts';
import { writeString } from './strings.ts';
import type { RdbIdempotency, RdbPendingEntry, RdbStream, RdbStreamGroup } from './values.ts';

/** An unknown number of read entries. */
const UNKNOWN = -1;
const ID_BYTES = 16;

/** Writes a signed count as an unsigned 64-bit length. */
function writeCount(writer: ByteWriter, count: Int64 | Uint64): void {
  writeLength64(writer, BigInt.asUintN(64, BigInt(count)));
}

function writeIdLengths(writer: ByteWriter, { ms, seq }: StreamId): void {
  writeCount(writer, ms);
  writeCount(writer, seq);
}

function writeIdBytes(writer: ByteWriter, { ms, seq }: StreamId): void {
  writer.u64be(BigInt(ms)).u64be(BigInt(seq));
}

/** Sorts by name, the order of Redis's radix trees. */
function byName<T extends { readonly name: string }>(items: readonly T[]): T[] {
  return [...items].sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Buffers the nodes, because their number comes first. Generation 4 needs a stream with `idempotency`. */
export function writeStream(
  writer: ByteWriter,
  stream: RdbStream,
  compress: boolean,
  generation: Exclude<StreamGeneration, 5> = 2,
): void {
  const nodes = new ByteWriter();
  const key = new ByteWriter(ID_BYTES);
  let count = 0;
  for (const node of stream.nodes) {
    key.clear();
    writeIdBytes(key, node.id);
    writeString(nodes, key.bytes(), compress);
    writeString(nodes, writeStreamNode(node), compress);
    count++;
  }
  writeLength(writer, count);
  writer.raw(nodes.bytes());
  writeLength(writer, stream.size);
  writeIdLengths(writer, stream.lastId);
  if (generation >= 2) {
    writeIdLengths(writer, stream.firstId);
    writeIdLengths(writer, stream.maxDeletedId);
    writeCount(writer, stream.entriesAdded);
  }
  writeLength(writer, stream.groups.length);
  for (const group of byName(stream.groups)) writeGroup(writer, group, compress, generation);
  if (generation >= 4 && stream.idempotency !== undefined) writeIdempotency(writer, stream.idempotency);
}

function writeIdempotency(writer: ByteWriter, idempotency: RdbIdempotency): void {
  writeLength(writer, idempotency.seconds);
  writeLength(writer, idempotency.maxMessages);
  writeLength(writer, idempotency.producers.length);
  for (const producer of idempotency.producers) {
    writeString(writer, producer.name, false);
    writeLength(writer, producer.messages.length);
    for (const { name, id } of producer.messages) {
      writeString(writer, name, false);
      writeIdLengths(writer, id);
    }
  }
  writeCount(writer, idempotency.added);
  writeCount(writer, idempotency.duplicates);
}

function writeGroup(
  writer: ByteWriter,
  group: RdbStreamGroup,
  compress: boolean,
  generation: StreamGeneration,
): void {
  writeString(writer, group.name, compress);
  writeIdLengths(writer, group.lastId);
  if (generation >= 2) writeCount(writer, group.entriesRead ?? UNKNOWN);
  const pendingOf = new Map<string, RdbPendingEntry[]>(group.consumers.map(({ name }) => [name, []]));
  writeLength(writer, group.pending.length);
  for (const entry of group.pending) {
    writeIdBytes(writer, entry.id);
    writer.i64le(BigInt(entry.deliveredAtMs));
    writeLength(writer, entry.deliveryCount);
    pendingOf.get(entry.consumer)?.push(entry);
  }
  writeLength(writer, group.consumers.length);
  for (const { name, seenAtMs, activeAtMs = seenAtMs } of byName(group.consumers)) {
    writeString(writer, name, compress);
    writer.i64le(BigInt(seenAtMs));
    if (generation >= 3) writer.i64le(BigInt(activeAtMs));
    const own = pendingOf.get(name) ?? [];
    writeLength(writer, own.length);
    for (const { id } of own) writeIdBytes(writer, id);
  }
}
