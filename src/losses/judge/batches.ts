/**
 * Decides what a failure of its target has done to each key of a move: kept, lost or unknown. Pure.
 *
 * A failure loses only the end of a master's writes, and the successor reports the offset at which that end begins: the
 * cut. The journal has the target's offset before and after each batch, so most batches lie clearly on one side of the cut
 * (protocol/text/history.ts). The keys of the others are looked up by name.
 *
 * For example, three batches have ended at the offsets 100, 200 and 300, and the cut is at 150. The first is kept, and the
 * third is lost, so its absent keys are put back. An absent key of the second is lost only if no client has deleted
 * anything. Otherwise it is unknown, and its copy is set aside for the operator.
 */

import type { Fate } from '../../protocol/text/history.ts';
import type { Batch, Found, SlotRecord } from '../evidence/records.ts';

/** What clients may have done. These are flags, not counts, because only the absence of activity proves anything. */
export interface Activity {
  /** Keys may have been deleted, expired or evicted on either shard since the attempt began. */
  readonly mayHaveRemoved: boolean;
  readonly hasWrites: boolean;
  /** The same as `mayHaveRemoved`, for the source alone. */
  readonly mayHaveRemovedOnSource: boolean;
  /** The same for the target's shard, since its failure. Deleting a key that is absent already counts too. */
  readonly mayHaveRemovedSince: boolean;
  /** What clients may have done since the failure, on the present master of the target's shard. */
  readonly sinceFailure: 'nothing' | 'deletions' | 'writes';
}

/** A batch that was not kept for sure, with what the nodes show of its keys. */
export interface Sighting {
  readonly batch: Batch;
  readonly fate: Fate;
  readonly found: readonly Found[];
  /** Read after the keys were looked up, so that it covers the lookup. */
  readonly activity: Activity;
  /** Clients can have reached its slot in the target's shard since the failure. */
  readonly isServed: boolean;
  /** The batch went to the target process that has failed, and not to the one after its restart. */
  readonly isOfFailedRun: boolean;
  /** The target has started without keys. Clients may have deleted them all before it saved. */
  readonly mayHaveSavedEmpty?: boolean;
  /** The target has lost its claim to the slot, and has deleted all keys in it. */
  readonly isDropped?: boolean;
  /** The target itself has returned from its files. */
  readonly isReloaded: boolean;
  /** The target's files may be from an earlier time when it had the slot. Then a key that exists proves nothing. */
  readonly mayHaveOldCopies?: boolean;
  /** A repair may have brought keys there since, from a replica that had them. */
  readonly mayBeRefilled?: boolean;
  /** This run has seen the target fail, so clients have had little time to delete a lost key. */
  readonly isWatched?: boolean;
  /** The keys may have been in other hands: their slot has moved on, or somebody else has finished the move. */
  readonly isOutOfHand?: boolean;
}

/** The fate of each key of a batch. */
export function judgeKeys(sighting: Sighting, survivors: Survivors): Fate[] {
  const { batch, fate, found } = sighting;
  return found.map((place, index) =>
    fate === 'unknown' && survivors.follow(batch, index) ? 'kept' : judgeKey(place, sighting),
  );
}

/** True if the absent keys of the batch were lost, whatever clients have done. */
function isProvenLost({ batch, fate, activity, mayHaveSavedEmpty, isDropped }: Sighting): boolean {
  if (!activity.mayHaveRemoved) return true;
  // Without a reply, a key that has left its source was sent only if nothing else can have removed it there.
  const wasSent = batch.isSent || !activity.mayHaveRemovedOnSource;
  return wasSent && (isDropped === true || (fate === 'lost' && mayHaveSavedEmpty !== true));
}

