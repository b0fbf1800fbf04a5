/** Keeps what is known about moved slots from before any failure: in memory, and in the journal for a later run. */
import { renameSync } from 'node:fs';
import { groupBy } from '../../core/collections.ts';
import { TribError } from '../../core/errors.ts';
import { expectSystemError, unlessSystemError } from '../../core/expected-errors.ts';
import { reasonOf } from '../../core/file-errors.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import type { EvidenceFolder, LeftEvidence } from './folder.ts';
import { RecordFile } from './record-file.ts';
import type { Damage, EvidenceRecord, Holding, Leg, SlotEvidence } from './records.ts';

export interface Entry extends SlotEvidence {
  readonly leg: Leg;
}

interface Storage {
  readonly folder: EvidenceFolder;
  readonly path: string;
  /** Gets the error if the file cannot be written. The move goes on without it, unless this throws. */
  onFailure(error: TribError): void;
}

export class Evidence {
  readonly folder: EvidenceFolder | undefined;
  /** The legs whose keys are in the files of their target. */
  readonly saved = new Set<Leg>();
  readonly #storage: Storage | undefined;
  readonly #file: RecordFile<EvidenceRecord> | undefined;
  readonly #legs = new Map<string, Leg>();
  /** Of the legs that this run has begun. */
  readonly #ownIds = new Set<string>();
  readonly #entries = new Map<number, Entry>();
  readonly #holdings = new Map<string, Holding>();
  #damage: Damage[] = [];
  readonly #reported: Damage[] = [];
  #isWritable = true;
  #mayPutBack = false;
  #leftPaths: string[] = [];

  constructor(storage?: Storage) {
    this.#storage = storage;
    this.folder = storage?.folder;
    this.#file = storage && new RecordFile(storage.path);
  }

  /** Not reported yet. */
  get damage(): readonly Damage[] {
    return this.#damage;
  }

  /** The losses that earlier runs have reported before they stopped. */
  get reported(): readonly Damage[] {
    return this.#reported;
  }

