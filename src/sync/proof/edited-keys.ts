/**
 * Collects evidence about the large keys that a sync updates with commands, whose values it therefore does not know: a
 * fingerprint once such a key is quiet, and until then the number of edits on the target.
 */
import { isStream } from '../../protocol/rdb/fingerprint.ts';
import type { DataSet } from '../../transfer/live/data-set.ts';
import { absentFrom, keyGroupsOf, maxDumpBytes, readKeys, sizesOf } from '../../transfer/live/read-keys.ts';
import { idOfKey } from '../../transfer/live/scope.ts';
import type { Entry, KeyName } from '../../transfer/write/entries.ts';
import type { Ledger } from './ledger.ts';
import { editedState, stateOf } from './verdict.ts';
import { areEditsOwn, countEdits, type EditCounts } from './write-counts.ts';

export interface Edit extends KeyName {
  readonly commands: number;
  readonly mayExpire: boolean;
  readonly hasExpiringFields: boolean;
}

const quietMs = 300;
const countEveryMs = 1000;
/** Reading takes at most a twentieth of the time. */
const restPerRead = 20;
const keysAtOnce = 100;

export class EditedKeys {
  readonly #target: DataSet;
  readonly #ledger: Ledger;
  readonly #keys = new Map<string, Edit & { readonly editedMs: number }>();
  #countsAtMs = 0;
  #readsAtMs = 0;
  #isEnding = false;
  counts: EditCounts | undefined;

  constructor(target: DataSet, ledger: Ledger) {
    this.#target = target;
    this.#ledger = ledger;
  }

  get isEmpty(): boolean {
    return this.#keys.size === 0;
  }

  has(name: KeyName): boolean {
    return this.#keys.has(idOfKey(name));
  }

  record(edits: readonly Edit[]): void {
    const editedMs = this.#target.pool.clock.monotonicMs();
    for (const edit of edits) {
      const { mayExpire, hasExpiringFields } = edit;
      const last = this.#keys.get(idOfKey(edit));
      if (last?.mayExpire !== mayExpire || last.hasExpiringFields !== hasExpiringFields)
        this.#ledger.record(edit, {
          ...editedState(mayExpire),
          ...(hasExpiringFields && { changesAtMs: 0 }),
        });
      this.#keys.set(idOfKey(edit), { ...edit, editedMs });
      if (this.counts !== undefined) this.counts = { ...this.counts, own: this.counts.own + edit.commands };
    }
  }

  /** A master reports a hash when one of its fields expires. That is the cause if no other client has edited any key. */
  async changedByExpiry(reported: readonly KeyName[]): Promise<KeyName[]> {
    const latest = this.#ledger.historyOf(reported, 'state').map(([entry]) => entry);
    const hashes = reported.filter((_, at) => latest[at]?.kind === 'edited' && latest[at].changesAtMs === 0);
    if (hashes.length === 0 || !(await areEditsOwn(this.counts, this.#target))) return [];
    const deleted = new Set(await absentFrom(this.#target, hashes));
    return hashes.filter((name) => !deleted.has(name));
  }

  /** These keys get whole values. */
  forget(names: readonly KeyName[]): void {
    if (!this.isEmpty) for (const name of names) this.#keys.delete(idOfKey(name));
  }

  /** Call this after the last edit, so that the remaining fingerprints are taken at once. */
  end(): void {
    this.#isEnding = true;
  }

  /**
   * Returns a function that keeps the evidence. Call it at the start of a round, once it is known that nobody else had
   * written by now; `exceptStreams` if that is not known of consumer groups. Or else `isTouched` names the keys that
   * others have written. Throws a TribError.
   */
  async collectEvidence(): Promise<(exceptStreams: boolean, isTouched?: (name: KeyName) => boolean) => void> {
    const { clock } = this.#target.pool;
    const startMs = clock.monotonicMs();
    const [read, skipped] = this.#isEnding || startMs >= this.#readsAtMs ? await this.#readQuiet() : [[], []];
    if (read.length > 0) this.#readsAtMs = startMs + restPerRead * (clock.monotonicMs() - startMs);
    const counts = this.#isEnding || startMs >= this.#countsAtMs ? await countEdits(this.#target) : undefined;
    return (exceptStreams, isTouched) => {
      if (counts !== undefined && isTouched === undefined)
        [this.counts, this.#countsAtMs] = [counts, startMs + countEveryMs];
      for (const entry of read.filter((name) => !isTouched?.(name)))
        if (!exceptStreams || !entry.object || !isStream(entry.object))
          this.#ledger.record(entry, stateOf(entry));
      this.forget([...read, ...skipped]);
      this.#ledger.confirm();
      this.#ledger.nextRound();
    };
  }

  /** The second list has the keys that are too large. */
  async #readQuiet(): Promise<[Entry[], KeyName[]]> {
    const lastMs = this.#target.pool.clock.monotonicMs() - (this.#isEnding ? 0 : quietMs);
    const quiet = [...this.#keys.values()].filter(({ editedMs }) => editedMs <= lastMs).slice(0, keysAtOnce);
    const [keyGroup = []] = keyGroupsOf(await sizesOf(this.#target, quiet));
    if (keyGroup.some(({ bytes = 0 }) => bytes > maxDumpBytes)) return [[], keyGroup];
    return [await readKeys(this.#target, keyGroup), []];
  }
}
