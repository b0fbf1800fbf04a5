/** Opens slots between two masters, and closes slots on one, with CLUSTER SETSLOT if still necessary. */

import { openSlotsOf } from '../cluster/slots/replica-slots.ts';
import { type StepContext, type StepOutcome, waitFor } from '../context/context.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { setSlots, setStable } from '../move/protocol.ts';
import { warnOfHiddenKeys } from '../move/recovery/hidden-keys.ts';
import { sendAll } from '../move/slot-commands.ts';
import type { CloseOnReplica, CloseSlots, OpenSlots } from '../plan/plan.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import type { OpenSlot } from '../protocol/text/nodes.ts';
import { isMaster } from '../protocol/text/nodes.ts';
import { fetchOwnNode } from '../survey/cluster-nodes.ts';

/** Skips slots that the source no longer owns. */
export async function openSlotsBetween(
  { source, target, slots }: OpenSlots,
  { pool, emit }: StepContext,
): Promise<StepOutcome> {
  const [giver, taker] = [pool.at(source), pool.at(target)];
  const [own, other] = await Promise.all([fetchOwnNode(giver), fetchOwnNode(taker)]);
  if (!isMaster(own)) return 'already';
  const given = SlotSet.fromRanges(own.slots);
  const taken = SlotSet.fromRanges(other?.slots ?? []);
  const wanted = [...SlotSet.fromRanges(slots)].filter((slot) => given.has(slot) && !taken.has(slot));
  const importing = slotsOpenTo(other?.importing ?? [], source.id);
  const migrating = slotsOpenTo(own.migrating, target.id);
  const toImport = wanted.filter((slot) => !importing.has(slot));
  const toMigrate = wanted.filter((slot) => !migrating.has(slot));
  await sendAll(taker, setSlots(toImport, 'IMPORTING', source.id));
  await sendAll(giver, setSlots(toMigrate, 'MIGRATING', target.id));
  await warnOfHiddenKeys({ owner: giver, holder: taker }, toMigrate, { emit });
  return toImport.length + toMigrate.length === 0 ? 'already' : 'done';
}

/** Skips slots whose open state has changed. */
export async function closeSlots(
  { node, state, otherId, slots }: CloseSlots,
  { pool }: StepContext,
): Promise<StepOutcome> {
  const client = pool.at(node);
  const own = await fetchOwnNode(client);
  if (!isMaster(own)) return 'already';
  const wanted = SlotSet.fromRanges(slots);
  const open = own[state].filter(({ slot, nodeId }) => nodeId === otherId && wanted.has(slot));
  await sendAll(client, setStable(open.map(({ slot }) => slot)));
  return open.length === 0 ? 'already' : 'done';
}

/**
 * Sends SETSLOT STABLE to the master, which replicates it whether the slot is open on the master or not (valkey
 * cluster_legacy.c clusterCommandSetSlot). Skips slots that the master has opened meanwhile.
 */
export async function closeOnReplica(
  { replica, master, slots }: CloseOnReplica,
  context: StepContext,
): Promise<StepOutcome> {
  const [follower, leader] = [context.pool.at(replica), context.pool.at(master)];
  const wanted = SlotSet.fromRanges(slots);
  const leftOpen = async (): Promise<number[]> => {
    // Query the replica first: a change that is being replicated has then already reached the master.
    const own = await fetchOwnNode(follower);
    const kept = await fetchOwnNode(leader);
    if (own?.masterId !== master.id || !isMaster(kept)) return [];
    const openOnMaster = new Set(openSlotsOf(kept));
    return openSlotsOf(own).filter((slot) => wanted.has(slot) && !openOnMaster.has(slot));
  };
  const giveUp = () =>
    new TribError('timeout', say`Replica ${mention(replica)} still has open slots.`, {
      hint: `Check whether it is connected to its master. If it is, restart the replica, or remove it with trib del-node and add it again.`,
    });
  // A replica misses the command while it waits for a full synchronization.
  return waitFor(context, giveUp, async () => {
    const open = await leftOpen();
    if (open.length === 0) return undefined;
    await sendAll(leader, setStable(open));
    return 'open';
  });
}

function slotsOpenTo(open: readonly OpenSlot[], otherId: string): Set<number> {
  return new Set(open.filter(({ nodeId }) => nodeId === otherId).map(({ slot }) => slot));
}
