/** Sums up the events of a running plan. */

import type { Clock } from '../core/clock.ts';
import { sumOf } from '../core/collections.ts';
import type { Finished, TribEvent } from '../events/events.ts';
import type { Plan } from '../plan/plan.ts';
import { slotsOfPlan } from '../plan/slots-of-plan.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';

export class Tally {
  readonly #operation: Plan['operation'];
  readonly #clock: Clock;
  readonly #startMs: number;
  /** Includes the keys of slots that are still open. */
  readonly sentBySlot = new Map<number, number>();
  readonly movedSlots = new SlotSet();
  /** The keys that were put back from their copies. */
  putBack = 0;
  #movedKeys = 0;
  #writtenKeys = 0;
  #hasRefusal = false;
  #isInterrupted = false;
  /** Keys of the source of a sync, at its last report. */
  onSource: number | null = null;
  /** The error that stopped the plan. */
  failure: unknown;

  constructor({ operation }: Plan, clock: Clock) {
    this.#operation = operation;
    this.#clock = clock;
    this.#startMs = clock.monotonicMs();
  }

  /** Keys that targets have acknowledged. */
  get sentKeys(): number {
    return [...this.sentBySlot.values()].reduce((sum, keys) => sum + keys, this.#writtenKeys);
  }

  /** The same for the slots of these steps. */
  sentIn(steps: Plan['steps']): number {
    return sumOf(slotsOfPlan({ steps }), (slot) => this.sentBySlot.get(slot) ?? 0);
  }

  get tookMs(): number {
    return Math.round(this.#clock.monotonicMs() - this.#startMs);
  }

  get isComplete(): boolean {
    return !this.#isInterrupted && this.failure === undefined;
  }

  add(event: TribEvent): void {
    switch (event.type) {
      case 'keys-moved':
        this.sentBySlot.set(event.slot, (this.sentBySlot.get(event.slot) ?? 0) + event.keys);
        break;
      case 'slot-moved':
        this.movedSlots.add(event.slot);
        // After a failover, the event has only the keys of the last attempt.
        this.#movedKeys += Math.max(event.keys, this.sentBySlot.get(event.slot) ?? 0);
        // An atomic migration reports only whole slots.
        if (!this.sentBySlot.has(event.slot)) this.sentBySlot.set(event.slot, event.keys);
        break;
      case 'keys-written':
      case 'keys-deleted':
        this.#writtenKeys += event.keys;
        break;
      case 'note':
        this.putBack += event.putBack ?? 0;
        break;
      case 'sync-progress':
        this.onSource = event.onSource;
        break;
      case 'replied':
        // A step that continues after a node failed reports the failure in this way.
        this.#hasRefusal ||= !event.ok;
        break;
      case 'interrupted':
        this.#isInterrupted = true;
        break;
    }
  }

  finished(outcome: Finished['outcome']): Finished {
    return {
      type: 'finished',
      operation: this.#operation,
      outcome,
      ok: (outcome === 'done' && !this.#hasRefusal) || outcome === 'planned',
      slots: this.movedSlots.size,
      keys: this.#movedKeys + this.#writtenKeys,
      tookMs: this.tookMs,
    };
  }
}
