/** Sums up the fates of the keys that were sent to a target before its failure. Pure. */

import { sumOf } from '../../core/collections.ts';
import type { Check } from '../../plan/reports.ts';
import { type SlotRange, SlotSet } from '../../protocol/slots/slot-set.ts';
import type { Fate } from '../../protocol/text/history.ts';

const maxNames = 10_000;

/** The keys of one fate. */
interface Share {
  /** How many are gone. The others exist, but may not be the moved ones. */
  readonly missing: number;
  readonly slots: readonly SlotRange[];
  /** The names of the missing keys, or of the doubtful ones if none is missing. */
  readonly names: readonly string[];
}

export class KeyFates {
  /** False if clients may have changed the keys that were counted. */
  isExact = true;
  /** A key was absent or out of place, a slot had too few, or the offsets show a lost write. */
  hasSignOfLoss = false;
  /** The keys that were looked up, and the slots that were counted. */
  examined = 0;
  readonly checked = new Set<Check>();
  /** A master has refused the lookup of some keys. */
  hasUnseen = false;
  /** The target's snapshot may be from before it had given these slots away. */
  mayHaveOldCopies = false;
  /** The keys whose copies wait in the journal to be put back. */
  readonly copies = { keys: 0, isExact: true, mayBeDeleted: false, oldestMs: Number.POSITIVE_INFINITY };
  /** The missing keys whose copies are in a file for the operator, or are about to go there. */
  setAside = 0;
  /** The keys that were put back without proof of their loss, because no file could be written. */
  unproven = 0;
  /** The IDs of the attempts whose journal lacks batches of a slot that is lost or in doubt. */
  readonly incompleteIds = new Set<string>();
  readonly #missing = { lost: new Map<number, number>(), unknown: new Map<number, number>() };
  readonly #names: Record<'lost' | 'unknown' | 'present', string[]> = { lost: [], unknown: [], present: [] };

  add(fate: Fate, slot: number, missing: number, name?: string): void {
    if (fate === 'kept') return;
    this.#missing[fate].set(slot, this.#missing[fate].getOrInsertComputed(slot, () => 0) + missing);
    const names = this.#names[missing > 0 ? fate : 'present'];
    if (name !== undefined && names.length < maxNames) names.push(name);
  }

  /** The slots with a key that is lost or in doubt. */
  get slots(): SlotSet {
    return new SlotSet(Object.values(this.#missing).flatMap((counts) => [...counts.keys()]));
  }

  get missing(): number {
    return sumOf(this.slots, (slot) => this.missingIn(slot));
  }

  missingIn(slot: number): number {
    return sumOf(Object.values(this.#missing), (counts) => counts.get(slot) ?? 0);
  }

  /** Returns the keys that have this fate, or undefined if there are none. */
  of(fate: 'lost' | 'unknown'): Share | undefined {
    const counts = this.#missing[fate];
    if (counts.size === 0) return undefined;
    const missing = sumOf(counts.values());
    return {
      missing,
      slots: new SlotSet(counts.keys()).ranges(),
      names: this.#names[missing > 0 ? fate : 'present'],
    };
  }
}
