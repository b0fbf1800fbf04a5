/** Finds the old copies on a source that has restarted from a snapshot after the journal of its move had ended. */

import { ifFailed } from '../../client/command.ts';
import { type TribEvent, warning } from '../../context/events.ts';
import { advice } from '../../core/advice.ts';
import { sumOf } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { isSameRun } from '../../protocol/text/history.ts';
import { countKeys } from '../../survey/slot-keys.ts';
import type { Flow } from '../preflight/facts.ts';
import type { Recount } from './recount.ts';

/** For a plan that is complete. */
export async function warnOfRestartedSources(flows: readonly Flow[], recount: Recount): Promise<TribEvent[]> {
  const warningOf = async ({ step, source }: Flow): Promise<TribEvent[]> => {
    if (step.kind !== 'move-slots' || source === undefined) return [];
    const info = await recount.infoAt(source);
    if (info?.get('role') !== 'master' || isSameRun(source.info, info)) return [];
    const counting = countKeys(recount.pool.at(source), [...SlotSet.fromRanges(step.slots)]);
    const keys = sumOf(await counting.catch(ifFailed([])));
    const message = `${source.name} has restarted with old copies of ${counted(keys, 'moved key')}, which clients do not see. See ${advice`trib check ${source.name}`}.`;
    return keys === 0 ? [] : [warning(message)];
  };
  return (await Promise.all(flows.map(warningOf))).flat();
}
