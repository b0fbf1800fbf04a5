/** The progress line: a bar, the finished amount, and the time left at the current speed. */

import { byteCount } from '../../../core/byte-count.ts';
import { systemClock } from '../../../core/clock.ts';
import { counted } from '../../../core/counted.ts';
import { joinText, say, type Text } from '../../../core/text.ts';
import type { TribEvent } from '../../../events/events.ts';
import { JobProgress } from '../../../jobs/job-progress.ts';
import type { SyncProgress } from '../../../plan/reports.ts';
import type { MoveSlots } from '../../../plan/steps/move-slots.ts';
import { nameOfRef } from '../../../plan/steps/step-kind.ts';
import { formatAddress, mention } from '../../../protocol/text/addresses.ts';
import { hasOwnScreens, type Session } from '../../session.ts';
import type { EventOf } from '../output.ts';
import { ProgressText, syncText } from '../progress-text.ts';
import { duration } from './text.ts';

const barWidth = 20;
const standstillMs = 3000;
const wideColumns = 100;
/** Window in which the speed is measured. */
const windowMs = 10_000;
/** Minimum window for an estimate of the time left. */
const minWindowMs = 1000;

export class Progress {
  readonly #session: Session;
  readonly #nowMs: () => number;
  #moves = new JobProgress(systemClock);
  readonly #parts = new ProgressText();
  #samples: { readonly atMs: number; readonly share: number }[] = [];
  #pace: EventOf<'paced'> | undefined;
  #isThrottling = false;
  #sync: SyncProgress | undefined;
  /** The moves in progress, by their place in the plan. */
  readonly #running = new Map<number, MoveSlots>();
  readonly #successors = new Map<string, string>();
  #advance = { done: '', atMs: 0 };
  /** Why a sync waits. Its next report would replace that line at once. */
  #stall: Text | undefined;

  constructor(session: Session, nowMs: () => number) {
    this.#session = session;
    this.#nowMs = nowMs;
  }

