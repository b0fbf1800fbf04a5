/** Reads a file as a stream, unpacks it on the way if it is gzipped, and recognises other compressions. */

import { createReadStream } from 'node:fs';
import { open, stat } from 'node:fs/promises';
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { messageOf, TribError } from '../core/errors.ts';
import { codeOf, reasonOf } from '../core/file-errors.ts';
import { foreign } from '../core/secrets.ts';
import { shellWord } from '../core/shell-words.ts';
import { RdbError } from '../protocol/rdb/errors.ts';

/** The keys of a larger chunk would outlive a collection of the young generation, which makes it slow. */
const chunkBytes = 64 * 1024;
/** Each read wakes another thread, so it fetches several chunks. */
const readBytes = 8 * chunkBytes;

/** The formats that trib does not unpack, by the first bytes of a file. */
const otherFormats: Readonly<Record<string, RegExp>> = {
  zstd: /^\(\xb5\/\xfd/,
  xz: /^\xfd7zXZ/,
  bzip2: /^BZh\d/,
  lz4: new RegExp(`^${String.fromCharCode(0x04, 0x22, 0x4d, 0x18)}`),
  zip: /^PK/,
  tar: /^(?!REDIS|VALKEY).{257}ustar/s,
};
export const FORMAT_BYTES = 262;

export function packedFormatOf(head: Buffer): string | undefined {
  return Object.keys(otherFormats).find((name) => otherFormats[name]?.test(head.latin1Slice()));
}

/** The endings that packers add to a name, beginning with the one that trib reads. */
export const packedEndings = ['gz', 'zst', 'xz', 'bz2', 'lz4', 'zip'];

/**
 * "dump.rdb" for "dump.rdb.gz", and the same for an unfinished file of a backup. Other names stay as they
 * are.
 */
export function unpackedName(name: string): string {
  return name.replace(new RegExp(`(?<=\\.rdb|\\.part)\\.(?:${packedEndings.join('|')})$`), '');
}

/**
 * True if a file is at the path. Throws a TribError ("usage") if that cannot be determined. A path that leads
 * through a file counts as missing.
 */
export async function isFileAt(path: string): Promise<boolean> {
  try {
    return (await stat(path)).isFile();
  } catch (error) {
    if (['ENOENT', 'ENOTDIR'].includes(codeOf(error))) return false;
    throw new TribError('usage', `Cannot read ${foreign(path)}: ${reasonOf(error)}.`);
  }
}

/** A shell command that prints the contents of the files. */
export function printCommand(files: readonly string[]): string {
  return `${files.some((file) => file.endsWith('.gz')) ? 'gzip -dcf' : 'cat'} ${files.map(shellWord).join(' ')}`;
}

/**
 * `onBytes` gets the position in the file. Throws an RdbError for damaged gzip data, or an error of the
 * system.
 */
export async function* contentsOfFile(
  file: string,
  onBytes: (bytes: number) => void = () => {},
): AsyncGenerator<Buffer, void> {
  const isPacked = await isGzipped(file);
  const stored = createReadStream(file, { highWaterMark: readBytes });
  // The iteration reports the errors of the pipeline.
  const stream = isPacked ? pipeline(stored, createGunzip({ chunkSize: chunkBytes }), () => {}) : stored;
  try {
    for await (const bytes of stream) {
      for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes);
      onBytes(stored.bytesRead);
    }
  } catch (error) {
    if (!codeOf(error).startsWith('Z_')) throw error;
    throw new RdbError(`its gzip data is cut short or damaged (${messageOf(error)})`);
  }
}

/** Reads from the unpacked contents. Zeros stand for bytes beyond their end. Throws like `contentsOfFile`. */
export async function readBytesAt(file: string, at: number, count: number): Promise<Buffer> {
  if (!(await isGzipped(file))) return readStored(file, at, count);
  const bytes = Buffer.alloc(count);
  let position = 0;
  for await (const chunk of contentsOfFile(file)) {
    chunk.subarray(Math.max(0, at - position)).copy(bytes, Math.max(0, position - at));
    position += chunk.length;
    if (position >= at + count) break;
  }
  return bytes;
}

async function isGzipped(file: string): Promise<boolean> {
  return (await readStored(file, 0, 2)).readUInt16BE() === 0x1f8b;
}

async function readStored(file: string, at: number, count: number): Promise<Buffer> {
  await using handle = await open(file);
  return (await handle.read(Buffer.alloc(count), 0, count, at)).buffer;
}
