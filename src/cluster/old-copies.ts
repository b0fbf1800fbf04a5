/**
 * Tells old copies from keys that are on their way, without a journal. A Redis that starts with keys of a slot which it has
 * given away imports that slot by itself, from its owner. Clients were never sent there, and may have deleted the keys since. Pure.
 */
import { advice } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { nameSlots, type SlotSet } from '../protocol/slots/slot-set.ts';
import { type Address, formatAddress } from '../protocol/text/addresses.ts';
import { hasAppendOnlyFile, type InfoFields, infoNumber } from '../protocol/text/info.ts';
import type { NodeLine } from '../protocol/text/nodes.ts';

/** A master, as it describes itself. */
export type OwnSlots = Pick<NodeLine, 'id' | 'slots' | 'importing' | 'migrating'>;

/** Servers that were started together have uptimes within this time. Then the copies may be all that is left. */
const sameStartSeconds = 1;

/** The slots that `holder` imports from an owner that serves them alone. */
export function importedAlone(holder: OwnSlots, owner: OwnSlots): number[] {
  const migrating = new Set(owner.migrating.map(({ slot }) => slot));
  const isOwned = (slot: number): boolean =>
    owner.slots.some(({ first, last }) => first <= slot && slot <= last);
  return holder.importing.flatMap(({ slot, nodeId }) =>
    nodeId === owner.id && isOwned(slot) && !migrating.has(slot) ? slot : [],
  );
}

/** True if the holder may have started with keys while the owner was running. Takes the INFO of both. */
export function hasRestartedSince(holder: InfoFields, owner: InfoFields): boolean {
  if (infoNumber(holder, 'rdb_last_load_keys_loaded') === 0 && !hasAppendOnlyFile(holder)) return false;
  const [ofHolder = 0, ofOwner = 0] = [holder, owner].map((info) => infoNumber(info, 'uptime_in_seconds'));
  return ofOwner - ofHolder > sameStartSeconds;
}

/** Only the operator can say whether such keys were deleted or lost on the owner. */
export function oldCopiesInDoubt(holder: Address, owner: Address, slots: SlotSet): TribError {
  const [from, to] = [formatAddress(holder), formatAddress(owner)];
  return new TribError(
    'unsafe',
    `${from} has restarted with keys of ${nameSlots(slots)}, which ${to} serves. They can be old copies of keys that clients have deleted since, so trib has left them there.`,
    {
      hint: `Clients do not see them. To delete them, and keep those that ${to} lacks in a file: ${advice`trib fix ${to} --delete-old-copies --yes`}\nOnly if your application misses keys of these slots, move them to ${to} instead: ${advice`trib fix ${to} --search-multiple-owners`}`,
    },
  );
}
