/**
 * Notices when the source changes keys faster than the sync copies them. Only the time spent on changed keys counts, since
 * changes are expected to pile up during a snapshot or an outage. Pure.
 */
import type { Changes } from './changes.ts';

const periodMs = 10_000;
/** The sync must fall behind in this many periods in a row, so that a burst or a pause raises no alarm. */
const periodsToReport = 4;
/** Waiting keys are harmless if they can be copied in this time. */
const harmlessMs = 5000;

/** In keys a second. */
export interface Rates {
  readonly changed: number;
  readonly copied: number;
}

type Counts = Pick<Changes, 'added' | 'keyCount'>;

export class KeepingUp {
  readonly #changes: Counts;
  readonly #onBehind: (rates: Rates) => void;
  #period = { ms: 0, changed: 0, copied: 0 };
  #last = { ms: 0, added: 0 };
  #leftInRound = 0;
  #lostPeriods = 0;
  #hasReported = false;

  /** `onBehind` is called again only after the sync has caught up in between. */
  constructor(changes: Counts, onBehind: (rates: Rates) => void) {
    this.#changes = changes;
    this.#onBehind = onBehind;
  }

  /** Call this when a round begins to copy its changed keys. */
  begin(keys: number, nowMs: number): void {
    this.#leftInRound = keys;
    this.#last = { ms: nowMs, added: this.#changes.added };
  }

  /** Call this after each group of them. */
  advance(keys: number, nowMs: number): void {
    this.#period.ms += nowMs - this.#last.ms;
    this.#period.changed += this.#changes.added - this.#last.added;
    this.#period.copied += keys;
    this.begin(this.#leftInRound - keys, nowMs);
    if (this.#period.ms >= periodMs) this.#endPeriod();
  }

  #endPeriod(): void {
    const { ms, changed, copied } = this.#period;
    this.#period = { ms: 0, changed: 0, copied: 0 };
    const isBehind = this.#leftInRound + this.#changes.keyCount > (copied / ms) * harmlessMs;
    this.#hasReported &&= isBehind;
    this.#lostPeriods = isBehind && changed > copied ? this.#lostPeriods + 1 : 0;
    if (this.#lostPeriods < periodsToReport || this.#hasReported) return;
    this.#hasReported = true;
    this.#onBehind({ changed: Math.round((changed * 1000) / ms), copied: Math.round((copied * 1000) / ms) });
  }
}

/** `isLimited`: the user has limited the keys a second. */
export function cannotKeepUp({ changed, copied }: Rates, isLimited: boolean): string {
  const remedy = isLimited
    ? 'Raise --rate, or leave it out.'
    : 'Run trib closer to the servers, leave out busy keys with --exclude, or wait for a quieter time.';
  return `The sync cannot keep up: the source changes ${changed} keys a second, and trib copies ${copied}. ${remedy}`;
}
