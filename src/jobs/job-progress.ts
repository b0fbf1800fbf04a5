/** Computes the progress of a running job from its events. */
import type { Clock } from '../core/clock.ts';
import { sumOf } from '../core/collections.ts';
import type { TribEvent } from '../events/events.ts';
import { nameOfEnds } from '../events/events.ts';
import { countMovedSlots, slotsOfPlan } from '../plan/slots-of-plan.ts';
import type { SlotRange } from '../protocol/slots/slot-set.ts';
import { RateMeter } from './rate-meter.ts';

export class JobProgress {
  readonly #rate: RateMeter;
  /** All slots that the job changes, including finished ones, which other nodes may not know yet. */
  #slotsOfPlan: readonly SlotRange[] = [];
  #isByServers = false;
  readonly slots = { done: 0, total: 0 };
  /** Never falls, although a migration that fails is repeated. */
  #keysDone = 0;
  /** As estimated for the whole plan, if it moves slots. */
  #keysPlanned: number | undefined;
  /** Without the keys of running migrations. */
  #keysSent = 0;
  readonly #sentByOpenSlot = new Map<number, number>();
  /** Of the present attempt, by source and target: the keys that the servers report, and those in finished slots. */
  readonly #migrations = new Map<string, { reported: number; finished: number }>();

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
        this.#keysPlanned = event.keysToMove === undefined ? undefined : this.#keysDone + event.keysToMove;
        break;
      case 'slots-counted':
        // An attempt begins, perhaps in place of one with a failed master. Those that still run report again.
        this.#migrations.delete(nameOfEnds(event));
        for (const migration of this.#migrations.values()) migration.reported = 0;
        break;
      case 'keys-moved':
        this.#isByServers = false;
        this.#sentByOpenSlot.set(event.slot, (this.#sentByOpenSlot.get(event.slot) ?? 0) + event.keys);
        this.#addKeys(event.keys);
        break;
      case 'keys-written':
      case 'keys-deleted':
        this.#addKeys(event.keys);
        break;
      case 'slot-moved':
        this.slots.done++;
        this.#migrationOf(nameOfEnds(event)).finished += event.keys;
        this.#addKeys(Math.max(0, event.keys - (this.#sentByOpenSlot.get(event.slot) ?? 0)));
        this.#sentByOpenSlot.delete(event.slot);
        break;
      case 'progress':
        if (event.state === undefined) break;
        this.#isByServers = true;
        this.#migrationOf(event.of).reported = event.done;
        this.#addKeys(0);
        break;
    }
  }

  get keys(): { readonly done: number; readonly total: number | null } {
    const done = this.#keysDone;
    if (this.#keysPlanned === undefined) return { done, total: null };
    // Clients create and delete keys meanwhile.
    return { done, total: this.slots.done < this.slots.total ? Math.max(done, this.#keysPlanned) : done };
  }

  get isMeasuredByKeys(): boolean {
    return Boolean(this.#keysPlanned);
  }

  /** The finished share of the moves. Keys take most of the time, so they measure it if the plan has any. */
  get share(): number {
    const { done, total } = this.slots;
    if (done >= total) return 1;
    return Math.min(0.99, this.#keysPlanned ? this.#keysDone / this.#keysPlanned : done / total);
  }

  get keysPerSecond(): number {
    return this.#rate.perSecond;
  }

  /** At the present rate. Undefined while that or the number of keys is unknown. */
  get leftMs(): number | undefined {
    const [{ done, total }, rate] = [this.keys, this.keysPerSecond];
    return total === null || total <= done || rate === 0 ? undefined : (1000 * (total - done)) / rate;
  }

  #migrationOf(ends: string) {
    return this.#migrations.getOrInsertComputed(ends, () => ({ reported: 0, finished: 0 }));
  }

  #addKeys(sent: number): void {
    this.#keysSent += sent;
    const migrating = sumOf(this.#migrations.values(), ({ reported, finished }) =>
      Math.max(0, reported - finished),
    );
    const gained = this.#keysSent + migrating - this.#keysDone;
    if (gained <= 0) return;
    this.#keysDone += gained;
    this.#rate.add(gained);
  }
}
