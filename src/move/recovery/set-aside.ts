/** Keeps the copies that trib may neither put back nor destroy as an RDB file for the operator. */

import { appendFileSync, mkdirSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { timeAsInt64 } from '../../core/int64.ts';
import { syncFolder } from '../../core/platform/files.ts';
import { DUMP_FOOTER_BYTES } from '../../protocol/rdb/dump.ts';
import { magicOf } from '../../protocol/rdb/version.ts';
import type { KeyCopy } from '../journal/batch-records.ts';

const [expireTimeMs, selectDatabase, endOfFile, length32] = [0xfc, 0xfe, 0xff, 0x80];
/** The end of the file, and a checksum of zeros, which turns the check off. */
const trailer = Buffer.concat([Buffer.of(endOfFile), Buffer.alloc(8)]);

export class SetAside {
  readonly path: string;
  readonly #names = new Set<string>();
  /** The size of the file without its trailer. */
  #bytes = 0;
  #version = 0;

  /** The first copy creates the file. */
  constructor(path: string) {
    this.path = path;
  }

  get count(): number {
    return this.#names.size;
  }

  /** Appends the keys that the file lacks. Throws system errors, and then leaves the file as it was. */
  add(database: number, copies: readonly KeyCopy[]): void {
    const idOf = ({ name }: KeyCopy): string => `${database} ${name.latin1Slice()}`;
    const added = copies.filter((one) => !this.#names.has(idOf(one)));
    if (added.length === 0) return;
    // A server can write some types in a newer format than others, and the file must name the newest.
    const version = added.reduce(
      (newest, { copy }) => Math.max(newest, versionOf(copy.payload)),
      this.#version,
    );
    const magic = this.count > 0 ? [] : [magicOf(version)];
    const entries = Buffer.concat([
      ...magic.map((text) => Buffer.from(text)),
      ...[Buffer.of(selectDatabase), lengthOf(database)],
      ...added.flatMap(entryOf),
    ]);
    mkdirSync(dirname(this.path), { recursive: true, mode: 0o700 });
    try {
      this.#endWith(Buffer.concat([entries, trailer]));
      if (this.count > 0 && version > this.#version)
        writeFileSync(this.path, magicOf(version), { flag: 'r+' });
    } catch (error) {
      if (this.count === 0) rmSync(this.path, { force: true });
      else this.#endWith(trailer);
      throw error;
    }
    this.#bytes += entries.length;
    this.#version = version;
    for (const one of added) this.#names.add(idOf(one));
  }

  /** Flushes the file to disk, because it may be the only copy. Throws system errors. */
  sync(): void {
    appendFileSync(this.path, '', { flush: true });
    syncFolder(dirname(this.path));
  }

  #endWith(bytes: Buffer): void {
    if (this.count > 0) truncateSync(this.path, this.#bytes);
    // In a shared folder, a file that exists already could be somebody else's.
    appendFileSync(this.path, bytes, { mode: 0o600, flag: this.count > 0 ? 'a' : 'ax' });
  }
}

function versionOf(payload: Buffer): number {
  return payload.readUInt16LE(payload.length - DUMP_FOOTER_BYTES);
}

/** A DUMP payload is the type and value of an RDB entry, followed by the RDB version and a checksum. */
function entryOf({ name, copy: { payload, expireAtMs } }: KeyCopy): Buffer[] {
  const [type, value] = [payload.subarray(0, 1), payload.subarray(1, -DUMP_FOOTER_BYTES)];
  return [expiryOf(expireAtMs), type, lengthOf(name.length), name, value];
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
