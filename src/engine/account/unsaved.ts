/** Looks a last time at the masters that have keys of the plan in none of their files. They can fail after their last verdict. */

import { nodeById } from '../../cluster/topology.ts';
import type { Damage, Holding } from '../../move/journal/records.ts';
import { describeRestart, describeSilence } from '../../move/verdict/words.ts';
import { hasRestarted } from '../../protocol/text/history.ts';
import { infoKeyCount } from '../../protocol/text/info.ts';
import { askInfo } from '../../survey/removals.ts';
import type { Recount } from './recount.ts';

const answerWithinMs = 2000;

/** Call it after the keys were counted, so that it covers a failure during the count. */
export async function doubtsAboutUnsaved(unsaved: readonly Holding[], recount: Recount): Promise<Damage[]> {
  const doubts = unsaved.map(async (before): Promise<Damage[]> => {
    const info = await askInfo(recount.pool.at(before), answerWithinMs);
    if (info !== undefined && (!hasRestarted(before, info) || info.get('role') === 'slave')) return [];
    const topology = await recount.topology();
    if (before.replicas.some(({ id }) => nodeById(topology, id)?.slotCount)) return [];
    return [
      info === undefined
        ? describeSilence(before)
        : describeRestart('unknown', Math.max(0, before.keys - infoKeyCount(info)), before),
    ];
  });
  return (await Promise.all(doubts)).flat();
}
