/** A source that has lost MIGRATING, as in a failover of Redis, has served its slots without the keys that had moved. */

import type { Context } from '../../context/context.ts';
import { warning } from '../../context/events.ts';
import { nameSlots } from '../../protocol/slots/slot-set.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { countKeysBySlot } from '../../survey/slot-keys.ts';
import type { Ends } from '../ends.ts';

/** `reopened`: slots that were closed on the source while the target imported them. Throws a TribError. */
export async function warnOfHiddenKeys(
  { source, target }: Pick<Ends, 'source' | 'target'>,
  reopened: readonly number[],
  { emit }: Pick<Context, 'emit'>,
): Promise<void> {
  const hidden = reopened.length === 0 ? [] : [...(await countKeysBySlot(target, reopened)).keys()];
  if (hidden.length === 0) return;
  emit(
    warning(
      `${formatAddress(source.address)} has served ${nameSlots(hidden)} without the keys that had moved. If a client has deleted such a key meanwhile, it is back.`,
    ),
  );
}
