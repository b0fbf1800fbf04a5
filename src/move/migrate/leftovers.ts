/** Remembers the keys that a broken MIGRATE may have left on both masters, until they have moved. */

import { type Reply, ReplyError } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { Context } from '../../context/context.ts';
import { counted } from '../../core/counted.ts';
import { escapeKey } from '../../core/escape.ts';
import { keyLines } from '../../core/key-lines.ts';
import { say } from '../../core/text.ts';
import { deletedKeysWarning, type TribEvent } from '../../events/events.ts';
import type { Leftover } from '../../losses/evidence/records.ts';
import { nameSlots, SlotSet } from '../../protocol/slots/slot-set.ts';
import { askPresence, type SeenKey, unseen } from '../../survey/key-presence.ts';
import type { SlotKeys } from '../../transfer/keys-differ.ts';
import { isBroken } from '../../transfer/migrate/migrate.ts';
import { Journal } from '../journal/journal.ts';

/** What the source shows of a slot. */
export interface SlotOnSource {
  /** Not always all of them. */
  readonly keys: readonly Buffer[];
  readonly count?: Reply | undefined;
}

export class Leftovers {
  readonly #journal: Journal;
  /** Slots in which both masters had keys of which there is no record, as when trib was killed before the reply. */
  readonly #unrecorded = new SlotSet();

  /** Pass the journal of the run, so that the records of leftovers outlast a failover and the run itself. */
  constructor(journal = new Journal()) {
    this.#journal = journal;
  }

  /** Takes the slot right after and before the MIGRATE. Returns the keys of the batch that the source still has. */
  afterMigrate(
    { slot, database, keys }: SlotKeys,
    reply: Reply | undefined,
    after: SlotOnSource,
    before: SlotOnSource,
  ): Buffer[] {
    const hasFailed = reply instanceof ReplyError;
    if (!hasFailed && !this.hasAny(slot)) return [];
    const hasUnlisted = typeof after.count === 'number' && after.count > after.keys.length;
    const remaining = hasUnlisted && after.count === before.count ? keys : after.keys;
    const onSource = new Set(hasFailed ? remaining.map((key) => key.latin1Slice()) : []);
    const stayed = keys.filter((key) => onSource.has(key.latin1Slice()));
    const existed = new Set(before.keys.map((key) => key.latin1Slice()));
    const sent = new Set(
      keys.map((key) => key.latin1Slice()).filter((name) => existed.has(name) || onSource.has(name)),
    );
    const broken = isBroken(reply) ? stayed.map((key): Leftover => [database, key.latin1Slice()]) : [];
    const isUnchanged = ([db, name]: Leftover): boolean =>
      db !== database || !sent.has(name) || (onSource.has(name) && !isBroken(reply));
    this.#set(slot, [...this.#journal.leftoversIn(slot).filter(isUnchanged), ...broken]);
    return stayed;
  }

  hasAny(slot: number): boolean {
    return this.#journal.leftoversIn(slot).length > 0;
  }

  /** Returns a test of the keys of this slot and database. */
  among({ slot, database }: SlotKeys): (key: Buffer) => boolean {
    const names = new Set(
      this.#journal.leftoversIn(slot).flatMap(([db, name]) => (db === database ? name : [])),
    );
    return (key) => names.has(key.latin1Slice());
  }

  /**
   * For a slot that is drained, or whose keys are about to return to `owner`. A key that has neither moved nor stayed was deleted
   * on the owner, and clients now get the copy of the `holder`.
   */
  async warnOfDeleted(
    slot: number,
    { holder, owner }: { readonly holder: NodeClient; readonly owner?: NodeClient },
    { clock, emit }: Context,
  ): Promise<void> {
    const keys = this.#journal
      .leftoversIn(slot)
      .flatMap(([database, name]) => unseen([Buffer.from(name, 'latin1')], database));
    const { present, unknown } = await askPresence(holder, keys, clock, true);
    const copies = [...present, ...unknown];
    const back = owner === undefined ? copies : await lackedBy(owner, copies, clock);
    this.#set(slot, []);
    if (back.length === 0) return;
    const message = `A MIGRATE of slot ${slot} broke off, and has left ${counted(back.length, 'key')} on both masters.`;
    // All are named, so that the operator can delete them again.
    const names = back.map(({ key }) => escapeKey(key));
    emit(deletedKeysWarning([slot], message, keyLines(names, names.length, names.length)));
  }

  noteUnrecorded(slot: number): void {
    this.#unrecorded.add(slot);
  }

  /** For the end of a move. A key that a client has deleted cannot be told from one that has moved. */
  warnOfUnrecorded({ emit }: Context): void {
    if (this.#unrecorded.size > 0)
      emit(
        deletedKeysWarning(
          this.#unrecorded,
          say`Both masters had some keys of ${nameSlots(this.#unrecorded)}, as after a MIGRATE that broke off.`,
        ),
      );
  }

  #set(slot: number, keys: readonly Leftover[]): void {
    if (keys.length > 0 || this.hasAny(slot)) this.#journal.setLeftovers(slot, keys);
  }
}

/** For a run that stops: another tool may finish these slots, and would not say so. */
export function leftoverWarnings({ slotsWithLeftovers: slots }: Journal): TribEvent[] {
  if (slots.length === 0) return [];
  return [
    deletedKeysWarning(
      slots,
      say`A MIGRATE of ${nameSlots(slots)} broke off, so both masters may have its keys. trib names these when it finishes the move from this machine.`,
    ),
  ];
}

/** An owner that migrates the slot redirects for the keys that it lacks. */
async function lackedBy(
  owner: NodeClient,
  keys: readonly SeenKey[],
  clock: Context['clock'],
): Promise<SeenKey[]> {
  const { missing, unknown } = await askPresence(owner, keys, clock);
  return [...missing, ...unknown];
}
