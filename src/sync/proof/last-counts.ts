/** Collects at the end of a run the evidence that spares the next one a comparison of all keys. */

import { ifThrown } from '../../client/command.ts';
import { within } from '../../core/clock.ts';
import { Interrupted, TribError } from '../../core/errors.ts';
import type { DataSet } from '../../transfer/live/data-set.ts';
import { OthersWrote } from './losses.ts';
import type { OwnCopies } from './own-copies.ts';
import { countWrites, type WriteCount } from './write-counts.ts';

const endMs = 3000;

/** The write counts of the target; undefined if they may include writes of other clients. `check` looks for such writes. */
export function countOwnWrites(
  target: DataSet,
  copies: OwnCopies,
  check: () => Promise<void>,
): Promise<WriteCount[] | undefined> {
  const { clock } = target.pool;
  const deadlineMs = clock.monotonicMs() + endMs / 2;
  const count = async (): Promise<WriteCount[] | undefined> => {
    copies.edited.end();
    for (;;) {
      const writes = await countWrites(target);
      const isUntouched = await check().then(() => true, ifThrown(OthersWrote, false));
      if (!isUntouched) await copies.fingerprintUntouched();
      if (!copies.isWatched || copies.hasGaps) return undefined;
      if (copies.edited.isEmpty || clock.monotonicMs() > deadlineMs) return isUntouched ? writes : undefined;
    }
  };
  return within(clock, endMs, count().catch(leaveToNextRun));
}

/** For `catch`: the next run finds what has stopped this check. */
function leaveToNextRun(error: unknown): undefined {
  if (error instanceof TribError || error instanceof Interrupted) return undefined;
  throw error;
}
