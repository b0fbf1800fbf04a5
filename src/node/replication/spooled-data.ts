/**
 * Receives a data set through a file (repl-diskless-load disabled): writes it to `dir` and validates its checksum
 * and types while it arrives. Then the file replaces dump.rdb, the old data is deleted, and the file is loaded.
 * Only one data set is in memory at a time.
 * Source: Redis replication.c readSyncBulkPayload, rdb.c rdbLoad.
 */

import { closeSync, existsSync, fdatasync, openSync, readSync, rmSync, writeSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { ByteReader } from '../../core/bytes.ts';
import type { Timer } from '../../core/clock.ts';
import { messageOf } from '../../core/errors.ts';
import { renameFile } from '../../core/platform/files.ts';
import { decoderOf, nameOfValue } from '../../protocol/rdb/objects.ts';
import { printableKey, RdbError, RdbReader } from '../../protocol/rdb/reader.ts';
import { type RdbItem, RdbScanner } from '../../protocol/rdb/scanner.ts';
import { systemErrorText, toPath } from '../config/special.ts';
import { clearAll } from '../keyspace/clear-all.ts';
import { RdbLoader } from '../persistence/rdb-loader.ts';
import { type IncomingData, type IncomingDataDeps, LoadPace } from './incoming-data.ts';

/** Time per turn of the event loop, so that clients are served in between. */
const TURN_MS = 8;
const READ_BYTES = 64 * 1024;

export class SpooledData implements IncomingData {
  readonly asyncLoading = false;
  readonly destination = 'to disk';
  loading = false;
  readonly #deps: IncomingDataDeps;
  readonly #folder: string;
  readonly #scanner = new RdbScanner();
  readonly #loader: RdbLoader;
  readonly #reader: RdbReader;
  readonly #pace: LoadPace;
  #path: string;
  /** Undefined once closed. */
  #file: number | undefined;
  #spooledBytes = 0;
  #readAt = 0;
  /** True once the file has replaced dump.rdb, and must not be deleted. */
  #renamed = false;
  #timer: Timer | undefined;
  #discarded = false;

  /** Creates the file. Throws an error with Redis's log message on failure. */
  constructor(deps: IncomingDataDeps) {
    const { config, databases, clock } = deps;
    this.#deps = deps;
    this.#pace = new LoadPace(config);
    this.#folder = resolve(toPath(config.text('dir')));
    this.#loader = new RdbLoader(deps, { dropExpiredAtMs: undefined, replace: false, functions: 'flush' });
    // The scanner has verified the checksum.
    this.#reader = new RdbReader(this.#loader, { checksum: false, databases: databases.length });
    // The nodes of a test share their process and their folder.
    let seconds = Math.floor(clock.nowMs() / 1000);
    do this.#path = join(this.#folder, `temp-${seconds++}.${process.pid}.rdb`);
    while (existsSync(this.#path));
    try {
      this.#file = openSync(this.#path, 'wx+', 0o644);
    } catch (reason) {
      throw new Error(
        `Opening the temp file needed for MASTER <-> REPLICA synchronization: ${systemErrorText(reason)}`,
      );
    }
  }

  get streamDb(): number {
    return this.#loader.streamDb;
  }

  get openSlots(): string {
    return this.#loader.openSlots;
  }

  begin(): void {}

  receive(bytes: Buffer): number {
    this.#check(this.#scanner.feed(bytes));
    this.#spooledBytes += bytes.length;
    try {
      for (let at = 0; at < bytes.length;) at += writeSync(this.#openFile(), bytes, at);
    } catch (reason) {
      throw new Error(
        `Write error or short write writing to the DB dump file needed for MASTER <-> REPLICA synchronization: ${systemErrorText(reason)}`,
      );
    }
    return 0;
  }

  #openFile(): number {
    if (this.#file === undefined) throw new Error('the file is closed');
    return this.#file;
  }

  /** Reject data that cannot be loaded before the old data is deleted. */
  #check(items: readonly RdbItem[]): void {
    for (const item of items) {
      if (item.kind !== 'key') continue;
      const { db, key, object } = item.key;
      const reader = new ByteReader(object.body);
      if (decoderOf(object.type, reader) === undefined)
        throw new RdbError(
          `key "${printableKey(key)}" is a ${nameOfValue(object.type, reader)}, a type that is not supported`,
        );
      if (db >= this.#deps.databases.length)
        throw new RdbError(
          `the RDB has keys in database ${db}, this node has ${this.#deps.databases.length}`,
        );
    }
  }

  install(done: (failure: string | undefined) => void): void {
    this.#scanner.end();
    fdatasync(this.#openFile(), (reason) => {
      if (this.#discarded) return;
      const failure =
        reason === null
          ? this.#replace()
          : `Failed trying to sync the temp DB to disk in MASTER <-> REPLICA synchronization: ${systemErrorText(reason)}`;
      // A server also answers LOADING before its first key, and so for an empty snapshot.
      const waitMs = this.#pace.waitMs(1);
      if (failure !== undefined) done(failure);
      else if (waitMs === 0) this.#turn(done);
      else this.#timer = this.#deps.clock.after(waitMs, () => this.#turn(done));
    });
  }

  /** Replaces dump.rdb and deletes the old data. */
  #replace(): string | undefined {
    const { config, databases, log, onReplacing, progress } = this.#deps;
    const name = config.text('dbfilename');
    try {
      const target = join(this.#folder, toPath(name));
      renameFile(this.#path, target);
      this.#path = target;
      this.#renamed = true;
    } catch (reason) {
      return `Failed trying to rename the temp DB into ${name} in MASTER <-> REPLICA synchronization: ${systemErrorText(reason)}`;
    }
    onReplacing();
    this.loading = true;
    progress.begin(this.#spooledBytes);
    log('notice', 'MASTER <-> REPLICA sync: Flushing old data');
    clearAll(databases);
    log('notice', 'MASTER <-> REPLICA sync: Loading DB in memory');
    return undefined;
  }

  #turn(done: (failure: string | undefined) => void): void {
    const { clock } = this.#deps;
    const before = this.#loader.keysLoaded;
    const failure = this.#loadUntil(clock.monotonicMs() + TURN_MS);
    const waitMs = this.#pace.waitMs(this.#loader.keysLoaded - before);
    const end = (): void => {
      this.#close();
      done(failure);
    };
    if (failure !== undefined || (this.#reader.done && waitMs === 0)) end();
    else this.#timer = clock.after(waitMs, () => (this.#reader.done ? end() : this.#turn(done)));
  }

  #loadUntil(endMs: number): string | undefined {
    const { clock } = this.#deps;
    const bytes = Buffer.allocUnsafe(READ_BYTES);
    try {
      while (!this.#reader.done) {
        const count = readSync(this.#openFile(), bytes, 0, READ_BYTES, this.#readAt);
        this.#readAt += count;
        this.#deps.progress.loadedBytes = this.#readAt;
        if (count === 0) this.#reader.end();
        this.#reader.feed(bytes.subarray(0, count));
        if (clock.monotonicMs() >= endMs) return undefined;
      }
      this.#loader.finish();
      return undefined;
    } catch (reason) {
      return `Failed trying to load the MASTER synchronization DB from disk: ${messageOf(reason)}`;
    }
  }

  finish(): boolean {
    this.#timer?.cancel();
    if (!this.loading) {
      this.discard();
      return false;
    }
    const failure = this.#reader.done ? undefined : this.#loadUntil(Number.POSITIVE_INFINITY);
    if (failure !== undefined) this.#deps.log('warning', failure);
    this.#close();
    return failure === undefined;
  }

  discard(): void {
    this.#discarded = true;
    this.#timer?.cancel();
    if (!this.#renamed) rmSync(this.#path, { force: true });
    this.#close();
  }

  #close(): void {
    if (this.loading) this.#deps.progress.end();
    this.loading = false;
    if (this.#file === undefined) return;
    closeSync(this.#file);
    this.#file = undefined;
    const { config, log } = this.#deps;
    if (!this.#renamed || !config.flag('rdb-del-sync-files')) return;
    if (config.text('save') !== '' || config.flag('appendonly')) return;
    log('notice', 'Removing the RDB file obtained from the master. This replica has persistence disabled');
    rmSync(this.#path, { force: true });
  }
}
