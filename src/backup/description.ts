/** Reads what a folder says about its RDB files: backup.json, or the nodes.json of redis-cli. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { TribError } from '../core/errors.ts';
import { reasonOf } from '../core/file-errors.ts';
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
}

export interface Description {
  readonly source: typeof MANIFEST_FILE | typeof NODES_FILE;
  readonly shards: readonly SavedShard[];
  /** Slots that were being moved. */
  readonly open: readonly SlotRange[];
}

/** `names`: the files in `dir`. Undefined if it has no description. Throws a TribError. */
export async function descriptionOf(dir: string, names: readonly string[]): Promise<Description | undefined> {
  const read = async <T>(name: string, parse: (text: string) => T): Promise<T | undefined> =>
    names.includes(name) ? parse(await textOf(join(dir, name))) : undefined;
  const manifest = await read(MANIFEST_FILE, parseManifest);
  const masters = await read(NODES_FILE, parseSavedMasters);
  const open = masters?.flatMap(({ importing, migrating }) => [...importing, ...migrating]) ?? [];
  if (manifest === undefined)
    return masters && { source: NODES_FILE, shards: masters.map((master) => shardOf(master, names)), open };
  const shards = manifest.files.map(({ file, master, slots, bytes, sha256 }) => ({
    master: master.address,
    name: file,
    slots: rangesInText(slots) ?? [],
    importing: masters?.find(({ id }) => id === master.id)?.importing ?? [],
    expected: { bytes, sha256 },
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

function textOf(file: string): Promise<string> {
  return readFile(file, 'utf8').catch((error: unknown) => {
    throw new TribError('failed', `Cannot read ${file}: ${reasonOf(error)}.`);
  });
}
