/**
 * Writes an RDB file in pieces, which the caller takes as they grow, so that memory use does not depend on the size
 * of the file. Source: Redis rdb.c rdbSaveRio, rdbSaveInfoAuxFields, rdbSaveKeyValuePair.
 */
import { ByteWriter } from '../../core/bytes.ts';
import { Crc64 } from './crc64.ts';
import { writeLength } from './lengths.ts';
import { type RdbSource, typeOf, writeObject } from './objects.ts';
import { opcodes } from './opcodes.ts';
import { writeString } from './strings.ts';
import {
  byteOfType,
  type ExpiringHashFormat,
  magicOf,
  RDB_VERSION_WRITTEN,
  versionOfFormat,
} from './version.ts';

export interface RdbInfo {
  /** The Redis version to announce: "7.0.15". */
  readonly redisVersion: string;
  /** Unix seconds. */
  readonly createdAtSeconds: number;
  readonly usedMemoryBytes: number;
  /**
   * The position in the replication stream. Present in files from which a replica can continue with a partial resync.
   */
  readonly replication?: {
    /** The selected database of the stream. */
    readonly streamDb: number;
    readonly id: string;
    readonly offset: number;
  };
  /** Slots that are open on a master, for its new replicas: "6000<ID,7>ID,". */
  readonly openSlots?: string;
  /** The file is the base of an append only file. */
  readonly aofBase?: boolean;
  /** The file has hashes whose fields expire, so that only newer servers can read it. */
  readonly expiringHashes?: boolean;
  /** The file has vector sets, which only Redis 8 can read. The format must be that of Redis. */
  readonly vectorSets?: boolean;
}

/** Idle time or LFU counter of a key, for servers with a matching eviction policy. */
export type RdbUsage = { readonly idleSeconds: number } | { readonly frequency: number };

export interface RdbWriterOptions {
  /** Corresponds to rdbcompression. */
  readonly compress: boolean;
  /** Corresponds to rdbchecksum. Without it, the checksum is zero, which readers accept. */
  readonly checksum: boolean;
  /** Format of hashes whose fields expire. Default: that of Valkey 9. */
  readonly format?: ExpiringHashFormat;
}

const PIECE_BYTES = 64 * 1024;

export class RdbWriter {
  readonly #options: RdbWriterOptions;
  readonly #format: ExpiringHashFormat;
  readonly #crc = new Crc64();
  #piece = new ByteWriter(PIECE_BYTES);
  /** Bytes of the piece that are included in the checksum. */
  #summedBytes = 0;
  #selectedDb = -1;

  constructor(options: RdbWriterOptions) {
    this.#options = options;
    this.#format = options.format ?? 'valkey';
  }

  /** Bytes written since the last `take`. */
  get pendingBytes(): number {
    return this.#piece.length;
  }

  /** Returns the bytes written since the last call. The caller owns them. */
  take(): Buffer {
    this.#sum();
    const bytes = this.#piece.bytes();
    this.#piece = new ByteWriter(PIECE_BYTES);
    this.#summedBytes = 0;
    return bytes;
  }

  #sum(): void {
    if (this.#options.checksum) this.#crc.update(this.#piece.bytes(), this.#summedBytes);
    this.#summedBytes = this.#piece.length;
  }

  header(info: RdbInfo): void {
    const isNewer = info.expiringHashes || info.vectorSets;
    this.#piece.latin1(magicOf(isNewer ? versionOfFormat[this.#format] : RDB_VERSION_WRITTEN));
    this.#aux('redis-ver', info.redisVersion);
    this.#aux('redis-bits', '64');
    this.#aux('ctime', String(info.createdAtSeconds));
    this.#aux('used-mem', String(info.usedMemoryBytes));
    if (info.replication) {
      this.#aux('repl-stream-db', String(info.replication.streamDb));
      this.#aux('repl-id', info.replication.id);
      this.#aux('repl-offset', String(info.replication.offset));
    }
    if (info.openSlots) this.#aux('cluster-slot-states', info.openSlots);
    this.#aux('aof-base', info.aofBase ? '1' : '0');
  }

  #aux(name: string, value: string): void {
    this.#piece.u8(opcodes.aux);
    writeString(this.#piece, name, this.#options.compress);
    writeString(this.#piece, value, this.#options.compress);
  }

  /** Adds the code of a function library. Libraries must come before all keys. */
  functionLibrary(code: string): void {
    this.#piece.u8(opcodes.function2);
    writeString(this.#piece, code, this.#options.compress);
  }

  /** Selects a database, unless it is selected already. */
  selectDb(index: number): void {
    if (index === this.#selectedDb) return;
    this.#selectedDb = index;
    this.#piece.u8(opcodes.selectDb);
    writeLength(this.#piece, index);
  }

  /** Selects a database and writes its number of keys, and of keys with an expiry. */
  resizeDb(index: number, size: number, expiringCount: number): void {
    this.selectDb(index);
    this.#piece.u8(opcodes.resizeDb);
    writeLength(this.#piece, size);
    writeLength(this.#piece, expiringCount);
  }

  /** `expireAtMs` is Unix ms, or -1 without an expiry. */
  entry(key: string, value: RdbSource, expireAtMs: number, usage?: RdbUsage, writer = this.#piece): void {
    const { compress } = this.#options;
    if (expireAtMs !== -1) {
      writer.u8(opcodes.expireMs);
      writer.u32le(expireAtMs >>> 0).u32le(Math.floor(expireAtMs / 0x1_0000_0000) >>> 0);
    }
    if (usage !== undefined) {
      if ('frequency' in usage) {
        writer.u8(opcodes.frequency).u8(usage.frequency);
      } else {
        writer.u8(opcodes.idle);
        writeLength(writer, usage.idleSeconds);
      }
    }
    writer.u8(byteOfType(typeOf(value, this.#format)));
    writeString(writer, key, compress);
    writeObject(writer, value, compress, this.#format);
  }

  /** Returns the bytes that `entry` would write. */
  encodeEntry(key: string, value: RdbSource, expireAtMs: number, usage?: RdbUsage): Buffer {
    const writer = new ByteWriter();
    this.entry(key, value, expireAtMs, usage, writer);
    return writer.bytes();
  }

  /** Writes the result of `encodeEntry`. */
  encodedEntry(bytes: Buffer): void {
    this.#piece.raw(bytes);
  }

  end(): void {
    this.#piece.u8(opcodes.eof);
    this.#sum();
    const { low, high } = this.#crc;
    this.#piece.u32le(low).u32le(high);
  }
}
