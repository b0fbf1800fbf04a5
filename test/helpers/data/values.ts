/** Provides the limits and hasher that values need in tests, and encodes them in RDB and back. */
import { ByteReader, ByteWriter } from '../../../src/core/bytes.ts';
import { seededRandom } from '../../../src/core/random.ts';
import type { Config } from '../../../src/node/config/config.ts';
import { Hasher } from '../../../src/node/keyspace/hasher.ts';
import { Digest } from '../../../src/node/keyspace/types/digest.ts';
import type { TypeRow, ValueHost } from '../../../src/node/keyspace/types/row.ts';
import type { Value } from '../../../src/node/keyspace/value.ts';
import { readObject, typeOf, writeObject } from '../../../src/protocol/rdb/objects.ts';
import type { ExpiringHashFormat } from '../../../src/protocol/rdb/version.ts';

/** Provides these directives and throws for others. The caller may change them at any time. */
export function valueHost(limits: Record<string, number>): ValueHost {
  const number = (name: string): number => {
    const limit = limits[name];
    if (limit === undefined) throw new Error(`no directive ${name}`);
    return limit;
  };
  return {
    config: { number, text: () => 'latest' } as unknown as Config,
    memberHasher: new Hasher(seededRandom(7)),
  };
}

/** Encodes a value in RDB and decodes it again. */
export function throughRdb<V extends Value>(
  type: TypeRow<V>,
  value: V,
  host: ValueHost,
  compress = true,
  format: ExpiringHashFormat = 'valkey',
): V {
  const source = type.toRdb(value);
  const writer = new ByteWriter();
  writeObject(writer, source, compress, format);
  const reader = new ByteReader(Buffer.from(writer.bytes()));
  const read = type.fromRdb(readObject(reader, typeOf(source, format)), host);
  if (read === undefined || reader.remaining > 0) throw new Error('RDB returned no value, or bytes are left');
  return read;
}

export function digestOf<V extends Value>(type: TypeRow<V>, value: V): string {
  const digest = new Digest();
  type.digest(value, digest);
  return digest.hex;
}
