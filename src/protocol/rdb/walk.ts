/**
 * Parses the structure of an RDB file or stream that arrives in chunks of any size: header, opcodes, keys with their
 * metadata, end and checksum. A visitor reads the values. Lengths in the file never cause an allocation by
 * themselves. An incomplete value is only measured as its bytes arrive, and read when it is complete, so the cost per
 * byte does not depend on the size of values or chunks.
 * Source: Redis rdb.c rdbLoadRioWithLoadingCtx, rdbFunctionLoad, rdbLoadCheckModuleValue.
 */
import { ByteReader, BytesError, EndOfInputError } from '../../core/bytes.ts';
import { keySlot, SLOT_COUNT } from '../slots/key-slot.ts';
import { SlotSet } from '../slots/slot-set.ts';
import { newestRdbVersion } from '../text/releases.ts';
import { Crc64 } from './crc64.ts';
import { printableKey, RdbChecksumError, RdbError, RdbUnknownContent } from './errors.ts';
import { readLength } from './lengths.ts';
import { skipModuleAux } from './modules.ts';
import { MODULE_VALUE, rdbTypes } from './objects.ts';
import { opcodes } from './opcodes.ts';
import { type ObjectWalk, skipObject, walkOver } from './skip.ts';
import { readString } from './strings.ts';
import {
  byteOfType,
  type Family,
  FIRST_VERSION_WITH_CHECKSUM,
  familyInMagic,
  isKnownVersion,
  MAGIC_BYTES,
  REDIS_8_VERSION,
  typeOfByte,
  versionInMagic,
} from './version.ts';

/** Metadata that precedes a key. */
export interface KeyFacts {
  readonly db: number;
  /** Unix ms, possibly in the past; -1 without an expiry. */
  readonly expireAtMs: number;
  /** Idle time in seconds; -1 if the file has none. */
  readonly idleSeconds: number;
  /** LFU counter; -1 if the file has none. */
  readonly frequency: number;
}

/** Receives the contents of a file in order. An exception from a visitor stops the walk. */
export interface RdbVisitor {
  aux(name: string, value: string): void;
  /** The code of a function library, as for FUNCTION LOAD. */
  functionLibrary(code: string): void;
  /** Auxiliary data of a module, from its ID to its end mark. `body` is only valid during the call. */
  moduleAux?(body: Buffer): void;
  /** The keys that follow belong to this database. */
  database(db: number): void;
  /** The number of keys that follow for this database, according to the file. Do not allocate memory based on it. */
  keyCount(db: number, keys: number): void;
  /**
   * Reads a value. Must throw EndOfInputError, without side effects, if the value is incomplete; it is called again
   * when the value is complete. `facts` is only valid during the call.
   */
  value(key: string, type: number, reader: ByteReader, facts: KeyFacts): void;
}

export interface WalkOptions {
  /** How errors refer to the file: "the RDB is malformed at byte 9". */
  readonly name: 'the RDB' | 'it';
  /** Verify the checksum. A file without one (zero) is always accepted. */
  readonly checksum: boolean;
  /** Read files of unknown versions, as far as their types and opcodes are known. */
  readonly anyVersion?: boolean;
  /** The size of the file, if known. A value whose length reaches past the end is refused before it is buffered. */
  readonly fileBytes?: number | undefined;
}

export class RdbWalk {
  readonly #visitor: RdbVisitor;
  readonly #options: WalkOptions;
  readonly #crc = new Crc64();
  readonly #facts = { db: 0, expireAtMs: -1, idleSeconds: -1, frequency: -1 };
  /**
   * Slots that the node was importing when it saved the file. Their keys are an incomplete copy, which a server drops
   * when it loads the file; the owner has them all.
   */
  #importing: SlotSet | undefined;
  #version = 0;
  #family: Family = 'redis';
  #done = false;
  #isChecked = false;
  /** Buffer with the bytes of an incomplete item. Only the first #heldBytes are used. */
  #held: Buffer = Buffer.alloc(0);
  #heldBytes = 0;
  #consumedBytes = 0;
  /** Offset and type of the current item's value; -1 before the value begins. */
  #valueAt = -1;
  #valueType = -1;
  /** How far an incomplete value has been measured. */
  #measured: { readonly walk: ObjectWalk; at: number } | undefined;

  constructor(visitor: RdbVisitor, options: WalkOptions) {
    this.#visitor = visitor;
    this.#options = options;
  }

  /** True after the whole file is read and its checksum verified. */
  get done(): boolean {
    return this.#done;
  }

  /** True if the file has a checksum, and it was found to be right. */
  get isChecked(): boolean {
    return this.#isChecked;
  }

  /** The RDB version; 0 until the header is read. */
  get version(): number {
    return this.#version;
  }

  /** True after the header of a version that no known release writes. */
  get hasUnknownVersion(): boolean {
    return this.#version !== 0 && !isKnownVersion(this.#version, this.#family);
  }

