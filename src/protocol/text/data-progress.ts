/** Judges whether the work of one server advances, which means that it is further than ever before, and describes it. Pure. */
import { roughly } from '../../core/duration.ts';
import type { Phase, Work } from './data-work.ts';

const activities: Readonly<Record<Phase, string>> = {
  snapshot: 'waits for a snapshot of its master',
  transfer: 'is receiving the data of its master',
  flush: 'is deleting its old keys',
  blocked: 'does not answer, as is usual while it deletes or saves many keys',
  'load-copy': 'is loading the data of its master',
  'catch-up': 'is catching up with its master',
  load: 'is loading its data',
  save: 'is saving its data',
  rewrite: 'is writing its append only file',
};

/** A copy that returns to an earlier one of these has started again. */
const copyPhases: readonly Phase[] = ['snapshot', 'transfer', 'load-copy'];
/** The shortest observation from which the time left is estimated. */
const estimateAfterMs = 2000;

export class DataProgress {
  /** The time of the last advance. */
  advancedMs = Number.NEGATIVE_INFINITY;
  /** The time that the phase may take from then on without any sign. */
  allowanceMs = 0;
  #work: Work | undefined;
  readonly #furthest = new Map<Phase, number>();
  #first = { share: 0, atMs: 0 };
  #leftMs: number | undefined;

  get phase(): Phase | undefined {
    return this.#work?.phase;
  }

  /** Follows the name of the server: "is loading its data (84 %, about 40 s left)". */
  get text(): string | undefined {
    if (this.#work === undefined) return undefined;
    const { phase, share } = this.#work;
    const left = this.#leftMs === undefined ? '' : `, about ${roughly(Math.max(1000, this.#leftMs))} left`;
    return activities[phase] + (share === undefined ? '' : ` (${Math.floor(share * 100)} %${left})`);
  }

  see(work: Work | undefined, nowMs: number): void {
    const before = this.#work;
    this.#work = work;
    // An allowance ends with its phase, and what comes next gets the usual time.
    if (this.allowanceMs > 0 && work?.phase !== before?.phase)
      [this.advancedMs, this.allowanceMs] = [nowMs, 0];
    if (work === undefined) return;
    if (isNextInQueue(before, work)) this.#furthest.delete('snapshot');
    if (this.#advances(work)) [this.advancedMs, this.allowanceMs] = [nowMs, work.allowanceMs ?? 0];
    this.#estimate(before, work, nowMs);
  }

  #advances({ phase, position = 0 }: Work): boolean {
    const later = copyPhases.includes(phase) ? copyPhases.slice(copyPhases.indexOf(phase) + 1) : [];
    if (later.some((other) => this.#furthest.has(other))) return false;
    const furthest = this.#furthest.get(phase);
    this.#furthest.set(phase, Math.max(position, furthest ?? position));
    // To have a lag is no progress; only one that shrinks is.
    return furthest === undefined ? phase !== 'catch-up' : position > furthest;
  }

  #estimate(before: Work | undefined, { phase, share = 0 }: Work, nowMs: number): void {
    if (before?.phase !== phase || before.share === undefined || share < before.share)
      this.#first = { share, atMs: nowMs };
    const [gained, tookMs] = [share - this.#first.share, nowMs - this.#first.atMs];
    this.#leftMs = gained > 0 && tookMs >= estimateAfterMs ? (tookMs / gained) * (1 - share) : undefined;
  }
}

/** True if a master has ended an earlier save, and begun the snapshot for a replica that has not had to ask again. */
function isNextInQueue(before: Work | undefined, { phase, position = 0, requests }: Work): boolean {
  const isSameRequest = before?.phase === phase && requests !== undefined && before.requests === requests;
  return isSameRequest && position < (before.position ?? 0);
}
