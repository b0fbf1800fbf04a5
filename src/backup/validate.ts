/**
 * Validates RDB files before a restore: first their checksums, then every item. A truncated, damaged or unsupported
 * file is refused before the first key is written. Only reads.
 */

import { createHash } from 'node:crypto';
import { stat } from 'node:fs/promises';
import { basename } from 'node:path';
import { counted } from '../core/counted.ts';
import { TribError } from '../core/errors.ts';
import { reasonOf } from '../core/file-errors.ts';
import { MANIFEST_FILE } from '../plan/backup-manifest.ts';
import type { FoundFile, VerifiedFile } from '../plan/steps/restore-files.ts';
import { RdbError } from '../protocol/rdb/errors.ts';
import { MARKED_END_BYTES, markBytesIn, RdbFileChecksum } from '../protocol/rdb/file-checksum.ts';
import { type RdbItem, type RdbKey, RdbScanner } from '../protocol/rdb/scanner.ts';
import { keySlot } from '../protocol/slots/key-slot.ts';
import { type SlotRange, SlotSet } from '../protocol/slots/slot-set.ts';
import { beginsAppendOnly, beginsWithCommand, needsReplay, stemOf } from './append-only.ts';
import { contentsOfFile, readBytesAt } from './file-contents.ts';
import { isUnknownFormat } from './incoming-file.ts';
import type { ListedFile } from './list-files.ts';
import { refuseCompressed, unknownFormat } from './unknown-format.ts';

/** The mark of a diskless transfer, and a header. */
const restHeadBytes = 64;

/** What a file says about itself. */
export interface Origin {
  /** Unix ms. */
  readonly savedAtMs: number | undefined;
  readonly replicationId: string | undefined;
  readonly replicationOffset: number | undefined;
}

export interface KeysBySlot {
  /** The slots of a file in which it has keys. */
  readonly own: SlotSet;
  /** The number of its keys in each other slot. */
  readonly stray: ReadonlyMap<number, number>;
}

interface Validated {
  readonly found: FoundFile;
  readonly origin: Origin;
  /** Empty if the slots of the file are unknown. */
  readonly bySlot: KeysBySlot;
  readonly warnings: readonly string[];
}

/**
 * Throws a TribError that names the file and its fault. Calls `check` for every key of the file's slots, and waits for
 * the promise that it may return. Keys outside the `wanted` slots are neither checked nor counted as stray.
 */
