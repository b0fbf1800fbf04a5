/**
 * Finds the slots of which a journal lacks batches, because its file is damaged, cut off or gone. A short journal must not
 * pass for a short move, so the batches that can be read are compared with the key count of each slot.
 */

import type { Entry } from '../../losses/evidence/state.ts';
import { countKeysBySlot } from '../../survey/slot-keys.ts';
import { readBatches } from '../journal/batches.ts';
import type { Journal } from '../journal/journal.ts';
import { isHalfMoved } from '../protocol.ts';
import type { PresentShards } from './present-shards.ts';

interface ShortSlots {
  readonly shardsNow: PresentShards;
  readonly entries: readonly Entry[];
  /** The file itself shows no damage. */
  readonly isWhole: boolean;
}

/** `shardsOfAttempts`: of failed attempts between the same two shards. Throws a TribError or a system error. */
export async function findShortSlots(
  shardsOfAttempts: readonly PresentShards[],
  journal: Journal,
): Promise<ShortSlots[]> {
  const recording = shardsOfAttempts.filter(({ attempt }) => attempt.engine !== 'atomic');
  const named = new Map<number, number>();
  for (const { attempt } of recording)
    for await (const { slot, keys } of readBatches(attempt, journal.batchesOf(attempt)))
      named.set(slot, (named.get(slot) ?? 0) + keys.length);
  const lacking = ({ slot, keys }: Entry): number => keys - (named.get(slot) ?? 0);

  const found: ShortSlots[] = [];
  for (const shardsNow of recording) {
    const { attempt, masters } = shardsNow;
    const isWhole = journal.hasAllBatches(attempt);
    const suspects = journal
      .namedOf(attempt)
      .filter((entry) => lacking(entry) > 0 && !shardsNow.isAway(entry.slot));
    if (suspects.length === 0 || (isWhole && (await isExplained(shardsNow, journal)))) continue;
    const open = suspects.flatMap(({ slot }) =>
      attempt.isReturn === true || isHalfMoved(shardsNow.stateOf(slot)) ? slot : [],
    );
    const unsent = await countKeysBySlot(masters.source, open);
    const entries = suspects.filter((entry) => lacking(entry) > (unsent.get(entry.slot) ?? 0));
    if (entries.length > 0) found.push({ shardsNow, entries, isWhole });
  }
  return found;
}

/** True if counted keys can be in no batch although the file is whole: they were removed, saved, or moved by others. */
async function isExplained(shardsNow: PresentShards, journal: Journal): Promise<boolean> {
  const { attempt } = shardsNow;
  if (journal.isOwn(attempt) || journal.isFinishedElsewhere(attempt)) return true;
  return journal.stateOf(attempt).hasDroppedBatches || (await shardsNow.activity()).mayHaveRemovedOnSource;
}
