/**
 * Sends the keys of some slots as commands, a few milliseconds at a time, while clients go on writing. Commands on
 * slots that are complete follow as they are. Keys that change while their slot is being sent are sent again at its
 * end, with their new values. Slots that come later need nothing: their keys are read when their turn comes.
 * Source: replaces the snapshot of a child process in Valkey 9 cluster_migrateslots.c childSnapshotForSyncSlot.
 */
import { SlotSet } from '../../../protocol/slots/slot-set.ts';
import type { Database } from '../../keyspace/database.ts';
import type { Entry } from '../../keyspace/entry.ts';
import { typeOf } from '../../keyspace/types/types.ts';

interface CurrentSlot {
  readonly slot: number;
  readonly keys: readonly (readonly [Database, string])[];
  sent: number;
  /** Keys that changed in any database since the slot began: MOVE and COPY change two. */
  readonly changed: Set<string>;
}

export class SlotSender {
  readonly #databases: readonly Database[];
  readonly #write: (dbIndex: number, argv: readonly string[]) => void;
  readonly #left: number[];
  readonly #complete = new SlotSet();
  #current: CurrentSlot | undefined;

  constructor(
    databases: readonly Database[],
    slots: SlotSet,
    write: (dbIndex: number, argv: readonly string[]) => void,
  ) {
    this.#databases = databases;
    this.#write = write;
    this.#left = [...slots].reverse();
  }

  /** Sends keys until `isOver`, at least one. True once all slots are complete. */
  step(isOver: () => boolean): boolean {
    for (;;) {
      const current = this.#current ?? this.#next();
      if (current === undefined) return true;
      while (current.sent < current.keys.length) {
        const [database, key] = current.keys[current.sent++] as readonly [Database, string];
        this.#send(database, key);
        if (isOver()) return false;
      }
      this.#finish(current);
    }
  }

  /** A command that has just run: its keys are all in `slot`. */
  forward(dbIndex: number, slot: number, keys: readonly string[], argv: readonly string[]): void {
    if (this.#complete.has(slot)) {
      this.#write(dbIndex, argv);
      return;
    }
    if (this.#current?.slot === slot) for (const key of keys) this.#current.changed.add(key);
  }

  #next(): CurrentSlot | undefined {
    const slot = this.#left.pop();
    if (slot === undefined) return undefined;
    const keys = this.#databases.flatMap((database) =>
      database.keysInSlot(slot, database.countInSlot(slot)).map((key) => [database, key] as const),
    );
    this.#current = { slot, keys, sent: 0, changed: new Set() };
    return this.#current;
  }

  #finish({ slot, changed }: CurrentSlot): void {
    for (const database of this.#databases) {
      for (const key of changed) {
        this.#write(database.index, ['DEL', key]);
        this.#send(database, key);
      }
    }
    this.#complete.add(slot);
    this.#current = undefined;
  }

  #send(database: Database, key: string): void {
    const entry: Entry | undefined = database.peek(key);
    if (entry === undefined) return;
    for (const argv of typeOf(entry.value).rewrite(key, entry.value)) this.#write(database.index, argv);
    if (entry.expireAtMs !== -1) this.#write(database.index, ['PEXPIREAT', key, String(entry.expireAtMs)]);
  }
}
