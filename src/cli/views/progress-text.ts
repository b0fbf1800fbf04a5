/** Sums the progress of parts that run in parallel, such as files or nodes. */

import { byteCount } from '../../core/byte-count.ts';
import { sumOf } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import type { SyncProgress } from '../../plan/reports.ts';
import type { EventOf } from './output.ts';

export class ProgressText {
  readonly #parts = new Map<string, EventOf<'progress'>>();

  saw(event: EventOf<'progress'>): void {
    this.#parts.set(event.of, event);
  }

  /** Finished share of all known parts; undefined while a total is unknown. */
  get share(): number | undefined {
    const total = sumOf(this.#parts.values(), (part) => part.total ?? Number.NaN);
    return total > 0 ? Math.min(1, this.done / total) : undefined;
  }

  /** Finished amount: "120 MB", "1200 keys" */
  get text(): string {
    const [first] = this.#parts.values();
    return first?.unit === 'bytes' ? byteCount(this.done) : `${this.done} keys`;
  }

  get done(): number {
    return sumOf(this.#parts.values(), ({ done }) => done);
  }

  /** Bytes of client writes that slot migrations still have to send. */
  get remainingBytes(): number {
    return sumOf(this.#parts.values(), ({ remainingBytes = 0 }) => remainingBytes);
  }
}

const phases = {
  copying: 'Copying',
  comparing: 'Comparing keys',
  following: 'Following',
  cutover: 'Cutting over',
};

/** The parts of a line, the most important first. */
export function syncText({
  phase,
  written,
  deleted,
  total,
  waiting,
  refused,
  lagMs,
}: SyncProgress): string[] {
  return [
    phases[phase],
    ...(lagMs === null ? [] : [`lag ${(lagMs / 1000).toFixed(1)} s`]),
    ...(refused === 0 ? [] : [`${counted(refused, 'key')} refused`]),
    `${total === null || written > total ? counted(written, 'key') : `${written} of ${counted(total, 'key')}`} copied`,
    ...(lagMs === null && waiting > 0 ? [`${counted(waiting, 'change')} waiting`] : []),
    ...(deleted === 0 ? [] : [`${deleted} deleted`]),
  ];
}
