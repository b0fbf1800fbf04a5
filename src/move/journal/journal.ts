/** Keeps what is known about moved keys from before any failure: in memory, and in the journal for a later run. */

import { groupBy, sumOf } from '../../core/collections.ts';
import { TribError } from '../../core/errors.ts';
import { expectSystemError, unlessSystemError } from '../../core/expected-errors.ts';
import { reasonOf } from '../../core/file-errors.ts';
import { renameFile } from '../../core/platform/files.ts';
import { Semaphore } from '../../core/semaphore.ts';
import {
  attemptsIn,
  type Batch,
  type HandOver,
  type JournalRecord,
  type Leftover,
  type LossReport,
  type MasterInventory,
  type MoveAttempt,
  type SlotRecord,
  storedLossReport,
} from '../../losses/evidence/records.ts';
import type { NodeRef } from '../../plan/plan.ts';
import type { SlotRange } from '../../protocol/slots/slot-set.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { isSameRun } from '../../protocol/text/history.ts';
import { AttemptNotes } from './attempt-notes.ts';
import type { StoredBatches } from './batch-records.ts';
import type { BatchesHeader, JournalFolder, LeftJournal } from './folder.ts';
import { RecordFile, RecordsInMemory } from './record-file.ts';

interface Storage {
  /** Undefined: the journal is only read. */
  readonly path: string | undefined;
  readonly folder: JournalFolder;
  /** Gets the error if a file cannot be written. The move goes on without files, unless this throws. */
  onFailure?(error: TribError): void;
}

export class Journal extends AttemptNotes {
  readonly folder: JournalFolder | undefined;
  readonly #storage: Storage | undefined;
  #file: RecordFile<object> | undefined;
  /** The path of that file after a failed write. */
  #brokenPath: string | undefined;
  readonly #ownIds = new Set<string>();
  readonly #stores = new Map<string, StoredBatches>();
  readonly #seen = new Map<string, LeftJournal['seen']>();
  /** The files that were taken over, until this one has their records. */
  #leftPaths: string[] = [];
  readonly #reviewing = new Semaphore();

  // What only this run knows. None of it is written to the journal.
  /** The attempts whose file of batches stays for the operator. */
  readonly #keptIds = new Set<string>();
  readonly #formerSourceIds = new Set<string>();
  #hasOldCopies = false;
  #hasCopiesForResume = false;

  constructor(storage?: Storage) {
    super();
    this.#storage = storage;
    this.folder = storage?.folder;
    this.#file = storage?.path === undefined ? undefined : new RecordFile(storage.path);
  }

  /** The losses and doubts that have not been reported to the operator yet. */
  get lossReports(): readonly LossReport[] {
    return [...this.recordedLossReports, ...this.unresolvedLossReports];
  }

  /** The masters that have restarted without a loss that trib could find. */
  get restartedUnharmed(): MasterInventory[] {
    const harmed = SlotSet.fromRanges([...this.lossReports, ...this.reported].flatMap(({ slots }) => slots));
    return this.inventories.filter(
      ({ id, slots }) => this.restartedIds.has(id) && harmed.within(slots).size === 0,
    );
  }

  /** The attempts that keep copies of their keys, and have not ended. */
  get copyingAttempts(): MoveAttempt[] {
    return this.attempts.filter(({ engine }) => engine === 'durable');
  }

