/** Keeps the copies that trib may neither put back nor destroy as an RDB file for the operator. */

import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { timeAsInt64 } from '../../core/int64.ts';
import { syncFolder } from '../../core/platform/files.ts';
import { DUMP_FOOTER_BYTES } from '../../protocol/rdb/dump.ts';
import { magicOf } from '../../protocol/rdb/version.ts';
import type { Dump } from '../journal/records.ts';

const [expireTimeMs, selectDatabase, endOfFile, length32] = [0xfc, 0xfe, 0xff, 0x80];
/** The size of the RDB checksum. trib writes zeros, which turn the check off. */
const checksumBytes = 8;

export class SetAside {
  readonly path: string;
  readonly #names = new Set<string>();

  /** The first copy creates the file. */
  constructor(path: string) {
    this.path = path;
  }

  get count(): number {
    return this.#names.size;
  }

  /**
   * Appends a key, unless the file has it. A DUMP payload is the type and value of an RDB entry, followed by the RDB
   * version. Throws system errors.
   */
  add(database: number, key: Buffer, { payload, expireAtMs }: Dump): void {
    const name = `${database} ${key.latin1Slice()}`;
    if (this.#names.has(name)) return;
    const end = payload.length - DUMP_FOOTER_BYTES;
    if (this.count === 0) {
      mkdirSync(dirname(this.path), { recursive: true, mode: 0o700 });
      writeFileSync(this.path, magicOf(payload.readUInt16LE(end)), { mode: 0o600 });
    }
    this.#names.add(name);
    const entry = [
      expiryOf(expireAtMs),
      payload.subarray(0, 1),
      lengthOf(key.length),
      key,
      payload.subarray(1, end),
    ];
    appendFileSync(this.path, Buffer.concat([Buffer.of(selectDatabase), lengthOf(database), ...entry]));
  }

  /** Completes the file and syncs it, because it may be the only copy. */
  end(): void {
    if (this.count === 0) return;
    appendFileSync(this.path, Buffer.concat([Buffer.of(endOfFile), Buffer.alloc(checksumBytes)]), {
      flush: true,
    });
    syncFolder(dirname(this.path));
  }
}

function expiryOf(expireAtMs: number): Buffer {
  if (expireAtMs === 0) return Buffer.alloc(0);
  const bytes = Buffer.alloc(9, expireTimeMs);
  bytes.writeBigUInt64LE(timeAsInt64(Math.round(expireAtMs)), 1);
  return bytes;
}

function lengthOf(length: number): Buffer {
  const bytes = Buffer.alloc(5, length32);
  bytes.writeUInt32BE(length, 1);
  return bytes;
}
