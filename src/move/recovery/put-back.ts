/** Puts lost keys back from the copies in the journal, and sets the other copies aside. Overwrites nothing. */

import { rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname } from 'node:path';
import { ReplyError } from '../../client/command.ts';
import { advice } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { expectSystemError, unlessSystemError } from '../../core/expected-errors.ts';
import { say, type Text } from '../../core/text.ts';
import { deletedKeysWarning, note, warning } from '../../events/events.ts';
import type { Batch } from '../../losses/evidence/records.ts';
import type { CopyUse } from '../../losses/judge/batches.ts';
import { nameOfRef } from '../../plan/steps/step-kind.ts';
import { nameSlots, SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { isBusyKeyError } from '../../protocol/text/server-replies.ts';
import type { MoveContext } from '../context.ts';
import type { KeyCopy } from '../journal/batch-records.ts';
import { pathOfSetAside } from '../journal/folder.ts';
import type { CopyPlace, UseCopies } from '../observe/examine.ts';
import type { PresentShards } from '../observe/present-shards.ts';
import { refuseAny } from '../slot-commands.ts';
import { SetAside } from './set-aside.ts';

type Restoring = Pick<MoveContext, 'journal' | 'clock' | 'random' | 'emit'>;

/** There is a file for each, because only absent keys can be restored. */
type Kind = 'absent' | 'present';

const inTemporaryFolder =
  ' That folder is temporary, so keep this container or machine until you have decided.';

/** Says where the copies would go, for a plan. `hasRoom`: the state folder can take a file with all of them. */
export function foreseeCopies(hasRoom: boolean): UseCopies {
  const placeOf = (use: CopyUse): CopyPlace =>
    use === 'put back' || (use === 'set aside' && !hasRoom) ? 'journal' : 'file';
  return async (_, uses) => uses.map((use) => use && placeOf(use));
}

export class Restorer {
  readonly #shardsNow: PresentShards;
  readonly #context: Restoring;
  #restored = 0;
  readonly #restoredSlots = new SlotSet();
  readonly #files = new Map<Kind, SetAside>();
  /** The attempts with a key that was neither kept nor put back. */
  readonly #unsettledIds = new Set<string>();

  /** `shardsNow`: that of one of the attempts whose copies it uses. */
  constructor(shardsNow: PresentShards, context: Restoring) {
    this.#shardsNow = shardsNow;
    this.#context = context;
  }

  /** Throws a TribError, or a system error if a copy that must not be put back cannot be written. */
  readonly useCopies: UseCopies = async ({ batch, found }, uses, shardsNow) => {
    const { journal } = this.#context;
    const places: CopyPlace[] = [];
    const withUse = (...wanted: CopyUse[]): number[] =>
      uses.flatMap((use, index) => (use !== undefined && wanted.includes(use) ? index : []));
    const setAside = (indexes: readonly number[], kind: Kind): boolean => {
      const mustSucceed =
        kind === 'absent' && uses.includes('withhold') && journal.isOnDisk(shardsNow.attempt);
      const isWritten = indexes.length === 0 || this.#write(batch, indexes, kind, mustSucceed);
      if (isWritten) for (const index of indexes) places[index] = 'file';
      return isWritten;
    };
    const hasFile = setAside(withUse('set aside', 'withhold'), 'absent');
    const waiting = hasFile ? withUse('put back') : withUse('put back', 'set aside');
    for (const index of waiting) places[index] = 'journal';
    const mayPutBack = journal.mayPutBack(batch.attemptId) && shardsNow.holderOf(batch.slot) !== undefined;
    const absent = mayPutBack ? waiting.filter((at) => found[at] === 'absent') : [];
    const existing = await this.#putBack(batch, absent, shardsNow);
    for (const index of absent) places[index] = existing.includes(index) ? undefined : 'target';
    if (!journal.isFinishedElsewhere(shardsNow.attempt))
      setAside([...withUse('compare'), ...existing], 'present');
    // A later run skips the batches up to a recorded one, so none of them may still need a verdict.
    if (places.some((place) => place !== 'target')) this.#unsettledIds.add(batch.attemptId);
    if (absent.length > 0 && !this.#unsettledIds.has(batch.attemptId)) journal.recordPutBack(batch);
    return places;
  };

  /** Deletes the files again, if the keys turn out to be safe or the journal stays for a later run. */
  dropFiles(): void {
    for (const { path } of this.#files.values()) unlessSystemError(() => rmSync(path, { force: true }));
    // This removes the folder of the journal if it is empty now.
    this.#context.journal.folder?.remove([]);
    this.#files.clear();
  }

  /** Syncs the files, and reports what was and was not put back. Throws system errors. */
  end(): void {
    const { emit } = this.#context;
    const { step, isGone } = this.#shardsNow.masters;
    if (this.#restored > 0) {
      const lacking = isGone === true ? 'the cluster' : mention(step.target);
      const cause = say`The keys that trib has put back in ${nameSlots(this.#restoredSlots)} are as they were shortly before they moved, so later writes to them are lost.`;
      emit(note(say`Put back ${counted(this.#restored, 'key')} that ${lacking} lacked.`));
      emit({ ...deletedKeysWarning(this.#restoredSlots, cause), putBack: this.#restored });
    }
    for (const file of this.#files.values()) file.sync();
    for (const message of this.describeFiles()) emit(warning(message));
  }

  /** Says where the keys are that were not put back, and what to do with them. */
  describeFiles(): Text[] {
    const { attempt, masters } = this.#shardsNow;
    const master = nameOfRef(masters.step[masters.isGone === true ? 'source' : 'target']);
    return Array.from(this.#files, ([kind, { count, path }]) =>
      kind === 'present'
        ? `${counted(count, 'moved key was', 'moved keys were')} not put back, because clients may have created them anew. Their contents at the time of the move are in ${path}: load it into a spare server to compare, and then delete it.`
        : say`${counted(count, 'absent key was', 'absent keys were')} not put back, because clients may have deleted them; their copies are in ${path}.${dirname(path) === this.#context.journal.folder?.dir ? '' : inTemporaryFolder} Delete that file only if ${mention(attempt.target)} was shut down cleanly and has loaded its files, and otherwise restore it: ${advice`trib restore ${path} ${master}`}`,
    );
  }

  /** Returns the indexes of the keys that a client has created meanwhile. */
  async #putBack(batch: Batch, indexes: readonly number[], shardsNow: PresentShards): Promise<number[]> {
    const holder = shardsNow.holderOf(batch.slot)?.in(batch.database);
    if (holder === undefined || indexes.length === 0) return [];
    const nowMs = this.#context.clock.nowMs();
    const commands = copiesAt(batch, indexes).map(({ name, copy }) => {
      const ttl = copy.expireAtMs && Math.max(1, Math.round(copy.expireAtMs - nowMs));
      return ['RESTORE-ASKING', name, ttl, copy.payload];
    });
    const replies = await shardsNow.send(holder, commands);
    const isTaken = replies.map((reply) => reply instanceof ReplyError && isBusyKeyError(reply.message));
    refuseAny(
      holder,
      commands,
      replies.map((reply, at) => (isTaken[at] ? null : reply)),
    );
    const existing = indexes.filter((_, at) => isTaken[at]);
    this.#restored += indexes.length - existing.length;
    if (existing.length < indexes.length) this.#restoredSlots.add(batch.slot);
    return existing;
  }

  /** Returns false if the file cannot be written. */
  #write(batch: Batch, indexes: readonly number[], kind: Kind, mustSucceed: boolean): boolean {
    const begun = this.#files.get(kind);
    let failure: unknown;
    for (const file of begun ? [begun] : this.#newFiles(kind))
      try {
        file.add(batch.database, copiesAt(batch, indexes));
        this.#files.set(kind, file);
        return true;
      } catch (error) {
        expectSystemError(error);
        failure ??= error;
      }
    if (mustSucceed) throw failure;
    return false;
  }

  /**
   * The places to try for a new file. A container often has no state folder that can be written. Absent keys then go to
   * the temporary folder, because putting them back could revive deleted ones.
   */
  #newFiles(kind: Kind): SetAside[] {
    const { journal, random } = this.#context;
    const folders = [journal.folder?.dir ?? [], kind === 'absent' ? tmpdir() : []].flat();
    const name = folders.length === 0 ? '' : random.hex(8);
    return folders.map((dir) => new SetAside(pathOfSetAside(dir, name)));
  }
}

function copiesAt({ keys }: Batch, indexes: readonly number[]): KeyCopy[] {
  return indexes.map((index) => keys[index] as KeyCopy);
}
