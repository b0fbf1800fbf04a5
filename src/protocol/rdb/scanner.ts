/**
 * Splits an RDB file into raw values for RESTORE. It only decodes the keys. It holds at most one chunk, or twice the
 * size of a single value. The checksum is verified at the end, so do not rely on any value before `end` succeeds.
 */

import type { ByteReader } from '../../core/bytes.ts';
import { type AuxData, describeAux } from '../modules/aux-data.ts';
import { printableKey, RdbError } from './errors.ts';
import type { RawObject } from './raw-object.ts';
import { skipObject, unsupportedTypeName } from './skip.ts';
import { type KeyFacts, RdbWalk, type WalkOptions } from './walk.ts';

export interface RdbKey extends KeyFacts {
  /** Latin1, one character per byte. */
  readonly key: string;
  /** May share memory with the chunks. */
  readonly object: RawObject;
}

/** Functions come before keys. `code` is the latin1 code of a library. */
export type RdbItem =
  { readonly kind: 'key'; readonly key: RdbKey } | { readonly kind: 'function'; readonly code: string };

interface ScanOptions extends Partial<Pick<WalkOptions, 'anyVersion' | 'checksum' | 'fileBytes'>> {
  /** Count bytes after the end of the file instead of refusing them. */
  readonly allowsRest?: boolean;
}

export class RdbScanner {
  /** The auxiliary fields "ctime", "repl-id" and "repl-offset", once they are read. */
  readonly aux = new Map<string, string>();
  /** The auxiliary data of modules that was read, unless it is empty. */
  readonly moduleData: AuxData[] = [];
  #items: RdbItem[] = [];
  #declaredKeys = 0;
  #fileBytes = 0;
  #restBytes = 0;
  readonly #allowsRest: boolean;
  readonly #walk: RdbWalk;

  constructor({ allowsRest = false, ...options }: ScanOptions = {}) {
    this.#allowsRest = allowsRest;
    this.#walk = new RdbWalk(
      {
        aux: (name, value) => {
          if (name === 'ctime' || name === 'repl-id' || name === 'repl-offset') this.aux.set(name, value);
        },
        functionLibrary: (code) => this.#items.push({ kind: 'function', code }),
        moduleAux: (body) => {
          const data = describeAux(body);
          if (data !== undefined) this.moduleData.push(data);
        },
        database: () => {},
        keyCount: (_, keys) => {
          this.#declaredKeys += keys;
        },
        value: (key, type, reader, facts) => this.#addKey(key, type, reader, facts),
      },
      { name: 'it', checksum: true, ...options },
    );
  }

  get hasUnknownVersion(): boolean {
    return this.#walk.hasUnknownVersion;
  }

  /** The bytes after the end of the file, and whether a checksum proves that it ends there. Undefined if there are none. */
  get rest(): { readonly at: number; readonly bytes: number; readonly isEndChecked: boolean } | undefined {
    if (this.#restBytes === 0) return undefined;
    return { at: this.#fileBytes, bytes: this.#restBytes, isEndChecked: this.#walk.isChecked };
  }

  /** Keys in the databases that were begun, according to the file. */
  get declaredKeys(): number {
    return this.#declaredKeys;
  }

  /** The RDB version; 0 until the header is read. */
  get version(): number {
    return this.#walk.version;
  }

  /**
   * Returns the items that `chunk` completes. They share its memory, so it must not change afterwards. Throws
   * RdbError.
   */
  feed(chunk: Buffer): RdbItem[] {
    const used = this.#walk.feed(chunk);
    this.#fileBytes += used;
    this.#restBytes += chunk.length - used;
    if (used < chunk.length && !this.#allowsRest) throw new RdbError('there is data after its end');
    const items = this.#items;
    this.#items = [];
    return items;
  }

  /** Call this after the last chunk. Throws RdbError if the file is incomplete or its checksum is wrong. */
  end(): void {
    this.#walk.end();
  }

  #addKey(key: string, type: number, reader: ByteReader, facts: KeyFacts): void {
    const unsupported = unsupportedTypeName(type);
    if (unsupported !== undefined)
      throw new RdbError(`its key "${printableKey(key)}" is a ${unsupported}, which cannot be restored`);
    const start = reader.offset;
    skipObject(reader, type);
    const object: RawObject = { type, body: reader.bytes.subarray(start, reader.offset) };
    const { db, expireAtMs, idleSeconds, frequency } = facts;
    this.#items.push({ kind: 'key', key: { db, key, object, expireAtMs, idleSeconds, frequency } });
  }
}
