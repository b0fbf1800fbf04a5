/**
 * Moves full slots in a stream: opens a few slots ahead, keeps the source busy with several concurrent MIGRATE
 * commands, and closes drained slots in batches. Every opened slot is finished.
 */

import { ReplyError } from '../../client/command.ts';
import { sumOf } from '../../core/collections.ts';
import { databasesIn, keyspaceCommand } from '../../survey/databases.ts';
import { keysIn } from '../../survey/slot-keys.ts';
import type { OpenedKeys, SlotDrainer, SmallSlot } from '../../transfer/migrate/slot-drainer.ts';
import { StuckSlot } from '../../transfer/stuck-slot.ts';
import type { Closer, NotifySource } from './close.ts';
import type { Ends } from './ends.ts';
import { openSlots } from './set-slot.ts';

export interface OpenableSlot {
  readonly slot: number;
  /** Number of keys when the slots were counted. */
  readonly keys: number;
  /** "open": open on both ends. "late": owned by the target, but the source has keys of it. */
  readonly state: 'closed' | 'open' | 'late';
}

/** Called when the target owns a slot, with the number of moved keys. */
export type Moved = (slot: number, keys: number) => void;

/** Concurrent MIGRATE commands: while one runs, the others are queued on the source, so it never waits for trib. */
const lanes = 3;
/** Limit of open slots in all stages: enough to continue while the first ones wait to be closed (close.ts). */
const maxOpenSlots = 128;
/** Limit for large slots, in MIGRATE batches of the current size: an interruption must finish all open slots. */
const maxOpenBatches = 80;
/** Factor for both limits while no slot can be closed yet. */
const moreAtFirst = 3;
/** A node writes nodes.conf for each batch. */
const slotsOpenedAtOnce = 32;
const slotsClosedAtOnce = 32;

/** An open slot, with the keys that were listed when it was opened. */
interface ReadySlot extends OpenableSlot {
  readonly known?: OpenedKeys | undefined;
  /** Set if these were all of its keys. */
  readonly small?: SmallSlot | undefined;
}

export interface StreamParts {
  readonly ends: Ends;
  readonly closer: Closer;
  readonly notify: NotifySource;
  readonly drainer: SlotDrainer;
  readonly moved: Moved;
  /** Receives the slots that must stay open. */
  readonly stuck: StuckSlot[];
}

export class SlotStream {
  readonly #parts: StreamParts;
  readonly #mayOpen: () => boolean;
  readonly #pending: OpenableSlot[];
  readonly #ready: ReadySlot[];
  /** Number of keys moved out of each open slot. */
  readonly #keysMoved = new Map<number, number>();
  #drained: ReadySlot[] = [];
  #openSlots = 0;
  #openKeys = 0;
  #busyLanes = 0;
  #opening: Promise<void> | undefined;
  #closing: Promise<void> | undefined;
  #failure: { readonly error: unknown } | undefined;

  constructor(parts: StreamParts, slots: readonly OpenableSlot[], mayOpen: () => boolean) {
    this.#parts = parts;
    this.#mayOpen = mayOpen;
    this.#pending = slots.filter(({ state }) => state === 'closed');
    this.#ready = slots.filter(({ state }) => state !== 'closed');
    this.#openSlots = this.#ready.length;
    this.#openKeys = sumOf(this.#ready, ({ keys }) => keys);
  }

