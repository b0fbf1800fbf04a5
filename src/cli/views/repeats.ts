/** Limits the lines for an event that can come once for each slot, and sums up the rest. */

import { type TribEvent, warning } from '../../events/events.ts';
import type { Output } from './output.ts';

const maxShown = 5;

export class Repeats {
  readonly #summaries: Output['summaries'];
  readonly #counts = new Map<TribEvent['type'], number>();
  readonly #held = new Map<TribEvent['type'], TribEvent[]>();

  constructor(summaries: Output['summaries']) {
    this.#summaries = summaries;
  }

  /** Returns true if the event is kept for a summary, and must not be shown. */
  holds(event: TribEvent): boolean {
    if (this.#summaries?.[event.type] === undefined) return false;
    const count = (this.#counts.get(event.type) ?? 0) + 1;
    this.#counts.set(event.type, count);
    if (count > maxShown) this.#held.getOrInsert(event.type, []).push(event);
    return count > maxShown;
  }

  /** Returns a warning for each type of the events that were held since the last call. */
  takeSummaries(): TribEvent[] {
    // The compiler cannot tell that the events fit the function of their own type.
    const texts = [...this.#held].flatMap(
      ([type, events]) => this.#summaries?.[type]?.(events as never) ?? [],
    );
    this.#held.clear();
    return texts.map(warning);
  }
}