function judgeKey(found: Found, sighting: Sighting): Fate {
  const { batch, fate, activity, isServed, isOfFailedRun, isReloaded, mayHaveOldCopies, mayBeRefilled } =
    sighting;
  const isLost = fate === 'lost' && batch.isSent && sighting.mayHaveSavedEmpty !== true;
  switch (found) {
    case 'absent':
      return isProvenLost(sighting) ? 'lost' : 'unknown';
    case 'unseen':
      return isLost ? 'lost' : 'unknown';
    case 'elsewhere':
      // It was moved there, or a client has created it anew.
      return activity.hasWrites ? 'unknown' : 'kept';
    case 'present':
      // A client may have created it anew.
      if (activity.sinceFailure === 'writes' && (isServed || fate === 'lost')) return 'unknown';
      // The offsets show that the sent key is lost, so this is an old copy from when the target had the slot before.
      if (isLost && isOfFailedRun && isReloaded && mayBeRefilled !== true) return 'lost';
      return mayHaveOldCopies === true ? 'unknown' : 'kept';
    default:
      return 'kept';
  }
}

/**
 * What becomes of the copy of a key that was not kept for sure. "set aside": it goes into a file for `trib restore`, or
 * is put back if no file can be written. "withhold": it goes into that file, and is never put back. "compare": the key
 * exists, so the copy only lets the operator see what it was.
 */
export type CopyUse = 'put back' | 'set aside' | 'withhold' | 'compare';

/**
 * An absent key is put back only with proof that it was lost, because a client may have deleted it. A client can also
 * delete a key after its loss, which leaves no trace, so a later run needs statistics that rule that out.
 */
export function useOfCopy(found: Found, fate: Fate, sighting: Sighting): CopyUse {
  const { activity, isServed, isWatched, isOutOfHand } = sighting;
  if (found === 'present' || found === 'elsewhere') return 'compare';
  if (isOutOfHand === true) return 'withhold';
  // The copy stays in the journal until a run can look the key up.
  if (found === 'unseen') return 'put back';
  const mayBeDeletedSince = isWatched !== true && isServed && activity.mayHaveRemovedSince;
  return fate === 'lost' && !mayBeDeletedSince ? 'put back' : 'set aside';
}

/**
 * How many unchanged keys in a row prove their survival while clients write. A client may have created a single key
 * anew with the same value.
 */
const runOfKeys = 8;

/** The last keys that have survived the failure of one run of a target. All that arrived before them were kept. */
export class Survivors {
  /** The last survivor of each MIGRATE connection (one per attempt and database): keys arrive in order only within one. */
  readonly #connections = new Map<string, { last: number; equal: number }>();
  #begunMs = Number.NEGATIVE_INFINITY;

  /** Records the survivors of a batch. Call it in the order of each attempt's batches. */
  add({ batch, found, activity, isServed, isOfFailedRun, mayHaveOldCopies }: Sighting): void {
    if (!batch.isSent || !isOfFailedRun || mayHaveOldCopies === true) return;
    const isUntouched = activity.sinceFailure !== 'writes' || !isServed;
    const order = this.#connections.getOrInsertComputed(connectionOf(batch), () => ({ last: -1, equal: 0 }));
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

function connectionOf({ attemptId, database }: Batch): string {
  return `${attemptId} ${database}`;
}

/**
 * Judges a slot by its key count, if the names are not known. `found`: the keys that it has now, or that are accounted
 * for by name. New keys can make up for lost ones, so a full count means "kept" only if no client has written.
 */
export function judgeCount(
  { keys }: Pick<SlotRecord, 'keys'>,
  fate: Fate,
  found: number,
  { mayHaveRemoved, hasWrites }: Pick<Activity, 'mayHaveRemoved' | 'hasWrites'>,
): { readonly fate: Fate; readonly missing: number } {
  const missing = fate === 'kept' ? 0 : Math.max(0, keys - found);
  if (missing > 0) return { fate: fate === 'lost' || !mayHaveRemoved ? 'lost' : 'unknown', missing };
  return { fate: fate !== 'kept' && hasWrites ? 'unknown' : 'kept', missing };
}
