/** Counts what is left of the keys that a master had before it restarted. Changes nothing. */

import type { ClientPool } from '../../client/pool.ts';
import { isUp } from '../../cluster/model/node-state.ts';
import {
  type ClusterNode,
  mastersOf,
  nodeById,
  slotOwners,
  type Topology,
} from '../../cluster/model/topology.ts';
import { sumOf } from '../../core/collections.ts';
import type { MasterInventory } from '../../losses/evidence/records.ts';
import type { OfMaster } from '../../losses/judge/observation.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { idsOf } from '../../plan/steps/step-kind.ts';
import { rangesOf, type SlotRange, SlotSet } from '../../protocol/slots/slot-set.ts';
import { changeOf, fateOfWrites, isSameRun } from '../../protocol/text/history.ts';
import { hasAppendOnlyFile, type InfoFields } from '../../protocol/text/info.ts';
import { infoOnceLoaded } from '../../survey/once-loaded.ts';
import { countKeys, countKeysBySlot } from '../../survey/slot-keys.ts';
import { survey } from '../../survey/survey.ts';
import type { MoveContext } from '../context.ts';
import type { Journal } from '../journal/journal.ts';

/**
 * Counts what is left of a restarted master's keys; `info` is its INFO. Returns "replaced" instead if a replica has
 * taken over with its data, "complete" if the offset of its snapshot shows no loss, and undefined if the keys cannot be
 * counted yet. Throws a TribError.
 */
export async function observeMaster(
  before: MasterInventory,
  info: InfoFields,
  context: MoveContext,
): Promise<OfMaster | 'replaced' | 'complete' | undefined> {
  const { journal, pool, plan } = context;
  const isUnsaved = journal.isUnsaved(before.id) || stepsOf(plan.steps, 'take-over').length > 0;
  // If it has returned as the master first, its replica may have copied it before the election.
  if (info.get('role') === 'slave' && !journal.hasReturned(before.id)) return 'replaced';
  if (!isUnsaved && fateOfWrites({ to: before }, changeOf(before, info)) === 'kept') return 'complete';
  const quickPool = pool.withoutRetries();
  const topology = await survey(quickPool, [before.address]).finally(() => quickPool.close());
  const promoted = before.replicas
    .flatMap(({ id }) => nodeById(topology, id) ?? [])
    .filter(({ role }) => role === 'master');
  if (isSafelyReplaced(before, info, promoted, journal)) return 'replaced';
  if (info.get('loading') === '1' && promoted.length === 0)
    return observeMaster(before, await infoOnceLoaded(pool.at(before)), context);
  const found = await countWherever(before, journal, topology, pool);
  if (found === undefined) return undefined;
  const seen = restartOfUnsaved(before, info, found);
  return isUnsaved ? seen : { ...seen, isUnsaved, slots: slotsAtRestart(before, journal, topology) };
}

/** Builds the observation for an unsaved master that has restarted. `found`: the keys that its shard has now. Pure. */
export function restartOfUnsaved(before: MasterInventory, info: InfoFields, found: number): OfMaster {
  const change = changeOf(before, info);
  return {
    of: 'master',
    before,
    change,
    hasAppendOnlyFile: hasAppendOnlyFile(info),
    isUnsaved: true,
    found,
    slots: before.slots,
  };
}

/**
 * True if a replica has replaced the master with the data from before the restart. One that has first synchronized with
 * the restarted master has only what that had loaded.
 */
function isSafelyReplaced(
  { id, replicationId }: MasterInventory,
  info: InfoFields,
  promoted: readonly ClusterNode[],
  journal: Journal,
): boolean {
  if (promoted.length === 0) return info.get('role') === 'slave';
  const streams = promoted.flatMap(({ view }) => view?.replication.former?.id ?? []);
  return !journal.hasReturned(id) || streams.length === 0 || streams.includes(replicationId);
}

/** Returns the slots of the inventory that had not moved before the restart, or all of them if none is left. */
function slotsAtRestart(
  { id, runId, slots, isReturn }: MasterInventory,
  journal: Journal,
  topology: Topology,
): SlotRange[] {
  if (isReturn === true) return [...slots];
  const owners = slotOwners(topology);
  const attempts = journal.allAttempts.filter(({ source }) => source.id === id);
  const hadMoved = (slot: number): boolean =>
    owners[slot]?.id !== id &&
    isSameRun({ runId }, attempts.findLast((attempt) => journal.stateOf(attempt).slots.has(slot))?.source);
  const kept = [...SlotSet.fromRanges(slots)].filter((slot) => !hadMoved(slot));
  return kept.length === 0 ? [...slots] : rangesOf(kept);
}

/** The keys in the slots of an inventory, on their present masters. Undefined if one of these does not answer. */
async function countWherever(
  inventory: MasterInventory,
  journal: Journal,
  topology: Topology,
  pool: ClientPool,
): Promise<number | undefined> {
  const slots = [...SlotSet.fromRanges(inventory.slots)];
  if (inventory.isReturn === true) {
    const counts = await Promise.all(
      mastersOf(topology)
        .filter(isUp)
        .map((node) => countKeys(pool.at(node), slots)),
    );
    return sumOf(counts.flat());
  }
  const owners = slotOwners(topology);
  const ids = new Set([
    ...slots.map((slot) => owners[slot]?.id),
    ...idsOf(journal.inventories.flatMap((one) => [one, ...one.replicas])),
  ]);
  const others = mastersOf(topology).filter(
    ({ id, view, slotCount }) => id !== inventory.id && ids.has(id) && (view || slotCount > 0),
  );
  if (!others.every(isUp)) return undefined;
  // Keys that are on their way are counted twice rather than never. Old copies in slots that have moved do not count.
  const owned = slots.filter((slot) => owners[slot]?.id === inventory.id);
  const here = await countKeysBySlot(pool.at(inventory), owned);
  const there = await Promise.all(others.map((node) => countKeysBySlot(pool.at(node), slots)));
  // Count a moved slot with at least the keys that it had then: a later loss is not due to this restart.
  return sumOf(slots, (slot) => {
    const keys = sumOf([here, ...there], (counts) => counts.get(slot) ?? 0);
    return owners[slot]?.id === inventory.id ? keys : Math.max(keys, journal.get(slot)?.keys ?? 0);
  });
}
