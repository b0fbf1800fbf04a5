/**
 * Writes a snapshot to a file in the background. The node produces the data in slices of a few milliseconds, and a
 * small process writes it (writer-process.ts). Disk I/O therefore never blocks the node, and tools that look for
 * the child process of a BGSAVE find one. If that process dies, the save fails. Starting it costs as much as fork:
 * about a millisecond per 100 MB of memory.
 * Source: Redis server.c redisFork, checkChildrenDone; rdb.c rdbSaveBackground.
 *
 *     const file = new BackgroundFile({ ..., snapshot, onEnd: (end) => background.end(snapshot) ... });
 *     if (file.pid === undefined) ...               // the process could not be started: no onEnd
 *     file.kill();                                  // aborts: calls onEnd and deletes the file
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { rmSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';
import type { Writable } from 'node:stream';
import type { Clock, Timer } from '../../core/clock.ts';
import { KeyDelay } from './key-delay.ts';
import type { Snapshot } from './snapshot.ts';
import { type WriteFailure, writerProgram } from './writer-process.ts';

/** Result of a background file. */
export type BackgroundFileEnd =
  | { readonly outcome: 'written' }
  | { readonly outcome: 'failed'; readonly failure: WriteFailure | undefined }
  /** By an external signal. */
  | { readonly outcome: 'killed'; readonly signal: number }
  /** By `kill`. */
  | { readonly outcome: 'aborted' };

export interface BackgroundFileOptions {
  readonly clock: Clock;
  readonly snapshot: Snapshot;
  /** Absolute path. */
  readonly directory: string;
  /** Parts of the temp file's name around the process id: "temp-", ".rdb". */
  readonly tempName: readonly [prefix: string, suffix: string];
  /** Absolute path of the file to replace; if undefined, the file keeps its temp name. */
  readonly target: string | undefined;
  /** Process title in ps. */
  readonly title: string;
  /** Sync at intervals, so that the final fsync is short. */
  readonly incrementalSync: boolean;
  /** rdb-key-save-delay. Requires a snapshot with one piece per key. */
  readonly keyDelayMicroseconds: number;
  readonly onEnd: (end: BackgroundFileEnd) => void;
}

/** Time per turn of the event loop, so that clients are served in between. */
const TURN_MS = 2;
/** Bytes between syncs of a file being written. Source: server.h REDIS_AUTOSYNC_BYTES. */
export const SYNC_BYTES = 4 * 1024 * 1024;

export class BackgroundFile {
  /** Undefined if the process could not be started. */
  readonly pid: number | undefined;
  /** Unix ms. */
  readonly startedAtMs: number;
  /** Time that the node was blocked by the start of the process. */
  readonly startMicroseconds: number;
  readonly #options: BackgroundFileOptions;
  readonly #process: ChildProcess;
  readonly #input: Writable;
  readonly #delay: KeyDelay;
  readonly #pieces: Iterator<Buffer, void>;
  readonly #errorText: string[] = [];
  readonly #ended: Promise<void>;
  #timer: Timer | undefined;
  #aborted = false;

  constructor(options: BackgroundFileOptions) {
    const { clock, directory, tempName, target, title, incrementalSync } = options;
    this.#options = options;
    this.#delay = new KeyDelay(options.keyDelayMicroseconds);
    this.#pieces = options.snapshot.pieces();
    this.startedAtMs = clock.nowMs();
    const beforeMs = clock.monotonicMs();
    const [prefix, suffix] = tempName;
    const args = [join(directory, prefix), suffix, target ?? '', String(incrementalSync ? SYNC_BYTES : 0)];
    this.#process = spawn(process.execPath, ['-e', writerProgram, ...args], {
      stdio: ['pipe', 'ignore', 'pipe', 'pipe'],
      argv0: title,
      env: {},
      windowsHide: true,
    });
    this.startMicroseconds = Math.round((clock.monotonicMs() - beforeMs) * 1000);
    this.pid = this.#process.pid;
    this.#input = this.#process.stdin as Writable;
    this.#ended = new Promise((resolve) => this.#listen(resolve));
    if (this.pid !== undefined) this.#timer = clock.after(0, () => this.#turn());
  }

  /** Path of the file until it is renamed to its target. */
  get tempPath(): string {
    const [prefix, suffix] = this.#options.tempName;
    return join(this.#options.directory, `${prefix}${this.pid}${suffix}`);
  }

  /** Aborts. Resolves once the process and its file are gone. */
  kill(): Promise<void> {
    this.#aborted = true;
    this.#process.kill('SIGKILL');
    return this.#ended;
  }

  #listen(resolve: () => void): void {
    // Ignore stream errors: the exit of the process reports the failure.
    for (const stream of this.#process.stdio) stream?.on('error', () => {});
    this.#process.on('error', resolve);
    this.#process.stderr?.setEncoding('latin1').on('data', (text: string) => this.#errorText.push(text));
    this.#input.on('drain', () => this.#turn());
    this.#process.on('close', (code, signal) => {
      this.#timer?.cancel();
      const end = this.#endOf(code, signal);
      if (signal !== null) rmSync(this.tempPath, { force: true });
      this.#options.onEnd(end);
      resolve();
    });
  }

  #endOf(code: number | null, signal: NodeJS.Signals | null): BackgroundFileEnd {
    if (code === 0) return { outcome: 'written' };
    if (this.#aborted) return { outcome: 'aborted' };
    if (signal !== null) return { outcome: 'killed', signal: constants.signals[signal] };
    return { outcome: 'failed', failure: parseFailure(this.#errorText.join('')) };
  }

  /** Produces pieces until the time slice ends or the pipe is full. */
  #turn(): void {
    const { clock, snapshot } = this.#options;
    this.#timer?.cancel();
    if (this.#input.destroyed || this.#input.writableNeedDrain) return;
    const endMs = clock.monotonicMs() + TURN_MS;
    let waitMs = 0;
    do {
      const before = snapshot.keysWritten;
      const next = this.#pieces.next();
      if (next.done) {
        this.#complete();
        return;
      }
      // 'drain' resumes.
      if (!this.#input.write(next.value)) return;
      this.#delay.addKeys(snapshot.keysWritten - before);
      waitMs = this.#delay.takeMs();
    } while (waitMs === 0 && clock.monotonicMs() < endMs);
    this.#timer = clock.after(waitMs, () => this.#turn());
  }

  #complete(): void {
    // Confirm only after the pipe has accepted all data.
    this.#input.end(() => {
      const confirmation = this.#process.stdio[3] as Writable;
      if (!this.#aborted) confirmation.end('complete');
    });
  }
}

function parseFailure(text: string): WriteFailure | undefined {
  try {
    return JSON.parse(text) as WriteFailure;
  } catch {
    // Not JSON: the process failed to start.
    return undefined;
  }
}