  /** Returns the new line, or undefined if the event does not change it. */
  saw(event: TribEvent): Text | undefined {
    if (event.type === 'step-started' && event.step.kind === 'move-slots')
      this.#running.set(event.index, event.step);
    if (event.type === 'step-finished') this.#running.delete(event.index);
    if (event.type === 'planned') this.#moves = new JobProgress(systemClock);
    this.#moves.saw(event);
    switch (event.type) {
      case 'planned':
      case 'waiting':
        // The time of a wait says nothing about the speed.
        this.#samples = [];
        return undefined;
      case 'slots-counted':
      case 'keys-moved':
      case 'slot-moved':
        return this.#moving();
      case 'progress':
        this.#parts.saw(event);
        return this.#moves.slots.total > 0 ? this.#moving() : this.#parting();
      case 'retrying':
        this.#stall = event.reason;
        this.#samples = [];
        return undefined;
      case 'sync-progress':
        if (hasAdvanced(this.#sync, event)) this.#stall = undefined;
        this.#sync = event;
        return this.#syncing(event);
      case 'paced':
        this.#pace = event;
        this.#samples = [];
        if (this.#sync !== undefined) return this.#syncing(this.#sync);
        return this.#moves.slots.total > 0 ? this.#moving() : this.#parting();
      case 'note':
        if (event.failover)
          this.#successors.set(formatAddress(event.failover.former), formatAddress(event.failover.master));
        return undefined;
      case 'giving-way':
        // The next progress shows it.
        this.#isThrottling = event.nodes.length > 0;
        return undefined;
      default:
        return undefined;
    }
  }

  #syncing(progress: SyncProgress): Text {
    const { written, total } = progress;
    if (this.#stall !== undefined) return say`${syncText(progress).slice(0, 2).join(', ')}: ${this.#stall}`;
    if (progress.awaitsSnapshot) return "Waiting for the source's snapshot";
    if (total === null || written >= total) return [...syncText(progress), ...this.#paceWords()].join(', ');
    return this.#line(written / total, [`${short(written)}/${short(total)} keys`]);
  }

  #parting(): string {
    const { share, text } = this.#parts;
    return share === undefined ? [text, ...this.#paceWords()].join(', ') : this.#line(share, [text]);
  }

  /** The line for a move that stands still. A node that dies or hangs causes no event at first. */
  get standstill(): Text | undefined {
    const [move] = this.#running.values();
    const { slots, keys } = this.#moves;
    const done = `${slots.done} ${keys.done} ${this.#parts.done} ${[...this.#running.keys()]}`;
    if (done !== this.#advance.done || this.#pace?.paused === true)
      this.#advance = { done, atMs: this.#nowMs() };
    const stillMs = this.#nowMs() - this.#advance.atMs;
    if (move === undefined || stillMs < standstillMs) return undefined;
    const ends = [move.source, move.target].map(
      (end) => this.#successors.get(nameOfRef(end)) ?? nameOfRef(end),
    );
    return say`Waiting for ${joinText(ends.map(mention), ' to send keys to ')} (${duration(stillMs)})`;
  }

  #moving(): Text {
    const { standstill } = this;
    if (standstill !== undefined) return standstill;
    const { slots, keys, share, isMeasuredByKeys } = this.#moves;
    // A repair can move keys without their slots.
    if (slots.total === 0) return [counted(keys.done, 'key'), ...this.#paceWords()].join(', ');
    const { remainingBytes } = this.#parts;
    const counts = [
      `${slots.done}/${slots.total} slots`,
      ...(keys.total ? [`${short(keys.done)}/${short(keys.total)} keys`] : []),
    ];
    // The first count is the one that the percentage measures.
    if (isMeasuredByKeys && hasOwnScreens(this.#session)) counts.reverse();
    return this.#line(share, [
      // The time left must fit into 80 columns.
      ...(this.#isThrottling && this.#session.width < wideColumns ? counts.slice(0, 1) : counts),
      ...(remainingBytes === 0 ? [] : [`${byteCount(remainingBytes)} of new writes`]),
    ]);
  }

  /** Omits trailing parts that do not fit. */
  #line(share: number, parts: readonly string[]): string {
    const { paint, signs, width } = this.#session;
    const full = Math.round(Math.min(1, share) * barWidth);
    const bar = paint('cyan', signs.full.repeat(full)) + paint('dim', signs.empty.repeat(barWidth - full));
    const percent = `${String(Math.floor(share * 100)).padStart(3)}%`;
    const left = this.#leftMs(share);
    const all = [...parts, ...this.#paceWords(), ...(left === undefined ? [] : [`${duration(left)} left`])];
    // Leave room for the spinner and a space.
    let room = width - 2 - barWidth - percent.length - 1;
    const shown = all.filter((part) => {
      room -= part.length + 2;
      return room >= 0;
    });
    return [`${bar}${percent}`, ...shown].join('  ');
  }

  #paceWords(): string[] {
    const { paused = false, keysPerSecond = null } = this.#pace ?? {};
    if (paused) return ['paused'];
    return [
      ...(this.#isThrottling ? ['throttled'] : []),
      ...(keysPerSecond === null ? [] : [`at most ${short(keysPerSecond)} keys/s`]),
    ];
  }

  #leftMs(share: number): number | undefined {
    const atMs = this.#nowMs();
    // The time before the first key has moved is spent on preparations.
    if (share > 0) this.#samples.push({ atMs, share });
    while ((this.#samples[1]?.atMs ?? atMs) < atMs - windowMs) this.#samples.shift();
    const [first] = this.#samples;
    if (first === undefined || share >= 1 || this.#pace?.paused === true) return undefined;
    const [elapsedMs, gained] = [atMs - first.atMs, share - first.share];
    return elapsedMs < minWindowMs || gained <= 0 ? undefined : (elapsedMs / gained) * (1 - share);
  }
}

/** Takes the place of the bar during a wait. */
export function waitingLine(event: EventOf<'waiting' | 'retrying'>): Text {
  if (event.waitsFor !== undefined) return say`Waiting for ${event.waitsFor}`;
  if (event.type === 'waiting') return say`Waiting: ${event.example}`;
  // The reason knows best which node is the cause.
  return say`${event.reason} (trying again)`;
}

function hasAdvanced(before: SyncProgress | undefined, { written, deleted, lagMs }: SyncProgress): boolean {
  const hasLessLag = lagMs !== null && lagMs < (before?.lagMs ?? Number.POSITIVE_INFINITY);
  return hasLessLag || written !== before?.written || deleted !== before.deleted;
}

/** "99999", "123k", "4.5M" */
function short(count: number): string {
  if (count < 100_000) return String(count);
  if (count < 1_000_000) return `${Math.floor(count / 1000)}k`;
  return `${(Math.floor(count / 100_000) / 10).toFixed(1)}M`;
}