  /**
   * Reads a chunk and returns how many of its bytes belong to the file: fewer than given if the file ends in it.
   * Values given to the visitor may share memory with `chunk`; nothing else refers to it. After an RdbError, the walk
   * cannot be used any more.
   */
  feed(chunk: Buffer): number {
    if (this.#done || chunk.length === 0) return 0;
    const heldBytes = this.#heldBytes;
    const reader = new ByteReader(heldBytes === 0 ? chunk : this.#heldWith(chunk));
    const consumed = this.#measure(reader) ? this.#readItems(reader) : 0;
    this.#consumedBytes += consumed;
    if (this.#done) return consumed - heldBytes;
    if (consumed > 0 || heldBytes === 0) this.#hold(reader.bytes.subarray(consumed));
    return chunk.length;
  }

  /** Call this after the last chunk. Throws RdbError if the file is incomplete. */
  end(): void {
    if (!this.#done) throw this.#endedEarly(this.#consumedBytes + this.#heldBytes);
  }

  #endedEarly(bytes: number): RdbError {
    return new RdbError(`${this.#options.name} ended early, after ${bytes} bytes`);
  }

  /** Throws RdbError if the file cannot reach `offset`, which counts from the first byte that is not consumed. */
  #requireUpTo(offset: number): void {
    const { fileBytes = Number.POSITIVE_INFINITY } = this.#options;
    if (this.#consumedBytes + offset > fileBytes) throw this.#endedEarly(fileBytes);
  }

  #hold(bytes: Buffer): void {
    // Copy, because the caller owns the chunk, and values that were read may share memory with the old buffer.
    this.#held = Buffer.from(bytes);
    this.#heldBytes = bytes.length;
  }

  /** Appends `chunk` to the held bytes. The buffer doubles each time, so that copying stays linear. */
  #heldWith(chunk: Buffer): Buffer {
    const bytes = this.#heldBytes + chunk.length;
    if (bytes > this.#held.length) {
      const larger = Buffer.allocUnsafe(Math.max(bytes, 2 * this.#heldBytes));
      this.#held.copy(larger, 0, 0, this.#heldBytes);
      this.#held = larger;
    }
    chunk.copy(this.#held, this.#heldBytes);
    this.#heldBytes = bytes;
    return this.#held.subarray(0, bytes);
  }

  /** Measures the incomplete value. Returns true if it is complete now, or if there is none. */
  #measure(reader: ByteReader): boolean {
    const measured = this.#measured;
    if (measured === undefined) return true;
    const itemStart = reader.offset;
    reader.offset = measured.at;
    try {
      measured.walk.advance(reader);
    } catch (error) {
      if (!(error instanceof EndOfInputError)) throw this.#toRdbError(error, itemStart);
      this.#requireUpTo(
        Math.max(reader.end + error.missingBytes, reader.offset + measured.walk.leastBytesLeft),
      );
      measured.at = reader.offset;
      return false;
    }
    reader.offset = itemStart;
    return true;
  }

  /** Reads complete items and returns their total length. */
  #readItems(reader: ByteReader): number {
    let itemStart = 0;
    try {
      while (!this.#done) {
        itemStart = reader.offset;
        this.#valueAt = -1;
        if (this.#version === 0) this.#readMagic(reader);
        else this.#readItem(reader, typeOfByte(reader.u8(), this.#family));
        this.#measured = undefined;
      }
      return reader.offset;
    } catch (error) {
      if (!(error instanceof EndOfInputError) || !this.#isIncomplete(reader, itemStart))
        throw this.#toRdbError(error, itemStart);
      this.#requireUpTo(reader.end + error.missingBytes);
      if (this.#options.checksum) this.#crc.update(reader.bytes, 0, itemStart);
      return itemStart;
    }
  }

  /**
   * After an EndOfInputError: true if more input helps, false if the error is inside a complete but malformed value.
   */
  #isIncomplete(reader: ByteReader, itemStart: number): boolean {
    if (this.#measured !== undefined) return false;
    const walk = this.#valueAt < 0 ? undefined : walkOver(this.#valueType);
    if (walk === undefined) return true;
    this.#measured = { walk, at: this.#valueAt };
    if (this.#measure(reader)) return false;
    this.#measured.at -= itemStart;
    return true;
  }

  #toRdbError(error: unknown, at: number): unknown {
    if (!(error instanceof BytesError)) return error;
    const place = this.#consumedBytes + at;
    return new RdbError(`${this.#options.name} is malformed at byte ${place}: ${error.message}`);
  }

  #readMagic(reader: ByteReader): void {
    const magic = reader.latin1(MAGIC_BYTES);
    const version = versionInMagic(magic);
    if (version === undefined)
      throw new RdbError(`${this.#options.name} does not begin with REDIS or VALKEY and a version`);
    this.#family = familyInMagic(magic);
    if (version === 0 || !(this.#options.anyVersion === true || isKnownVersion(version, this.#family)))
      throw new RdbError(
        `RDB version ${version} is not supported, only 1 to ${newestRdbVersion('redis')} and ${newestRdbVersion('valkey')} are`,
      );
    this.#version = version;
  }

  #readEnd(reader: ByteReader): void {
    const end = reader.offset;
    if (this.#version >= FIRST_VERSION_WITH_CHECKSUM) {
      const low = reader.u32le();
      const high = reader.u32le();
      const unknown = low === 0 && high === 0;
      if (this.#options.checksum && !unknown) {
        this.#crc.update(reader.bytes, 0, end);
        if (low !== this.#crc.low || high !== this.#crc.high)
          throw new RdbChecksumError('its checksum is wrong: it is damaged');
        this.#isChecked = true;
      }
    }
    this.#done = true;
  }

  /** Reads an opcode with its arguments, or a key with its value. */
  #readItem(reader: ByteReader, type: number): void {
    switch (type) {
      case opcodes.eof:
        this.#readEnd(reader);
        break;
      case opcodes.expireMs:
        this.#facts.expireAtMs = readMilliseconds(reader);
        break;
      case opcodes.expireSeconds:
        this.#facts.expireAtMs = reader.i32le() * 1000;
        break;
      case opcodes.idle:
        this.#facts.idleSeconds = readLength(reader);
        break;
      case opcodes.frequency:
        this.#facts.frequency = reader.u8();
        break;
      case opcodes.selectDb:
        this.#facts.db = readLength(reader);
        this.#visitor.database(this.#facts.db);
        break;
      case opcodes.resizeDb: {
        const keys = readLength(reader);
        readLength(reader);
        this.#visitor.keyCount(this.#facts.db, keys);
        break;
      }
      case opcodes.slotInfo:
        for (let field = 0; field < 3; field++) readLength(reader);
        break;
      case opcodes.aux:
        this.#visitor.aux(readString(reader), readString(reader));
        break;
      case opcodes.moduleAux:
        this.#readModuleAux(reader);
        break;
      case opcodes.function2:
        this.#visitor.functionLibrary(readString(reader));
        break;
      case opcodes.functionPreRelease:
        this.#visitor.functionLibrary(readPreReleaseFunction(reader));
        break;
      case opcodes.slotImport:
        if (this.#family === 'valkey') this.#readSlotImport(reader);
        else if (this.#version <= REDIS_8_VERSION) throw new BytesError(`unknown opcode ${type}`);
        else
          throw new RdbUnknownContent(`${this.#options.name} has key metadata of a module (opcode ${type})`);
        break;
      default:
        this.#readKey(reader, type);
    }
  }

  #readModuleAux(reader: ByteReader): void {
    // It has the form of a module's value and can be as large, so it is measured like one.
    this.#valueAt = reader.offset;
    this.#valueType = MODULE_VALUE;
    skipModuleAux(reader);
    this.#visitor.moduleAux?.(reader.bytes.subarray(this.#valueAt, reader.offset));
  }

  #readSlotImport(reader: ByteReader): void {
    readString(reader);
    const slots = new SlotSet(this.#importing ?? []);
    for (let ranges = readLength(reader); ranges > 0; ranges--) {
      const [first, last] = [readLength(reader), readLength(reader)];
      if (first > last || last >= SLOT_COUNT)
        throw new BytesError(`an import of the invalid slots ${first}-${last}`);
      for (let slot = first; slot <= last; slot++) slots.add(slot);
    }
    this.#importing = slots;
  }

  #readKey(reader: ByteReader, type: number): void {
    if (!rdbTypes.has(type) && this.#version > REDIS_8_VERSION)
      throw new RdbUnknownContent(`${this.#options.name} has the unknown ${describeUnknown(type, reader)}`);
    const key = readString(reader);
    const facts = this.#facts;
    this.#valueAt = reader.offset;
    this.#valueType = type;
    if (this.#importing?.has(keySlot(key)) === true) skipObject(reader, type);
    else this.#visitor.value(key, type, reader, facts);
    facts.expireAtMs = -1;
    facts.idleSeconds = -1;
    facts.frequency = -1;
  }
}

/** Types are numbered upwards from 0 and followed by a key, opcodes downwards from 255. */
function describeUnknown(type: number, reader: ByteReader): string {
  const byte = byteOfType(type);
  return byte < 128 ? `type ${byte} at the key "${printableKey(readString(reader))}"` : `opcode ${byte}`;
}

function readMilliseconds(reader: ByteReader): number {
  const low = reader.u32le();
  return reader.i32le() * 0x1_0000_0000 + low;
}

/**
 * Converts a library of the 7.0 release candidates to the final format, which begins with a line `#!engine
 * name=library`.
 */
export function readPreReleaseFunction(reader: ByteReader): string {
  const name = readString(reader);
  const engine = readString(reader);
  if (readLength(reader) !== 0) readString(reader);
  return `#!${engine} name=${name}\n${readString(reader)}`;
}
