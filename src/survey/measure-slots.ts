/**
 * Measures slots by number of keys or by memory. Memory is estimated: the mean MEMORY USAGE of some keys of the slot,
 * times its number of keys. Queries only masters and changes nothing.
 */

import { type Command, type Reply, ReplyError, refusal } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import type { ClientPool } from '../client/pool.ts';
import { mastersOf, type Topology } from '../cluster/topology.ts';
import { inChunks } from '../core/collections.ts';
import { SLOT_COUNT } from '../protocol/slots/key-slot.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { isRedirection } from '../protocol/text/server-replies.ts';
import { databasesOf } from './databases.ts';
import { countKeys, keysIn, listKeys } from './slot-keys.ts';

/** Number of keys whose size is queried per slot. */
const sampledKeys = 16;
/** Slots per pipeline, so that a node is not blocked for long. */
const batchSlots = 256;

/** Number of keys or bytes in each slot. Throws a TribError. */
export async function measureSlots(
  pool: ClientPool,
  topology: Topology,
  unit: 'keys' | 'memory',
): Promise<Float64Array> {
  const loads = new Float64Array(SLOT_COUNT);
  await Promise.all(
    mastersOf(topology).map(async (node) => {
      const { slots, view } = node;
      if (view === undefined || view.keyCount === 0) return;
      const client = pool.at(node);
      const own = [...SlotSet.fromRanges(slots)];
      for (const database of await databasesOf(client))
        for (const batch of inChunks(own, batchSlots))
          await measureBatch(client.in(database), database, batch, unit, loads);
    }),
  );
  return loads;
}

/** Adds to `loads`. The client has the database selected. */
async function measureBatch(
  client: NodeClient,
  database: number,
  slots: readonly number[],
  unit: 'keys' | 'memory',
  loads: Float64Array,
): Promise<void> {
  const counts = await countKeys(client, slots, [database]);
  const full = slots.flatMap((slot, index) => {
    const keys = counts[index] ?? 0;
    if (unit === 'keys') loads[slot] = (loads[slot] ?? 0) + keys;
    return keys > 0 ? [{ slot, keys }] : [];
  });
  if (unit === 'keys' || full.length === 0) return;
  const samples = await askAll(
    client,
    full.map(({ slot }) => listKeys(slot, sampledKeys)),
  );
  const sampled = full.flatMap((entry, index) => keysIn(samples[index]).map((key) => ({ ...entry, key })));
  const sizes = await askAll(
    client,
    sampled.map(({ key }) => ['MEMORY', 'USAGE', key]),
  );
  const sums = new Map<number, { bytes: number; samples: number; keys: number }>();
  for (const [index, { slot, keys }] of sampled.entries()) {
    const size = sizes[index];
    // The key has been deleted meanwhile.
    if (typeof size !== 'number') continue;
    const sum = sums.get(slot) ?? { bytes: 0, samples: 0, keys };
    sums.set(slot, { bytes: sum.bytes + size, samples: sum.samples + 1, keys });
  }
  for (const [slot, { bytes, samples: count, keys }] of sums)
    loads[slot] = (loads[slot] ?? 0) + (bytes / count) * keys;
}

async function askAll(client: NodeClient, commands: readonly Command[]): Promise<Reply[]> {
  if (commands.length === 0) return [];
  const replies = await client.pipeline(commands, { repeatable: true });
  for (const [index, reply] of replies.entries()) {
    if (!(reply instanceof ReplyError)) continue;
    // A key in an open slot may have moved meanwhile.
    if (isRedirection(reply.message)) replies[index] = null;
    else throw refusal(client.address, commands[index] ?? [], reply);
  }
  return replies;
}
