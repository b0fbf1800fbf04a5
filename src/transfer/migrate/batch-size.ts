/**
 * Decides how many keys go into one MIGRATE. MIGRATE blocks its source, so the size adapts to the measured time: as
 * large as the allowed pause permits, unless the operator gave a size. Sizes are numbers of keys.
 *
 * The time of a MIGRATE consists of a fixed part, the round trip to the target, and a part per key. Only the latter
 * can be reduced: if the round trip takes most of the pause, small batches would turn one pause into many. A
 * regression line through the latest batches separates the two parts; it needs batches of different sizes.
 */

import { sumOf } from '../../core/collections.ts';

const firstSize = 100;
const largestSize = 1000;
/** A full batch may grow if its keys take less than this share of their allowed time. */
const shortShare = 0.4;
/** Weight that a measurement keeps with each new one. */
const decay = 0.9;
/** Batch sizes must differ by this share of their mean to determine the line. */
const minSpread = 0.05;
/** Weight of the latest MIGRATE in the mean of all. */
const latestWeight = 0.25;
/** A single batch that exceeds the pause by more had large values. */
const hiccupFactor = 4;

export class BatchSize {
  readonly #fixed: number | undefined;
  readonly #maxPauseMs: () => number;
  readonly #line = new Line();
  keys: number;
  /** Fixed time of a MIGRATE (round trip), as far as known. */
  #roundTripMs = 0;
  #usual: { readonly keys: number; readonly commandMs: number } | undefined;
  #former: { readonly keys: number; readonly tookMs: number } | undefined;

  /** `fixed`: size given by the operator. `maxPauseMs`: longest time for one MIGRATE; a function if it can change. */
  constructor(fixed: number | undefined, maxPauseMs: number | (() => number)) {
    this.#fixed = fixed;
    this.#maxPauseMs = typeof maxPauseMs === 'number' ? () => maxPauseMs : maxPauseMs;
    this.keys = fixed ?? firstSize;
  }

  /** True if MIGRATE commands with these numbers of keys probably fit into one pause together. */
  fitTogether(counts: readonly number[], pauseMs = this.#maxPauseMs()): boolean {
    if (this.#usual === undefined) return false;
    const { keys, commandMs } = this.#usual;
    // Fewer keys may take just as long, since the round trip to the target stays.
    return sumOf(counts, (count) => commandMs * Math.max(1, count / keys)) <= pauseMs;
  }

  /**
   * Records that a MIGRATE of `keys` keys took the source `commandMs`, and `tookMs` with those queued beside it. The
   * replies to two queued commands arrive together, so each measurement is averaged with the previous one.
   * `isAlone`: requests are not queued, so each time is that of one.
   */
  learn(keys: number, tookMs: number, commandMs = tookMs, isAlone = false): void {
    const usual = this.#usual ?? { keys, commandMs };
    this.#usual = {
      keys: usual.keys + (keys - usual.keys) * latestWeight,
      commandMs: usual.commandMs + (commandMs - usual.commandMs) * latestWeight,
    };
    if (this.#fixed !== undefined || keys === 0) return;
    const former = this.#former ?? { keys, tookMs };
    this.#former = { keys, tookMs };
    // One slow batch among quick ones has met a hiccup of the host or the network, which fewer keys would not avoid.
    const [pauseMs, times] = [this.#maxPauseMs(), [tookMs, former.tookMs]];
    const isHiccup =
      Math.min(...times) <= pauseMs &&
      Math.max(...times) > pauseMs &&
      Math.max(...times) < hiccupFactor * pauseMs;
    if (isHiccup && isAlone && keys <= former.keys * 1.5) return;
    this.#judge((keys + former.keys) / 2, (tookMs + former.tookMs) / 2, keys >= this.keys);
  }

  /** `full`: the batch had the maximum size. */
  #judge(keys: number, tookMs: number, full: boolean): void {
    this.#line.add(keys, tookMs);
    this.#roundTripMs = this.#line.atZero() ?? this.#roundTripMs;
    // The keys may take at least as long as the round trip, whatever the pause.
    const allowedKeysMs = Math.max(this.#maxPauseMs() - this.#roundTripMs, this.#roundTripMs);
    const keysTookMs = Math.max(0, tookMs - this.#roundTripMs);
    if (keysTookMs > allowedKeysMs) {
      // Shrink at once to the size that would have fitted: values can be a thousand times larger than earlier ones.
      this.keys = Math.max(1, Math.min(largestSize, Math.floor((keys * allowedKeysMs) / keysTookMs)));
    } else if (keysTookMs < allowedKeysMs * shortShare && full) {
      this.keys = Math.min(largestSize, this.keys * 2);
    }
  }
}

/** Regression line through points, weighted towards the latest. */
class Line {
  #weight = 0;
  #x = 0;
  #y = 0;
  #xx = 0;
  #xy = 0;

  add(x: number, y: number): void {
    this.#weight = this.#weight * decay + 1;
    this.#x = this.#x * decay + x;
    this.#y = this.#y * decay + y;
    this.#xx = this.#xx * decay + x * x;
    this.#xy = this.#xy * decay + x * y;
  }

  /** Value at x = 0, at least 0 and at most the mean; undefined while the x values are too similar. */
  atZero(): number | undefined {
    const [x, y] = [this.#x / this.#weight, this.#y / this.#weight];
    const variance = this.#xx / this.#weight - x * x;
    if (variance < (minSpread * x) ** 2) return undefined;
    const slope = (this.#xy / this.#weight - x * y) / variance;
    return Math.min(y, Math.max(0, y - slope * x));
  }
}