export async function validateFile(
  { file, expected, slots, evictionPolicy, warning }: ListedFile,
  onBytes: (bytes: number) => void,
  check: (key: RdbKey) => Promise<void> | undefined,
  wanted?: SlotSet,
): Promise<Validated> {
  const { size, mtimeMs } = await stat(file).catch(failOn(file));
  const { bytes, sha256, endsWithChecksum } = await checkSums(file, (done) => onBytes(done / 2)).catch(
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
  const scanner = scannerOf({ checksum: !endsWithChecksum, fileBytes: bytes });
  const chunks = readItems(file, (done) => onBytes((size + done) / 2), scanner);
  const { bySlot, ...contents } = await contentsOf(chunks, slots && SlotSet.fromRanges(slots), check, wanted);
  const warnings = warning === undefined ? [] : [warning];
  if (scanner.rest !== undefined) warnings.push(await judgeRest(file, scanner.rest).catch(failOn(file)));
  if (scanner.hasUnknownVersion)
    warnings.push(
      `${basename(file)} has RDB version ${scanner.version}, which is newer than this trib. It is read because every type and opcode in it is known.`,
    );
  if (contents.strayKeys > 0)
    warnings.push(
      `Left out: ${counted(contents.strayKeys, 'key')} in ${basename(file)} of slots that its master did not own. Clients did not see them, unless slots moved during the backup. To use them, copy the file alone into another folder.`,
    );
  const seconds = Number(scanner.aux.get('ctime'));
  const offset = Number(scanner.aux.get('repl-offset'));
  return {
    found: {
      file,
      bytes,
      sha256,
      modifiedMs: Math.trunc(mtimeMs),
      ...contents,
      moduleData: scanner.moduleData,
      ...(slots && { slots }),
      ...(evictionPolicy && { evictionPolicy }),
    },
    origin: {
      savedAtMs: seconds > 0 ? seconds * 1000 : undefined,
      replicationId: scanner.aux.get('repl-id'),
      replicationOffset: offset >= 0 ? offset : undefined,
    },
    bySlot,
    warnings,
  };
}

type Contents = Pick<FoundFile, 'keys' | 'otherKeys' | 'strayKeys' | 'functions'> & Pick<Validated, 'bySlot'>;

async function contentsOf(
  chunks: AsyncIterable<readonly RdbItem[]>,
  own: SlotSet | undefined,
  check: (key: RdbKey) => Promise<void> | undefined,
  wanted: SlotSet | undefined,
): Promise<Contents> {
  let [keys, otherKeys, strayKeys] = [0, 0, 0];
  const bySlot = { own: new SlotSet(), stray: new Map<number, number>() };
  const functions: string[] = [];
  const add = (key: RdbKey): Promise<void> | undefined => {
    const isWanted = wanted?.has(keySlot(key.key)) ?? true;
    if (own !== undefined) {
      const slot = keySlot(key.key);
      if (!own.has(slot)) {
        if (!isWanted) return undefined;
        strayKeys++;
        bySlot.stray.set(slot, (bySlot.stray.get(slot) ?? 0) + 1);
        return undefined;
      }
      bySlot.own.add(slot);
    }
    if (key.db === 0) keys++;
    else otherKeys++;
    return isWanted ? check(key) : undefined;
  };
  for await (const items of chunks) {
    for (const item of items) {
      if (item.kind === 'function') functions.push(item.code);
      const checking = item.kind === 'key' ? add(item.key) : undefined;
      if (checking !== undefined) await checking;
    }
  }
  return { keys, otherKeys, strayKeys, functions, bySlot };
}

/**
 * Judges the bytes after the end of an RDB file. redis-cli does not truncate a file that it overwrites, so the rest of a
 * longer one may follow the checksum, and servers ignore it. Commands or another RDB file there are data.
 * Returns a warning if the bytes can be ignored. Throws a TribError, an RdbError or an error of the system.
 */
async function judgeRest(
  file: string,
  { at, bytes, isEndChecked }: NonNullable<RdbScanner['rest']>,
): Promise<string> {
  const head = (await readBytesAt(file, at, restHeadBytes)).latin1Slice();
  if (beginsWithCommand(head)) throw await needsReplay(file, [file]);
  if (/^(?:[0-9a-f]{40})?(?:REDIS|VALKEY)\d{3}/.test(head))
    throw damaged(
      file,
      `another RDB file follows its end at byte ${at}`,
      'Put the files into one folder, each by itself, and name the folder.',
    );
  if (!isEndChecked)
    throw new RdbError('there is data after its end and no checksum, so it may be cut short or damaged');
  return `Ignored: ${counted(bytes, 'byte')} after the end of ${basename(file)}, whose checksum is right. redis-cli leaves such bytes when it overwrites a longer file.`;
}

/**
 * Reads the keys of a validated file's slots, one chunk at a time, and counts the others. Ignores keys outside
 * `ranges`. Throws a TribError.
 */
export async function* readKeysOf(
  { file, slots }: Pick<VerifiedFile, 'file' | 'slots'>,
  ranges?: readonly SlotRange[],
): AsyncGenerator<{ keys: RdbKey[]; strayKeys: number }, void> {
  const own = slots && SlotSet.fromRanges(slots);
  const wanted = ranges && SlotSet.fromRanges(ranges);
  for await (const items of readItems(file)) {
    const chunk = { keys: [] as RdbKey[], strayKeys: 0 };
    for (const item of items) {
      if (item.kind !== 'key' || wanted?.has(keySlot(item.key.key)) === false) continue;
      if (own === undefined || own.has(keySlot(item.key.key))) chunk.keys.push(item.key);
      else chunk.strayKeys++;
    }
    yield chunk;
  }
}

/** Throws a TribError ("unsafe") if the file has changed since its validation. */
export async function refuseChanged(validated: VerifiedFile): Promise<void> {
  const { size, mtimeMs } = await stat(validated.file).catch(failOn(validated.file));
  // `bytes` and `sha256` are those of the contents, so a gzipped file is always read again.
  if (size === validated.bytes && Math.trunc(mtimeMs) === validated.modifiedMs) return;
  const { sha256 } = await readSums(validated.file, () => {});
  if (sha256 === validated.sha256) return;
  throw new TribError('unsafe', `${validated.file} has changed since the restore was planned.`, {
    reason: 'plan-outdated',
    hint: 'Put the original file back, or start again with trib restore.',
  });
}

function scannerOf(options: { readonly checksum: boolean; readonly fileBytes?: number }): RdbScanner {
  return new RdbScanner({ anyVersion: true, allowsRest: true, ...options });
}

/** Reads the items of a validated file in order, one chunk at a time. Throws a TribError. */
export async function* readItems(
  file: string,
  onBytes: (bytes: number) => void = () => {},
  scanner = scannerOf({ checksum: false }),
): AsyncGenerator<readonly RdbItem[], void> {
  try {
    for await (const { rdb } of chunksOf(file, onBytes)) yield scanner.feed(rdb);
    scanner.end();
  } catch (error) {
    if (!isUnknownFormat(error, scanner)) throw asLossReport(file, error);
    throw unknownFormat(file, scanner.version, error.message);
  }
}

/** Throws a TribError unless the last bytes are the right checksum or none, or the file has a valid end before them. */
async function checkSums(
  file: string,
  onBytes: (bytes: number) => void,
): Promise<{ bytes: number; sha256: string; endsWithChecksum: boolean }> {
  const { checksum, ...sums } = await readSums(file, onBytes);
  try {
    return { ...sums, endsWithChecksum: checksum.end() };
  } catch (error) {
    if ((await beginsAppendOnly(file)) || !(await endsEarlier(file, sums.bytes)))
      throw asLossReport(file, error);
    return { ...sums, endsWithChecksum: false };
  }
}

/** True if the file is valid up to an end before its last byte. Only parsing finds that end. */
async function endsEarlier(file: string, fileBytes: number): Promise<boolean> {
  const scanner = scannerOf({ checksum: true, fileBytes });
  try {
    for await (const _ of readItems(file, undefined, scanner)) if (scanner.rest !== undefined) return true;
  } catch (error) {
    if (!(error instanceof TribError)) throw error;
  }
  return false;
}

async function readSums(
  file: string,
  onBytes: (bytes: number) => void,
): Promise<{ bytes: number; sha256: string; checksum: RdbFileChecksum }> {
  const [sha256, checksum] = [createHash('sha256'), new RdbFileChecksum()];
  let bytes = 0;
  try {
    await refuseCompressed(file);
    for await (const { chunk, rdb } of chunksOf(file, onBytes)) {
      checksum.feed(rdb);
      sha256.update(chunk);
      bytes += chunk.length;
    }
  } catch (error) {
    throw asLossReport(file, error);
  }
  return { bytes, sha256: sha256.digest('hex'), checksum };
}

/**
 * `rdb`: the chunk without the mark of a diskless transfer. The last chunk is held back until the end shows
 * that mark.
 */
async function* chunksOf(
  file: string,
  onBytes: (bytes: number) => void,
): AsyncGenerator<{ readonly chunk: Buffer; readonly rdb: Buffer }, void> {
  let held: Buffer = Buffer.alloc(0);
  for await (const chunk of contentsOfFile(file, onBytes)) {
    const isShort = chunk.length < MARKED_END_BYTES;
    if (!isShort && held.length > 0) yield { chunk: held, rdb: held };
    held = isShort ? Buffer.concat([held, chunk]) : chunk;
  }
  yield { chunk: held, rdb: held.subarray(0, held.length - markBytesIn(held)) };
}

/** For `catch`. */
function failOn(file: string): (error: unknown) => Promise<never> {
  return (error) => Promise.reject(asLossReport(file, error));
}

function asLossReport(file: string, error: unknown): TribError {
  if (error instanceof TribError) return error;
  if (error instanceof RdbError) return damaged(file, error.message);
  return new TribError('failed', `Cannot read ${file}: ${reasonOf(error)}.`);
}

function damaged(file: string, why: string, hint?: string): TribError {
  return new TribError('failed', `${basename(file)} cannot be restored: ${why}.`, { hint });
}
