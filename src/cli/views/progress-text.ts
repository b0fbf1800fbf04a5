/** Sums the progress of parts that run in parallel, such as files or nodes. */

import type { TribEvent } from '../../context/events.ts';
import { byteCount } from '../../core/byte-count.ts';
import { counted } from '../../core/counted.ts';
import type { SyncProgress } from '../../plan/reports.ts';

type Progress = Extract<TribEvent, { type: 'progress' }>;

export class ProgressText {
  readonly #parts = new Map<string, Progress>();

  saw(event: Progress): void {
    this.#parts.set(event.of, event);
  }

  /** Finished share of all known parts; undefined while a total is unknown. */
  get share(): number | undefined {
    const parts = [...this.#parts.values()];
    const total = parts.reduce((sum, part) => sum + (part.total ?? Number.NaN), 0);
    return total > 0 ? Math.min(1, this.done / total) : undefined;
  }

  /** Finished amount: "120 MB", "1200 keys" */
  get text(): string {
    const [first] = this.#parts.values();
    return first?.unit === 'bytes' ? byteCount(this.done) : `${this.done} keys`;
  }

  get done(): number {
    return [...this.#parts.values()].reduce((sum, { done }) => sum + done, 0);
  }

  /** Bytes of client writes that slot migrations still have to send. */
  get remainingBytes(): number {
    return [...this.#parts.values()].reduce((sum, { remainingBytes = 0 }) => sum + remainingBytes, 0);
  }
}

const phases = {
  copying: 'Copying',
  comparing: 'Comparing keys',
  following: 'Following',
  cutover: 'Cutting over',
};

/** The parts of a line, the most important first. */
export function syncText({ phase, written, deleted, total, refused, lagMs }: SyncProgress): string[] {
  return [
    phases[phase],
    ...(lagMs === null ? [] : [`lag ${(lagMs / 1000).toFixed(1)} s`]),
    ...(refused === 0 ? [] : [`${counted(refused, 'key')} refused`]),
    `${total === null || written > total ? counted(written, 'key') : `${written} of ${counted(total, 'key')}`} copied`,
    ...(deleted === 0 ? [] : [`${deleted} deleted`]),
  ];
}
