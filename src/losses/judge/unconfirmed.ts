/**
 * Decides which batches a failover may have cost, for keys without a journal: those of imports, restores and repairs. Pure.
 *
 * The guard of a target remembers each batch until a replica has confirmed it. For example, it still has batches that
 * ended at the offsets 900 and 1,200, and the promoted replica reports the cut at 1,000. Then only the second is at risk.
 */

import { cutAmong, hasNothingBeyond, isBefore } from '../../protocol/text/history.ts';
import type { InfoFields } from '../../protocol/text/info.ts';

export interface KeyBatch {
  readonly database: number;
  /** Strings are latin1. Undefined for an atomic migration. */
  readonly keys: readonly (Buffer | string)[] | undefined;
}

interface Unconfirmed {
  readonly inFlight: {
    readonly batches: readonly (KeyBatch & { readonly offset?: number | undefined })[];
    readonly replicationId?: string | undefined;
  };
  /** The master has had keys that no replica could get, and whose names were not kept. */
  readonly wasUnreplicated: boolean;
}

/** `former` is the INFO of the failed master, if it answers, and `masters` has that of the present ones. */
export function batchesAtRisk(
  { inFlight, wasUnreplicated }: Unconfirmed,
  former: InfoFields | undefined,
  masters: readonly InfoFields[],
): KeyBatch[] {
  const { batches, replicationId = '' } = inFlight;
  const cut = cutAmong(masters, replicationId);
  if (former !== undefined && hasNothingBeyond(cut, former)) return [];
  const unnamed = wasUnreplicated ? [{ database: 0, keys: undefined }] : [];
  const isKept = (offset?: number): boolean =>
    offset !== undefined && isBefore({ replicationId, offset }, cut);
  return [...unnamed, ...batches.filter(({ offset }) => !isKept(offset))];
}
