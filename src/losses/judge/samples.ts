/**
 * Judges a sample of keys that trib has looked for on their target, right after their arrival. Pure.
 *
 * Clients delete keys at any time, so a missing key proves little. But only moments pass between the last sight of a key
 * on its source and the check on its target. The keys that were there are asked for again after the same time, which shows
 * how many vanish by themselves. Far more missing keys at the first check than at the second are a loss.
 *
 * For example, 40 of 2,000 keys are missing on arrival. If 35 of the others vanish in as much time afterwards, that is
 * a job queue at work. If none does, the target has dropped keys.
 */

import type { KeyKind } from '../../cluster/settings/eviction.ts';
import { addShares, chanceOf, noShare, type Share } from '../../core/shares.ts';
import { keySlot } from '../../protocol/slots/key-slot.ts';
import { among, isOfKind, type Presence, type SeenKey } from '../../survey/key-presence.ts';
import type { Removals } from '../../survey/removals.ts';

/** A difference with a lower chance is a loss. */
export const lossChance = 1e-6;
/** One DEL can remove any number of keys of one slot, so a loss must show in this many slots or separate checks. */
const fewestPlaces = 5;
const fewestOfTotalLoss = 50;
/** A DEL explains at most this many keys, so that a single one cannot hide the loss of a large slot. */
const maxKeysOfCall = 1000;

export function shareOf({ present, missing }: Presence): Share {
  return { asked: present.length + missing.length, missing: missing.length };
}

/** The results for one kind of keys. */
export class Checks {
  /** The first and the second checks. */
  arrivals: Share = noShare;
  control: Share = noShare;
  /** The number of hashes that the target lacked, but whose last field may have expired. */
  emptied = 0;
  readonly #kind: KeyKind;
  #places = 0;

  constructor(kind: KeyKind) {
    this.#kind = kind;
  }

  addArrivals(all: Presence): void {
    const found = among(all, (key) => isOfKind(this.#kind, key));
    this.emptied += found.emptied.length;
    this.#places += new Set(found.missing.map(({ key }) => keySlot(key.latin1Slice()))).size;
    this.arrivals = addShares(this.arrivals, shareOf(found));
  }

  addControl(all: Presence, weight = 1): void {
    const { asked, missing } = shareOf(among(all, (key) => isOfKind(this.#kind, key)));
    this.control = addShares(this.control, { asked: Math.ceil(asked * weight), missing });
  }

  get showLoss(): boolean {
    const { asked, missing } = this.arrivals;
    // If no key arrives, only the few that clients write again are there for a second check.
    const isTotal = missing >= Math.max(fewestOfTotalLoss, 10 * (asked - missing));
    return this.#places >= fewestPlaces && (isTotal || chanceOf(this.arrivals, this.control) < lossChance);
  }
}

/** True if these calls can have removed the missing keys. `rate`: the sample's share of all keys. */
export function canExplain(
  { counted, isBound }: Removals,
  missing: readonly SeenKey[],
  rate: number,
): boolean {
  // The missing keys are scaled up to all keys, and halved to allow for sampling error.
  const estimated = Math.max(missing.length, missing.length / rate / 2);
  if (isBound) return estimated <= counted;
  // One command reaches only one slot.
  const slots = new Set(missing.map(({ key }) => keySlot(key.latin1Slice())));
  return slots.size <= counted && estimated <= counted * maxKeysOfCall;
}
