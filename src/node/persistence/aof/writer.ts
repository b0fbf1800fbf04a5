/**
 * Writes the open increment of the append only file, and syncs it according to appendfsync (with file-sync.ts).
 * Partial writes are truncated, so that the file always ends with a complete command.
 * Source: Redis aof.c flushAppendOnlyFile.
 */

import type { Clock } from '../../../core/clock.ts';
import { nextTurn } from '../../../core/real-time.ts';
import { stallThread } from '../../../core/stall.ts';
import type { Config } from '../../config/config.ts';
import type { Log } from '../../config/log.ts';
import { systemErrorText } from '../../config/special.ts';
import type { Disk } from './disk.ts';
import { FileSync } from './file-sync.ts';
import { type AofPosition, SyncedPosition } from './synced-position.ts';
import { WriteBuffer } from './write-buffer.ts';

export interface AofWriterDeps {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly config: Config;
  readonly log: Log;
  /** True while a snapshot is being written, which keeps the disk busy. */
  readonly snapshotRunning: () => boolean;
  /** Exits before any reply is sent, because appendfsync always cannot be honored. Logs the reason. */
  readonly fatal: (reason: string) => void;
  /** The replication offset of the data set. */
  readonly replicationOffset: () => number;
  /** More writes are safe on disk. */
  readonly onSynced: () => void;
  /** Records time spent on writes, under an event name of LATENCY. */
  readonly addLatency: (event: string, microseconds: number) => void;
}

/** Maximum delay of a write during an fsync. */
const POSTPONE_MS = 2000;
const RETRY_MS = 1000;
const ERROR_LOG_PERIOD_MS = 30_000;

export class AofWriter {
  /** Size of the open increment. */
  sizeBytes = 0;
  /** Size of all AOF files. Set by the code that changes the files. */
  totalBytes = 0;
  /** Size after the last rewrite: aof_base_size in INFO. */
  baseBytes = 0;
  /** Writes that no longer waited for a running fsync: aof_delayed_fsync in INFO. */
  delayedSyncs = 0;
  /** DEBUG AOF-FLUSH-SLEEP: delay added to each write. */
  extraWriteMs = 0;
  readonly #deps: AofWriterDeps;
  readonly #buffer = new WriteBuffer();
  #policy = '';
  #addsTimestamps = false;
  #file: number | undefined;
  readonly #sync: FileSync;
  readonly synced: SyncedPosition;
  /** Commands passed to `feed`, and the position of those in the file. */
  #fedWrites = 0;
  #written: AofPosition = { writes: 0, offset: 0 };
  /** Previous files that are still being synced and closed. */
  readonly #closing = new Set<Promise<void>>();
  #postponedSinceMs: number | undefined;
  #writeError: string | undefined;
  #retryAtMs = 0;
  #errorLoggedMs = Number.NEGATIVE_INFINITY;
  #planned = false;
  #dead = false;

