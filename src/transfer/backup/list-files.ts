/** Finds the RDB files to restore in the folder or file that the operator names. */
import { readdir, readFile, stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { TribError } from '../../core/errors.ts';
import { reasonOf } from '../../core/file-errors.ts';
import { MANIFEST_FILE, PART_SUFFIX, parseManifest } from '../../plan/backup-manifest.ts';
import {
  type AppendOnly,
  appendOnlyOfServer,
  beginsAppendOnly,
  hasBoth,
  stemOf,
  wholeSnapshotOf,
} from './append-only.ts';

/** A file to restore, with its size and checksum in the manifest. */
export interface ListedFile {
  /** Absolute path. */
  readonly file: string;
  readonly expected: { readonly bytes: number; readonly sha256: string } | undefined;
  /** Why it may not have all data. */
  readonly warning?: string;
}

/**
 * The files in a backup's manifest; without a manifest, all files that end in ".rdb"; or the single file `given`.
 * Throws a TribError: "usage" if there is no backup or it is incomplete, "unsafe" for an append only file.
 */
export async function listFiles(given: string): Promise<ListedFile[]> {
  const dir = resolve(given);
  const isFile = await stat(dir).then(
    (found) => found.isFile(),
    () => false,
  );
  if (isFile) return [await listSingle(dir)];
  const names = await readdir(dir).catch((error: unknown) => {
    throw new TribError('usage', `Cannot read the folder ${dir}: ${reasonOf(error)}.`);
  });
  const part = names.find((name) => name.endsWith(PART_SUFFIX));
  if (part !== undefined) {
    throw new TribError('usage', `The backup in ${dir} is incomplete: it contains ${part}.`, {
      hint: 'Nothing was restored. Take another backup.',
    });
  }
  if (names.includes(MANIFEST_FILE)) {
    const manifest = parseManifest(await readFile(join(dir, MANIFEST_FILE), 'utf8'));
    return manifest.files.map(({ file, bytes, sha256 }) => ({
      file: join(dir, file),
      expected: { bytes, sha256 },
    }));
  }
  const files = names
    .filter((name) => name.endsWith('.rdb') && stemOf(name) === name)
    .sort()
    .map((name) => join(dir, name));
  const logs = await appendOnlyOfServer(dir);
  if (logs[0] !== undefined) {
    if (files[0] !== undefined) throw await hasBoth(files[0], logs[0]);
    return listAppendOnly(dir, logs);
  }
  if (files.length === 0) {
    throw new TribError(
      'usage',
      `There is no backup in ${dir}: it has neither ${MANIFEST_FILE} nor *.rdb files.`,
    );
  }
  return Promise.all(files.map(listSnapshot));
}

async function listAppendOnly(dir: string, logs: readonly AppendOnly[]): Promise<ListedFile[]> {
  try {
    return await Promise.all(
      logs.map(async (log) => ({ file: await wholeSnapshotOf(log), expected: undefined })),
    );
  } catch (cause) {
    if (logs.length === 1) throw cause;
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
