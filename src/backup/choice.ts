/** Counts the keys of RDB files that the user has chosen, while the files are verified. */
import { TribError } from '../core/errors.ts';
import type { Selection } from '../core/selection.ts';
import type { RdbKey } from '../protocol/rdb/scanner.ts';
import type { SlotRange } from '../protocol/slots/slot-set.ts';
import { emptyDatabase } from '../transfer/live/from-db.ts';
import { Scope } from '../transfer/live/scope.ts';
import { slotsInBrief } from './coverage.ts';

export class Choice {
  readonly scope: Scope;
  /** The number of chosen keys, by the path of their file. */
  readonly keys = new Map<string, number>();
  readonly #fromDb: number | undefined;
  readonly #byDatabase = new Map<number, number>();

  /** Throws a TribError ("usage"). */
  constructor(selection: Selection) {
    this.scope = new Scope(selection);
    this.#fromDb = selection.fromDb;
  }

  /** The key as the cluster gets it; undefined if it is left out. */
  take(key: RdbKey, file: string): RdbKey | undefined {
    this.#byDatabase.set(key.db, (this.#byDatabase.get(key.db) ?? 0) + 1);
    const chosen = this.scope.fromSource(key);
    if (chosen !== undefined) this.keys.set(file, (this.keys.get(file) ?? 0) + 1);
    return chosen;
  }

  /** A sentence, if the chosen database has no keys. */
  get emptyDatabase(): string | undefined {
    const found = Array.from(this.#byDatabase, ([database, keys]) => ({ database, keys }));
    return emptyDatabase(this.#fromDb, found, 'the backup');
  }

  /** For a choice among the keys of some slots. Throws a TribError ("usage") if it is empty. */
  refuseEmptySlots(ranges: readonly SlotRange[], path: string): void {
    if (this.keys.size > 0) return;
    const [keys, remedy] =
      this.#byDatabase.size > 0
        ? [this.scope.describe(), 'Choose other keys.']
        : ['keys', 'Use a file that a node saved while it had the keys of these slots.'];
    throw new TribError('usage', `${path} has no ${keys} in slots ${slotsInBrief(ranges)}.`, {
      hint: `Nothing was restored. ${remedy}`,
    });
  }

  /** Throws a TribError ("usage") if a pattern or the chosen database leaves no key. */
  refuseEmpty(): void {
    if (this.keys.size > 0 || (!this.scope.hasPatterns && this.#fromDb === undefined)) return;
    const message = this.emptyDatabase ?? `The backup has no ${this.scope.describe()}.`;
    throw new TribError('usage', message, { hint: 'Nothing was restored. Choose other keys.' });
  }
}
