/** Finds the RDB files to restore in the folder or file that the operator names. */

import { readdir } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { TribError } from '../core/errors.ts';
import { reasonOf } from '../core/file-errors.ts';
import { foreign } from '../core/secrets.ts';
import { say, type Text } from '../core/text.ts';
import { MANIFEST_FILE, masterIdOfFile, NODES_FILE, PART_SUFFIX } from '../plan/backup-manifest.ts';
import { type SlotRange, SlotSet } from '../protocol/slots/slot-set.ts';
import {
  type AppendOnly,
  appendOnlyOfServer,
  beginsAppendOnly,
  hasBoth,
  stemOf,
  wholeSnapshotOf,
} from './append-only.ts';
import { checkCoverage, slotsInBrief } from './coverage.ts';
import { descriptionOf, type SavedShard, storedAs } from './description.ts';
import { isFileAt, unpackedName } from './file-contents.ts';

/** A file to restore, with its size and checksum in the manifest. */
export interface ListedFile {
  /** Absolute path. */
  readonly file: string;
  readonly expected: SavedShard['expected'];
  /** The slots of which its master had keys by right. Absent if they are unknown. */
  readonly slots?: readonly SlotRange[];
  readonly evictionPolicy?: string;
  /** Why it may not have all data. */
  readonly warning?: string;
}

export interface Listing {
  readonly files: readonly ListedFile[];
  /** What the files lack together, or what is unknown about that. */
  readonly warnings: readonly Text[];
  /** The files are all those of a folder with backup.json or nodes.json. */
  readonly isDescribed?: true;
  /** Keys of other slots are ignored. */
  readonly wanted?: SlotSet;
}

/**
 * The files that backup.json or nodes.json describes; without these, all files that end in ".rdb"; or the single file
 * `given`. A compressed file stands for the one that it unpacks to, unless that is there too.
 * `partial`: accept a backup that lacks slots. Throws a TribError: "usage" if there is no finished backup,
 * "unsafe" for an append only file and for files that are not one whole set.
 */
export async function listFiles(given: string, partial: boolean, wanted?: SlotSet): Promise<Listing> {
  const listing = await listAll(resolve(given), partial, wanted);
  if (wanted === undefined) return listing;
  // Only the slots in backup.json are verified. Other files are read for signs that the wanted slots had moved.
  const files = listing.files.filter(
    ({ expected, slots = [] }) => expected === undefined || wanted.within(slots).size > 0,
  );
  return { ...listing, files, wanted };
}

async function listAll(dir: string, partial: boolean, wanted: SlotSet | undefined): Promise<Listing> {
  if (await isFileAt(dir)) return listNamed(dir);
  const names = await readdir(dir).catch((error: unknown) => {
    throw new TribError('usage', `Cannot read the folder ${foreign(dir)}: ${reasonOf(error)}.`);
  });
  const part = names.find((name) => unpackedName(name).endsWith(PART_SUFFIX));
  if (part !== undefined) {
    throw new TribError('usage', `The backup in ${dir} is incomplete: it contains ${part}.`, {
      hint: 'Nothing was restored. Take another backup.',
    });
  }
  const unpacked = [...new Set(names.map(unpackedName))];
  const storedName = (name: string): string =>
    [name, `${name}.gz`].find((one) => names.includes(one)) ??
    names.find((one) => unpackedName(one) === name) ??
    name;
  const snapshots = unpacked.filter((name) => name.endsWith('.rdb') && stemOf(name) === name).sort();
  const description = await descriptionOf(dir, unpacked);
  if (description === undefined) return listLoose(dir, snapshots.map(storedName));
  // A compressed file that is not described is an archive beside the backup.
  const counting = snapshots.filter(
    (name) => names.includes(name) || description.shards.some((shard) => shard.name === name),
  );
  const warnings = checkCoverage(dir, description, counting, partial, wanted);
  const shards = description.shards.filter(({ name }) => snapshots.includes(name));
  if (shards.length === 0)
    throw new TribError('usage', `There is no backup in ${dir}: it has no *.rdb files.`);
  return {
    files: shards.map((shard) => fileOfShard(join(dir, storedName(shard.name)), shard)),
    warnings,
    isDescribed: true,
  };
}

