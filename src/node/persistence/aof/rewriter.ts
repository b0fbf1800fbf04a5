/**
 * Rewrites the append only file: writes a snapshot as the new base while new writes go to a new increment, then
 * drops all older files. Decides when to start an automatic rewrite, and when to retry. folder.ts does the steps on
 * disk.
 * Source: Redis aof.c rewriteAppendOnlyFileBackground, backgroundRewriteDoneHandler; server.c serverCron.
 */

import { rmSync } from 'node:fs';
import { constants } from 'node:os';
import type { Clock } from '../../../core/clock.ts';
import type { Config } from '../../config/config.ts';
import type { Log } from '../../config/log.ts';
import type { Database } from '../../keyspace/database.ts';
import { BackgroundFile, type BackgroundFileEnd } from '../background-file.ts';
import type { BackgroundWork } from '../background-work.ts';
import type { Snapshot, SnapshotEncoder } from '../snapshot.ts';
import { AofError } from './failure.ts';
import type { AofFolder } from './folder.ts';
import type { BaseFormat } from './manifest.ts';
import { RewriteLimit } from './rewrite-limit.ts';
import type { AofWriter } from './writer.ts';

/**
 * 'off': disabled. 'waiting': enabled, but the first base is not complete; writes go to a temporary increment.
 * 'on': there is a base with increments.
 */
export type AofState = 'off' | 'waiting' | 'on';

export interface RewriterDeps {
  readonly clock: Clock;
  readonly config: Config;
  readonly log: Log;
  readonly databases: readonly Database[];
  readonly background: BackgroundWork;
  readonly folder: AofFolder;
  readonly writer: AofWriter;
  readonly state: () => AofState;
  /** True while keys are being loaded. No rewrite starts then, because it would lack the rest. */
  readonly isLoading: () => boolean;
  /** Called after a new base was installed. */
  readonly onDone: () => void;
  /** Creates an encoder for the current data set. */
  readonly encoder: (format: BaseFormat) => SnapshotEncoder;
}

interface RunningRewrite {
  readonly snapshot: Snapshot;
  readonly file: BackgroundFile;
  readonly format: BaseFormat;
}

const RETRY_MS = 1000;

export class Rewriter {
  /** A rewrite will start as soon as possible. */
  scheduled = false;
  lastStatus: 'ok' | 'err' = 'ok';
  /** -1 before the first. */
  lastSeconds = -1;
  count = 0;
  readonly #deps: RewriterDeps;
  readonly #limit = new RewriteLimit();
  #running: RunningRewrite | undefined;
  /** Killed rewrites whose cleanup is still running. */
  readonly #killed = new Set<Promise<void>>();
  #notBeforeMs = 0;

  constructor(deps: RewriterDeps) {
    this.#deps = deps;
    deps.background.onIdle(() => {
      if (this.scheduled) this.#startAutomatically();
    });
  }

  get running(): boolean {
    return this.#running !== undefined;
  }

  get consecutiveFailures(): number {
    return this.#limit.failures;
  }

  /** Duration of the running rewrite; -1 if none. */
  get currentSeconds(): number {
    const running = this.#running;
    return running === undefined ? -1 : this.#secondsSince(running.file.startedAtMs);
  }

  #secondsSince(unixMs: number): number {
    return Math.floor(this.#deps.clock.nowMs() / 1000) - Math.floor(unixMs / 1000);
  }

  /** BGREWRITEAOF during other background work. Resets the failure limit. */
  schedule(): void {
    this.scheduled = true;
    this.#limit.failures = 0;
  }

  /** Starts a rewrite. False if that failed; the reason is logged. */
  start(): boolean {
    const { background, folder, writer, log, config, databases, encoder } = this.#deps;
    if (background.kind !== undefined) return false;
    try {
      folder.make();
      // Unwritten data would end up in the base and again in the next increment.
      writer.flush(true);
      if (writer.waitingBytes > 0) throw new AofError(`Can't rewrite the AOF: ${writer.error}`);
      this.#openIncrement();
    } catch (error) {
      if (!(error instanceof AofError)) throw error;
      log('warning', error.message);
      this.lastStatus = 'err';
      return false;
    }
    this.count++;
    const format = config.flag('aof-use-rdb-preamble') ? 'rdb' : 'aof';
    const keyDelay = config.number('rdb-key-save-delay');
    const snapshot = background.begin('aof', databases, encoder(format), keyDelay !== 0);
    const file = this.#write(snapshot, keyDelay);
    if (file.pid === undefined) {
      background.end(snapshot);
      this.lastStatus = 'err';
      log('warning', "Can't rewrite append only file in background: failed to start a process");
      return false;
    }
    background.latestBeginMicroseconds = file.startMicroseconds;
    this.#running = { snapshot, file, format };
    this.scheduled = false;
    log('notice', `Background append only file rewriting started by pid ${file.pid}`);
    return true;
  }

