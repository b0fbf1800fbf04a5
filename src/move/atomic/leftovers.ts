/** Counts, under the lock and right before an atomic import, the keys that its target has in the slots. */

import { ifExpected, isTemporary } from '../../client/command.ts';
import { defaultReplicaTimeoutMs } from '../../plan/plan.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import type { LeftoverKeys } from '../../survey/leftover-keys.ts';
import { askLeftoverKeys, describeLeftovers, remedyForLeftovers } from '../../survey/leftover-keys.ts';
import type { MoveContext } from '../context.ts';
import type { Ends } from '../ends.ts';
import type { AtomicDialect } from './dialects.ts';
import { migrationFailure } from './failure.ts';

/**
 * The wait for a lagging replica ends after this time if MIGRATE may be used, because that is then faster.
 */
const shortPatienceMs = 1000;

/**
 * Returns a node that already has keys in these slots, or undefined if there is none. It also returns
 * undefined if the target cannot count, because the preflight has reported that.
 */
export async function findLeftovers(
  { brand }: AtomicDialect,
  { target, targetReplicas, targetSlots }: Ends,
  slots: SlotSet,
  { clock }: MoveContext,
  patienceMs = 0,
): Promise<LeftoverKeys | undefined> {
  const importers = { brand, target, replicas: targetReplicas };
  const foreign = new SlotSet([...slots].filter((slot) => !targetSlots.has(slot)));
  const found = await askLeftoverKeys(importers, foreign, { clock, patienceMs }).catch(
    ifExpected((error) => !isTemporary(error), []),
  );
  return found.find(({ isLagging }) => !isLagging) ?? found[0];
}

/**
 * Throws an AtomicMigrationFailed if there are leftover keys, so that the slots move with MIGRATE if that is
 * allowed.
 */
export async function refuseLeftovers(
  dialect: AtomicDialect,
  ends: Ends,
  slots: SlotSet,
  context: MoveContext,
): Promise<void> {
  if (slots.size === 0) return;
  const mayFallBack = context.atomic?.mayFallBack === true;
  const longPatienceMs = context.moveOptions.replicaTimeoutMs ?? defaultReplicaTimeoutMs;
  const found = await findLeftovers(
    dialect,
    ends,
    slots,
    context,
    mayFallBack ? shortPatienceMs : longPatienceMs,
  );
  if (found === undefined || (found.isLagging && !mayFallBack)) return;
  const known = { code: 'unsafe', advice: remedyForLeftovers(found) } as const;
  throw migrationFailure(ends, slots.ranges(), describeLeftovers(found), known);
}
