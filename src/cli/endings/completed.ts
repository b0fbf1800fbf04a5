/** Words the ending of a run that has come to its end without an error, but not as a plain success. Pure. */

import { advice, type Hint } from '../../core/advice.ts';
import { distinctTexts, joinText, say, type Text, withDetails } from '../../core/text.ts';
import type { Observed } from '../../engine/outcome/observed.ts';
import { seeCluster } from '../../engine/outcome/shortfall.ts';
import { formatRanges, SlotSet } from '../../protocol/slots/slot-set.ts';

export interface Words {
  readonly message: Text;
  readonly hint: Hint;
}

/** `seeds`: for advised commands. `setAsideFiles`: those with the copies that earlier runs have set aside. */
export function wordsOfSuccess(
  { failovers, account, troubled, doubts }: Observed,
  seeds: string,
  setAsideFiles: readonly string[] = [],
): Words {
  const message = joinText([...distinctTexts(failovers), account?.doubt ?? []].flat());
  const lost = SlotSet.fromRanges(account?.earlierFailures?.flatMap(({ slots }) => slots) ?? []);
  if (lost.size > 0) {
    const restore = advice`trib restore FILE ${seeds} --range ${formatRanges(lost.ranges(), ',')}`;
    const restores = setAsideFiles.map((file) => advice`trib restore ${file} ${seeds}`);
    const otherwise =
      restores.length === 0
        ? say`Otherwise, from a backup or a copy of the source's RDB file: ${restore}`
        : say`${withDetails('Otherwise, unless their master was shut down cleanly, restore the copies that trib has set aside:', restores)}\nIf keys are still missing, take them from a backup or a copy of the source's RDB file: ${restore}`;
    const hint = say`Nothing, if you have restored the keys or miss none. ${otherwise}`;
    return {
      message: say`${message}\nThe plan is done, but an earlier run of it has reported a failure.`,
      hint,
    };
  }
  if (account?.failures?.every(({ cause }) => cause === 'evicted'))
    return {
      message,
      hint: 'Nothing, if these keys are cache entries. Otherwise raise maxmemory, and restore them again.',
    };
  if (account?.doubt !== undefined)
    return {
      message,
      hint: say`Nothing, if your clients delete such keys. Otherwise compare the cluster with a backup: ${advice`trib verify ${seeds} --from BACKUP`}`,
    };
  if (doubts.size > 0 || account?.unjournaledSlots !== undefined)
    return {
      message,
      hint: [
        seeCluster(seeds),
        say`To find missing keys, compare it with a backup: ${advice`trib verify ${seeds} --from BACKUP`}`,
      ],
    };
  if (troubled.size > 0)
    return {
      message,
      hint: say`The plan is done. See whether all nodes are back: ${advice`trib check ${seeds}`}`,
    };
  if (account?.evicted || account?.evictedOnSource)
    return {
      message,
      hint: say`Nothing, if this is a cache. To see memory and limits: ${advice`trib nodes ${seeds}`}`,
    };
  return { message, hint: 'Nothing is left to do.' };
}
