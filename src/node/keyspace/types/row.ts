/** Interface of a data type. Commands for keys of any type, DUMP, RESTORE and replication use it. */
import type { RdbSource } from '../../../protocol/rdb/objects.ts';
import type { RdbValue } from '../../../protocol/rdb/values.ts';
import type { Config } from '../../config/config.ts';
import type { Hasher } from '../hasher.ts';
import type { EncodingHint, TypeName, Value } from '../value.ts';
import type { Digest } from './digest.ts';

/** Shared objects for values: the configuration with encoding limits, and the hasher for members. */
export interface ValueHost {
  readonly config: Config;
  readonly memberHasher: Hasher;
}

export interface TypeRow<V extends Value = Value> {
  /** As in the reply of TYPE. */
  readonly name: TypeName;
  holds(value: Value): value is V;
  /** As in the reply of OBJECT ENCODING. */
  encoding(value: V, hint: EncodingHint): string;
  /** Returns an independent copy. */
  copy(value: V): V;
  /** Converts the value for an RDB file. The result is a view: write it before the next change. */
  toRdb(value: V): RdbSource;
  /** Converts a value from an RDB file. Returns undefined if it has another type. */
  fromRdb(value: RdbValue, host: ValueHost): V | undefined;
  /** Type number (server.h OBJ_STRING etc.), the first part of a digest. */
  readonly objectType: number;
  /**
   * Returns commands that recreate the value, with a limited number of elements each, for an
   * AOF without RDB preamble.
   * Source: aof.c rewriteListObject and similar functions.
   */
  rewrite(key: string, value: V): Iterable<readonly string[]>;
  /** Adds the value to a digest. Equal values have equal digests, whatever their encoding. */
  digest(value: V, digest: Digest): void;
}
