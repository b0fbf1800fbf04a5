/**
 * Saves the data set as an RDB file: SAVE, BGSAVE, save points and the final save on shutdown.
 * Source: Redis rdb.c rdbSave, rdbSaveBackground, backgroundSaveDoneHandlerDisk; server.c serverCron.
 */

import { rmSync } from 'node:fs';
import { type Clock, delay as pause } from '../../core/clock.ts';
import type { Config } from '../config/config.ts';
import type { Log } from '../config/log.ts';
import type { Stats } from '../config/stats.ts';
import type { Database } from '../keyspace/database.ts';
import type { FunctionLibraries } from '../scripting/libraries.ts';
import { BackgroundFile, type BackgroundFileEnd, SYNC_BYTES } from './background-file.ts';
import type { BackgroundWork } from './background-work.ts';
import { KeyDelay } from './key-delay.ts';
import type { PersistenceNode } from './node.ts';
import { RdbEncoder, type RdbEncoderOptions } from './rdb-encoder.ts';
import type { RdbPaths } from './rdb-paths.ts';
import { reachedPoint, savePoints } from './save-points.ts';
import { currentPieces, type Snapshot } from './snapshot.ts';
import { WriteError, writingFile } from './write-file.ts';

export interface RdbSavesDeps {
  readonly clock: Clock;
  readonly config: Config;
  readonly log: Log;
  readonly stats: Stats;
  readonly databases: readonly Database[];
  readonly background: BackgroundWork;
  readonly replication: Pick<PersistenceNode['replication'], 'position'>;
  readonly libraries: Pick<FunctionLibraries, 'all'>;
  readonly paths: RdbPaths;
}

/** What the file has only if it is sent to replicas. */
type ForReplicas = Pick<RdbEncoderOptions, 'format' | 'openSlots'>;

/** Minimum delay between a failed save and the next automatic one. Source: server.h CONFIG_BGSAVE_RETRY_DELAY. */
const RETRY_SECONDS = 5;
/** Time per turn of the event loop during the final save. */
const TURN_MS = 8;

interface RunningSave {
  readonly file: BackgroundFile;
  readonly snapshot: Snapshot;
  readonly dirtyBefore: number;
  readonly onEnd: ((written: boolean) => void) | undefined;
}

export class RdbSaves {
  /** Unix ms. */
  lastSaveMs: number;
  lastSucceeded = true;
  /** -1 before the first. */
  lastSeconds = -1;
  /** Number of saves started: rdb_saves in INFO. */
  count = 0;
  /** BGSAVE SCHEDULE: start once no other background work runs. */
  scheduled = false;
  readonly #deps: RdbSavesDeps;
  readonly #paths: RdbPaths;
  #running: RunningSave | undefined;
  #lastTryMs = 0;
  /** The final save on shutdown, if running. */
  #final: Generator<void, void> | undefined;

  constructor(deps: RdbSavesDeps) {
    this.#deps = deps;
    this.#paths = deps.paths;
    this.lastSaveMs = deps.clock.nowMs();
  }

  /** True while a BGSAVE runs. */
  get inProgress(): boolean {
    return this.#running !== undefined;
  }

  /** True if writes are refused because the last save failed. */
  get refusesWrites(): boolean {
    if (this.lastSucceeded) return false;
    const { config } = this.#deps;
    return config.flag('stop-writes-on-bgsave-error') && config.text('save') !== '';
  }

