/**
 * Ends a sync without losing an acknowledged write: pauses the writes of the source, catches up, makes the source
 * refuse writes, and catches up once more, since a failover or a timeout can end a pause unnoticed.
 */

import type { StepContext } from '../context/context.ts';
import { withFlag } from '../core/advice.ts';
import { within } from '../core/clock.ts';
import { sumOf } from '../core/collections.ts';
import { formatDuration } from '../core/duration.ts';
import { TribError } from '../core/errors.ts';
import { joinText, say, type Text } from '../core/text.ts';
import { warning } from '../events/events.ts';
import { mention } from '../protocol/text/addresses.ts';
import { infoVolatileKeys } from '../protocol/text/info.ts';
import { clockToleranceMs } from '../transfer/clock-warnings.ts';
import { idOfKey } from '../transfer/live/scope.ts';
import type { KeyName } from '../transfer/write/entries.ts';
import { countDifference } from './audit.ts';
import { checkKeys, type Retry, refuseEarlyExpiry, refuseMasters, targetAheadMs } from './cutover-checks.ts';
import { SourceLock } from './lock.ts';
import type { Syncer } from './syncer.ts';

/** The writes are paused when a round is this short, or after so many that were no shorter than an earlier one. */
const shortRoundMs = 100;
const maxFutileRounds = 10;

/**
 * Returns how long neither side could take writes. Throws a TribError or Interrupted, after it has released the source;
 * the caller must then stop the syncer. `audit` compares the names of all keys.
 */
export async function cutOver(
  syncer: Syncer,
  timeoutMs: number,
  audit: () => Promise<void>,
  context: StepContext,
): Promise<number> {
  const { clock, emit } = context;
  const { source, target } = syncer.ends;
  const lock = new SourceLock(source);
  const warn = (message: Text): void => emit(warning(message));
  const endPause = async (): Promise<void> => {
    for (const { node, reason } of await lock.endPause())
      warn(
        say`Writes to ${mention(node)} may wait for ${formatDuration(timeoutMs)} before they are refused. ${reason}`,
      );
  };
  // The cutover of other keys may have locked it.
  const staysLocked = syncer.cutover === undefined && (await syncer.retry(() => lock.holds()));
  const retry: Retry = (read) => syncer.retry(read);
  const copiedSince = watchCopies(syncer);
  const uncopied = await checkKeys(syncer.ends, retry);
  refuseMasters(await retry(() => lock.prepare()));
  syncer.stopWaitingForReplicas();
  syncer.copies.doubtUnwatched();
  await minimizeLag(syncer, context);
  refuseIncomplete(syncer);
  const startMs = clock.monotonicMs();
  const inTime = async (work: Promise<unknown>): Promise<void> => {
    const leftMs = startMs + timeoutMs - clock.monotonicMs();
    const done = work.then(() => true);
    if ((await within(clock, Math.max(0, leftMs), done)) && leftMs > 0) return;
    throw new TribError('timeout', `The target did not catch up within ${formatDuration(timeoutMs)}.`, {
      hint: withFlag(
        'To let the clients of the source wait longer, raise --cutover-timeout.',
        '--cutover-timeout',
      ),
    });
  };
  const finish = async (): Promise<void> => {
    await syncer.catchUp();
    refuseIncomplete(syncer);
    await retry(() => refuseEarlyExpiry(syncer.ends, [...copiedSince.values()]));
    const difference = (await countDifference(syncer)) ?? 0;
    const volatile = sumOf([...source.shards, ...target.shards], ({ info }) => infoVolatileKeys(info));
    if (difference > volatile) await audit();
  };
  const underPause = async (): Promise<void> => {
    await lock.pause(timeoutMs);
    await inTime(finish());
    if (!staysLocked) syncer.saveCutover('begun');
    const unlocked = await lock.lock();
    await inTime(syncer.catchUp());
    refuseIncomplete(syncer);
    if (!(await lock.holds()))
      throw new TribError(
        'failed',
        `A master of the source still accepts writes. ${unlocked[0]?.reason ?? ''}`.trim(),
      );
  };
  try {
    syncer.isUrgent = true;
    await (context.pool.options.waiting?.withDeadline(underPause) ?? underPause());
  } catch (error) {
    if (staysLocked) await endPause();
    else warn(await giveUp(lock, syncer, context));
    throw error;
  }
  const stoppedMs = Math.round(clock.monotonicMs() - startMs);
  syncer.saveCutover('done');
  const [replicas] = await Promise.all([lock.unlockedReplicas, endPause()]);
  for (const { node, reason } of replicas)
    warn(say`${mention(node)} will accept writes if it becomes a master. ${reason}`);
  await lock.save(context);
  if (uncopied !== undefined)
    warn(`The source now also refuses writes to keys that this sync has not copied: ${uncopied}.`);
  return stoppedMs;
}

/** Throws a TribError ("unsafe") if the target would lack keys that the operator may expect there. */
function refuseIncomplete({ obstacles, leftOut }: Syncer): void {
  obstacles.refuse();
  leftOut?.refuseCutover();
}

/** Catches up for as long as that shortens the lag. It takes many rounds if trib is only a little faster than the source. */
async function minimizeLag(syncer: Syncer, { clock }: StepContext): Promise<void> {
  let leastMs = Number.POSITIVE_INFINITY;
  for (let futile = 0; futile < maxFutileRounds && leastMs >= shortRoundMs;) {
    await syncer.catchUp();
    const lagMs = clock.monotonicMs() - syncer.syncedMs;
    if (lagMs < leastMs) leastMs = lagMs;
    else futile++;
  }
}

/** Collects the keys that change from now on, if the clock of the target may let them expire too early. */
function watchCopies(syncer: Syncer): Map<string, KeyName> {
  const copied = new Map<string, KeyName>();
  if (targetAheadMs(syncer.ends) > clockToleranceMs)
    syncer.onCopied = (names) => {
      for (const name of names) copied.set(idOfKey(name), name);
    };
  return copied;
}

/** Releases the source, and says so. */
export async function giveUp(lock: SourceLock, syncer: Syncer, context: StepContext): Promise<Text> {
  const failures = await lock.release(context);
  const heading = 'There was no cutover: keep your applications on the source.';
  if (failures.length > 0 && syncer.cutover === 'begun') {
    const names = joinText(
      failures.map(({ node }) => mention(node)),
      ', ',
    );
    return say`${heading} ${names} may still refuse writes: run the command with --release instead of --cutover.`;
  }
  syncer.saveCutover(undefined);
  const state =
    failures.length > 0 ? 'is not locked. If a pause has begun, it ends by itself' : 'accepts writes again';
  return `${heading} It ${state}.`;
}
