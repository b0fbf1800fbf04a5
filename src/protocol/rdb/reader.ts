/**
 * Decodes an RDB file or stream that arrives in chunks of any size, with the same decoders as DUMP payloads, and
 * detects its end. Source: Redis rdb.c rdbLoadRioWithLoadingCtx.
 */
import { type ByteReader, BytesError } from '../../core/bytes.ts';
import { printableKey, RdbError } from './errors.ts';
import { decoderOf, nameOfValue, rdbTypes } from './objects.ts';
import type { RdbValue } from './values.ts';
import { byteOfType } from './version.ts';
import { type KeyFacts, type RdbVisitor, RdbWalk } from './walk.ts';

export { printableKey, RdbChecksumError, RdbError } from './errors.ts';
export { readPreReleaseFunction } from './walk.ts';

export interface RdbEntry extends KeyFacts {
  readonly key: string;
  readonly value: RdbValue;
}

/** Receives the contents of a file in order. An exception from a handler stops the reader. */
export interface RdbHandler extends Pick<RdbVisitor, 'aux' | 'functionLibrary'> {
  keyCount?: RdbVisitor['keyCount'];
  entry(entry: RdbEntry): void;
}

export interface RdbReaderOptions {
  /** Verify the checksum, as with rdbchecksum. A file without one (zero) is always accepted. */
  readonly checksum: boolean;
  /** Number of databases of this node. Keys in higher ones are rejected. */
  readonly databases: number;
}

/** Keeps no reference to the chunks that it is fed. */
export class RdbReader extends RdbWalk {
  constructor(handler: RdbHandler, { checksum, databases }: RdbReaderOptions) {
    const visitor: RdbVisitor = {
      aux: (name, value) => handler.aux(name, value),
      functionLibrary: (code) => handler.functionLibrary(code),
      database: (db) => {
        if (db >= databases)
          throw new RdbError(`the RDB has keys in database ${db}, this node has ${databases}`);
      },
      keyCount: (db, keys) => handler.keyCount?.(db, keys),
      value: (key, type, reader, facts) => handler.entry(readEntry(key, type, reader, facts)),
    };
    super(visitor, { name: 'the RDB', checksum });
  }
}

function readEntry(key: string, type: number, reader: ByteReader, facts: KeyFacts): RdbEntry {
  if (!rdbTypes.has(type)) throw new BytesError(`unknown type or opcode ${byteOfType(type)}`);
  const decode = decoderOf(type, reader);
  if (decode === undefined)
    throw new RdbError(
      `key "${printableKey(key)}" is a ${nameOfValue(type, reader)}, a type that is not supported`,
    );
  const { db, expireAtMs, idleSeconds, frequency } = facts;
  return { db, key, value: decode(reader), expireAtMs, idleSeconds, frequency };
}
