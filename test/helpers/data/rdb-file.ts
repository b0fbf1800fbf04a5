/** Reads the keys of an RDB file and verifies its checksum, with the project's own reader. */
import { readFileSync } from 'node:fs';
import { RdbReader } from '../../../src/protocol/rdb/reader.ts';
import type { RdbValue } from '../../../src/protocol/rdb/values.ts';

/** Returns values by "database key". Throws if the file is incomplete. */
export function keysOfRdb(path: string): Map<string, RdbValue> {
  const keys = new Map<string, RdbValue>();
  const reader = new RdbReader(
    {
      aux() {},
      functionLibrary() {},
      entry: ({ db, key, value }) => keys.set(`${db} ${key}`, value),
    },
    { checksum: true, databases: 16 },
  );
  reader.feed(readFileSync(path));
  reader.end();
  return keys;
}
