/** Warns of keys that clients could not reach for a time, or that a failure has brought back, before a move or a roll-back goes on. */

import type { NodeClient } from '../../client/node-client.ts';
import type { Context } from '../../context/context.ts';
import { say } from '../../core/text.ts';
import { deletedKeysWarning, type TribEvent } from '../../events/events.ts';
import { idsOf } from '../../plan/steps/step-kind.ts';
import { nameSlots, SlotSet } from '../../protocol/slots/slot-set.ts';
import { type Address, mention } from '../../protocol/text/addresses.ts';
import { keepsAllWrites } from '../../protocol/text/history.ts';
import { countKeysBySlot } from '../../survey/slot-keys.ts';
import type { MoveContext } from '../context.ts';
import type { RunningEnds } from '../ends.ts';
import { askChange } from '../observe/present-shards.ts';

/**
 * Warns if the owner has served slots while some of their keys were on the holder. `reopened`: slots that were not
 * migrating on the owner, as after its failover on Redis. Throws a TribError.
 */
export async function warnOfHiddenKeys(
  { owner, holder }: Record<'owner' | 'holder', NodeClient>,
  reopened: readonly number[],
  { emit }: Pick<Context, 'emit'>,
): Promise<void> {
  const hidden = reopened.length === 0 ? [] : [...(await countKeysBySlot(holder, reopened)).keys()];
  if (hidden.length > 0) emit(hiddenKeysWarning(owner.address, hidden));
}

export function hiddenKeysWarning(owner: Address, slots: readonly number[]): TribEvent {
  return deletedKeysWarning(
    slots,
    say`${mention(owner)} has served ${nameSlots(slots)} without the keys that had moved.`,
  );
}

/** Warns if the source may have lost its latest writes. It then has the moved keys of open slots again, and serves them. */
export async function warnOfOldCopies(
  { source, sourceInfo }: Pick<RunningEnds, 'source' | 'sourceInfo'>,
  open: readonly number[],
  context: MoveContext,
): Promise<void> {
  const attempt = context.journal
    .attemptsOf(new SlotSet(open))
    .findLast((one) => idsOf([one.source, ...one.sourceReplicas]).includes(source.id));
  if (attempt === undefined || keepsAllWrites(await askChange(attempt.source, source, sourceInfo, context)))
    return;
  context.emit(oldCopiesWarning(source.address, open));
}

export function oldCopiesWarning(holder: Address, slots: readonly number[]): TribEvent {
  return deletedKeysWarning(
    slots,
    say`${mention(holder)} may have old copies of moved keys in ${nameSlots(slots)}.`,
  );
}
