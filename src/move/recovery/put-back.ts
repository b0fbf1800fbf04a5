/** Restores lost keys from the copies in the journal. Overwrites nothing. */

import { ReplyError } from '../../client/command.ts';
import { deletedKeysWarning, note, warning } from '../../context/events.ts';
import { advice, say, type Text } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { type NodeRef, nameOfRef } from '../../plan/steps/step-kind.ts';
import { nameSlots, SlotSet } from '../../protocol/slots/slot-set.ts';
import { isBusyKeyError } from '../../protocol/text/server-replies.ts';
import { keyLines } from '../../transfer/keys-differ.ts';
import { nameOfKey } from '../../transfer/live/scope.ts';
import type { MoveContext } from '../context.ts';
import type { Masters } from '../journal/attempt.ts';
import type { JournalFolder } from '../journal/folder.ts';
import type { Batch, JournalKey } from '../journal/records.ts';
import { refuseAny } from '../slot-commands.ts';
import { isWithheld, mayBeDeleted, type Restore } from '../verdict/examine.ts';
import { SetAside } from './set-aside.ts';

const maxNames = 50;

type Reason = 'changed' | 'unconfirmed';

export class Restorer {
  readonly #context: MoveContext;
  #restored = 0;
  /** Slots with a restored key that may have been deleted instead of lost. */
  readonly #unsure = new SlotSet();
  readonly #unsureNames: string[] = [];
  #unsureCount = 0;
  /** A file for each reason, because only unconfirmed keys are worth restoring. */
  readonly #files = new Map<Reason, SetAside>();

  constructor(context: MoveContext) {
    this.#context = context;
  }

  /**
   * Restores the absent keys of a batch if this run may, and sets aside the copies that could undo what clients have
   * done. Throws a TribError.
   */
  readonly restore: Restore = async (sighting, fates, scene) => {
    const { batch, found } = sighting;
    const { clock, journal } = this.#context;
    for (const [index, key] of batch.keys.entries())
      if (fates[index] !== 'kept' && isWithheld(batch, found[index], scene))
        this.#setAside(batch, key, found[index] === 'unconfirmed' ? 'unconfirmed' : 'changed');
    if (!journal.mayPutBack(batch.attemptId) || scene.mayHaveLeft(batch)) return { fates, found };
    const holder = scene.holderOf(batch.slot)?.in(batch.database);
    const nowMs = clock.nowMs();
    const lost = batch.keys.flatMap(({ name, copy }, index) => {
      if (copy === undefined || fates[index] === 'kept' || found[index] !== 'absent') return [];
      const ttl = copy.expireAtMs && Math.max(1, Math.round(copy.expireAtMs - nowMs));
      return { index, command: ['RESTORE-ASKING', name, ttl, copy.payload] };
    });
    const commands = lost.map(({ command }) => command);
    const replies = await scene.send(holder, commands);
    const isTaken = replies.map((reply) => reply instanceof ReplyError && isBusyKeyError(reply.message));
    if (holder !== undefined)
      refuseAny(
        holder,
        commands,
        replies.map((reply, at) => (isTaken[at] ? null : reply)),
      );
    const after = [...fates];
    for (const [at, { index }] of lost.entries()) {
      if (isTaken[at]) {
        this.#setAside(batch, batch.keys[index] as JournalKey, 'changed');
        continue;
      }
      this.#restored++;
      if (mayBeDeleted(sighting, after[index] ?? 'unknown'))
        this.#noteUnsure(batch, batch.keys[index] as JournalKey);
      after[index] = 'kept';
    }
    if (lost.length > 0 && !found.includes('unseen')) journal.recordPutBack(batch);
    return { fates: after, found: found.map((place) => (place === 'absent' ? 'present' : place)) };
  };

  /** Deletes the copies that were set aside. After a clean restart, they differ only because clients have changed the keys. */
  dropFiles(): void {
    this.#context.journal.folder?.remove(Array.from(this.#files.values(), ({ path }) => path));
    this.#files.clear();
  }

  /** Completes the files of copies that were set aside, and reports what was and was not put back. */
  end({ step, isGone }: Masters): void {
    const { emit } = this.#context;
    for (const file of this.#files.values()) file.end();
    for (const message of this.describeFiles(isGone === true ? step.source : step.target))
      emit(warning(message));
    const lacking = isGone === true ? 'the cluster' : nameOfRef(step.target);
    if (this.#restored > 0) emit(note(`Put back ${counted(this.#restored, 'key')} that ${lacking} lacked.`));
    if (this.#unsure.size > 0)
      emit(
        deletedKeysWarning(
          this.#unsure,
          `No server shows whether the keys that trib has put back in ${nameSlots(this.#unsure)} were lost or deleted.`,
          keyLines(this.#unsureNames, this.#unsureCount),
        ),
      );
  }

  /** Where the keys are that were not put back, and what to do with them. */
  describeFiles(master: NodeRef): Text[] {
    return Array.from(this.#files, ([reason, { count, path }]) => {
      const keys = `${counted(count, 'moved key was', 'moved keys were')} not put back`;
      return reason === 'changed'
        ? `${keys}, because clients may have created them anew or deleted them since. Their contents at the time of the move are in ${path}: load it into a spare server to compare, and then delete it.`
        : say`${keys}, because trib has not seen their batch end, and clients may have deleted or changed them since it was copied. Their copies are in ${path}. If your application misses them, this restores them and overwrites nothing: ${advice`trib restore ${path} ${nameOfRef(master)}`}`;
    });
  }

  #noteUnsure({ slot, database }: Batch, { name }: JournalKey): void {
    this.#unsure.add(slot);
    if (this.#unsureCount++ < maxNames)
      this.#unsureNames.push(nameOfKey({ db: database, key: name.latin1Slice() }));
  }

  #setAside({ database, attemptId }: Batch, { name, copy }: JournalKey, reason: Reason): void {
    const { journal, random } = this.#context;
    const begin = () => new SetAside((journal.folder as JournalFolder).pathOfSetAside(random.hex(8)));
    // Without a state folder there is no place for the file. The key then counts as missing, like one without a copy.
    if (copy !== undefined && journal.isOnDisk({ id: attemptId }))
      this.#files.getOrInsertComputed(reason, begin).add(database, name, copy);
  }
}
