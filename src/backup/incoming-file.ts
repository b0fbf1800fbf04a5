/**
 * Verifies an RDB file while a backup receives it. It is parsed as a restore would parse it; if it has something that
 * this version of trib does not know, its checksum decides.
 */
import { createReadStream } from 'node:fs';
import type { BackupFile } from '../plan/backup-manifest.ts';
import { RdbChecksumError, RdbError, RdbUnknownContent } from '../protocol/rdb/errors.ts';
import { RdbFileChecksum } from '../protocol/rdb/file-checksum.ts';
import { RdbScanner } from '../protocol/rdb/scanner.ts';
import { keySlot } from '../protocol/slots/key-slot.ts';
import type { SlotSet } from '../protocol/slots/slot-set.ts';

export type Verification = Pick<BackupFile, 'rdbVersion' | 'keys' | 'strayKeys' | 'warning'>;

/** True if the error may come from a newer format rather than from damage. */
export function isUnknownFormat(error: unknown, scanner: RdbScanner): error is RdbError {
  if (error instanceof RdbUnknownContent) return true;
  return scanner.hasUnknownVersion && error instanceof RdbError && !(error instanceof RdbChecksumError);
}

export class IncomingFile {
  readonly #scanner = new RdbScanner({ anyVersion: true });
  readonly #slots: SlotSet | undefined;
  #keys = 0;
  #strayKeys = 0;
  /** Why parsing has stopped. */
  #unknown: string | undefined;

  /** `slots`: those of the master whose data it is. */
  constructor(slots: SlotSet | undefined) {
    this.#slots = slots;
  }

  /** Throws RdbError. */
  feed(piece: Buffer): void {
    this.#parse(() => {
      for (const item of this.#scanner.feed(piece)) {
        if (item.kind !== 'key') continue;
        this.#keys++;
        if (this.#slots?.has(keySlot(item.key.key)) === false) this.#strayKeys++;
      }
    });
  }

  /** `path` has all pieces. Throws RdbError. */
  async end(path: string): Promise<Verification> {
    this.#parse(() => this.#scanner.end());
    const { version: rdbVersion, hasUnknownVersion, declaredKeys } = this.#scanner;
    const stray = this.#strayKeys > 0 && { strayKeys: this.#strayKeys };
    if (this.#unknown === undefined) {
      const warning = `RDB version ${rdbVersion} is newer than this trib. The file was verified to its end and has only known types, so trib restore can load it.`;
      return { rdbVersion, keys: this.#keys, ...stray, ...(hasUnknownVersion && { warning }) };
    }
    const checksum = new RdbFileChecksum();
    for await (const chunk of createReadStream(path)) checksum.feed(chunk);
    if (!checksum.end()) throw new RdbError(`${this.#unknown}, and no checksum (rdbchecksum is off)`);
    const warning = `Only the checksum of this file of RDB version ${rdbVersion} was verified: ${this.#unknown}. This trib cannot restore it without a server of the version that wrote it; trib restore names the commands.`;
    return { rdbVersion, keys: Math.max(this.#keys, declaredKeys), ...stray, warning };
  }

  #parse(work: () => void): void {
    if (this.#unknown !== undefined) return;
    try {
      work();
    } catch (error) {
      if (!isUnknownFormat(error, this.#scanner)) throw error;
      this.#unknown = error.message;
    }
  }
}