  /** Also those whose slots are settled. */
  get legs(): Leg[] {
    return [...this.#legs.values()];
  }

  get holdings(): Holding[] {
    return [...this.#holdings.values()];
  }

  /** Keeps what an earlier run knew of a master that has restarted since. */
  beginHoldings(holdings: readonly Holding[]): void {
    this.setHoldings(holdings.filter(({ id, runId }) => (this.#holdings.get(id)?.runId ?? runId) === runId));
  }

  /** They are written with the first leg: a run that has moved nothing leaves no file. */
  setHoldings(holdings: readonly Holding[]): void {
    if (this.#legs.size === 0) this.#apply({ type: 'holdings', holdings });
    else this.#add({ type: 'holdings', holdings });
  }

  get(slot: number): Entry | undefined {
    return this.#entries.get(slot);
  }

  /** The slots that are not settled, by their leg. Default: all. */
  unsettled(slots: Iterable<number> = this.#entries.keys()): Map<Leg, Entry[]> {
    return groupBy(
      [...slots].flatMap((slot) => this.#entries.get(slot) ?? []),
      ({ leg }) => leg,
    );
  }

  isOwn({ id }: Leg): boolean {
    return this.#ownIds.has(id);
  }

  allowPutBack(): undefined {
    this.#mayPutBack = true;
  }

  /** The copies of an earlier run need a step of the plan. */
  mayPutBack(leg: Leg): boolean {
    return this.#mayPutBack || this.isOwn(leg);
  }

  /** Continues the evidence of runs that have ended. */
  async takeOver(left: readonly LeftEvidence[]): Promise<void> {
    if (left.length === 0) return;
    this.#leftPaths = left.map(({ path }) => path);
    for (const record of left.flatMap(({ records }) => records)) this.#add(record);
    await this.sync();
    if (this.#isWritable) this.folder?.remove(this.#leftPaths);
  }

  record(leg: Leg, slots: readonly SlotEvidence[]): void {
    if (slots.length === 0) return;
    if (!this.#legs.has(leg.id)) {
      this.#ownIds.add(leg.id);
      this.#add({ type: 'leg', leg });
      if (this.#legs.size === 1) this.setHoldings(this.holdings);
    }
    const plain = slots.map(({ slot, keys, fromOffset, toOffset }) => ({ slot, keys, fromOffset, toOffset }));
    this.#add({ type: 'slots', legId: leg.id, slots: plain });
  }

  /** Records that the target had all keys of these slots at the offset. */
  recordArrival(slots: readonly number[], toOffset: number): void {
    for (const [leg, entries] of this.unsettled(slots))
      this.record(
        leg,
        entries.map((entry) => ({ ...entry, toOffset })),
      );
  }

  settle(entries: readonly SlotEvidence[]): void {
    if (entries.length > 0)
      this.#add({ type: 'settled', slots: new SlotSet(entries.map(({ slot }) => slot)).ranges() });
  }

  addDamage(damage: Damage): void {
    this.#add({ type: 'damage', damage });
  }

  /** Afterwards the records outlast a power failure of this machine. */
  async sync(): Promise<void> {
    if (this.#isWritable) await this.#file?.sync().catch((error: unknown) => this.#fail(error));
  }

  /** Deletes the files, unless a later run needs them. `isReported`: the operator is told of the damage. */
  close(isReported: boolean, isPlanDone: boolean): void {
    const [file, folder] = [this.#file, this.folder];
    if (file === undefined || folder === undefined || this.#legs.size + this.#damage.length === 0) return;
    if (isReported) unlessSystemError(() => file.append({ type: 'reported' }));
    file.close();
    const isOpen = this.#entries.size > 0 || (!isReported && this.#damage.length > 0);
    if (!isOpen) folder.remove(folder.copiesFor(this.legs.map(({ target }) => target)));
    // The run that finishes the move must not say that there is no sign of a loss.
    const hasLoss = [...this.#reported, ...this.#damage].some(({ is }) => is !== 'doubt');
    // A later run finds the file by its legs.
    if (this.#legs.size > 0 && (isOpen || (hasLoss && !(isReported && isPlanDone))))
      unlessSystemError(() => renameSync(file.path, folder.pathAfterEnd(file.path)));
    else folder.remove([...this.#leftPaths, file.path]);
  }

  #add(record: EvidenceRecord): void {
    this.#apply(record);
    try {
      if (this.#isWritable) this.#file?.append(record);
    } catch (error) {
      this.#fail(error);
    }
  }

  #apply(record: EvidenceRecord): void {
    switch (record.type) {
      case 'leg':
        this.#legs.set(record.leg.id, record.leg);
        break;
      case 'holdings':
        for (const holding of record.holdings) this.#holdings.set(holding.id, holding);
        break;
      case 'slots': {
        const leg = this.#legs.get(record.legId);
        if (leg !== undefined) for (const one of record.slots) this.#entries.set(one.slot, { ...one, leg });
        break;
      }
      case 'settled':
        for (const slot of SlotSet.fromRanges(record.slots)) this.#entries.delete(slot);
        break;
      case 'damage':
        this.#damage.push(record.damage);
        break;
      case 'reported':
        this.#reported.push(...this.#damage.filter(({ is }) => is !== 'doubt'));
        this.#damage = [];
    }
  }

  #fail(error: unknown): void {
    expectSystemError(error);
    this.#isWritable = false;
    this.#storage?.onFailure(cannotWrite(this.#storage.folder, error));
  }
}

export function cannotWrite({ dir }: EvidenceFolder, cause: unknown): TribError {
  return new TribError('failed', `Cannot write to ${dir}: ${reasonOf(cause)}.`, {
    hint: 'No key has moved without its copy. Make room there, or make it writable.',
    cause,
  });
}
