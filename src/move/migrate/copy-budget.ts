/** Limits the copies of moved keys for a whole run, and decides what releases them when they reach that limit. */

import type { NodeClient } from '../../client/node-client.ts';
import type { StepContext } from '../../context/context.ts';
import { byteCount } from '../../core/byte-count.ts';
import { say } from '../../core/text.ts';
import { unavoidable } from '../../core/unavoidable.ts';
import { warning } from '../../events/events.ts';
import type { MoveAttempt } from '../../losses/evidence/records.ts';
import type { MoveSlots } from '../../plan/steps/move-slots.ts';
import type { SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { hasAppendOnlyFile } from '../../protocol/text/info.ts';
import type { Journal } from '../journal/journal.ts';
import { NotSaved, type Saving, saveTarget } from '../recovery/save-target.ts';

/** With a smaller budget, a target would fork again and again, so it is not asked to save. */
const savingBudgetBytes = 2 ** 30;
const memoryBudgetBytes = 2 ** 25;
/** A folder with less free space counts as full. */
const leastFreeBytes = 2 ** 21;
/** The size of the largest key that is copied. While trib copies a key, it holds it in memory several times. */
const largestCopyBytes = 2 ** 28;

type BudgetContext = StepContext & { readonly journal: Journal };

/** What the preflight has decided about the copies of a plan. */
export interface Copying {
  /** The slots whose keys are copied. */
  readonly slots: SlotSet;
  /** The budget in the state folder. Undefined if no folder has room, so that the copies stay in memory. */
  readonly diskBytes: number | undefined;
}

/** The budget grows with the data of the targets, because each of their saves writes all of it. Pure. */
export function diskBudgetBytes(targetBytes: number, freeBytes: number): number | undefined {
  if (freeBytes < leastFreeBytes) return undefined;
  return Math.floor(Math.min(Math.max(savingBudgetBytes, targetBytes / 4), freeBytes / 2));
}

/** An attempt with recorded batches. `slots` has the offset of the target before the first batch of each slot. */
export interface Recording {
  readonly attempt: MoveAttempt;
  readonly slots: Map<number, number>;
}

export class CopyBudget {
  readonly #copying: Copying;
  readonly #running = new Set<Recording>();
  readonly #finished = new Set<Recording>();
  /** The IDs of the targets that have refused to save, or have failed at it. */
  readonly #unsavingIds = new Set<string>();
  /** The IDs of the targets for which copies were dropped although nothing had released them. */
  readonly #exposedIds = new Set<string>();

  constructor(copying: Copying) {
    this.#copying = copying;
  }

  covers({ slots }: MoveSlots): boolean {
    return this.#copying.slots.within(slots).size > 0;
  }

  begin(recording: Recording): void {
    this.#running.add(recording);
  }

  /** The copies of an attempt that has not finished stay until the run has judged it. */
  end(recording: Recording, isFinished: boolean): void {
    this.#running.delete(recording);
    if (isFinished) this.#finished.add(recording);
  }

  /**
   * Returns the finished attempts to this target. A checkpoint that releases a later attempt's
   * copies releases theirs too.
   */
  finishedOn(targetId: string): Recording[] {
    return [...this.#finished].filter(({ attempt }) => attempt.target.id === targetId);
  }

  /** The running attempts share evenly what the others leave of the budget. */
  shareOf(attempt: MoveAttempt, context: BudgetContext): number {
    const { journal } = context;
    const total = this.#totalBytes(attempt, context);
    const running = Array.from(this.#running, (one) => one.attempt);
    const heldBytes = journal.batchBytesOf(journal.copyingAttempts) - journal.batchBytesOf(running);
    return Math.max(total - heldBytes, total / 2) / Math.max(1, running.length);
  }

  /** True if the copies so far would leave less than half of the budget to the moves that follow. */
  crowdsOutOthers(attempt: MoveAttempt, context: BudgetContext): boolean {
    const { journal } = context;
    return journal.batchBytesOf(journal.copyingAttempts) >= this.#totalBytes(attempt, context) / 2;
  }

  /** True if a single batch of this size can be copied. */
  canHold(bytes: number, attempt: MoveAttempt, context: BudgetContext): boolean {
    const total = Math.max(memoryBudgetBytes, this.#totalBytes(attempt, context));
    return bytes <= Math.min(largestCopyBytes, total);
  }

  /** Makes the target save its data, if a save is the way to release its copies. Throws a TribError. */
  async save(attempt: MoveAttempt, target: NodeClient, context: BudgetContext): Promise<Saving | 'skipped'> {
    const { durable, noSave } = context.moveOptions;
    if (durable === true) return saveTarget(target, context);
    // Waiting for the fsync of an append only file costs no fork, so it can stand in for a missing replica.
    const needsFsync =
      !context.guards.of(target).hasLiveReplica && hasAppendOnlyFile(await target.info('persistence'));
    const isWorthIt = this.#totalBytes(attempt, context) >= savingBudgetBytes || needsFsync;
    const { id } = attempt.target;
    if (noSave === true || !isWorthIt || this.#unsavingIds.has(id)) return 'skipped';
    try {
      const keepsSnapshot = context.journal.mayHaveLastCopy(attempt.target);
      return await saveTarget(target, context, undefined, { keepsSnapshot });
    } catch (error) {
      if (!(error instanceof NotSaved)) throw error;
      // The save at the end of the run reports the cause.
      this.#unsavingIds.add(id);
      return 'skipped';
    }
  }

  /** Warns once for each target that copies are dropped although neither its files nor a replica have the keys. */
  warnOfDropped(attempt: MoveAttempt, context: BudgetContext): void {
    const { id, address } = attempt.target;
    if (this.#exposedIds.has(id)) return;
    this.#exposedIds.add(id);
    const budget = byteCount(this.#totalBytes(attempt, context));
    context.emit(
      warning(
        unavoidable(
          'no-room',
          say`The copies of the moved keys have used up their ${budget}, so trib drops the oldest. ${mention(address)} has no live replica, and can lose these keys until it has saved them.`,
        ),
      ),
    );
  }

  #totalBytes(attempt: MoveAttempt, { journal, options: { maxCopyBytes } }: BudgetContext): number {
    const onDisk = journal.isOnDisk(attempt) ? this.#copying.diskBytes : undefined;
    return maxCopyBytes ?? onDisk ?? memoryBudgetBytes;
  }
}
