/** Adds to the state of a journal what only this run knows about its attempts. None of it is written to the journal. */

import type { LossReport, MoveAttempt } from '../../losses/evidence/records.ts';
import type { SlotsView } from '../../losses/evidence/state.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { MasterNotes } from './master-notes.ts';

export class AttemptNotes extends MasterNotes {
  readonly #restorableIds = new Set<string>();
  readonly #watchedIds = new Set<string>();
  readonly #finishedElsewhereIds = new Set<string>();
  readonly #unresolved = new Map<string, readonly LossReport[]>();
  readonly #newToTarget = new Map<string, SlotSet>();

  protected get unresolvedLossReports(): LossReport[] {
    return [...new Set([...this.#unresolved.values()].flat())];
  }

  /** Keeps the loss reports for this run's report, but out of the journal, so that `trib resume` judges the attempt again. */
  leaveToResume({ id }: MoveAttempt, lossReports: readonly LossReport[]): void {
    this.#unresolved.set(id, lossReports);
  }

  isLeftToResume({ id }: MoveAttempt): boolean {
    return this.#unresolved.has(id);
  }

  protected markWatched({ id }: MoveAttempt): void {
    this.#watchedIds.add(id);
  }

  protected markFinishedElsewhere(attemptId: string): void {
    this.#finishedElsewhereIds.add(attemptId);
  }

  /** Sets the attempts whose targets are running as recorded, so that this run will see a failure of theirs. */
  watch(attempts: readonly MoveAttempt[]): void {
    this.#watchedIds.clear();
    for (const { id } of attempts) this.#watchedIds.add(id);
  }

  isWatched({ id }: MoveAttempt): boolean {
    return this.#watchedIds.has(id);
  }

  /** True if another tool or machine has finished the move that the attempt was a part of. */
  isFinishedElsewhere({ id }: MoveAttempt): boolean {
    return this.#finishedElsewhereIds.has(id);
  }

  /** Lets this run put back the lost keys of an earlier run's attempt. For its own and watched attempts it always may. */
  allowPutBack(attemptId: string): void {
    this.#restorableIds.add(attemptId);
  }

  mayPutBack(attemptId: string): boolean {
    return this.#restorableIds.has(attemptId) || this.#watchedIds.has(attemptId);
  }

  /** Adds slots of which the target had no key when their move began. Returns all since the source's last restart or failover. */
  addNewToTarget({ source }: MoveAttempt, slots: readonly number[]): SlotsView {
    const all = this.#newToTarget.getOrInsertComputed(
      `${source.runId} ${source.replicationId}`,
      () => new SlotSet(),
    );
    for (const slot of slots) all.add(slot);
    return all;
  }
}
