/**
 * Reads and writes hashes with field expiry: types 24 and 25 of Redis 7.4 and 8, 22 and 23 of the release candidates of
 * 7.4, and Valkey 9's own type 22. Source: Redis and Valkey rdb.c rdbSaveObject, rdbLoadObject.
 */

import type { ByteReader, ByteWriter } from '../../core/bytes.ts';
import { timeAsInt64 } from '../../core/int64.ts';
import { hashOf } from './hashes.ts';
import { readLength, writeLength } from './lengths.ts';
import { ListpackReader } from './listpack.ts';
import { readBytes, readString, writeString } from './strings.ts';
import type { RdbHash } from './values.ts';

/** Valkey's expiry of a field that does not expire. */
const NO_EXPIRY = -1;

class FieldCollector {
  readonly #entries = new Map<string, string>();
  readonly #expiries = new Map<string, number>();
  #count = 0;

  /** `expireAtMs` is Unix ms; 0 or less means no expiry. */
  add(field: string, value: string, expireAtMs: number): void {
    this.#count++;
    this.#entries.set(field, value);
    if (expireAtMs > 0) this.#expiries.set(field, expireAtMs);
  }

  finish(packed: boolean): RdbHash {
    const hash = hashOf(this.#entries, this.#count, packed);
    return this.#expiries.size === 0 ? hash : { ...hash, expiries: this.#expiries };
  }
}

/**
 * Reads types 24 and 22. Type 24 begins with the earliest expiry; each field has 0 for none, or 1 + the distance to
 * it.
 */
export function readExpiringHash(reader: ByteReader, isRelative: boolean): RdbHash {
  const earliestMs = isRelative ? readTimeMs(reader) : 1;
  const fields = new FieldCollector();
  for (let left = readLength(reader); left > 0; left--) {
    const time = readLength(reader);
    fields.add(readString(reader), readString(reader), time === 0 ? 0 : earliestMs + time - 1);
  }
  return fields.finish(false);
}

/** Reads types 25 and 23: triples of field, value and expiry in Unix ms. Type 25 begins with the earliest expiry. */
export function readExpiringListpackHash(reader: ByteReader, hasEarliest: boolean): RdbHash {
  if (hasEarliest) readTimeMs(reader);
  const listpack = new ListpackReader(readBytes(reader));
  const fields = new FieldCollector();
  while (!listpack.done) fields.add(listpack.text(), listpack.text(), Number(listpack.integer()));
  return fields.finish(true);
}

export function readValkeyHash(reader: ByteReader): RdbHash {
  const fields = new FieldCollector();
  for (let left = readLength(reader); left > 0; left--)
    fields.add(readString(reader), readString(reader), readTimeMs(reader));
  return fields.finish(false);
}

/** Redis accepts no later expiry of a field than this, in the year 4199. Valkey accepts any. */
export const latestFieldExpiryMs = 2 ** 46 - 1;

/** Writes type 24. */
export function writeExpiringHash(writer: ByteWriter, hash: RdbHash, compress: boolean): void {
  const expiries = hash.expiries ?? new Map<string, number>();
  let earliestMs = latestFieldExpiryMs;
  for (const timeMs of expiries.values()) earliestMs = Math.min(earliestMs, timeMs);
  writer.i64le(BigInt(expiries.size === 0 ? 0 : earliestMs));
  writeLength(writer, hash.size);
  for (const [field, value] of hash.entries) {
    const timeMs = expiries.get(field);
    writeLength(writer, timeMs === undefined ? 0 : Math.min(timeMs, latestFieldExpiryMs) - earliestMs + 1);
    writeString(writer, field, compress);
    writeString(writer, value, compress);
  }
}

/** Writes Valkey's type 22. */
export function writeValkeyHash(writer: ByteWriter, hash: RdbHash, compress: boolean): void {
  writeLength(writer, hash.size);
  for (const [field, value] of hash.entries) {
    writeString(writer, field, compress);
    writeString(writer, value, compress);
    writer.i64le(timeAsInt64(hash.expiries?.get(field) ?? NO_EXPIRY));
  }
}

function readTimeMs(reader: ByteReader): number {
  return Number(reader.i64le());
}
