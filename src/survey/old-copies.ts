/** Finds the keys that restarted masters have of slots which others serve; see cluster/old-copies.ts. Only reads. */
import type { NodeClient } from '../client/node-client.ts';
import { hasRestartedSince, importedAlone, type OwnSlots } from '../cluster/old-copies.ts';
import { inChunks } from '../core/collections.ts';
import { countKeysBySlot, keysIn, listKeys } from './slot-keys.ts';

const keysAtOnce = 1000;

export interface Master {
  readonly client: NodeClient;
  readonly own: OwnSlots;
}

/** Their number by slot, without empty slots. Throws a TribError. */
export async function countOldCopies(holder: Master, owner: Master): Promise<ReadonlyMap<number, number>> {
  const slots = importedAlone(holder.own, owner.own);
  if (slots.length === 0) return new Map();
  const [ofHolder, ofOwner] = await Promise.all([holder.client.info(), owner.client.info()]);
  return hasRestartedSince(ofHolder, ofOwner) ? countKeysBySlot(holder.client, slots) : new Map();
}

/** True if the owner shows that it has each of the holder's `count` keys of the slot. Throws a TribError. */
export async function hasAllKeys(
  owner: NodeClient,
  holder: NodeClient,
  slot: number,
  count: number,
): Promise<boolean> {
  const keys = keysIn(await holder.callOrFail(listKeys(slot, count), { repeatable: true }));
  for (const some of inChunks(keys, keysAtOnce)) {
    const [found] = await owner.pipeline([['EXISTS', ...some]], { repeatable: true });
    if (found !== some.length) return false;
  }
  return keys.length === count;
}
