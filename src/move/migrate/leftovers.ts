/** Remembers the keys that a broken MIGRATE may have left on both masters, until they have moved. */

import { type Reply, ReplyError } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { Context } from '../../context/context.ts';
import { warning } from '../../context/events.ts';
import { getOrAdd } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { escapeKey } from '../../core/escape.ts';
import { askPresence, type SeenKey, unseen } from '../../survey/key-presence.ts';
import { keysIn } from '../../survey/slot-keys.ts';
import { keyLines, type SlotKeys } from '../../transfer/keys-differ.ts';
import { isBroken } from '../../transfer/migrate/migrate.ts';

export class Leftovers {
  /** By slot, and by database and name. */
  readonly #keys = new Map<number, Map<string, SeenKey>>();

  /** `listed`: the slot's keys right after the MIGRATE. Returns those of the batch that the source still has. */
  afterMigrate(
    { slot, database, keys }: SlotKeys,
    reply: Reply | undefined,
    listed: Reply | undefined,
  ): Buffer[] {
    const hasFailed = reply instanceof ReplyError;
    if (!hasFailed && !this.#keys.has(slot)) return [];
    const onSource = new Set(hasFailed ? keysIn(listed).map((key) => key.latin1Slice()) : []);
    const known = getOrAdd(this.#keys, slot, () => new Map<string, SeenKey>());
    for (const seen of unseen(keys, database)) {
      if (!onSource.has(seen.key.latin1Slice())) known.delete(nameOf(database, seen.key));
      else if (isBroken(reply)) known.set(nameOf(database, seen.key), seen);
    }
    return keys.filter((key) => onSource.has(key.latin1Slice()));
  }

  has({ slot, database }: SlotKeys, key: Buffer): boolean {
    return this.#keys.get(slot)?.has(nameOf(database, key)) === true;
  }

  /** For a drained slot. A key that never moved was deleted on the source, and clients now get the target's copy. */
  async warnOfDeleted(slot: number, target: NodeClient, { clock, emit }: Context): Promise<void> {
    const keys = [...(this.#keys.get(slot)?.values() ?? [])];
    this.#keys.delete(slot);
    const { present } = await askPresence(target, keys, clock, true);
    if (present.length === 0) return;
    const message = `A MIGRATE of slot ${slot} broke off. ${counted(present.length, 'key')} that clients then deleted may be back:`;
    emit(warning([message, ...keyLines(present.map(({ key }) => escapeKey(key)))].join('\n')));
  }
}

function nameOf(database: number, key: Buffer): string {
  return `${database} ${key.latin1Slice()}`;
}