  #openIncrement(): void {
    const { folder, writer, state } = this.#deps;
    if (state() === 'on') writer.switchTo(folder.openIncrement(), 0);
    else if (state() === 'waiting') writer.switchTo(folder.openTemporaryIncrement(), 0);
  }

  #write(snapshot: Snapshot, keyDelayMicroseconds: number): BackgroundFile {
    const { clock, config, folder } = this.#deps;
    return new BackgroundFile({
      clock,
      snapshot,
      directory: folder.pathBeside('.'),
      tempName: ['temp-rewriteaof-bg-', '.aof'],
      target: undefined,
      title: 'redis-aof-rewrite',
      incrementalSync: config.flag('aof-rewrite-incremental-fsync'),
      keyDelayMicroseconds,
      onEnd: (end) => {
        // A killed rewrite may end after the next one has started.
        if (this.#running?.snapshot === snapshot) this.#ended(this.#running, end);
      },
    });
  }

  #ended(running: RunningRewrite, end: BackgroundFileEnd): void {
    const { background, writer, folder, state } = this.#deps;
    const { snapshot, file } = running;
    const succeeded = this.#finishRewrite(running, end);
    if (succeeded !== undefined) {
      this.lastStatus = succeeded ? 'ok' : 'err';
      this.#limit.failures = succeeded ? 0 : this.#limit.failures + 1;
    }
    this.lastSeconds = this.#secondsSince(file.startedAtMs);
    this.#running = undefined;
    background.end(snapshot);
    if (succeeded) {
      this.#deps.onDone();
      this.#deps.log('notice', 'Background AOF rewrite finished successfully');
    } else if (state() === 'waiting') {
      writer.reset();
      folder.removeTemporaryIncrement();
      this.scheduled = true;
    }
  }

  /** Installs the new base, if complete. Undefined for an aborted rewrite, which is neither success nor failure. */
  #finishRewrite({ file, format }: RunningRewrite, end: BackgroundFileEnd): boolean | undefined {
    const { log, folder, state } = this.#deps;
    switch (end.outcome) {
      case 'aborted':
        return undefined;
      case 'killed':
        log('warning', `Background AOF rewrite terminated by signal ${end.signal}`);
        return end.signal === constants.signals.SIGUSR1 ? undefined : false;
      case 'failed':
        log('warning', 'Background AOF rewrite terminated with error');
        return false;
      case 'written':
        log('notice', 'Background AOF rewrite terminated with success');
        try {
          const increments = { on: 'listed', waiting: 'temporary', off: 'none' } as const;
          folder.installBase(file.tempPath, format, increments[state()]);
          return true;
        } catch (error) {
          if (!(error instanceof AofError)) throw error;
          log('warning', error.message);
          folder.removeUnused(file.tempPath);
          return false;
        }
    }
  }

  /** Aborts the running rewrite. */
  kill(): void {
    const running = this.#running;
    if (running === undefined) return;
    const { log, background } = this.#deps;
    log('notice', `Killing running AOF rewrite child: ${running.file.pid}`);
    this.#running = undefined;
    const gone = running.file.kill().then(() => {
      this.#killed.delete(gone);
    });
    this.#killed.add(gone);
    background.end(running.snapshot);
  }

  /** Immediate exit: removes the temporary file. */
  removeTempFiles(): void {
    const path = this.#running?.file.tempPath;
    this.kill();
    if (path !== undefined) rmSync(path, { force: true });
  }

  /** Resolves once all killed rewrites are cleaned up. */
  async cleanedUp(): Promise<void> {
    await Promise.all(this.#killed);
  }

  /** Starts a scheduled rewrite, or an automatic one if the AOF has grown enough. */
  tick(): void {
    if (this.scheduled) this.#startAutomatically();
    else if (this.#deps.state() === 'on') this.#startIfGrown();
  }

  #mayStart(): boolean {
    const { clock, background, log, isLoading } = this.#deps;
    const nowMs = clock.nowMs();
    if (background.kind !== undefined || isLoading() || nowMs < this.#notBeforeMs) return false;
    return !this.#limit.isPaused(nowMs, (minutes) =>
      log(
        'warning',
        `Background AOF rewrite has repeatedly failed and triggered the limit, will retry in ${minutes} minutes`,
      ),
    );
  }

  #startAutomatically(): void {
    if (!this.#mayStart()) return;
    if (!this.start()) this.#notBeforeMs = this.#deps.clock.nowMs() + RETRY_MS;
  }

  #startIfGrown(): void {
    const { config, writer, log, background } = this.#deps;
    const wantedPercent = config.number('auto-aof-rewrite-percentage');
    if (wantedPercent === 0 || background.kind !== undefined) return;
    if (writer.totalBytes <= config.number('auto-aof-rewrite-min-size')) return;
    const growthPercent = Math.floor((writer.totalBytes * 100) / (writer.baseBytes || 1)) - 100;
    if (growthPercent < wantedPercent || !this.#mayStart()) return;
    log('notice', `Starting automatic rewriting of AOF on ${growthPercent}% growth`);
    if (!this.start()) this.#notBeforeMs = this.#deps.clock.nowMs() + RETRY_MS;
  }
}
