/** Follows one move across its attempts, and reports the slots that change their owner while no attempt is watching. */

import type { TribEvent } from '../events/events.ts';
import type { MoveSlots } from '../plan/steps/move-slots.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { ownLineOf } from '../protocol/text/nodes.ts';
import type { MoveContext } from './context.ts';
import { slotMoved } from './journal/count.ts';

export class MoveProgress {
  readonly #context: MoveContext;
  /** The slots without a "slot-moved" event, with their keys at the last failure. */
  readonly #unreported = new Map<number, number>();
  readonly #moved = new SlotSet();
  #hasFailed = false;
  #returns = 0;

  constructor(context: MoveContext) {
    this.#context = context;
  }

  /** Takes the events of all attempts. */
  readonly emit = (event: TribEvent): void => {
    const isMove = event.type === 'slot-moved' || event.type === 'keys-moved';
    // It is no progress to move a slot again, or to feed a master that loses keys.
    if (
      this.#returns > 0 &&
      isMove &&
      !this.#moved.has(event.slot) &&
      this.#context.journal.lossReports.length === 0
    )
      this.#returns = 0;
    if (event.type === 'slot-moved') {
      this.#unreported.delete(event.slot);
      this.#moved.add(event.slot);
    }
    this.#context.emit(event);
  };

  /** Notes the slots that an attempt finds unfinished. */
  expect(slots: Iterable<number>): void {
    for (const slot of slots) this.#unreported.set(slot, this.#unreported.get(slot) ?? 0);
  }

  /** Keeps the key counts of a failed attempt, since the journal drops them with its verdict. */
  noteFailure(): void {
    this.#hasFailed = true;
    for (const slot of this.#unreported.keys())
      this.#unreported.set(slot, this.#context.journal.get(slot)?.keys ?? 0);
  }

  /** Counts a master that has disconnected and returned. Returns how often that has happened since the last progress. */
  countReturn(): number {
    return ++this.#returns;
  }

  /** Reports the remaining slots of a move that is complete. */
  reportAll(step: MoveSlots): void {
    for (const [slot, keys] of this.#unreported) this.emit(slotMoved(step, slot, keys));
  }

  /** Reports the slots that the target says it owns, for a move that stops after a failure. */
  async reportOwned(step: MoveSlots): Promise<void> {
    if (!this.#hasFailed || this.#unreported.size === 0) return;
    const own = ownLineOf(await this.#context.observer.ask.view(step.target));
    const owned = SlotSet.fromRanges(own?.slots ?? []);
    for (const [slot, keys] of this.#unreported) if (owned.has(slot)) this.emit(slotMoved(step, slot, keys));
  }
}
