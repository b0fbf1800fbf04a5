/**
 * Removes the nodes without entries from a stream. XDEL and then XTRIM MINID leave such a node, and Redis 8.8.0 cannot
 * read it (redis#15808). Pure.
 */
import { ByteReader, ByteWriter } from '../../core/bytes.ts';
import { readLength, writeLength } from './lengths.ts';
import { ListpackReader } from './listpack.ts';
import { rdbTypes } from './objects.ts';
import type { RawObject } from './raw-object.ts';
import { readBytes } from './strings.ts';

/** Returns other values, and streams without such a node, as they are. Throws BytesError. */
export function withoutEmptyNodes(object: RawObject): RawObject {
  const { type, body } = object;
  if (rdbTypes.get(type)?.name !== 'stream') return object;
  const reader = new ByteReader(body);
  const count = readLength(reader);
  const kept: Buffer[] = [];
  for (let left = count; left > 0; left--) {
    const start = reader.offset;
    // A node is its ID and a listpack, which begins with the number of its entries.
    readBytes(reader);
    if (new ListpackReader(readBytes(reader)).integer() !== 0) kept.push(body.subarray(start, reader.offset));
  }
  if (kept.length === count) return object;
  const head = new ByteWriter();
  writeLength(head, kept.length);
  return { type, body: Buffer.concat([head.bytes(), ...kept, body.subarray(reader.offset)]) };
}