function fileOfShard(file: string, { expected, slots, importing, evictionPolicy }: SavedShard): ListedFile {
  return {
    file,
    expected,
    slots: SlotSet.fromRanges([...slots, ...importing]).ranges(),
    ...(evictionPolicy && { evictionPolicy }),
  };
}

/** The file as the description in its folder has it; undefined if none names it. Throws a TribError. */
export async function describedFile(file: string): Promise<ListedFile | undefined> {
  const [dir, own] = [dirname(file), unpackedName(basename(file))];
  // Only these names occur in nodes.json, so another file does not depend on it.
  if (masterIdOfFile(own) === undefined && (await storedAs(dir, MANIFEST_FILE)) === undefined)
    return undefined;
  const description = await descriptionOf(dir, [own]);
  const shard = description?.shards.find(({ name }) => name === own);
  return shard && fileOfShard(file, shard);
}

async function listNamed(file: string): Promise<Listing> {
  const described = await describedFile(file);
  if (described === undefined) return withUnknownSlots([await listSingle(file)]);
  const slots = slotsInBrief(described.slots ?? []);
  const share = slots === '' ? 'which had no slots' : say`with slots ${slots}`;
  return {
    files: [described],
    warnings: [say`${basename(file)} is the file of one master of a backup, ${share}.`],
  };
}

/** One file of a server needs no warning: it is all that the operator has asked for. */
function withUnknownSlots(files: readonly ListedFile[]): Listing {
  const isOfCluster = files.some(({ file }) => masterIdOfFile(unpackedName(basename(file))) !== undefined);
  const warning = `No ${MANIFEST_FILE} or ${NODES_FILE} lists the slots of each file, so trib cannot tell whether a file is missing, is of another backup, or has keys that its server did not serve.`;
  return { files, warnings: files.length > 1 || isOfCluster ? [warning] : [] };
}

async function listLoose(dir: string, snapshots: readonly string[]): Promise<Listing> {
  const files = snapshots.map((name) => join(dir, name));
  const logs = await appendOnlyOfServer(dir);
  if (logs[0] !== undefined) {
    if (files[0] !== undefined) throw await hasBoth(files[0], logs[0]);
    return withUnknownSlots(await listAppendOnly(dir, logs));
  }
  if (files.length === 0) {
    throw new TribError(
      'usage',
      `There is no backup in ${dir}: it has neither ${MANIFEST_FILE} nor *.rdb files.`,
    );
  }
  return withUnknownSlots(await Promise.all(files.map(listSnapshot)));
}

async function listAppendOnly(dir: string, logs: readonly AppendOnly[]): Promise<ListedFile[]> {
  try {
    return await Promise.all(
      logs.map(async (log) => ({ file: await wholeSnapshotOf(log), expected: undefined })),
    );
  } catch (cause) {
    if (logs.length === 1 || !(cause instanceof TribError)) throw cause;
    throw new TribError('unsafe', `${dir} has ${logs.length} append only files (AOF).`, {
      hint: `Nothing was restored. Restore them one at a time: ${logs.map(({ parts }) => parts[0]).join(', ')}`,
      cause,
    });
  }
}

async function listSingle(file: string): Promise<ListedFile> {
  const logs = await appendOnlyOfServer(dirname(file));
  const own = logs.find(({ stem }) => stem === stemOf(file));
  if (own !== undefined) return { file: await wholeSnapshotOf(own), expected: undefined };
  if (logs[0] === undefined) return listSnapshot(file);
  const warning = `The append only file (AOF) ${logs[0].stem} is not restored. It may have later writes than ${basename(file)}.`;
  return { file, expected: undefined, warning };
}

async function listSnapshot(file: string): Promise<ListedFile> {
  const warning = `${basename(file)} is the base of an append only file (AOF). It lacks the writes since its last rewrite.`;
  return { file, expected: undefined, ...((await beginsAppendOnly(file)) && { warning }) };
}
