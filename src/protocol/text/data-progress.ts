/** Judges whether the work of one server advances, which means that it is further than ever before, and describes it. Pure. */
import { roughly } from '../../core/duration.ts';
import type { Phase, Work } from './data-work.ts';

const activities: Readonly<Record<Phase, string>> = {
  snapshot: 'waits for a snapshot',
  transfer: 'is receiving its copy',
  flush: 'is deleting its old keys',
  blocked: 'is silent, as in a long flush, load or save',
  'load-copy': 'is loading its copy',
  'catch-up': 'is catching up with its master',
  load: 'is loading its data',
  save: 'is saving its data',
  rewrite: 'is writing its append only file',
};

/** A copy that returns to an earlier one of these has started again. */
const copyPhases: readonly Phase[] = ['snapshot', 'transfer', 'load-copy'];
/** The shortest observation from which the time left is estimated. */
const estimateAfter = { ms: 2000, share: 0.02 };

/** A wait that lasts longer gets a line for each milestone, since a pipe shows no progress otherwise. */
export const longAfterMs = 10_000;

export class DataProgress {
  /** The time of the last advance. */
  advancedMs = Number.NEGATIVE_INFINITY;
  /** The time that the phase may take from then on without any sign. */
  allowanceMs = 0;
  /** True if a copy has started again since the last advance. */
  hasStartedAgain = false;
  #work: Work | undefined;
  readonly #furthest = new Map<Phase, number>();
  #first = { share: 0, atMs: 0 };
  #leftMs: number | undefined;

  get phase(): Phase | undefined {
    return this.#work?.phase;
  }

  /** Changes with each phase, and with each quarter of it. */
  get milestone(): string {
    return `${this.phase} ${Math.floor(4 * (this.#work?.share ?? 0))}`;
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
    if (this.#isBehindEarlierCopy(work)) this.hasStartedAgain = true;
    else if (this.#advances(work))
      [this.advancedMs, this.allowanceMs, this.hasStartedAgain] = [nowMs, work.allowanceMs ?? 0, false];
    this.#estimate(before, work, nowMs);
  }

  #isBehindEarlierCopy({ phase, position = 0 }: Work): boolean {
    if (!copyPhases.includes(phase)) return false;
    const later = copyPhases.slice(copyPhases.indexOf(phase) + 1);
    return (
      later.some((other) => this.#furthest.has(other)) || position < (this.#furthest.get(phase) ?? position)
    );
  }

  #advances({ phase, position = 0 }: Work): boolean {
    const furthest = this.#furthest.get(phase);
    this.#furthest.set(phase, Math.max(position, furthest ?? position));
    // To have a lag is no progress; only one that shrinks is.
    return furthest === undefined ? phase !== 'catch-up' : position > furthest;
  }

  #estimate(before: Work | undefined, { phase, share = 0 }: Work, nowMs: number): void {
    if (before?.phase !== phase || before.share === undefined || share < before.share)
      this.#first = { share, atMs: nowMs };
    const [gained, tookMs] = [share - this.#first.share, nowMs - this.#first.atMs];
    this.#leftMs =
      gained >= estimateAfter.share && tookMs >= estimateAfter.ms
        ? (tookMs / gained) * (1 - share)
        : undefined;
  }
}

/** True if a master has ended an earlier save, and begun the snapshot for a replica that has not had to ask again. */
function isNextInQueue(before: Work | undefined, { phase, position = 0, requests }: Work): boolean {
  const isSameRequest = before?.phase === phase && requests !== undefined && before.requests === requests;
  return isSameRequest && position < (before.position ?? 0);
}
