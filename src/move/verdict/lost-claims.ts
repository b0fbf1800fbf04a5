/**
 * Finds the moved slots that have no owner any more, although their target has not failed. A master deletes the keys of a slot
 * when it hears of a higher claim, and a node that returns with an old configuration can spread one that nobody holds.
 */

import { ifFailed } from '../../client/command.ts';
import { isUp } from '../../cluster/node-state.ts';
import { mastersOf, slotOwners } from '../../cluster/topology.ts';
import { sumOf } from '../../core/collections.ts';
import { rangesOf, SlotSet } from '../../protocol/slots/slot-set.ts';
import { fetchNodes } from '../../survey/cluster-nodes.ts';
import { countKeysBySlot } from '../../survey/slot-keys.ts';
import { survey } from '../../survey/survey.ts';
import type { MoveContext } from '../context.ts';
import type { Leg } from '../journal/records.ts';
import { failedLegs } from './audit.ts';
import { describeLostClaim } from './words.ts';

const answering = { timeoutMs: 1000, waitMs: 0 };

/**
 * Records them, so that their batches are judged once they have an owner again. `isFinal`: this run gives them none, and reports
 * their counts instead. Throws no TribError.
 */
export async function auditLostClaims(context: MoveContext, isFinal: boolean): Promise<void> {
  const { evidence } = context;
  const audit = async (leg: Leg): Promise<void> => {
    const slots = await emptiedSlotsOf(leg, context).catch(ifFailed([]));
    if (slots.length === 0) return;
    evidence.add({ type: 'unclaimed', slots: rangesOf(slots) });
    const keys = sumOf(slots, (slot) => evidence.get(slot)?.keys ?? 0);
    if (isFinal) evidence.unresolved.set(leg.id, [describeLostClaim(leg, rangesOf(slots), keys)]);
  };
  await Promise.all(evidence.legs.filter(({ isReturn }) => isReturn !== true).map(audit));
}

async function emptiedSlotsOf(leg: Leg, context: MoveContext): Promise<number[]> {
  const { evidence, pool } = context;
  const ends = (await fetchNodes(pool.at(leg.target), answering)).filter(({ id }) =>
    [leg.source.id, leg.target.id].includes(id),
  );
  const owned = SlotSet.fromRanges(ends.flatMap(({ slots }) => slots));
  const elsewhere = [...evidence.stateOf(leg).slots].filter((slot) => {
    const entry = evidence.get(slot);
    return !owned.has(slot) && entry?.legId === leg.id && entry.keys > 0;
  });
  if (elsewhere.length === 0 || (await failedLegs([leg], context)).length > 0) return [];
  const quickPool = pool.withoutRetries();
  const topology = await survey(quickPool, [leg.target.address], answering).finally(() => quickPool.close());
  const owners = slotOwners(topology);
  const ownerless = elsewhere.filter((slot) => owners[slot] === undefined);
  const masters = ownerless.length === 0 ? [] : mastersOf(topology).filter(isUp);
  const counts = await Promise.all(masters.map((node) => countKeysBySlot(pool.at(node), ownerless)));
  return ownerless.filter((slot) => counts.every((ofMaster) => !ofMaster.has(slot)));
}
