/** Reads what a folder says about its RDB files: backup.json, or the nodes.json of redis-cli. */

import { basename, join } from 'node:path';
import { filterAsync } from '../core/collections.ts';
import { TribError } from '../core/errors.ts';
import { reasonOf } from '../core/file-errors.ts';
import { limits } from '../core/limits.ts';
import { readLimited } from '../core/read-limited.ts';
import {
  fileNameOf,
  MANIFEST_FILE,
  masterIdOfFile,
  NODES_FILE,
  parseManifest,
  parseSavedMasters,
  rangesInText,
  type SavedMaster,
} from '../plan/backup-manifest.ts';
import type { SlotRange } from '../protocol/slots/slot-set.ts';
import { formatAddress } from '../protocol/text/addresses.ts';
import { contentsOfFile, FORMAT_BYTES, isFileAt, packedEndings, packedFormatOf } from './file-contents.ts';

/** A master at the time of the backup. */
export interface SavedShard {
  /** "host:port" */
  readonly master: string;
  /** The name of its file, which may be missing. */
  readonly name: string;
  readonly slots: readonly SlotRange[];
  /** Slots that were moving to it, so that it had some of their keys. */
  readonly importing: readonly SlotRange[];
  readonly expected: { readonly bytes: number; readonly sha256: string } | undefined;
  readonly evictionPolicy?: string | undefined;
}

export interface Description {
  readonly source: typeof MANIFEST_FILE | typeof NODES_FILE;
  readonly shards: readonly SavedShard[];
  /** Slots that were being moved. */
  readonly open: readonly SlotRange[];
}

/**
 * Reads the files that describe the backup in `dir`, or returns undefined if it has none. `names` are the
 * unpacked names of its RDB files. Throws a TribError.
 */
export async function descriptionOf(dir: string, names: readonly string[]): Promise<Description | undefined> {
  const files = await Promise.all([MANIFEST_FILE, NODES_FILE].map((name) => storedAs(dir, name)));
  const [manifestText, nodesText] = await Promise.all(files.map(async (file) => file && textOf(file)));
  const packed = files.find((file) => file !== undefined);
  if (packed !== undefined && (manifestText ?? nodesText) === undefined)
    throw new TribError(
      'unsafe',
      `${basename(packed)} lists the files of this backup, but trib cannot unpack it.`,
      {
        reason: 'incompatible',
        hint: 'Unpack it first. trib unpacks only gzip.',
      },
    );
  const manifest = manifestText === undefined ? undefined : parseManifest(manifestText);
  const masters = nodesText === undefined ? undefined : parseSavedMasters(nodesText);
  const open = masters?.flatMap(({ importing, migrating }) => [...importing, ...migrating]) ?? [];
  if (manifest === undefined)
    return masters && { source: NODES_FILE, shards: masters.map((master) => shardOf(master, names)), open };
  const shards = manifest.files.map(({ file, master, slots, bytes, sha256, evictionPolicy }) => ({
    master: master.address,
    name: file,
    slots: rangesInText(slots) ?? [],
    importing: masters?.find(({ id }) => id === master.id)?.importing ?? [],
    expected: { bytes, sha256 },
    evictionPolicy,
  }));
  return { source: MANIFEST_FILE, shards, open };
}

function shardOf(master: SavedMaster, names: readonly string[]): SavedShard {
  const { id, address, slots, importing } = master;
  // redis-cli and trib write some hosts differently, so the ID decides unless two files have it.
  const ofId = names.filter((name) => masterIdOfFile(name) === id);
  const name = (ofId.length === 1 ? ofId[0] : undefined) ?? fileNameOf(master);
  return { master: formatAddress(address), name, slots, importing, expected: undefined };
}

/** The path of a file of the folder, or else of a packed copy of it. Throws a TribError. */
export async function storedAs(dir: string, name: string): Promise<string | undefined> {
  const paths = [name, ...packedEndings.map((ending) => `${name}.${ending}`)].map((one) => join(dir, one));
  return (await filterAsync(paths, isFileAt))[0];
}

/** Undefined if the file is packed with something else than gzip. */
async function textOf(file: string): Promise<string | undefined> {
  try {
    const contents = await readLimited(contentsOfFile(file), limits.manifest);
    return packedFormatOf(contents.subarray(0, FORMAT_BYTES)) === undefined ? String(contents) : undefined;
  } catch (error) {
    throw new TribError('failed', `Cannot read ${file}: ${reasonOf(error)}.`);
  }
}
