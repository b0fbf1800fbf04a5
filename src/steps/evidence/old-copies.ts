/** Handles the old copies of moved keys that a source has after a restart from a snapshot, or after a failover to a replica that was behind. */

import { asFailure, isTemporary } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { isTaken, type SlotState, setSlots, setStable } from '../../cluster/slot-protocol.ts';
import type { Context } from '../../context/context.ts';
import { note, warning } from '../../context/events.ts';
import type { Recounted } from '../../context/evidence/judge.ts';
import { sumOf } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { retry } from '../../core/poll.ts';
import { nameSlots, SlotSet } from '../../protocol/slots/slot-set.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { fetchOwnNode, isMaster } from '../../survey/cluster-nodes.ts';
import { databasesOf } from '../../survey/databases.ts';
import { countKeysBySlot, keysIn, listKeys } from '../../survey/slot-keys.ts';
import { deleteImported } from '../../transfer/migrate/slot-drainer.ts';
import { sendAll } from '../../transfer/slot-commands.ts';
import type { Masters } from './leg.ts';

const keysAtOnce = 500;

/**
 * Deletes the copies in slots that the target owns: it has had all their keys, and clients may have deleted some there since.
 * In open slots, the source serves its copies again. Throws a TribError.
 */
export async function afterSourceFailure(
  { source, target }: Masters,
  slots: readonly Recounted[],
  stateOf: (slot: number) => SlotState,
  context: Context,
): Promise<void> {
  const name = formatAddress(source.address);
  const shared = slots.flatMap(({ slot }) => (stateOf(slot) === 'open' ? slot : []));
  if (shared.length > 0)
    context.emit(
      warning(
        `${name} may have old copies of moved keys in ${nameSlots(shared)}. If a client has deleted such a key, it can be back.`,
      ),
    );
  const own = await fetchOwnNode(source);
  if (!isMaster(own)) return;
  const owned = SlotSet.fromRanges(own.slots);
  const moved = slots.flatMap(({ slot }) => (isTaken(stateOf(slot)) && !owned.has(slot) ? slot : []));
  const counts = await countKeysBySlot(source, moved);
  // Redis marks such slots as importing when it starts.
  const importing = new Set(own.importing.map(({ slot }) => slot));
  const stale = moved.filter((slot) => counts.has(slot) || importing.has(slot));
  if (stale.length === 0) return;
  await sendAll(source, setSlots(stale, 'IMPORTING', target.id));
  try {
    // A master refuses commands for two seconds after its start.
    await retry(() => deleteKeysOf(source, stale), {
      clock: context.clock,
      timeoutMs: context.joinTimeoutMs,
      isTemporary,
    });
    context.emit(
      note(`Deleted the old copies that ${name} had of ${counted(sumOf(counts.values()), 'moved key')}.`),
    );
  } catch (error) {
    context.emit(
      warning(
        `${name} keeps old copies of the keys of ${nameSlots(stale)}, which clients do not see: ${asFailure(error).message}`,
      ),
    );
  }
  await sendAll(source, setStable(stale));
}

async function deleteKeysOf(source: NodeClient, slots: readonly number[]): Promise<void> {
  for (const client of (await databasesOf(source)).map((database) => source.in(database))) {
    for (const slot of slots) {
      const list = async () =>
        keysIn(await client.callOrFail(listKeys(slot, keysAtOnce), { repeatable: true }));
      for (let keys = await list(); keys.length > 0; keys = await list()) await deleteImported(client, keys);
    }
  }
}
