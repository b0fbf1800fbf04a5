/**
 * Counts keys in slots that are in doubt, on every master that answers. With `search`, also counts the keys in each
 * master's own slots, and searches all others if these do not account for all its keys. Only reads.
 */
import type { ClientPool } from '../client/pool.ts';
import type { ClusterNode, Topology } from '../cluster/model/topology.ts';
import { answeringMasters, type SlotFacts, slotsInDoubt } from '../cluster/slots/slot-facts.ts';
import { inChunks, sumOf } from '../core/collections.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { hasTrait } from '../protocol/text/releases.ts';
import { versionFrom } from '../protocol/text/server-replies.ts';
import { countHiddenKeys } from './hidden-keys.ts';
import { countKeysBySlot } from './slot-keys.ts';

/** Slots per pipeline. */
const chunkSlots = 2048;

/** `search`: also search slots that are in order. Throws a TribError if a master no longer answers. */
export async function askSlotFacts(
  pool: ClientPool,
  topology: Topology,
  search: boolean,
): Promise<SlotFacts> {
  const doubtful = slotsInDoubt(topology);
  const keys = new Map<number, Map<string, number>>();
  await Promise.all(
    answeringMasters(topology).map(async (node) => {
      for (const [slot, count] of await countOn(pool, node, doubtful, search))
        keys.getOrInsertComputed(slot, () => new Map()).set(node.id, count);
    }),
  );
  return { keys };
}

/** Number of keys by slot, without empty slots. */
async function countOn(
  pool: ClientPool,
  node: ClusterNode,
  doubtful: SlotSet,
  search: boolean,
): Promise<ReadonlyMap<number, number>> {
  const found = new Map<number, number>();
  const total = node.view?.keyCount ?? 0;
  // Keys may have arrived since the survey.
  if (total === 0 && doubtful.size === 0) return found;
  const count = async (slots: SlotSet): Promise<void> => {
    for (const chunk of inChunks([...slots], chunkSlots))
      for (const [slot, keys] of await countKeysBySlot(pool.at(node), chunk)) found.set(slot, keys);
  };
  const first = doubtful.copy();
  if (search) first.addAll(SlotSet.fromRanges(node.slots));
  await count(first);
  if (!search) return found;
  // Under writes, the count can reach the total of the survey although keys are hidden.
  if (node.view !== undefined && hasTrait(versionFrom(node.view), 'hides-unowned-keys'))
    return new Map([...found, ...(await countHiddenKeys(pool, node))]);
  if (sumOf(found.values()) < total) await count(first.complement());
  return found;
}
