/** Words some events of a run as notes for people: its preflight, its progress in a log, its throttle and its account. */

import { systemClock } from '../../core/clock.ts';
import { roughly } from '../../core/duration.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import { note, type TribEvent } from '../../events/events.ts';
import type { JobProgress } from '../../jobs/job-progress.ts';
import type { Cost } from '../../plan/reports.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { Pace } from '../../throttle/pace.ts';
import type { Session } from '../session.ts';
import { accountNotes } from './accounts.ts';
import { preflightNotes } from './safety-notes.ts';

const progressEveryMs = 10_000;

export class HumanNotes {
  /** That of the last plan, until it has been stated. */
  cost: Cost | undefined;
  readonly #session: Session;
  readonly #pace: Pace;
  readonly #progress: JobProgress;
  #hasThrottled = false;
  #progressDueMs: number | undefined;

  constructor(session: Session, pace: Pace, progress: JobProgress) {
    this.#session = session;
    this.#pace = pace;
    this.#progress = progress;
  }

  /** Returns what takes the place of the event. */
  toShow(
    event: TribEvent,
    { isDry, hasMoved }: { readonly isDry: boolean; readonly hasMoved: boolean },
  ): TribEvent[] {
    const { isTerminal, commandLog } = this.#session;
    if (event.type === 'accounted')
      return isTerminal ? [] : accountNotes(event, !hasMoved || commandLog !== undefined);
    if (event.type !== 'preflight') return [...this.#withThrottle(event), ...this.#progressAfter(event)];
    // The view of a terminal states the cost itself.
    const notes = preflightNotes(event, isDry, this.#session, isTerminal ? undefined : this.cost);
    this.cost = undefined;
    return notes;
  }

  #withThrottle(event: TribEvent): TribEvent[] {
    if (this.#hasThrottled) return [event];
    const { throttle, limits } = this.#pace;
    // A light load costs little time, so the progress line must not blame it for a slow run.
    if (throttle.slowedOn.length === 0) return event.type === 'giving-way' ? [] : [event];
    this.#hasThrottled = true;
    const { maxLoadPercent } = limits;
    const throttled = { type: 'giving-way', nodes: throttle.throttledOn, maxLoadPercent } as const;
    return [note(throttlingNote(this.#pace, this.#progress)), throttled, event];
  }

  /** Tells a log how far a move is, because its other lines name single slots. */
  #progressAfter({ type }: TribEvent): TribEvent[] {
    const { slots } = this.#progress;
    const isProgress = type === 'slot-moved' || type === 'keys-moved' || type === 'progress';
    if (!isProgress || this.#session.isTerminal || this.#session.isQuiet || slots.done >= slots.total)
      return [];
    const nowMs = systemClock.monotonicMs();
    this.#progressDueMs ??= nowMs + progressEveryMs;
    if (nowMs < this.#progressDueMs) return [];
    this.#progressDueMs = nowMs + progressEveryMs;
    const { share, leftMs } = this.#progress;
    const left = leftMs === undefined ? '' : `, about ${roughly(leftMs)} left`;
    return [note(`${Math.floor(100 * share)}% done: ${slots.done} of ${slots.total} slots${left}.`)];
  }
}

function throttlingNote({ throttle, limits }: Pace, { leftMs }: JobProgress): Text {
  const left = leftMs === undefined ? '' : ` About ${roughly(leftMs)} left.`;
  return say`Throttling to leave time for the clients of ${joinText(throttle.slowedOn.map(mention), ', ')}: trib takes at most ${limits.maxLoadPercent}% of a busy master's time (--max-load).${left}`;
}
