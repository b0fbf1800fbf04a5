/**
 * Lets a cutover take the place of a sync that follows. The two talk only through a file in their state folder, so no
 * client of the servers can end a sync, and no process is signalled.
 *
 *     the cutover writes ID.asked -> the sync catches up, renames it to ID.granted, saves its state, and removes it
 *
 * The cutover withdraws by removing ID.asked, so either that or the renaming succeeds.
 */

import { existsSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type Context, reportingWait } from '../context/context.ts';
import { Interrupted, TribError } from '../core/errors.ts';
import { expectSystemError, unlessSystemError } from '../core/expected-errors.ts';
import { reasonOf } from '../core/file-errors.ts';
import { type Attempt, growing, poll } from '../core/poll.ts';
import { replaceFile } from '../core/replace-file.ts';
import { note } from '../events/events.ts';
import { expiryMs } from '../jobs/named-connections.ts';
import { isRunning } from '../jobs/running-jobs.ts';
import type { DataSet } from '../transfer/live/data-set.ts';
import { retryOn } from '../transfer/live/retry-unavailable.ts';
import type { Bridge } from './bridge.ts';
import type { Ends } from './ends.ts';

/** Looks for the run on the replicas too, because the masters that it has locked may have failed over. */
export function runsOn({ pool, shards }: DataSet, jobId: string): Promise<boolean | undefined> {
  return isRunning(pool, [...shards, ...shards.flatMap(({ replicas }) => replicas)], jobId);
}

function filesOf(dir: string, jobId: string) {
  return { asked: join(dir, `${jobId}.asked`), granted: join(dir, `${jobId}.granted`) };
}

/** The following sync's side of the hand-over: it watches for a request, and grants it. */
export class HandOver {
  readonly #files: ReturnType<typeof filesOf>;
  readonly #target: DataSet;
  readonly #context: Context;
  #request: { readonly by: string; readonly seenMs: number } | undefined;

  constructor(dir: string, target: DataSet, context: Context) {
    this.#files = filesOf(dir, context.jobId);
    this.#target = target;
    this.#context = context;
  }

  /**
   * True if the sync must end now. The target must have the writes up to the request first, because the cutover has
   * only the later ones.
   */
  async grant(syncedMs: number): Promise<boolean> {
    const { asked, granted } = this.#files;
    const by = this.#requester();
    if (by === undefined) return false;
    if (this.#request?.by !== by) this.#request = { by, seenMs: this.#context.clock.monotonicMs() };
    if (syncedMs < this.#request.seenMs) return false;
    // A cutover that was killed has left its request behind.
    const isAbandoned = (await runsOn(this.#target, by)) === false;
    if (this.#requester() !== by) return false;
    unlessSystemError(() => (isAbandoned ? rmSync(asked) : renameSync(asked, granted)));
    return existsSync(granted);
  }

  /** Lets the cutover begin. Call it after the last save, however the sync has ended. */
  close(): void {
    for (const file of Object.values(this.#files)) unlessSystemError(() => rmSync(file));
  }

  #requester(): string | undefined {
    const { asked } = this.#files;
    return existsSync(asked) ? unlessSystemError(() => readFileSync(asked, 'utf8')) : undefined;
  }
}

/**
 * The cutover's side of the hand-over. Resolves when the sync with `jobId` has ended; `bridge` then holds the later
 * writes. Throws a TribError or Interrupted, in which case that sync keeps following.
 */
export async function askToHandOver(
  { dir, jobId }: { readonly dir: string; readonly jobId: string },
  { source, target }: Ends,
  bridge: Bridge,
  context: Context,
): Promise<void> {
  const { clock, signal, joinTimeoutMs } = context;
  const { asked, granted } = filesOf(dir, jobId);
  await retryOn([source], context, () => bridge.open());
  try {
    replaceFile(asked, context.jobId, { sync: false });
  } catch (error) {
    expectSystemError(error);
    throw new TribError('failed', `Cannot ask the running sync to hand over in ${dir}: ${reasonOf(error)}.`, {
      unchanged: true,
      hint: 'Run the command as the user of that sync.',
    });
  }
  const withdraw = (): boolean =>
    unlessSystemError(() => {
      rmSync(asked);
      return true;
    }) ?? false;
  let wasSeen = false;
  const hasEnded = async ({ elapsedMs }: Attempt): Promise<boolean> => {
    if (!existsSync(asked) && !existsSync(granted)) return true;
    const runs = await runsOn(target, jobId);
    wasSeen ||= runs === true;
    // If the user may not look for other runs, a sync that does not react counts as killed.
    if (!(runs ?? (wasSeen || elapsedMs < expiryMs))) return true;
    if (signal.aborted && withdraw()) throw new Interrupted();
    if ((bridge.isFull || elapsedMs > joinTimeoutMs) && withdraw()) throw notCaughtUp();
    return false;
  };
  try {
    const onWait = reportingWait(context, 'the running sync has not handed over yet');
    await poll(hasEnded, { clock, pauseMs: growing(20, 100), onWait });
  } finally {
    for (const file of [asked, granted]) unlessSystemError(() => rmSync(file));
  }
  context.emit(note('This sync takes over from the other one.'));
}

function notCaughtUp(): TribError {
  return new TribError('timeout', 'The running sync has not caught up, so it goes on following.', {
    unchanged: true,
    hint: 'Continue it if it is paused, and wait until it shows a small lag.',
  });
}
