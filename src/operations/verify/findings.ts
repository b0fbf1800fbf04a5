/** Collects the results of a comparison. Pure. */

import { compareTexts } from '../../core/compare-texts.ts';
import type { DataDifference, Verification } from '../../plan/reports.ts';
import {
  type Copy,
  type CopyDifference,
  differenceBetween,
  transferToleranceMs,
} from '../../transfer/copy-difference.ts';

const maxNames = 10_000;

export class Findings {
  readonly #differences = new Map<string, DataDifference>();
  readonly #changing = new Set<string>();
  readonly #uncompared = new Set<string>();
  readonly #unnamed = { differences: 0, changing: 0, uncompared: 0 };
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
    return this.#differences.size >= maxNames;
  }

  /** Undefined if the two are equal at `nowMs` (Unix ms). */
  differenceBetween(source: Copy, target: Copy, nowMs: number): CopyDifference | undefined {
    return differenceBetween(source, target, { nowMs, toleranceMs: this.#ttlToleranceMs });
  }

  addDifference(name: string, kind: CopyDifference, hasExpiry?: boolean): void {
    if (kind === 'extra') this.extraKeys.add(hasExpiry);
    if (kind === 'undecided') this.#addUncompared(name);
    else if (this.isFull) this.#unnamed.differences++;
    else this.#differences.set(`${kind} ${name}`, { name, kind });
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
    return {
      keys: this.keys - uncomparedCount,
      differenceCount: this.#differences.size + this.#unnamed.differences,
      differences: [...this.#differences.values()].sort((a, b) => compareTexts(a.name, b.name)),
      changingCount: this.#changing.size + this.#unnamed.changing,
      changing: [...this.#changing].sort(),
      ...(uncomparedCount > 0 && { uncomparedCount, uncompared: [...this.#uncompared].sort() }),
      ...(this.strayKeys > 0 && { strayKeys: this.strayKeys }),
      ...(this.expiredKeys > 0 && { expiredKeys: this.expiredKeys }),
      ...(this.evictedOnSource > 0 && { evictedOnSource: this.evictedOnSource }),
    };
  }
}
