/** Computes the progress of a running job from its events. */
import type { Clock } from '../../core/clock.ts';
import { countMovedSlots, slotsOfPlan } from '../../plan/slots-of-plan.ts';
import type { SlotRange } from '../../protocol/slots/slot-set.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import type { TribEvent } from '../events.ts';
import { RateMeter } from './rate-meter.ts';

export class JobProgress {
  readonly #rate: RateMeter;
  /** All slots that the job changes, including finished ones, which other nodes may not know yet. */
  #slotsOfPlan: readonly SlotRange[] = [];
  #isByServers = false;
  readonly slots = { done: 0, total: 0 };
  #keysDone = 0;
  /** Keys to move and the slots in which they were counted, by source and target. */
  readonly #counted = new Map<string, { readonly slots: number; readonly keys: number }>();
  /** Keys moved by atomic migration, by source and target. */
  readonly #migrated = new Map<string, number>();

  constructor(clock: Clock) {
    this.#rate = new RateMeter(clock);
  }

  get slotsOfPlan(): readonly SlotRange[] {
    return this.#slotsOfPlan;
  }

  /** True for atomic migration by the servers. */
  get isByServers(): boolean {
    return this.#isByServers;
  }

  saw(event: TribEvent): void {
    switch (event.type) {
      case 'planned':
        this.#slotsOfPlan = slotsOfPlan(event.plan).ranges();
        this.slots.total = this.slots.done + countMovedSlots(event.plan);
        break;
      case 'slots-counted': {
        const { source, target, emptySlots, fullSlots, keys } = event;
        const slots = emptySlots + fullSlots;
        this.#counted.set(`${formatAddress(source)} to ${formatAddress(target)}`, { slots, keys });
        break;
      }
      case 'keys-moved':
        this.#isByServers = false;
        this.#addKeys(event.keys);
        break;
      case 'keys-written':
      case 'keys-deleted':
        this.#addKeys(event.keys);
        break;
      case 'slot-moved':
        this.slots.done++;
        break;
      case 'progress':
        if (event.state === undefined) break;
        this.#isByServers = true;
        this.#addKeys(event.done - (this.#migrated.get(event.of) ?? 0));
        this.#migrated.set(event.of, event.done);
        break;
    }
  }

  get keys(): { readonly done: number; readonly total: number | null } {
    const counted = [...this.#counted.values()];
    const isComplete = counted.reduce((sum, { slots }) => sum + slots, 0) >= this.slots.total;
    const total = counted.reduce((sum, { keys }) => sum + keys, 0);
    return { done: this.#keysDone, total: isComplete && counted.length > 0 ? total : null };
  }

  get keysPerSecond(): number {
    return this.#rate.perSecond;
  }

  /** At the present rate. Undefined while that or the number of keys is unknown. */
  get leftMs(): number | undefined {
    const [{ done, total }, rate] = [this.keys, this.keysPerSecond];
    return total === null || total <= done || rate === 0 ? undefined : (1000 * (total - done)) / rate;
  }

  #addKeys(keys: number): void {
    this.#keysDone += keys;
    this.#rate.add(keys);
  }
}
