/** Warns of the old copies of moved keys that a source has after a restart from a snapshot, or after a failover to a replica that was behind. */

import type { Context } from '../../context/context.ts';
import { warning } from '../../context/events.ts';
import { nameSlots } from '../../protocol/slots/slot-set.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import type { Masters } from '../journal/leg.ts';
import type { SlotState } from '../protocol.ts';
import type { Recounted } from '../verdict/judge.ts';

/** In open slots, the source serves its copies again. */
export function warnOfOldCopies(
  { source }: Masters,
  slots: readonly Recounted[],
  stateOf: (slot: number) => SlotState,
  { emit }: Context,
): void {
  const shared = slots.flatMap(({ slot }) => (stateOf(slot) === 'open' ? slot : []));
  if (shared.length > 0)
    emit(
      warning(
        `${formatAddress(source.address)} may have old copies of moved keys in ${nameSlots(shared)}. If a client has deleted such a key, it can be back.`,
      ),
    );
}