  constructor(deps: AofWriterDeps) {
    this.#deps = deps;
    const { disk, clock, config, log } = deps;
    this.synced = new SyncedPosition(() => deps.onSynced());
    this.#sync = new FileSync({
      ...{ disk, clock, log },
      mark: () => {
        const position = this.#written;
        return () => this.synced.reached(position);
      },
      // Resume a postponed write at once instead of at the next tick.
      onEnd: () => {
        if (this.#postponedSinceMs !== undefined) this.flush();
      },
    });
    const read = (): void => {
      this.#policy = config.text('appendfsync');
      this.#addsTimestamps = config.flag('aof-timestamp-enabled');
    };
    read();
    config.onChange('appendfsync', read);
    config.onChange('aof-timestamp-enabled', read);
  }

  /** Number of commands appended since the start. */
  get writes(): number {
    return this.#fedWrites;
  }

  /** Size of the write buffer. */
  get waitingBytes(): number {
    return this.#buffer.length;
  }

  /** Error of the last failed write or sync, until one succeeds. */
  get error(): string | undefined {
    return this.#writeError ?? this.#sync.error;
  }

  get pendingSyncs(): number {
    return this.#sync.running === undefined ? 0 : 1;
  }

  /** Appends a command. It is written before replies are sent, or at the end of this turn of the event loop. */
  feed(dbIndex: number, argv: readonly string[]): void {
    const seconds = this.#addsTimestamps ? Math.floor(this.#deps.clock.nowMs() / 1000) : undefined;
    this.#buffer.feed(dbIndex, argv, seconds);
    this.#fedWrites++;
    if (this.#planned) return;
    this.#planned = true;
    nextTurn(() => {
      this.#planned = false;
      this.flush();
    });
  }

  /** Directs writes to a new file of `sizeBytes` bytes; syncs and closes the old one in the background. */
  switchTo(file: number, sizeBytes: number): void {
    this.#closeSoon();
    this.#file = file;
    this.sizeBytes = sizeBytes;
    this.#sync.markSynced(sizeBytes);
    this.#buffer.forceSelect();
  }

  #closeSoon(): void {
    const { disk } = this.#deps;
    const file = this.#file;
    if (file === undefined) return;
    const before = this.#sync.running ?? Promise.resolve();
    const position = this.#written;
    this.synced.fileSwitched();
    const closed: Promise<void> = before
      .then(() => disk.syncSoon(file))
      .then(() => this.synced.fileSynced(position))
      .catch(() => {})
      .then(() => {
        disk.close(file);
        this.#closing.delete(closed);
      });
    this.#closing.add(closed);
  }

  /** Discards the buffer and past errors: a rewrite will save the whole data set. */
  reset(): void {
    this.#buffer.clear();
    this.#writeError = undefined;
    this.#sync.error = undefined;
    this.#postponedSinceMs = undefined;
  }

  /** Writes and syncs the buffer, then closes the file in the background. */
  stop(): void {
    this.flush(true);
    this.syncNow();
    this.#closeSoon();
    this.#file = undefined;
    this.sizeBytes = 0;
    this.reset();
  }

  /** Resolves once all files are closed. */
  async closed(): Promise<void> {
    while (this.#closing.size > 0) await Promise.all(this.#closing);
  }

  /** Syncs at once regardless of the policy. Failures are only logged. */
  syncNow(): void {
    const { log } = this.#deps;
    if (this.#file === undefined || this.#dead) return;
    try {
      this.#sync.syncNow(this.#file, this.sizeBytes);
    } catch (error) {
      log('warning', `Fail to fsync the AOF file: ${systemErrorText(error)}.`);
    }
  }

  /** Writes the buffer and syncs if due. Without `force`, waits for a running fsync. */
  flush(force = false): void {
    const always = this.#policy === 'always';
    if (this.#buffer.length === 0 && !(always && !this.#sync.isSynced(this.sizeBytes))) return;
    const file = this.#file;
    if (file === undefined || this.#dead) return;
    if (this.#buffer.length > 0) {
      if (!force && (this.#shouldPostpone() || this.#waitsForRetry())) return;
      if (!this.#write(file)) return;
    }
    this.#syncIfDue(file);
  }

  /** Handles postponed and failed writes, and syncs that are due without new writes. */
  tick(): void {
    if (this.#file === undefined || this.#dead) return;
    if (this.#buffer.length > 0) this.flush();
    else if (!this.#sync.isSynced(this.sizeBytes)) this.#syncIfDue(this.#file);
  }

  #waitsForRetry(): boolean {
    return this.#writeError !== undefined && this.#deps.clock.monotonicMs() < this.#retryAtMs;
  }

  /** During an fsync the kernel would block the write, and with it the node. */
  #shouldPostpone(): boolean {
    if (this.#policy !== 'everysec' || this.#sync.running === undefined) return false;
    const nowMs = this.#deps.clock.monotonicMs();
    this.#postponedSinceMs ??= nowMs;
    if (nowMs - this.#postponedSinceMs < POSTPONE_MS) return true;
    this.delayedSyncs++;
    this.#deps.log(
      'notice',
      'Asynchronous AOF fsync is taking too long (disk is busy?). Writing the AOF buffer without waiting for fsync to complete, this may slow down Redis.',
    );
    return false;
  }

  /** False after a partial or failed write. */
  #write(file: number): boolean {
    const { disk, clock, log } = this.#deps;
    if (this.extraWriteMs > 0) stallThread(this.extraWriteMs);
    const startMs = clock.monotonicMs();
    this.#postponedSinceMs = undefined;
    const wantedBytes = this.#buffer.length;
    let writtenBytes = 0;
    try {
      while (writtenBytes < wantedBytes)
        writtenBytes += disk.write(file, this.#buffer.bytes.subarray(writtenBytes));
    } catch (error) {
      this.#failed(file, writtenBytes, systemErrorText(error));
      return false;
    }
    this.#reportWriteLatency((clock.monotonicMs() - startMs) * 1000);
    this.#wrote(wantedBytes);
    if (this.#writeError !== undefined) {
      this.#writeError = undefined;
      log('warning', 'AOF write error looks solved, Redis can write again.');
    }
    return true;
  }

  /** Reported both by cause and as a total. */
  #reportWriteLatency(microseconds: number): void {
    const { addLatency, snapshotRunning } = this.#deps;
    if (this.#sync.running !== undefined) addLatency('aof-write-pending-fsync', microseconds);
    else if (snapshotRunning()) addLatency('aof-write-active-child', microseconds);
    else addLatency('aof-write-alone', microseconds);
    addLatency('aof-write', microseconds);
  }

  #wrote(bytes: number): void {
    this.#buffer.drop(bytes);
    this.sizeBytes += bytes;
    this.totalBytes += bytes;
    if (this.#buffer.length === 0)
      this.#written = { writes: this.#fedWrites, offset: this.#deps.replicationOffset() };
  }

  #failed(file: number, writtenBytes: number, reason: string): void {
    const { disk, clock, log } = this.#deps;
    const nowMs = clock.monotonicMs();
    const logs = nowMs - this.#errorLoggedMs > ERROR_LOG_PERIOD_MS;
    if (logs) this.#errorLoggedMs = nowMs;
    if (writtenBytes === 0) {
      if (logs) log('warning', `Error writing to the AOF file: ${reason}`);
    } else {
      if (logs)
        log(
          'warning',
          `Short write while writing to the AOF file: (nwritten=${writtenBytes}, expected=${this.#buffer.length})`,
        );
      try {
        disk.truncate(file, this.sizeBytes);
      } catch (error) {
        if (logs)
          log(
            'warning',
            'Could not remove short write from the append-only file.  Redis may refuse to load the AOF the next time it starts.  ' +
              `ftruncate: ${systemErrorText(error)}`,
          );
        // The partial write stays in the file, so continue after it.
        this.#wrote(writtenBytes);
      }
    }
    this.#writeError = reason;
    this.#retryAtMs = nowMs + RETRY_MS;
    if (this.#policy === 'always')
      this.#exit("Can't recover from AOF write error when the AOF fsync policy is 'always'. Exiting...");
  }

  #exit(sentence: string): void {
    this.#dead = true;
    this.#deps.fatal(sentence);
  }

  #syncIfDue(file: number): void {
    const { clock, config, snapshotRunning, addLatency } = this.#deps;
    if (config.flag('no-appendfsync-on-rewrite') && snapshotRunning()) return;
    if (this.#policy === 'everysec') this.#sync.syncIfDue(file, this.sizeBytes);
    if (this.#policy !== 'always') return;
    const startMs = clock.monotonicMs();
    try {
      this.#sync.syncNow(file, this.sizeBytes);
      addLatency('aof-fsync-always', (clock.monotonicMs() - startMs) * 1000);
    } catch (error) {
      this.#exit(
        `Can't persist AOF for fsync error when the AOF fsync policy is 'always': ${systemErrorText(error)}. Exiting...`,
      );
    }
  }
}
