/**
 * Finds the hidden keys that may be old copies, for moves, roll-backs and repairs; see
 * cluster/slots/old-copies.ts. Only reads.
 */

import type { NodeClient } from '../../client/node-client.ts';
import { type HiddenKeys, mayHaveLoadedKeys, mayHaveOldData } from '../../cluster/slots/old-copies.ts';
import { inChunks, sumOf } from '../../core/collections.ts';
import type { MoveAttempt } from '../../losses/evidence/records.ts';
import type { SlotsView } from '../../losses/evidence/state.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { cutOf, isSameRun, replicationIdOf } from '../../protocol/text/history.ts';
import type { InfoFields } from '../../protocol/text/info.ts';
import { commandStats } from '../../protocol/text/info.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { askInfo, transfersOf } from '../../survey/removals.ts';
import { countKeysBySlot, keysIn, listKeys } from '../../survey/slot-keys.ts';

const keysAtOnce = 1000;

export interface Master {
  readonly client: NodeClient;
  /** Its own line of CLUSTER NODES. */
  readonly own: Pick<NodeLine, 'id' | 'slots' | 'migrating'>;
  readonly info: InfoFields;
}

export interface Journaled {
  readonly attempt: MoveAttempt;
  readonly slots: SlotsView;
}

/** Counts the holder's keys in those `slots` that the owner serves alone, if they may be old copies. Throws a TribError. */
export async function findPossibleCopies(
  holder: Master,
  owner: Master,
  slots: Iterable<number>,
  journal: readonly Journaled[],
): Promise<HiddenKeys[]> {
  const isSuspect = mayHaveOldData(holder.info) || hasReplaced(owner, holder);
  if (!isSuspect && !mayHaveLoadedKeys(holder.info)) return [];
  const served = SlotSet.fromRanges(owner.own.slots);
  for (const { slot } of owner.own.migrating) served.delete(slot);
  for (const slot of SlotSet.fromRanges(holder.own.slots)) served.delete(slot);
  const watched = journal.filter(({ attempt }) => isWatched(holder, attempt) && !isOfTarget(owner, attempt));
  const unknown = [...slots].filter(
    (slot) => served.has(slot) && !watched.some((one) => one.slots.has(slot)),
  );
  if (unknown.length === 0) return [];
  const hidden: HiddenKeys[] = [];
  for (const [slot, keys] of await countKeysBySlot(holder.client, unknown))
    hidden.push({ slot, keys, shared: await countShared(holder.client, owner.client, slot, keys) });
  // Keys that the journal shows as sent, and that the owner lacks, are no old copies: failovers of both shards have
  // closed the slots of an unfinished move.
  const isSent = ({ slot, shared }: HiddenKeys): boolean =>
    shared === 0 &&
    journal.some(
      ({ attempt, slots }) => slots.has(slot) && isOfTarget(holder, attempt) && !isOfTarget(owner, attempt),
    );
  if (hidden.every(isSent)) return [];
  if (isSuspect) return hidden;
  if (sumOf(hidden, ({ keys }) => keys) > (await askArrivals(holder.client))) return hidden;
  // Keys on both masters are suspect: a moved key is gone from its source, unless that has failed during a MIGRATE.
  return hidden.some(({ shared }) => shared > 0)
    ? hidden.map((one) => ({ ...one, mayHaveArrived: true }))
    : [];
}

/**
 * True if the owner was promoted from the holder's replication stream. A target that is replaced before it has a slot
 * returns as a master, with the keys that it had then.
 */
function hasReplaced(owner: Master, holder: Master): boolean {
  const stream = replicationIdOf(holder.info);
  return stream !== undefined && stream === cutOf(owner.info)?.replicationId;
}

/** The commands since the start of a server that can have put a key into a slot of another master. 0 if it does not tell. */
async function askArrivals(client: NodeClient): Promise<number> {
  const info = await askInfo(client);
  return info === undefined ? 0 : transfersOf(info).received + (commandStats(info).get('asking')?.calls ?? 0);
}

/** True if the attempt has begun with this process of the holder, so that its keys of those slots are from that move. */
function isWatched({ own, info }: Master, attempt: MoveAttempt): boolean {
  const recordedNodes =
    attempt.isReturn === true
      ? [attempt.source]
      : attempt.isContinued === true
        ? []
        : [attempt.target, ...attempt.targetReplicas];
  return recordedNodes.some((node) => node.id === own.id && isSameRun(node, info));
}

/**
 * True if the master was in the shard of the attempt's target. If both owner and holder were, that shard has split, and
 * the holder may have its keys from replication.
 */
function isOfTarget({ own }: Master, attempt: MoveAttempt): boolean {
  return (
    attempt.isReturn !== true && [attempt.target, ...attempt.targetReplicas].some(({ id }) => id === own.id)
  );
}

async function countShared(
  holder: NodeClient,
  owner: NodeClient,
  slot: number,
  count: number,
): Promise<number> {
  const keys = keysIn(await holder.callOrFail(listKeys(slot, count), { repeatable: true }));
  const questions = inChunks(keys, keysAtOnce).map((some) => ['EXISTS', ...some]);
  const replies = await owner.pipeline(questions, { repeatable: true });
  return sumOf(replies, (reply) => (typeof reply === 'number' ? reply : 0));
}
