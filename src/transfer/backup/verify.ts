/**
 * Verifies RDB files before a restore: first their checksums, then every item. A truncated, damaged or unsupported
 * file is refused before the first key is written. Only reads.
 */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { basename } from 'node:path';
import { TribError } from '../../core/errors.ts';
import { reasonOf } from '../../core/file-errors.ts';
import { MANIFEST_FILE } from '../../plan/backup-manifest.ts';
import type { FoundFile, VerifiedFile } from '../../plan/steps/restore-files.ts';
import { RdbError } from '../../protocol/rdb/errors.ts';
import { RdbFileChecksum } from '../../protocol/rdb/file-checksum.ts';
import { type RdbItem, type RdbKey, RdbScanner } from '../../protocol/rdb/scanner.ts';
import { beginsAppendOnly, needsReplay, stemOf } from './append-only.ts';
import { howToLoadUnknown, isUnknownFormat } from './incoming-file.ts';
import type { ListedFile } from './list-files.ts';

const chunkBytes = 256 * 1024;

/**
 * Throws a TribError that names the file and its fault. Calls `check` for every key, and waits for the
 * promise that it may return.
 */
export async function verifyFile(
  { file, expected, warning }: ListedFile,
  onBytes: (bytes: number) => void,
  check: (key: RdbKey) => Promise<void> | undefined = () => undefined,
): Promise<FoundFile & { readonly warnings: readonly string[] }> {
  const modifiedMs = await modifiedAt(file);
  const { bytes, sha256 } = await readSums(file, (done) => onBytes(done / 2)).catch(
    async (error: unknown) => {
      const mayHaveCommands = stemOf(file) === file && (await beginsAppendOnly(file));
      throw mayHaveCommands ? await needsReplay(file, [file]) : error;
    },
  );
  if (expected !== undefined && (expected.bytes !== bytes || expected.sha256 !== sha256)) {
    throw damaged(
      file,
      `its ${expected.bytes === bytes ? 'SHA-256' : 'size'} differs from ${MANIFEST_FILE}, so it was changed or damaged`,
    );
  }
  let [keys, otherKeys] = [0, 0];
  const functions: string[] = [];
  const scanner = scannerOfSummedFile();
  for await (const items of readItems(file, (done) => onBytes((bytes + done) / 2), scanner)) {
    for (const item of items) {
      if (item.kind === 'function') {
        functions.push(item.code);
        continue;
      }
      if (item.key.db === 0) keys++;
      else otherKeys++;
      const checking = check(item.key);
      if (checking !== undefined) await checking;
    }
  }
  const warnings = warning === undefined ? [] : [warning];
  if (scanner.hasUnknownVersion)
    warnings.push(
      `${basename(file)} has RDB version ${scanner.version}, which is newer than this trib. It is read because every type and opcode in it is known.`,
    );
  return { file, bytes, sha256, modifiedMs, keys, otherKeys, functions, warnings };
}

/** Throws a TribError ("unsafe") if the file has changed since its verification. */
export async function refuseChanged(verified: VerifiedFile): Promise<void> {
  const { size, mtimeMs } = await statOf(verified.file);
  if (size === verified.bytes && Math.trunc(mtimeMs) === verified.modifiedMs) return;
  const { sha256 } = await readSums(verified.file, () => {});
  if (sha256 === verified.sha256) return;
  throw new TribError('unsafe', `${verified.file} has changed since the restore was planned.`, {
    hint: 'Put the original file back, or start again with trib restore.',
  });
}

function scannerOfSummedFile(): RdbScanner {
  return new RdbScanner({ anyVersion: true, checksum: false });
}

/** Reads the items of a verified file in order, one chunk at a time. Throws a TribError. */
export async function* readItems(
  file: string,
  onBytes: (bytes: number) => void = () => {},
  scanner = scannerOfSummedFile(),
): AsyncGenerator<readonly RdbItem[], void> {
  try {
    for await (const chunk of chunksOf(file, onBytes)) yield scanner.feed(chunk);
    scanner.end();
  } catch (error) {
    if (!isUnknownFormat(error, scanner)) throw asDamage(file, error);
    throw new TribError(
      'unsafe',
      `${basename(file)} (RDB version ${scanner.version}) cannot be restored: ${error.message}.`,
      { hint: howToLoadUnknown },
    );
  }
}

async function readSums(
  file: string,
  onBytes: (bytes: number) => void,
): Promise<{ bytes: number; sha256: string }> {
  const [sha256, checksum] = [createHash('sha256'), new RdbFileChecksum()];
  let bytes = 0;
  try {
    for await (const chunk of chunksOf(file, onBytes)) {
      checksum.feed(chunk);
      sha256.update(chunk);
      bytes += chunk.length;
    }
    checksum.end();
  } catch (error) {
    throw asDamage(file, error);
  }
  return { bytes, sha256: sha256.digest('hex') };
}

async function* chunksOf(file: string, onBytes: (bytes: number) => void): AsyncGenerator<Buffer, void> {
  let bytes = 0;
  for await (const chunk of createReadStream(file, { highWaterMark: chunkBytes })) {
    bytes += chunk.length;
    yield chunk;
    onBytes(bytes);
  }
}

async function modifiedAt(file: string): Promise<number> {
  return Math.trunc((await statOf(file)).mtimeMs);
}

async function statOf(file: string): Promise<{ size: number; mtimeMs: number }> {
  try {
    return await stat(file);
  } catch (error) {
    throw asDamage(file, error);
  }
}

function asDamage(file: string, error: unknown): TribError {
  if (error instanceof TribError) return error;
  if (error instanceof RdbError) return damaged(file, error.message);
  return new TribError('failed', `Cannot read ${file}: ${reasonOf(error)}.`);
}

function damaged(file: string, why: string): TribError {
  return new TribError('failed', `${basename(file)} cannot be restored: ${why}.`);
}
