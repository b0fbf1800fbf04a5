/** Compares the two states of a key, and collects the results of a comparison. Pure. */

import { BytesError } from '../../core/bytes.ts';
import { compareTexts } from '../../core/compare-texts.ts';
import type { DataDifference, Verification } from '../../plan/reports.ts';
import { differenceOf } from '../../protocol/rdb/difference.ts';
import { REDIS_8_VERSION } from '../../protocol/rdb/version.ts';
import { type Entry, entryFor } from '../../transfer/write/entries.ts';

const maxNames = 10_000;

export class Findings {
  readonly #differences = new Map<string, DataDifference>();
  readonly #changing = new Set<string>();
  readonly #unnamed = { differences: 0, changing: 0 };
  readonly #ttlToleranceMs: number;
  keys = 0;

  constructor(ttlToleranceMs: number) {
    this.#ttlToleranceMs = ttlToleranceMs;
  }

  /** True if further differences are only counted. */
  get isFull(): boolean {
    return this.#differences.size >= maxNames;
  }

  /** Undefined if the two are equal at `nowMs` (Unix ms). */
  differenceBetween(source: Entry, target: Entry, nowMs: number): DataDifference['kind'] | undefined {
    // Within the tolerance, one side may have expired already.
    const soonMs = nowMs + this.#ttlToleranceMs;
    if (source.object === undefined) return isGone(target, soonMs) ? undefined : 'extra';
    if (target.object === undefined) return isGone(source, soonMs) ? undefined : 'missing';
    const ofValue = differenceOf(source.object, target.object, nowMs);
    const [from, to] = [source.expireAtMs, target.expireAtMs];
    const isNear = from === to || (from !== -1 && to !== -1 && Math.abs(from - to) <= this.#ttlToleranceMs);
    return ofValue ?? (isNear ? undefined : 'ttl');
  }

  addDifference(name: string, kind: DataDifference['kind']): void {
    if (this.isFull) this.#unnamed.differences++;
    else this.#differences.set(`${kind} ${name}`, { name, kind });
  }

  addChanging(name: string): void {
    if (this.#changing.size >= maxNames) this.#unnamed.changing++;
    else this.#changing.add(name);
  }

  get result(): Verification {
    return {
      keys: this.keys,
      differenceCount: this.#differences.size + this.#unnamed.differences,
      differences: [...this.#differences.values()].sort((a, b) => compareTexts(a.name, b.name)),
      changingCount: this.#changing.size + this.#unnamed.changing,
      changing: [...this.#changing].sort(),
    };
  }
}

/** Also true if the key or all of its fields have expired. */
function isGone(entry: Entry, nowMs: number): boolean {
  try {
    return entryFor(REDIS_8_VERSION, entry, nowMs).object === undefined;
  } catch (error) {
    if (error instanceof BytesError) return false;
    throw error;
  }
}
