/** What the records of a journal say, when read in their order. Pure. */

import { SlotSet } from '../../protocol/slots/slot-set.ts';
import type {
  HandOver,
  JournalRecord,
  Leftover,
  LossReport,
  MasterInventory,
  MoveAttempt,
  SlotRecord,
} from './records.ts';

export interface Entry extends SlotRecord {
  readonly attemptId: string;
}

/** The read-only part of a SlotSet. */
export type SlotsView = Pick<SlotSet, 'size' | 'has' | 'within' | 'ranges'> & Iterable<number>;

/** What the records say of one attempt. */
interface AttemptState<Slots = SlotSet> {
  attempt: MoveAttempt;
  readonly slots: Slots;
  readonly unclaimed: Slots;
  /** See the record "put-back". */
  position: number;
  /** See the record "batches". */
  batchBytes: number;
  hasDroppedBatches: boolean;
  /** The journal may lack any record of it. */
  isIncomplete: boolean;
  isEnded: boolean;
}

export class JournalState {
  /** See the record "unjournaled". */
  readonly unjournaled = new SlotSet();
  readonly #attempts = new Map<string, AttemptState>();
  readonly #entries = new Map<number, Entry>();
  readonly #inventories = new Map<string, MasterInventory>();
  readonly #handOvers = new Map<string, HandOver>();
  readonly #leftovers = new Map<number, readonly Leftover[]>();
  readonly #lossReports: LossReport[] = [];
  readonly #reported: LossReport[] = [];

  /** The recorded losses and doubts that have not been reported yet. */
  protected get recordedLossReports(): readonly LossReport[] {
    return this.#lossReports;
  }

  /** What earlier runs have reported before they stopped. */
  get reported(): readonly LossReport[] {
    return this.#reported;
  }

  /** The attempts that have not ended, oldest first. */
  get attempts(): MoveAttempt[] {
    return [...this.#attempts.values()].flatMap(({ attempt, isEnded }) => (isEnded ? [] : attempt));
  }

  get allAttempts(): MoveAttempt[] {
    return Array.from(this.#attempts.values(), ({ attempt }) => attempt);
  }

  protected hasAttempt(id: string): boolean {
    return this.#attempts.has(id);
  }

  protected get attemptCount(): number {
    return this.#attempts.size;
  }

  get inventories(): MasterInventory[] {
    return [...this.#inventories.values()];
  }

  get handOvers(): HandOver[] {
    return [...this.#handOvers.values()];
  }

  /** Each attempt with its slots. */
  get journaled(): { readonly attempt: MoveAttempt; readonly slots: SlotsView }[] {
    return this.attempts.map((attempt) => ({ attempt, slots: this.stateOf(attempt).slots }));
  }

  attemptsOf(slots: SlotSet): MoveAttempt[] {
    return this.attempts.filter((attempt) => this.stateOf(attempt).slots.within(slots.ranges()).size > 0);
  }

  stateOf({ id }: Pick<MoveAttempt, 'id'>): Readonly<AttemptState<SlotsView>> {
    return this.#attempts.get(id) as AttemptState;
  }

  get(slot: number): Entry | undefined {
    return this.#entries.get(slot);
  }

  leftoversIn(slot: number): readonly Leftover[] {
    return this.#leftovers.get(slot) ?? [];
  }

  get slotsWithLeftovers(): number[] {
    return [...this.#leftovers].flatMap(([slot, keys]) => (keys.length > 0 ? slot : []));
  }

  /** The slots that have moved to this master, or were about to, in the order of their moves. */
  sentTo(id: string): Entry[] {
    return [...this.#entries.values()].filter(
      ({ attemptId }) => this.stateOf({ id: attemptId }).attempt.target.id === id,
    );
  }

  /** The slots with keys that the attempt has sent without recording their names. */
  unnamedOf({ id }: MoveAttempt): Entry[] {
    return [...this.#entries.values()].filter(
      ({ attemptId, fromOffset }) => attemptId === id && fromOffset !== undefined,
    );
  }

  /** The other slots of the attempt, all of whose sent keys should be in its batches. */
  namedOf({ id }: MoveAttempt): Entry[] {
    return [...this.#entries.values()].filter(
      ({ attemptId, fromOffset }) => attemptId === id && fromOffset === undefined,
    );
  }

  protected apply(record: JournalRecord): void {
    switch (record.type) {
      case 'leg': {
        this.#attempts.set(record.leg.id, {
          ...{ slots: new SlotSet(), batchBytes: 0, hasDroppedBatches: false, isIncomplete: false },
          ...this.#attempts.get(record.leg.id),
          attempt: record.leg,
          unclaimed: new SlotSet(),
          position: 0,
          isEnded: false,
        });
        break;
      }
      case 'holdings':
        for (const inventory of record.holdings) this.#inventories.set(inventory.id, inventory);
        break;
      case 'slots':
        this.#applySlots(record.legId, record.slots);
        break;
      case 'unclaimed':
        for (const { slots, unclaimed } of this.#attempts.values())
          unclaimed.addAll(slots.within(record.slots));
        break;
      case 'batches':
        Object.assign(this.#attempts.get(record.legId) ?? {}, {
          batchBytes: record.bytes,
          ...(record.bytes === 0 && { hasDroppedBatches: true }),
        });
        break;
      case 'incomplete':
        for (const state of this.#attempts.values()) state.isIncomplete = true;
        break;
      case 'leftovers':
        this.#leftovers.set(record.slot, record.keys);
        break;
      case 'hand-over':
        this.#handOvers.set(record.handOver.id, record.handOver);
        break;
      case 'hand-over-ended':
        this.#handOvers.delete(record.id);
        break;
      case 'put-back':
        Object.assign(this.#attempts.get(record.legId) ?? {}, { position: record.position });
        break;
      case 'ended':
        Object.assign(this.#attempts.get(record.legId) ?? {}, { isEnded: true });
        break;
      case 'settled':
        for (const slot of SlotSet.fromRanges(record.slots)) this.#entries.delete(slot);
        break;
      case 'damage':
        this.#lossReports.push(record.damage);
        break;
      case 'unjournaled':
        this.unjournaled.addAll(SlotSet.fromRanges(record.slots));
        break;
      case 'reported':
        this.#reported.push(...this.#lossReports.splice(0));
    }
  }

  #applySlots(attemptId: string, entries: readonly SlotRecord[]): void {
    const state = this.#attempts.get(attemptId);
    for (const entry of state === undefined ? [] : entries) {
      state?.slots.add(entry.slot);
      this.#entries.set(entry.slot, { ...entry, attemptId });
    }
  }
}
