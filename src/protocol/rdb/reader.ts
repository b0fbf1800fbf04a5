/**
 * Decodes an RDB file or stream that arrives in chunks of any size, with the same decoders as DUMP payloads, and
 * detects its end. Source: Redis rdb.c rdbLoadRioWithLoadingCtx.
 */
import { type ByteReader, BytesError } from '../../core/bytes.ts';
import { printableKey, RdbError } from './errors.ts';
import { decoderOf, nameOfValue, rdbTypes } from './objects.ts';
import type { RdbValue } from './values.ts';
import { byteOfType } from './version.ts';
import { type KeyFacts, RdbWalk } from './walk.ts';

export { printableKey, RdbChecksumError, RdbError } from './errors.ts';
export { readPreReleaseFunction } from './walk.ts';

export interface RdbEntry extends KeyFacts {
  readonly key: string;
  readonly value: RdbValue;
}

/** Receives the contents of a file in order. An exception from a handler stops the reader. */
export interface RdbHandler {
  aux(name: string, value: string): void;
  /** The number of keys that follow for this database, according to the file. Do not allocate memory based on it. */
  keyCount?(db: number, keys: number): void;
  entry(entry: RdbEntry): void;
  /** The code of a function library, as for FUNCTION LOAD. */
  functionLibrary(code: string): void;
}

export interface RdbReaderOptions {
  /** Verify the checksum, as with rdbchecksum. A file without one (zero) is always accepted. */
  readonly checksum: boolean;
  /** Number of databases of this node. Keys in higher ones are rejected. */
  readonly databases: number;
}

export class RdbReader {
  readonly #handler: RdbHandler;
  readonly #databases: number;
  readonly #walk: RdbWalk;

  constructor(handler: RdbHandler, { checksum, databases }: RdbReaderOptions) {
    this.#handler = handler;
    this.#databases = databases;
    this.#walk = new RdbWalk(
      {
        aux: (name, value) => handler.aux(name, value),
        functionLibrary: (code) => handler.functionLibrary(code),
        database: (db) => this.#checkDatabase(db),
        keyCount: (db, keys) => handler.keyCount?.(db, keys),
        value: (key, type, reader, facts) => this.#readValue(key, type, reader, facts),
      },
      { name: 'the RDB', checksum },
    );
  }

  /** True after the whole file is read and its checksum verified. */
  get done(): boolean {
    return this.#walk.done;
  }

  /**
   * Reads a chunk and returns how many of its bytes belong to the file: fewer than given if the file ends in it. Keeps
   * no reference to `chunk`. After an RdbError, the reader cannot be used any more.
   */
  feed(chunk: Buffer): number {
    return this.#walk.feed(chunk);
  }

  /** Call this after the last chunk. Throws RdbError if the file is incomplete. */
  end(): void {
    this.#walk.end();
  }

  #checkDatabase(db: number): void {
    if (db >= this.#databases)
      throw new RdbError(`the RDB has keys in database ${db}, this node has ${this.#databases}`);
  }

  #readValue(key: string, type: number, reader: ByteReader, facts: KeyFacts): void {
    if (!rdbTypes.has(type)) throw new BytesError(`unknown type or opcode ${byteOfType(type)}`);
    const decode = decoderOf(type, reader);
    if (decode === undefined)
      throw new RdbError(
        `key "${printableKey(key)}" is a ${nameOfValue(type, reader)}, a type that is not supported`,
      );
    const value = decode(reader);
    const { db, expireAtMs, idleSeconds, frequency } = facts;
    this.#handler.entry({ db, key, value, expireAtMs, idleSeconds, frequency });
  }
}
