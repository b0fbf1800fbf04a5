/** Counts the keys of RDB files that the user has chosen, while the files are verified. */

import type { NodeClient } from '../client/node-client.ts';
import { TribError } from '../core/errors.ts';
import type { Selection } from '../core/selection.ts';
import { say } from '../core/text.ts';
import type { RdbKey } from '../protocol/rdb/scanner.ts';
import type { SlotRange } from '../protocol/slots/slot-set.ts';
import type { DatabaseKeys } from '../protocol/text/info.ts';
import { emptyDatabase } from '../transfer/live/from-db.ts';
import { Scope } from '../transfer/live/scope.ts';
import { withSourceDatabase } from '../transfer/live/to-db.ts';
import { slotsInBrief } from './coverage.ts';

export class Choice {
  readonly scope: Scope;
  /** The number of chosen keys, by the path of their file. */
  readonly keys = new Map<string, number>();
  readonly #selection: Selection;
  readonly #chosenDatabases = new Set<number>();
  readonly #byDatabase = new Map<number, number>();

  /** Throws a TribError ("usage"). */
  constructor(selection: Selection) {
    const { fromDb, toDb, onlyDb0 } = selection;
    // Without `fromDb`, this reads the database that the target names. `refuseOtherDatabases` then verifies
    // that the files have no other.
    this.scope = new Scope({ ...selection, fromDb: fromDb ?? (onlyDb0 ? undefined : toDb || undefined) });
    this.#selection = selection;
  }

  /** The key as the cluster gets it; undefined if it is left out. */
  take(key: RdbKey, file: string): RdbKey | undefined {
    this.#byDatabase.set(key.db, (this.#byDatabase.get(key.db) ?? 0) + 1);
    const chosen = this.scope.fromSource(key);
    if (chosen === undefined) return undefined;
    this.keys.set(file, (this.keys.get(file) ?? 0) + 1);
    this.#chosenDatabases.add(key.db);
    return chosen;
  }

  /** The databases other than 0 in which the files have chosen keys. */
  get otherDatabases(): number[] {
    return [...this.#chosenDatabases].filter((db) => db !== 0);
  }

  /** True if the files have any key, chosen or not. */
  get hasKeys(): boolean {
    return this.#byDatabase.size > 0;
  }

  /** A sentence, if the chosen database has no keys. */
  get emptyDatabase(): string | undefined {
    return emptyDatabase(this.#selection.fromDb, this.#found, 'the backup');
  }

  get #found(): DatabaseKeys[] {
    return Array.from(this.#byDatabase, ([database, keys]) => ({ database, keys }));
  }

  /**
   * Throws a TribError ("usage") if the target names a database that it does not have, or if the keys of the
   * files are in another database.
   */
  async refuseOtherDatabases(masters: readonly NodeClient[]): Promise<void> {
    await withSourceDatabase(this.#selection, { found: this.#found, isFile: true, masters });
  }

  /** For a choice among the keys of some slots. Throws a TribError ("usage") if it is empty. */
  refuseEmptySlots(ranges: readonly SlotRange[], path: string): void {
    if (this.keys.size > 0) return;
    const [keys, remedy] =
      this.#byDatabase.size > 0
        ? [this.scope.describe(), 'Choose other keys.']
        : ['keys', 'Use a file that a node saved while it had the keys of these slots.'];
    throw new TribError('usage', say`${path} has no ${keys} in slots ${slotsInBrief(ranges)}.`, {
      hint: `Nothing was restored. ${remedy}`,
    });
  }

  /** Throws a TribError ("usage") if a pattern or the chosen database leaves no key. */
  refuseEmpty(): void {
    if (this.keys.size > 0 || (!this.scope.hasPatterns && this.#selection.fromDb === undefined)) return;
    const message = this.emptyDatabase ?? `The backup has no ${this.scope.describe()}.`;
    throw new TribError('usage', message, { hint: 'Nothing was restored. Choose other keys.' });
  }
}