  /** Returns the slots that it was not allowed to open. Throws a TribError. */
  async run(): Promise<OpenableSlot[]> {
    await Promise.all(Array.from({ length: lanes }, () => this.#lane()));
    await this.#opening;
    await this.#closing;
    if (this.#failure !== undefined) throw this.#failure.error;
    return this.#pending;
  }

  async #lane(): Promise<void> {
    for (;;) {
      const slot = await this.#next();
      if (slot === undefined) return;
      this.#busyLanes++;
      if (slot.small !== undefined && this.#parts.drainer.fitTogether([slot.small]))
        await this.#drainSmall(slot, slot.small);
      else await this.#drain(slot);
      this.#busyLanes--;
      if (this.#drained.length >= slotsClosedAtOnce) this.#close();
    }
  }

  async #drain(slot: ReadySlot): Promise<void> {
    try {
      this.#count(slot, await this.#parts.drainer.drain(slot.slot, slot.known));
      this.#drained.push(unlisted(slot));
    } catch (error) {
      this.#release(slot);
      if (error instanceof StuckSlot) this.#parts.stuck.push(error);
      else this.#fail(error);
    }
  }

  /** Takes as many of the following small slots along as fit. The closer finds a slot that has keys after all. */
  async #drainSmall(first: ReadySlot, keys: SmallSlot): Promise<void> {
    const [slots, smalls] = [[first], [keys]];
    for (let next = this.#ready[0]?.small; next !== undefined; next = this.#ready[0]?.small) {
      if (!this.#parts.drainer.fitTogether([...smalls, next])) break;
      slots.push(this.#ready.shift() as ReadySlot);
      smalls.push(next);
    }
    const moved = new Map<SmallSlot | undefined, number>();
    await this.#parts.drainer
      .drainSmall(smalls, (small, count) => moved.set(small, count))
      .catch((error: unknown) => this.#fail(error));
    for (const slot of slots) {
      const count = moved.get(slot.small) ?? 0;
      this.#count(slot, count);
      if (count === slot.small?.keys.length) this.#drained.push(unlisted(slot));
      else this.#ready.unshift(unlisted(slot));
    }
  }

  #count({ slot }: ReadySlot, keys: number): void {
    this.#keysMoved.set(slot, (this.#keysMoved.get(slot) ?? 0) + keys);
  }

  /** The next open slot; undefined if all are done or no more may be started. */
  async #next(): Promise<ReadySlot | undefined> {
    for (;;) {
      if (this.#failure === undefined) this.#openAhead();
      const slot = this.#ready.shift();
      if (slot !== undefined && this.#failure === undefined) return slot;
      if (this.#opening !== undefined) await this.#opening;
      // Closing takes longer than the MIGRATE of a round, so its last lane closes all slots together.
      else if (this.#parts.notify === 'later' && this.#pending.length === 0 && this.#busyLanes > 0)
        return undefined;
      else if (this.#closing !== undefined || this.#drained.length > 0) {
        // Closing makes room for more slots, or finds a slot that has received keys again.
        this.#close();
        await this.#closing;
      } else return undefined;
    }
  }

  #openAhead(): void {
    if (!this.#mayOpen() || this.#opening !== undefined || this.#ready.length >= slotsOpenedAtOnce / 2)
      return;
    const factor = this.#parts.closer.isReady ? 1 : moreAtFirst;
    const maxKeys = factor * maxOpenBatches * this.#parts.drainer.batchKeys;
    const batch: OpenableSlot[] = [];
    for (;;) {
      const [slot] = this.#pending;
      if (slot === undefined || batch.length === slotsOpenedAtOnce) break;
      if (this.#openSlots >= factor * maxOpenSlots) break;
      // If no slot is open, open the next one whatever its size.
      if (this.#openSlots > 0 && this.#openKeys + slot.keys > maxKeys) break;
      this.#pending.shift();
      batch.push(slot);
      this.#openSlots++;
      this.#openKeys += slot.keys;
    }
    if (batch.length === 0) return;
    this.#opening = this.#open(batch)
      .catch((error: unknown) => this.#fail(error))
      .finally(() => {
        this.#opening = undefined;
      });
  }

  async #open(batch: readonly OpenableSlot[]): Promise<void> {
    const numbers = batch.map(({ slot }) => slot);
    const { ends, drainer } = this.#parts;
    const { batchKeys } = drainer;
    const answers = await openSlots(ends, numbers, [
      ...numbers.map((slot) => drainer.listKeys(slot)),
      keyspaceCommand,
    ]);
    const keyspace = answers.at(-1);
    const databases = keyspace instanceof ReplyError ? undefined : databasesIn(keyspace);
    const usesOneDatabase = databases?.every((database) => database === 0) === true;
    for (const [index, opened] of batch.entries()) {
      const listed = answers[index];
      const known =
        listed instanceof ReplyError || databases === undefined ? undefined : { listed, databases };
      const keys = keysIn(listed);
      const isSmall = usesOneDatabase && keys.length > 0 && keys.length < batchKeys;
      const small = isSmall ? { slot: opened.slot, keys } : undefined;
      this.#ready.push({ ...opened, state: 'open', known, small });
    }
  }

  /** Closes drained slots in the background, one batch at a time. */
  #close(): void {
    if (this.#closing !== undefined || this.#drained.length === 0) return;
    const batch = this.#drained;
    this.#drained = [];
    this.#closing = this.#closeBatch(batch)
      .catch((error: unknown) => this.#fail(error))
      .finally(() => {
        this.#closing = undefined;
      });
  }

  async #closeBatch(batch: readonly ReadySlot[]): Promise<void> {
    const { closer, notify, moved } = this.#parts;
    const inState = (late: boolean): number[] =>
      batch.filter(({ state }) => (state === 'late') === late).map(({ slot }) => slot);
    const { held, late } = await closer.closeDrained(inState(false), notify);
    const stillLate = [...late, ...(await closer.closeTaken(inState(true), notify))];
    for (const slot of batch) {
      if (stillLate.includes(slot.slot)) this.#ready.unshift({ ...slot, state: 'late' });
      else if (held.includes(slot.slot)) this.#ready.unshift(slot);
      else {
        this.#release(slot);
        moved(slot.slot, this.#keysMoved.get(slot.slot) ?? 0);
        this.#keysMoved.delete(slot.slot);
      }
    }
  }

  #release({ keys }: OpenableSlot): void {
    this.#openSlots--;
    this.#openKeys -= keys;
  }

  #fail(error: unknown): void {
    this.#failure ??= { error };
  }
}

/** The slot without its list of keys, which is outdated. */
function unlisted({ slot, keys, state }: ReadySlot): ReadySlot {
  return { slot, keys, state };
}