  /** The size of the batch records that this run has written for the attempts, and has kept. */
  batchBytesOf(attempts: readonly MoveAttempt[]): number {
    return sumOf(attempts, ({ id }) => this.#stores.get(id)?.bytes ?? 0);
  }

  /** True if the batches of the attempt outlast this run. */
  isOnDisk({ id }: Pick<MoveAttempt, 'id'>): boolean {
    const store = this.#stores.get(id);
    return (store ?? this.#file)?.path !== undefined;
  }

  /** True if a later run finds a copy of each key that the target of the attempt has not saved. */
  hasAllCopies(attempt: MoveAttempt): boolean {
    return attempt.engine === 'durable' && this.isOnDisk(attempt) && this.unnamedOf(attempt).length === 0;
  }

  /**
   * True if the node is the source of keys that are missing now. Its files may have their only copy, and the operator
   * has had no time to copy these.
   */
  mayHaveLastCopy({ id }: NodeRef): boolean {
    const missing = this.lossReports.flatMap(({ keys, slots }) => (keys > 0 ? slots : []));
    const gave = (attempt: MoveAttempt): boolean =>
      attempt.source.id === id &&
      !this.hasAllCopies(attempt) &&
      this.stateOf(attempt).slots.within(missing).size > 0;
    return this.#formerSourceIds.has(id) || this.allAttempts.some(gave);
  }

  isOwn({ id }: MoveAttempt): boolean {
    return this.#ownIds.has(id);
  }

  /** False if the attempt has sent no key that its target may have to save. */
  hasSent(attempt: MoveAttempt): boolean {
    return !this.isOwn(attempt) || this.#stores.has(attempt.id) || this.unnamedOf(attempt).length > 0;
  }

  /** Returns the cached key lookups for an attempt of an earlier run. Undefined for the attempts of this run. */
  seenOf({ id }: MoveAttempt): LeftJournal['seen'] | undefined {
    return this.#seen.get(id);
  }

  /** Also records the size that the batches of these slots have reached, so that a file that is cut off shows. */
  setTaking(slots: readonly SlotRange[]): void {
    for (const [id, store] of this.#stores) {
      const bytes = store instanceof RecordFile ? store.writtenBytes : 0;
      if (bytes > this.stateOf({ id }).batchBytes) this.#add({ type: 'batches', legId: id, bytes });
    }
    this.#addBesideAttempts({ type: 'taking', slots });
  }

  /** False if the attempt's batches are damaged, cut off or gone. Call it after they were read. Throws system errors. */
  hasAllBatches(attempt: MoveAttempt): boolean {
    const { batchBytes, hasDroppedBatches, isIncomplete } = this.stateOf(attempt);
    const store = this.batchesOf(attempt);
    if (!store.isWhole || this.isOwn(attempt)) return store.isWhole;
    return !isIncomplete && store.size >= Math.max(batchBytes, hasDroppedBatches ? 0 : 1);
  }

  /** Takes the file of the attempt's batches out of the journal, so that it stays. Returns its new path, if there is one. */
  keepBatches(attempt: MoveAttempt): string | undefined {
    const store = this.batchesOf(attempt);
    if (this.#keptIds.has(attempt.id)) return store.path;
    const [from, to] = [store.path, this.folder?.pathOfDamaged(attempt)];
    if (from === undefined || to === undefined || attempt.engine !== 'durable') return undefined;
    store.close();
    return unlessSystemError(() => {
      renameFile(from, to);
      this.#stores.set(attempt.id, new RecordFile(to));
      this.#keptIds.add(attempt.id);
      return to;
    });
  }

  setLeftovers(slot: number, keys: readonly Leftover[]): void {
    this.#addBesideAttempts({ type: 'leftovers', slot, keys });
  }

  setHandOver(handOver: HandOver): void {
    this.#addBesideAttempts({ type: 'hand-over', handOver });
  }

  endHandOver(id: string): void {
    this.#addBesideAttempts({ type: 'hand-over-ended', id });
  }

  batchesOf(attempt: MoveAttempt): StoredBatches {
    return this.#stores.getOrInsertComputed(attempt.id, () => {
      if (!this.hasAttempt(attempt.id)) this.#begin(attempt);
      const path = this.#file && this.folder?.pathOfBatches(attempt);
      return path === undefined ? new RecordsInMemory() : new RecordFile(path, () => this.#headerOf(attempt));
    });
  }

  /** Repeats the records without which the batches of an attempt are of no use, in case the main file is lost. */
  #headerOf({ id }: MoveAttempt): BatchesHeader {
    const { attempt, slots } = this.stateOf({ id });
    const entries = Array.from(slots, (slot) => this.get(slot) ?? []).flat();
    return {
      journal: [
        { type: 'leg', leg: attempt },
        { type: 'slots', legId: id, slots: entries.map(plainRecord) },
      ],
    };
  }

  /** Keeps the further batches of the attempt in memory, after its file could not be written. */
  continueInMemory(attempt: MoveAttempt): StoredBatches {
    this.#stores.set(attempt.id, new RecordsInMemory(this.#stores.get(attempt.id)));
    return this.batchesOf(attempt);
  }

  /**
   * Records what the masters have as a plan begins. Earlier statistics are kept, and so is the whole earlier record of
   * a master that has restarted since, because the restart is judged against it.
   */
  beginInventories(inventories: readonly MasterInventory[]): void {
    const begun = inventories.flatMap((inventory) => {
      const { runId, statistics = inventory.statistics } =
        this.inventories.find(({ id }) => id === inventory.id) ?? inventory;
      return isSameRun({ runId }, inventory) ? { ...inventory, statistics } : [];
    });
    this.setInventories(begun);
  }

  addUnjournaled(slots: MasterInventory['slots']): void {
    if (slots.length > 0) this.#addBesideAttempts({ type: 'unjournaled', slots });
  }

  setInventories(inventories: readonly MasterInventory[]): void {
    this.#addBesideAttempts({ type: 'holdings', holdings: inventories });
  }

  /** Forgets the election statistics of a master's shard, so that an undone election is reported only once. */
  dropStatistics(masterId: string): void {
    this.setInventories(
      this.inventories
        .filter(({ id }) => id === masterId)
        .map(({ statistics: _, ...inventory }) => inventory),
    );
  }

  addUnsaved(inventories: readonly MasterInventory[]): void {
    if (inventories.length > 0) this.setInventories(inventories);
    for (const { id } of inventories) this.markUnsaved(id);
  }

  /** Notes a source of an earlier run whose target lacks keys: see `mayHaveLastCopy`. */
  markFormerSource(id: string): void {
    this.#formerSourceIds.add(id);
  }

  /** Copies the records of ended runs into this journal, and deletes their files once the copy is synced. */
  async takeOver(left: readonly LeftJournal[]): Promise<void> {
    if (left.length === 0) return;
    this.#leftPaths = left.map(({ path }) => path);
    for (const record of left.flatMap(({ records }) => records)) this.#add(record);
    for (const { records, seen, isFinishedElsewhere } of left)
      for (const { id } of attemptsIn(records)) {
        this.#seen.set(id, seen);
        if (isFinishedElsewhere === true) this.markFinishedElsewhere(id);
      }
    for (const attempt of this.allAttempts)
      if (this.folder !== undefined)
        this.#stores.set(attempt.id, new RecordFile(this.folder.pathOfBatches(attempt)));
    await this.sync();
    if (this.#file !== undefined) this.folder?.remove(this.#leftPaths.splice(0));
  }

  record(attempt: MoveAttempt, slots: readonly SlotRecord[]): void {
    if (slots.length === 0) return;
    if (!this.hasAttempt(attempt.id)) this.#begin(attempt);
    this.#add({ type: 'slots', legId: attempt.id, slots: slots.map(plainRecord) });
  }

  /** Records that the target had all unnamed keys of these slots at the offset. */
  recordArrival(slots: readonly number[], toOffset: number): void {
    const entries = slots.flatMap((slot) => this.get(slot) ?? []);
    const open = entries.filter((entry) => entry.fromOffset !== undefined && entry.toOffset === undefined);
    for (const [id, some] of groupBy(open, ({ attemptId }) => attemptId))
      this.record(
        this.stateOf({ id }).attempt,
        some.map((entry) => ({ ...entry, toOffset })),
      );
  }

  /**
   * Marks slots of atomic attempts as sent, and returns those that were not marked yet. An atomic migration can still
   * take effect after a verdict has found its keys on the source.
   */
  markSent(slots: readonly number[]): number[] {
    const entries = slots.flatMap((slot) => this.get(slot) ?? []);
    return this.attempts.flatMap((attempt) => {
      const own =
        attempt.engine === 'atomic' ? entries.filter(({ attemptId }) => attemptId === attempt.id) : [];
      const unsent = own.filter(({ fromOffset }) => fromOffset === undefined);
      this.record(
        attempt,
        unsent.map((entry) => ({ ...entry, fromOffset: 0 })),
      );
      return unsent.map(({ slot }) => slot);
    });
  }

  /** Deletes the batches of the attempt. `unnamed`: the slots that are judged by their counts from now on, with their first offsets. */
  dropBatches(
    attempt: MoveAttempt,
    unnamed: ReadonlyMap<number, number>,
    toOffset: number | undefined,
  ): void {
    const entries = Array.from(unnamed, ([slot, offset]) => {
      const { keys = 0, fromOffset = offset } = this.get(slot) ?? {};
      return { slot, keys, fromOffset, toOffset };
    });
    this.record(attempt, entries);
    this.#add({ type: 'batches', legId: attempt.id, bytes: 0 });
    this.#removeBatches(attempt);
  }

  end(attempt: MoveAttempt): void {
    this.#add({ type: 'ended', legId: attempt.id });
    this.#removeBatches(attempt);
  }

  #removeBatches({ id }: MoveAttempt): void {
    if (!this.#keptIds.delete(id)) unlessSystemError(() => this.#stores.get(id)?.remove());
    this.#stores.delete(id);
  }

  /** Replaces the record of an attempt. It keeps its slots, but not its unclaimed marks or put-back position. */
  renewAttempt(attempt: MoveAttempt): void {
    this.#add({ type: 'leg', leg: attempt });
    this.markWatched(attempt);
  }

  /** Records that the target has missed or lost its claim to the slots, so that their keys get checked. */
  recordUnclaimed(slots: readonly SlotRange[]): void {
    this.#add({ type: 'unclaimed', slots });
  }

  /** Records that the attempt's keys up to the end of this batch must not be put back again. */
  recordPutBack({ attemptId, position, keys }: Batch): void {
    this.#add({ type: 'put-back', legId: attemptId, position: position + keys.length });
  }

  recordLossReport(report: LossReport): void {
    this.#add({ type: 'damage', damage: report });
  }

  markLossesReported(): void {
    this.#add({ type: 'reported' });
  }

  /** Runs `review` once the earlier ones have ended, so that one failure is examined at a time. */
  reviewInTurn(review: () => Promise<void>): Promise<void> {
    return this.#reviewing.run(review);
  }

  /**
   * Notes that an interruption has left copies of keys that their target has not saved. The run then counts as
   * unfinished, even if all its steps are done.
   */
  keepCopiesForResume(): void {
    this.#hasCopiesForResume = true;
  }

  get hasCopiesForResume(): boolean {
    return this.#hasCopiesForResume;
  }

  /** Notes whether sources have old copies. If so, `close` keeps the journal for the run that deletes them. */
  setHasOldCopies(hasOldCopies: boolean): void {
    this.#hasOldCopies = hasOldCopies;
  }

  /** Flushes the records to disk, so that they survive a power failure of this machine. */
  async sync(): Promise<void> {
    await this.#file?.sync().catch((error: unknown) => this.fail(error));
  }

  /** Handles a failed write: reports it, and continues in memory. Throws a TribError if the move needs its files. */
  fail(cause: unknown): void {
    expectSystemError(cause);
    const file = this.#file;
    if (file === undefined) return;
    this.#storage?.onFailure?.(
      new TribError('failed', `Cannot write to ${this.folder?.dir}: ${reasonOf(cause)}.`, {
        hint: 'No key has moved without its copy. Make room there, or make it writable.',
        cause,
      }),
    );
    this.#file = undefined;
    file.close();
    this.#brokenPath = this.folder?.markIncomplete(file.path);
  }

  /** For `catch`: turns an error of the system into a TribError. */
  readonly unreadable = (cause: unknown): never => {
    if (cause instanceof TribError) throw cause;
    expectSystemError(cause);
    throw new TribError('failed', `Cannot use the journal in ${this.folder?.dir}: ${reasonOf(cause)}.`, {
      cause,
    });
  };

  /** Deletes the files, unless a later run needs them. `isReported`: the operator is told of the losses. */
  close({ isReported, isPlanDone }: { isReported: boolean; isPlanDone: boolean }): void {
    const [path, folder] = [this.#file?.path ?? this.#brokenPath, this.folder];
    if (this.attemptCount === 0 || folder === undefined) return;
    if (isReported) unlessSystemError(() => this.#file?.append({ type: 'reported' }));
    for (const store of [this.#file, ...this.#stores.values()]) store?.close();
    // Keep verdicts until they are reported and the plan is done: the run that finishes the move must repeat them.
    const hasNews = this.reported.length + this.recordedLossReports.length > 0 && !(isReported && isPlanDone);
    const hasDoubt = this.handOvers.some(({ isInDoubt }) => isInDoubt);
    const isKept = this.attempts.length > 0 || this.#hasOldCopies || hasNews || hasDoubt;
    if (!isKept) folder.remove([...this.#leftPaths, ...(path === undefined ? [] : [path])]);
    else if (path !== undefined) unlessSystemError(() => renameFile(path, folder.pathAfterEnd(path)));
  }

  #add(record: JournalRecord): void {
    this.apply(record);
    try {
      this.#file?.append(
        record.type === 'damage' ? { ...record, damage: storedLossReport(record.damage) } : record,
      );
    } catch (error) {
      this.fail(error);
    }
  }

  #begin(attempt: MoveAttempt): void {
    this.#ownIds.add(attempt.id);
    this.allowPutBack(attempt.id);
    this.markWatched(attempt);
    this.#add({ type: 'leg', leg: attempt });
    if (this.attemptCount > 1) return;
    this.setInventories(this.inventories);
    for (const handOver of this.handOvers) this.setHandOver(handOver);
  }

  /** Adds a record, but only in memory before the first attempt, so that a run that moves nothing leaves no file. */
  #addBesideAttempts(record: JournalRecord): void {
    if (this.attemptCount === 0) this.apply(record);
    else this.#add(record);
  }
}

function plainRecord({ slot, keys, fromOffset, toOffset }: SlotRecord): SlotRecord {
  return { slot, keys, fromOffset, toOffset };
}
