/** Finds the moved slots that have no owner any more, although their target has not failed. Changes nothing. */

import { isUp } from '../../cluster/model/node-state.ts';
import { mastersOf, slotOwners } from '../../cluster/model/topology.ts';
import type { MoveAttempt } from '../../losses/evidence/records.ts';
import type { OfOwners } from '../../losses/judge/observation.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { fetchNodes } from '../../survey/cluster-nodes.ts';
import { countKeysBySlot } from '../../survey/slot-keys.ts';
import { survey } from '../../survey/survey.ts';
import type { MoveContext } from '../context.ts';
import { failedAttempts } from './target.ts';

const answering = { timeoutMs: 1000, waitMs: 0 };

/** Finds the attempt's slots that have lost both their owner and their keys. Undefined if there are none. Throws a TribError. */
export async function observeOwners(
  attempt: MoveAttempt,
  context: MoveContext,
): Promise<OfOwners | undefined> {
  const { journal, pool } = context;
  const ends = (await fetchNodes(pool.at(attempt.target), answering)).filter(({ id }) =>
    [attempt.source.id, attempt.target.id].includes(id),
  );
  const owned = SlotSet.fromRanges(ends.flatMap(({ slots }) => slots));
  const elsewhere = [...journal.stateOf(attempt).slots].filter((slot) => {
    const entry = journal.get(slot);
    return !owned.has(slot) && entry?.attemptId === attempt.id && entry.keys > 0;
  });
  if (elsewhere.length === 0 || (await failedAttempts([attempt], context)).length > 0) return undefined;
  const quickPool = pool.withoutRetries();
  const topology = await survey(quickPool, [attempt.target.address], answering).finally(() =>
    quickPool.close(),
  );
  const owners = slotOwners(topology);
  const ownerless = elsewhere.filter((slot) => owners[slot] === undefined);
  const masters = ownerless.length === 0 ? [] : mastersOf(topology).filter(isUp);
  const counts = await Promise.all(masters.map((node) => countKeysBySlot(pool.at(node), ownerless)));
  const slots = ownerless.filter((slot) => counts.every((ofMaster) => !ofMaster.has(slot)));
  if (slots.length === 0) return undefined;
  return { of: 'owners', attempt, slots, hasCopies: journal.hasAllCopies(attempt) };
}
