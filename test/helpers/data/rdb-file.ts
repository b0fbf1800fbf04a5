/** Reads the keys of an RDB file and verifies its checksum, with the project's own reader. */

import { readFileSync } from 'node:fs';
import { ByteWriter } from '../../../src/core/bytes.ts';
import { Crc64 } from '../../../src/protocol/rdb/crc64.ts';
import { RdbReader } from '../../../src/protocol/rdb/reader.ts';
import type { RdbValue } from '../../../src/protocol/rdb/values.ts';

/** A reader that reports only the keys. */
export function entryReader(entry: ConstructorParameters<typeof RdbReader>[0]['entry']): RdbReader {
  return new RdbReader({ aux() {}, functionLibrary() {}, entry }, { checksum: true, databases: 16 });
}

/** Returns values by "database key". Throws if the file is incomplete. */
export function keysOfRdb(path: string): Map<string, RdbValue> {
  const keys = new Map<string, RdbValue>();
  const reader = entryReader(({ db, key, value }) => keys.set(`${db} ${key}`, value));
  reader.feed(readFileSync(path));
  reader.end();
  return keys;
}

/** Appends the checksum with which an RDB file and a DUMP payload end. */
export function withChecksum(body: Buffer): Buffer {
  const { low, high } = new Crc64().update(body);
  return Buffer.from(new ByteWriter().raw(body).u32le(low).u32le(high).bytes());
}
