/**
 * Loads an RDB file into the databases: in chunks while clients get LOADING errors, or synchronously for DEBUG
 * RELOAD.
 * Source: Redis rdb.c rdbLoad, rdbLoadProgressCallback, rdbReportError.
 */

import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { type Clock, delay } from '../../core/clock.ts';
import { RdbChecksumError, RdbError, RdbReader } from '../../protocol/rdb/reader.ts';
import {
  beginsRdb,
  familyInMagic,
  isKnownVersion,
  MAGIC_BYTES,
  versionInMagic,
} from '../../protocol/rdb/version.ts';
import type { Config } from '../config/config.ts';
import { systemErrorText } from '../config/special.ts';
import { KeyDelay } from './key-delay.ts';
import type { Loading } from './loading.ts';
import { RdbLoader, type RdbLoaderDeps, type RdbLoaderOptions } from './rdb-loader.ts';

export interface LoadFileDeps extends RdbLoaderDeps {
  readonly clock: Clock;
  readonly config: Config;
  readonly progress: Loading;
}

export interface LoadFileOptions extends RdbLoaderOptions {
  /** DEBUG SET-SKIP-CHECKSUM-VALIDATION. */
  readonly skipChecksum: boolean;
}

/** The file cannot be loaded. The reason is logged; the message is Redis's final log line. */
export class LoadError extends Error {
  override readonly name = 'LoadError';
}

/** Maximum chunk per turn of the event loop, whatever loading-process-events-interval-bytes says. */
const CHUNK_BYTES = 2 * 1024 * 1024;

/** Parses the chunks of one file and updates the progress. */
class FileLoad {
  readonly loader: RdbLoader;
  readonly chunkBytes: number;
  readonly #deps: LoadFileDeps;
  readonly #reader: RdbReader;
  readonly #delay: KeyDelay;
  #bytes = 0;

  constructor(deps: LoadFileDeps, options: LoadFileOptions) {
    const { config, databases } = deps;
    this.#deps = deps;
    this.loader = new RdbLoader(deps, options);
    this.#reader = new RdbReader(this.loader, {
      checksum: config.flag('rdbchecksum') && !options.skipChecksum,
      databases: databases.length,
    });
    this.#delay = new KeyDelay(config.number('key-load-delay'));
    this.chunkBytes = Math.min(CHUNK_BYTES, config.number('loading-process-events-interval-bytes'));
  }

  /** Parses the next chunk. Returns the milliseconds to wait before the next one. */
  feed(bytes: Buffer): number {
    const { progress } = this.#deps;
    if (this.#bytes === 0) this.#checkMagic(bytes);
    const keysBefore = this.loader.keysLoaded + this.loader.keysExpired;
    try {
      this.#reader.feed(bytes);
    } catch (error) {
      throw this.#unreadable(error);
    }
    this.#bytes += bytes.length;
    progress.loadedBytes = this.#bytes;
    progress.usedMemoryBytes = this.loader.usedMemoryBytes;
    this.#delay.addKeys(this.loader.keysLoaded + this.loader.keysExpired - keysBefore);
    return this.#delay.takeMs();
  }

  end(): void {
    if (!this.#reader.done) {
      this.#deps.log('warning', 'Short read or OOM loading DB. Unrecoverable error, aborting now.');
      throw this.#unreadable(new RdbError('Unexpected EOF reading RDB file'));
    }
    try {
      this.loader.finish();
    } catch (error) {
      throw this.#unreadable(error);
    }
  }

  #checkMagic(bytes: Buffer): void {
    const { log } = this.#deps;
    const magic = bytes.latin1Slice(0, MAGIC_BYTES);
    if (magic.length < MAGIC_BYTES) return;
    const version = versionInMagic(magic);
    if (version !== undefined && isKnownVersion(version, familyInMagic(magic))) return;
    if (beginsRdb(bytes)) log('warning', `Can't handle RDB format version ${version ?? 0}`);
    else log('warning', 'Wrong signature trying to load DB from file');
    throw new LoadError('Fatal error loading the DB: Invalid argument. Exiting.');
  }

  #unreadable(error: unknown): unknown {
    if (!(error instanceof RdbError)) return error;
    const why = error instanceof RdbChecksumError ? 'RDB CRC error' : error.message;
    this.#deps.log('warning', `Internal error in RDB reading offset ${this.#bytes} -> ${why}`);
    return new LoadError('Terminating server after rdb file reading failure.');
  }
}

/** Loads a file in chunks. Undefined if it does not exist. `stopped` aborts the loading. Rejects with a LoadError. */
export async function loadFile(
  path: string,
  deps: LoadFileDeps,
  options: LoadFileOptions,
  stopped: () => boolean,
): Promise<RdbLoader | undefined> {
  const file = await open(path, 'r').catch((error: unknown) => openFailed(path, deps, error));
  if (file === undefined) return undefined;
  const load = new FileLoad(deps, options);
  deps.progress.begin((await file.stat()).size);
  try {
    let chunk = await file.read(Buffer.allocUnsafe(load.chunkBytes));
    let spare = Buffer.allocUnsafe(load.chunkBytes);
    while (!stopped()) {
      if (chunk.bytesRead === 0) {
        load.end();
        break;
      }
      // Read the next chunk while this one is parsed.
      const next = file.read(spare);
      // Nothing awaits this read if parsing fails.
      next.catch(() => {});
      const waitMs = load.feed(chunk.buffer.subarray(0, chunk.bytesRead));
      if (waitMs > 0) await delay(deps.clock, waitMs);
      spare = chunk.buffer;
      chunk = await next;
    }
    return load.loader;
  } catch (error) {
    throw fatal(error);
  } finally {
    deps.progress.end();
    await file.close();
  }
}

/** Loads the content of an RDB file. Throws a LoadError. */
export function loadBytes(bytes: Buffer, deps: LoadFileDeps, options: LoadFileOptions): RdbLoader {
  const load = new FileLoad(deps, options);
  load.feed(bytes);
  load.end();
  return load.loader;
}

/** Loads a file synchronously. Throws a LoadError. */
export function loadFileNow(
  path: string,
  deps: LoadFileDeps,
  options: LoadFileOptions,
): RdbLoader | undefined {
  let file: number;
  try {
    file = openSync(path, 'r');
  } catch (error) {
    return openFailed(path, deps, error);
  }
  const load = new FileLoad(deps, options);
  deps.progress.begin(fstatSync(file).size);
  try {
    const chunk = Buffer.allocUnsafe(load.chunkBytes);
    let count = readSync(file, chunk);
    for (; count > 0; count = readSync(file, chunk)) load.feed(chunk.subarray(0, count));
    load.end();
    return load.loader;
  } finally {
    deps.progress.end();
    closeSync(file);
  }
}

function openFailed(path: string, { log }: LoadFileDeps, error: unknown): undefined {
  if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
  const why = systemErrorText(error);
  log('warning', `Fatal error: can't open the RDB file ${path} for reading: ${why}`);
  throw fatal(error);
}

/** Wraps errors of the file system; returns others unchanged. */
function fatal(error: unknown): unknown {
  if ((error as NodeJS.ErrnoException).code === undefined) return error;
  return new LoadError(`Fatal error loading the DB: ${systemErrorText(error)}. Exiting.`);
}
