/** Adds to the state of a journal what only this run knows about its masters. None of it is written to the journal. */

import type { MasterInventory } from '../../losses/evidence/records.ts';
import { JournalState } from '../../losses/evidence/state.ts';
import type { NodeRef } from '../../plan/plan.ts';
import type { ShardChange } from '../../protocol/text/history.ts';

export class MasterNotes extends JournalState {
  readonly #earlierTargets: NodeRef[] = [];
  readonly #unsavedIds = new Set<string>();
  readonly #restartedIds = new Set<string>();
  readonly #returnedIds = new Set<string>();
  readonly #restarts = new Map<string, ShardChange>();
  #onUnsaved: (() => void) | undefined;

  get unsaved(): MasterInventory[] {
    return this.inventories.filter(({ id }) => this.#unsavedIds.has(id));
  }

  /** Notes that a master has keys of the plan in none of its files, so that any restart of it is a doubt. */
  markUnsaved(id: string): void {
    this.#unsavedIds.add(id);
    this.#onUnsaved?.();
  }

  isUnsaved(id: string): boolean {
    return this.#unsavedIds.has(id);
  }

  /** Sets the one listener that `markUnsaved` calls. */
  onUnsaved(listener: () => void): void {
    this.#onUnsaved = listener;
  }

  /** Notes that a master has restarted and serves again. */
  markRestarted(id: string): void {
    this.#restartedIds.add(id);
  }

  get restartedIds(): ReadonlySet<string> {
    return this.#restartedIds;
  }

  /** Notes that a target is back as a master, and what it has loaded: a replica that copies it and is elected does not show that. */
  markReturned(id: string, newReplicationId: string, restart: ShardChange): void {
    this.#returnedIds.add(id);
    this.#restarts.set(newReplicationId, restart);
  }

  hasReturned(id: string): boolean {
    return this.#returnedIds.has(id);
  }

  restartThatBegan(replicationId: string): ShardChange | undefined {
    return this.#restarts.get(replicationId);
  }

  /**
   * The masters that may have unsaved keys from earlier runs or from an import. No attempt of this
   * journal covers these keys.
   */
  get earlierTargets(): readonly NodeRef[] {
    return this.#earlierTargets;
  }

  addEarlierTargets(...targets: readonly NodeRef[]): void {
    this.#earlierTargets.push(...targets);
  }

  replaceEarlierTarget(index: number, successor: NodeRef): void {
    this.#earlierTargets[index] = successor;
  }

  clearEarlierTargets(): void {
    this.#earlierTargets.length = 0;
  }
}
