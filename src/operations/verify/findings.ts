/** Collects the results of a comparison. Pure. */

import { sumOf } from '../../core/collections.ts';
import { compareTexts } from '../../core/compare-texts.ts';
import type { DataDifference, Verification } from '../../plan/reports.ts';
import {
  type Copy,
  type CopyDifference,
  differenceBetween,
  transferToleranceMs,
} from '../../transfer/copy-difference.ts';

const maxNames = 10_000;
/**
 * Each kind of difference gets this many names even if the list is full, so that a frequent
 * kind cannot hide a rare one.
 */
export const examplesOfKind = 5;

type Kind = DataDifference['kind'];

export class Findings {
  readonly #differences = new Map<Kind, { readonly names: Set<string>; count: number }>();
  readonly #changing = new Set<string>();
  readonly #uncompared = new Set<string>();
  readonly #unnamed = { changing: 0, uncompared: 0 };
  readonly #ttlToleranceMs: number;
  keys = 0;
  /** True if either side has keys, whether or not they are compared. */
  hasKeys = false;
  strayKeys = 0;
  expiredKeys = 0;
  evictedOnSource = 0;
  /**
   * Whether keys that are only on the target have an expiry; undefined for those of which that is unknown.
   */
  readonly extraKeys = new Set<boolean | undefined>();

  constructor(ttlToleranceMs = transferToleranceMs) {
    this.#ttlToleranceMs = ttlToleranceMs;
  }

  /** True if further differences are only counted. */
  get isFull(): boolean {
    return sumOf(this.#differences.values(), ({ names }) => names.size) >= maxNames;
  }

  /** Undefined if the two are equal at `nowMs` (Unix ms). */
  differenceBetween(source: Copy, target: Copy, nowMs: number): CopyDifference | undefined {
    return differenceBetween(source, target, { nowMs, toleranceMs: this.#ttlToleranceMs });
  }

  addDifference(name: string, kind: CopyDifference, hasExpiry?: boolean): void {
    if (kind === 'extra') this.extraKeys.add(hasExpiry);
    if (kind === 'undecided') this.#addUncompared(name);
    else this.#addDecided(name, kind);
  }

  #addDecided(name: string, kind: Kind): void {
    const ofKind = this.#differences.getOrInsertComputed(kind, () => ({ names: new Set(), count: 0 }));
    if (ofKind.names.has(name)) return;
    ofKind.count++;
    if (this.isFull && ofKind.names.size < examplesOfKind) this.#makeRoom();
    if (!this.isFull) ofKind.names.add(name);
  }

  /** Drops one name of the most frequent kind. */
  #makeRoom(): void {
    const { names } = this.#differences.values().reduce((a, b) => (b.names.size > a.names.size ? b : a));
    const [first = ''] = names;
    names.delete(first);
  }

  addChanging(name: string): void {
    if (this.#changing.size >= maxNames) this.#unnamed.changing++;
    else this.#changing.add(name);
  }

  #addUncompared(name: string): void {
    if (this.#uncompared.size >= maxNames) this.#unnamed.uncompared++;
    else this.#uncompared.add(name);
  }

  get result(): Verification {
    const uncomparedCount = this.#uncompared.size + this.#unnamed.uncompared;
    const kinds = [...this.#differences];
    const differences = kinds.flatMap(([kind, { names }]) => Array.from(names, (name) => ({ name, kind })));
    const differenceKinds = Object.fromEntries(kinds.map(([kind, { count }]) => [kind, count]));
    return {
      keys: this.keys - uncomparedCount,
      differenceCount: sumOf(kinds, ([, { count }]) => count),
      ...(kinds.length > 0 && { differenceKinds }),
      differences: differences.sort((a, b) => compareTexts(a.name, b.name)),
      changingCount: this.#changing.size + this.#unnamed.changing,
      changing: [...this.#changing].sort(),
      ...(uncomparedCount > 0 && { uncomparedCount, uncompared: [...this.#uncompared].sort() }),
      ...(this.strayKeys > 0 && { strayKeys: this.strayKeys }),
      ...(this.expiredKeys > 0 && { expiredKeys: this.expiredKeys }),
      ...(this.evictedOnSource > 0 && { evictedOnSource: this.evictedOnSource }),
    };
  }
}