  /** The data set as the content of an RDB file. */
  encoded(): Buffer {
    return Buffer.concat([...currentPieces(this.#deps.databases, this.#encoder())]);
  }

  /** SAVE: blocks the node. False on failure; the reason is logged. */
  save(): boolean {
    const { databases, stats } = this.#deps;
    this.count++;
    try {
      for (const _ of this.#writing(currentPieces(databases, this.#encoder())));
    } catch (error) {
      return this.#failed(error);
    }
    this.#saved(stats.dirty);
    return true;
  }

  /** Saves the current data set without blocking the node; falls back to `save` if other work holds the snapshot. */
  async saveInTurns(): Promise<boolean> {
    const { clock, background, databases, config, stats } = this.#deps;
    if (background.kind !== undefined) return this.save();
    this.count++;
    const delay = new KeyDelay(config.number('rdb-key-save-delay'));
    const snapshot = background.begin('rdb', databases, this.#encoder(), delay.any);
    const writing = this.#writing(snapshot.pieces());
    const dirtyBefore = stats.dirty;
    this.#final = writing;
    try {
      for (let endMs = clock.monotonicMs() + TURN_MS; ;) {
        const keysBefore = snapshot.keysWritten;
        if (writing.next().done) break;
        delay.addKeys(snapshot.keysWritten - keysBefore);
        const waitMs = delay.takeMs();
        if (waitMs === 0 && clock.monotonicMs() < endMs) continue;
        await pause(clock, waitMs);
        endMs = clock.monotonicMs() + TURN_MS;
      }
    } catch (error) {
      return this.#failed(error);
    } finally {
      this.#final = undefined;
      background.end(snapshot);
    }
    this.#saved(dirtyBefore);
    return true;
  }

  /** BGSAVE. False if other work is running, or on failure; the reason is logged. */
  saveInBackground(onEnd?: (written: boolean) => void, forReplicas: ForReplicas = {}): boolean {
    const { clock, config, background, databases, log, stats } = this.#deps;
    if (background.kind !== undefined) return false;
    this.count++;
    this.#lastTryMs = clock.nowMs();
    const keyDelay = config.number('rdb-key-save-delay');
    const snapshot = background.begin('rdb', databases, this.#encoder(forReplicas), keyDelay > 0);
    const file = new BackgroundFile({
      clock,
      snapshot,
      directory: this.#paths.directory,
      tempName: ['temp-', '.rdb'],
      target: this.#paths.path,
      title: 'trib-node-rdb-bgsave',
      incrementalSync: config.flag('rdb-save-incremental-fsync'),
      keyDelayMicroseconds: keyDelay,
      onEnd: (end) => this.#ended(file, end),
    });
    background.latestBeginMicroseconds = file.startMicroseconds;
    if (file.pid === undefined) {
      background.end(snapshot);
      this.lastSucceeded = false;
      log('warning', "Can't save in background: fork: Cannot allocate memory");
      return false;
    }
    log('notice', `Background saving started by pid ${file.pid}`);
    this.#running = { file, snapshot, dirtyBefore: stats.dirty, onEnd };
    return true;
  }

  /** Aborts a BGSAVE without counting it as failed. Resolves once it is cleaned up. */
  async kill(): Promise<void> {
    await this.#running?.file.kill();
  }

  /** FLUSHALL: a running BGSAVE would only write deleted keys. */
  abort(): void {
    const running = this.#running;
    if (running === undefined) return;
    void running.file.kill();
    this.#finish(running, false);
  }

  /** Immediate exit: deletes temporary files. */
  removeTempFiles(): void {
    this.#final?.return();
    const file = this.#running?.file;
    if (file === undefined) return;
    void file.kill();
    rmSync(file.tempPath, { force: true });
  }

  /** Starts a scheduled save, or one that a save point requires. */
  tick(): void {
    const { clock, config, background, log, stats } = this.#deps;
    if (background.kind !== undefined) return;
    const retried = this.lastSucceeded || this.#secondsSince(this.#lastTryMs) > RETRY_SECONDS;
    if (this.scheduled && retried) {
      this.scheduled = false;
      this.saveInBackground();
      return;
    }
    if (!retried || stats.dirty === 0) return;
    const point = reachedPoint(
      savePoints(config.text('save')),
      stats.dirty,
      Math.floor(clock.nowMs() / 1000) - Math.floor(this.lastSaveMs / 1000),
    );
    if (point === undefined) return;
    log('notice', `${point.changes} changes in ${point.seconds} seconds. Saving...`);
    this.saveInBackground();
  }

  #ended(file: BackgroundFile, end: BackgroundFileEnd): void {
    const running = this.#running;
    // An aborted save; another one may already be running.
    if (running?.file !== file) return;
    const { log } = this.#deps;
    if (end.outcome === 'written') {
      this.#saved(running.dirtyBefore);
      log('notice', 'Background saving terminated with success');
    } else if (end.outcome === 'failed') {
      if (end.failure !== undefined) this.#paths.logFailure(end.failure, file.tempPath);
      log('warning', 'Background saving error');
      this.lastSucceeded = false;
    } else if (end.outcome === 'killed') {
      log('warning', `Background saving terminated by signal ${end.signal}`);
      this.lastSucceeded = false;
    }
    this.#finish(running, end.outcome === 'written');
  }

  #finish({ file, snapshot, onEnd }: RunningSave, written: boolean): void {
    this.#running = undefined;
    this.lastSeconds = this.#secondsSince(file.startedAtMs);
    this.#deps.background.end(snapshot);
    onEnd?.(written);
  }

  /** Writes made after the snapshot began are not in the file and stay dirty. */
  #saved(dirtyBefore: number): void {
    const { clock, log, stats } = this.#deps;
    log('notice', 'DB saved on disk');
    stats.dirty = Math.max(0, stats.dirty - dirtyBefore);
    this.lastSaveMs = clock.nowMs();
    this.lastSucceeded = true;
  }

  #failed(error: unknown): false {
    if (!(error instanceof WriteError)) throw error;
    this.#paths.logFailure(error.failure, this.#paths.tempPath);
    return false;
  }

  #writing(pieces: Iterable<Buffer>): Generator<void, void> {
    const syncBytes = this.#deps.config.flag('rdb-save-incremental-fsync') ? SYNC_BYTES : 0;
    return writingFile(this.#paths.tempPath, this.#paths.path, pieces, syncBytes);
  }

  #encoder(forReplicas: ForReplicas = {}): RdbEncoder {
    const { clock, config, databases, libraries, replication } = this.#deps;
    const functionCodes = libraries.all().map(({ code }) => code);
    const { position } = replication;
    const nowMs = clock.nowMs();
    const ofNode = { config, databases, nowMs, functionCodes, replication: position };
    return new RdbEncoder({ ...ofNode, ...forReplicas });
  }

  #secondsSince(unixMs: number): number {
    return Math.floor(this.#deps.clock.nowMs() / 1000) - Math.floor(unixMs / 1000);
  }
}
