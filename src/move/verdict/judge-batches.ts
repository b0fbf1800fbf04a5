/**
 * Decides what a failure of its target has done to each batch of a move: kept, lost or unknown. Pure.
 *
 * The readings around a batch place it before or beyond the cut (protocol/text/history.ts). Where they do not, its keys are looked up.
 */

import { getOrAdd, sumOf } from '../../core/collections.ts';
import type { Fate, ShardChange } from '../../protocol/text/history.ts';
import { isSameRun } from '../../protocol/text/history.ts';
import type { Batch, Found, SlotEvidence } from '../journal/records.ts';

/** True for a batch without a closing reading whose copies fit between its opening reading and the cut. */
export function mayBeWhole({ from, to, keys }: Batch, { cut }: ShardChange): boolean {
  if (cut === undefined || from?.replicationId !== cut.replicationId || isSameRun(from, to)) return false;
  return (
    cut.offset - from.offset >= sumOf(keys, ({ name, copy }) => name.length + (copy?.payload.length ?? 0))
  );
}

/** What clients can have done. Only its absence proves anything, so it never says how much. */
export interface Activity {
  /** On either shard, since the attempt began. Expiries and evictions count. */
  readonly mayHaveRemoved: boolean;
  readonly hasWrites: boolean;
  /** The source has neither failed nor got a write since the attempt began. */
  readonly isSourceUnchanged?: boolean;
  /** On the present master of the target's shard, since the failure. */
  readonly sinceFailure: 'nothing' | 'deletions' | 'writes';
}

/** A batch that was not kept for sure, with what the nodes show of its keys. */
export interface Sighting {
  readonly batch: Batch;
  readonly fate: Fate;
  readonly found: readonly Found[];
  /** From after the keys were looked up. */
  readonly activity: Activity;
  /** Clients can have reached its slot in the target's shard since the failure. */
  readonly isServed: boolean;
  /** It has reached the run of the target that has failed. Another batch may have arrived after a restart. */
  readonly isOfFailedRun: boolean;
  /** The target has started without keys while no run was watching. Clients may have deleted them all before it saved. */
  readonly mayHaveSavedEmpty?: boolean;
  /** The target itself has returned from its files. */
  readonly isReloaded: boolean;
  /** These may be from a time when it had the slot before. Then a key that exists proves nothing. */
  readonly mayHaveOldCopies?: boolean;
  /** A repair may have brought keys there since, from a replica that had them. */
  readonly mayBeRefilled?: boolean;
  /** The target has been a replica, and is the master again without a restart. After planned failovers it has lost nothing. */
  readonly isElectedAgain?: boolean;
  /** See `mayBeWhole`. Set only if the target can have failed long after the batch. */
  readonly mayBeWhole?: boolean;
}

export function isKeyAbsent(found: Found | undefined): boolean {
  return found === 'absent' || found === 'overtaken' || found === 'unconfirmed';
}

/** The fate of each key of a batch. */
export function judgeKeys(sighting: Sighting, survivors: Survivors): Fate[] {
  const { batch, fate, found } = sighting;
  return found.map((place, index) =>
    fate === 'unknown' && survivors.follow(batch, index) ? 'kept' : judgeKey(place, sighting),
  );
}

function judgeKey(
  found: Found,
  { batch, fate, activity, isServed, isOfFailedRun, isReloaded, mayHaveOldCopies, mayBeRefilled }: Sighting,
): Fate {
  const isLost = fate === 'lost' && batch.isSent;
  switch (found) {
    case 'absent':
    case 'unconfirmed':
      return isLost || !activity.mayHaveRemoved ? 'lost' : 'unknown';
    case 'overtaken':
      return 'unknown';
    case 'unseen':
      return isLost ? 'lost' : 'unknown';
    case 'elsewhere':
      // It was moved there, or a client has created it anew.
      return activity.hasWrites ? 'unknown' : 'kept';
    case 'present':
      // A client may have created it anew.
      if (activity.sinceFailure === 'writes' && (isServed || fate === 'lost')) return 'unknown';
      // The snapshot is from a time when the target had the slot before.
      if (isLost && isOfFailedRun && isReloaded && mayBeRefilled !== true) return 'lost';
      return mayHaveOldCopies === true ? 'unknown' : 'kept';
    default:
      return 'kept';
  }
}

/** Beside writes, only this many equal keys in a row show an arrival: a client may have written one anew with the same value. */
export const runOfKeys = 8;

/** The last keys that have survived the failure of one run of a target. All that arrived before them were kept. */
export class Survivors {
  /** Only one connection, which serves one attempt and database, has an order of its own. */
  readonly #connections = new Map<string, { last: number; equal: number }>();
  #begunMs = Number.NEGATIVE_INFINITY;

  /** In the order of the batches of each attempt. */
  add({ batch, found, activity, isServed, isOfFailedRun, mayHaveOldCopies }: Sighting): void {
    if (!batch.isSent || !isOfFailedRun || mayHaveOldCopies === true) return;
    const isUntouched = activity.sinceFailure !== 'writes' || !isServed;
    const order = getOrAdd(this.#connections, connectionOf(batch), () => ({ last: -1, equal: 0 }));
    for (const [index, place] of found.entries()) {
      if (place === 'absent' || place === 'same') order.equal = place === 'same' ? order.equal + 1 : 0;
      const isProof = isUntouched
        ? place === 'same' || place === 'present'
        : place === 'same' && order.equal >= runOfKeys;
      if (!isProof) continue;
      order.last = batch.position + index;
      this.#begunMs = Math.max(this.#begunMs, batch.begunMs ?? this.#begunMs);
    }
  }

  /** True if the key at this index of the batch is a survivor, or has arrived before one. */
  follow(batch: Batch, index: number): boolean {
    const last = this.#connections.get(connectionOf(batch))?.last ?? -1;
    return batch.position + index <= last || (batch.answeredMs ?? Number.POSITIVE_INFINITY) < this.#begunMs;
  }
}

export function connectionOf({ legId, database }: Batch): string {
  return `${legId} ${database}`;
}

/**
 * For the keys of a slot whose names are not known. `found`: how many the slot has now, or that are accounted for by name. New
 * keys can make up for lost ones, so the count acquits only a slot that no client has written.
 */
export function judgeCount(
  { keys }: Pick<SlotEvidence, 'keys'>,
  fate: Fate,
  found: number,
  { mayHaveRemoved, hasWrites }: Omit<Activity, 'sinceFailure'>,
): { readonly fate: Fate; readonly missing: number } {
  const missing = fate === 'kept' ? 0 : Math.max(0, keys - found);
  if (missing > 0) return { fate: fate === 'lost' || !mayHaveRemoved ? 'lost' : 'unknown', missing };
  return { fate: fate !== 'kept' && hasWrites ? 'unknown' : 'kept', missing };
}
