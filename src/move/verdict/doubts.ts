/**
 * Finds the absent keys that trib must not put back, because clients may have deleted them. That is no proof, so
 * they still count as missing. Pure.
 */
import type { Batch, Found } from '../journal/records.ts';
import { connectionOf, runOfKeys, type Sighting, type Survivors } from './judge-batches.ts';

export interface Evident {
  readonly proven: Survivors;
  /** Also counts keys that may be old copies. */
  readonly apparent: Survivors;
  readonly gaps: Gaps;
}

/** Marks the absent keys whose copies could undo what clients have done. */
export function withDoubts(sighting: Sighting, { apparent, gaps }: Evident): Sighting {
  const { batch, fate, found, activity, mayHaveOldCopies = false, isElectedAgain = false } = sighting;
  const isUnconfirmed = !batch.isSent && activity.isSourceUnchanged !== true;
  // A MIGRATE that succeeds leaves no key of its batch on the source.
  const hasStayed = isUnconfirmed && found.includes('on the source');
  const mark = (place: Found, index: number): Found => {
    if (place !== 'absent') return place;
    const seemsKept =
      isElectedAgain || gaps.has(batch, index) || (mayHaveOldCopies && apparent.follow(batch, index));
    if (activity.mayHaveRemoved && ((seemsKept && fate === 'unknown') || hasStayed)) return 'overtaken';
    return isUnconfirmed || (sighting.mayBeWhole === true && activity.mayHaveRemoved) ? 'unconfirmed' : place;
  };
  return { ...sighting, found: found.map(mark) };
}

interface Order {
  /** The positions of the keys in short gaps that an unchanged key follows. */
  readonly enclosed: Set<number>;
  /** The positions of the first absent keys since the last unchanged key. */
  readonly gap: number[];
  /** The position of the batch that has the last unchanged key. */
  lastBatch?: number;
}

/** Finds short runs of absent keys. A failure loses all keys after some point, so these were more likely deleted. */
export class Gaps {
  readonly #connections = new Map<string, Order>();

  /** Records the gaps of a batch. Call it in the order of each attempt's batches. */
  add({ batch, found }: Pick<Sighting, 'batch' | 'found'>): void {
    const order = this.#connections.getOrInsertComputed(
      connectionOf(batch),
      (): Order => ({ enclosed: new Set(), gap: [] }),
    );
    const { enclosed, gap } = order;
    for (const [index, place] of found.entries()) {
      if (place === 'absent' && gap.length < runOfKeys) gap.push(batch.position + index);
      if (place !== 'same') continue;
      if (gap.length < runOfKeys) for (const position of gap) enclosed.add(position);
      gap.length = 0;
      order.lastBatch = batch.position;
    }
  }

  /**
   * True if the absent key at this index is in a short gap: before an unchanged key, or after the last one in the same
   * batch. A failure rarely cuts a batch just before its end.
   */
  has(batch: Batch, index: number): boolean {
    const order = this.#connections.get(connectionOf(batch));
    if (order === undefined) return false;
    const { enclosed, gap, lastBatch } = order;
    const position = batch.position + index;
    return (
      enclosed.has(position) ||
      (lastBatch === batch.position && gap.length < runOfKeys && gap.includes(position))
    );
  }
}
