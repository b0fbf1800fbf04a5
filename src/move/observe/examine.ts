/** Takes the batches and counts of attempts from the journal, and has judge-batches.ts compare them with the present masters. */

import { sumOf } from '../../core/collections.ts';
import type { Batch, Found, MoveAttempt } from '../../losses/evidence/records.ts';
import {
  type CopyUse,
  judgeCount,
  judgeKeys,
  type Sighting,
  Survivors,
  useOfCopy,
} from '../../losses/judge/batches.ts';
import { KeyFates } from '../../losses/judge/key-fates.ts';
import type { Fate } from '../../protocol/text/history.ts';
import {
  fateOfWrites,
  isIntact,
  isSameRun,
  keepsAllWrites,
  replicationIdOf,
  runIdOf,
} from '../../protocol/text/history.ts';
import { transfersOf } from '../../survey/removals.ts';
import { countKeysBySlot } from '../../survey/slot-keys.ts';
import { nameOfKey } from '../../transfer/live/scope.ts';
import { readBatches } from '../journal/batches.ts';
import type { LeftJournal } from '../journal/folder.ts';
import type { Journal } from '../journal/journal.ts';
import type { PresentShards } from './present-shards.ts';
import { findShortSlots } from './short-slots.ts';

/** How many keys, batches and bytes of values are looked up concurrently. */
const atOnce = { keys: 2000, batches: 64, bytes: 2 ** 26 };
/** The replies about a key take about this much beside its value. */
const bytesOfReply = 16;

/** Caches the survivors of each failure. A second search would mistake keys that were put back for survivors. */
const knownSurvivors = new WeakMap<Journal, Map<string, Survivors>>();

/** Where the copy of a key is now. "journal": it waits there for a run that may put it back. */
export type CopyPlace = 'target' | 'file' | 'journal' | undefined;

/** Does with the copies of a batch what `uses` says for each key, as far as this run may. */
export type UseCopies = (
  sighting: Sighting,
  uses: readonly (CopyUse | undefined)[],
  shardsNow: PresentShards,
) => Promise<readonly CopyPlace[]>;

/**
 * Finds out which keys of the attempts were kept, lost or are in doubt. `shardsOfAttempts`: of attempts between the same two
 * shards, oldest first. Changes nothing, except through `useCopies`. Throws a TribError.
 */
export async function examine(
  shardsOfAttempts: readonly PresentShards[],
  journal: Journal,
  useCopies: UseCopies,
): Promise<KeyFates> {
  const sum = new KeyFates();
  if (shardsOfAttempts.some(({ shown }) => shown.change.cut !== undefined)) sum.checked.add('offsets');
  const failed = shardsOfAttempts.filter(
    ({ attempt, shown }) => !keepsAllWrites(shown.change) || journal.stateOf(attempt).unclaimed.size > 0,
  );
  for (const shardsNow of failed) await addOldCopies(sum, shardsNow, journal);
  const survivors: Survivors[] = [];
  for (const shardsNow of failed) survivors.push(await survivorsOf(shardsNow, journal));
  const dropped = await droppedSlots(failed, journal);
  // Take the newest attempt first: a key that one attempt has left on the source has a newer copy in the next.
  for (const [at, shardsNow] of [...failed.entries()].reverse()) {
    const last = survivors[at] as Survivors;
    const isProven = (batch: Batch, fate: Fate): boolean =>
      fate === 'unknown' && last.follow(batch, batch.keys.length - 1);
    for await (const seen of sightings(shardsNow.attempt, shardsNow, journal, isProven)) {
      const { batch, found } = seen;
      const sighting = { ...seen, isDropped: dropped.has(batch.slot) };
      const fates = judgeKeys(sighting, last);
      sum.examined += fates.length;
      sum.hasSignOfLoss ||= fates.some(
        (fate, index) => fate !== 'kept' && (seen.fate === 'lost' || found[index] !== 'present'),
      );
      const uses = fates.map((fate, index) =>
        fate === 'kept' || batch.keys[index]?.copy === undefined
          ? undefined
          : useOfCopy(found[index] as Found, fate, sighting),
      );
      const places = uses.some(Boolean) ? await useCopies(sighting, uses, shardsNow) : [];
      addKeys(sum, sighting, { fates, uses, places }, shardsNow);
    }
  }
  for (const shardsNow of shardsOfAttempts) await addCounts(sum, shardsNow, journal);
  await addShortSlots(sum, failed, journal);
  return sum;
}

/**
 * Marks the target's served, non-empty slots as in doubt if it may have loaded an old snapshot of them. That can also
 * bring back keys that were never sent.
 */
async function addOldCopies(sum: KeyFates, shardsNow: PresentShards, journal: Journal): Promise<void> {
  const { attempt, masters } = shardsNow;
  if (!shardsNow.mayHaveOldCopies(attempt)) return;
  const served = [...journal.stateOf(attempt).slots].filter(
    (slot) => shardsNow.isServed(slot) && !shardsNow.isAway(slot),
  );
  for (const slot of (await countKeysBySlot(masters.target, served)).keys()) {
    sum.add('unknown', slot, 0);
    sum.mayHaveOldCopies = true;
  }
}

/** Finds the last keys that have survived the failure, across all attempts that went to the same target process. */
async function survivorsOf(shardsNow: PresentShards, journal: Journal): Promise<Survivors> {
  const { runId } = shardsNow.attempt.target;
  const failure = `${runId} ${replicationIdOf(shardsNow.shown.targetInfo)}`;
  const byFailure = knownSurvivors.get(journal) ?? new Map<string, Survivors>();
  knownSurvivors.set(journal, byFailure);
  const known = byFailure.get(failure);
  if (known !== undefined) return known;
  const survivors = new Survivors();
  // If only a claim was lost, survivors prove nothing: that deletes whole slots, whenever their keys arrived.
  const attempts = keepsAllWrites(shardsNow.shown.change)
    ? []
    : journal.attempts.filter(({ target }) => isSameRun(target, shardsNow.attempt.target));
  for (const attempt of attempts)
    for await (const sighting of sightings(attempt, shardsNow, journal, (_, fate) => fate === 'lost'))
      if (!shardsNow.isAway(sighting.batch.slot)) survivors.add(sighting);
  byFailure.set(failure, survivors);
  return survivors;
}

/**
 * Finds the slots whose keys a running target has deleted, as a master does when it loses a slot to a stale claim. One
 * unchanged key shows that it has not.
 */
async function droppedSlots(
  shardsOfAttempts: readonly PresentShards[],
  journal: Journal,
): Promise<Set<number>> {
  const running = shardsOfAttempts.filter(({ attempt, shown }) => isIntact(attempt.target, shown.targetInfo));
  const dropped = new Set(running.flatMap(({ attempt }) => [...journal.stateOf(attempt).unclaimed]));
  for (const shardsNow of running)
    for await (const { batch, found } of sightings(shardsNow.attempt, shardsNow, journal, () => false))
      if (found.includes('same') || batch.keys[0]?.copy === undefined) dropped.delete(batch.slot);
  return dropped;
}

/** Looks up the batches of the attempt that the readings do not show as kept. */
async function* sightings(
  attempt: MoveAttempt,
  shardsNow: PresentShards,
  journal: Journal,
  skips: (batch: Batch, fate: Fate) => boolean,
): AsyncGenerator<Sighting> {
  if (attempt.engine === 'atomic') return;
  const { position } = journal.stateOf(attempt);
  let [waiting, keys, bytes]: [{ batch: Batch; fate: Fate }[], number, number] = [[], 0, 0];
  const maxBytes = Math.min(atOnce.bytes, shardsNow.shown.maxReplyBytes);
  const isReloaded = shardsNow.masters.target.id === attempt.target.id;
  const mayHaveOldCopies = shardsNow.mayHaveOldCopies(attempt);
  const mayBeRefilled = transfersOf(shardsNow.shown.targetInfo ?? new Map()).received > 0;
  const isWatched = journal.isWatched(attempt);
  // Without copies the keys are reported as lost, and the advice to restore them has the caveat.
  const mayHaveSavedEmpty =
    attempt.engine === 'durable' &&
    shardsNow.shown.change.is === 'restarted empty' &&
    (shardsNow.shown.maySave || !isWatched);
  const lookUp = async (): Promise<Sighting[]> => {
    const found = await Promise.all(
      waiting.map(({ batch }) => find(batch, shardsNow, journal.seenOf(attempt))),
    );
    const activity = await shardsNow.activity();
    return waiting.map(({ batch, fate }, index) => ({
      ...{ batch, fate, activity, isReloaded, mayHaveOldCopies, mayBeRefilled, found: found[index] ?? [] },
      ...{ isWatched, mayHaveSavedEmpty },
      isServed: shardsNow.isServed(batch.slot),
      isOutOfHand: journal.isFinishedElsewhere(attempt) || shardsNow.mayHaveLeft(batch),
      isOfFailedRun: !isReloaded || isSameRun(attempt.target, batch.to),
    }));
  };
  for await (const batch of readBatches(attempt, journal.batchesOf(attempt))) {
    const fate = fateOf(batch, attempt, shardsNow, journal);
    if (fate === 'kept' || batch.position < position || batch.keys.length === 0 || skips(batch, fate))
      continue;
    const ownBytes = sumOf(batch.keys, ({ copy }) => (copy?.payload.length ?? 0) + bytesOfReply);
    const isFull = keys >= atOnce.keys || waiting.length >= atOnce.batches || bytes + ownBytes > maxBytes;
    if (isFull && waiting.length > 0) {
      yield* await lookUp();
      [waiting, keys, bytes] = [[], 0, 0];
    }
    waiting.push({ batch, fate });
    keys += batch.keys.length;
    bytes += ownBytes;
  }
  if (waiting.length > 0) yield* await lookUp();
}

/**
 * Looks up the keys of a batch, and corrects the result by the lookup made for the plan. A key that existed then has
 * survived the failure: if it is gone or differs now, a client has done that.
 */
async function find(
  batch: Batch,
  shardsNow: PresentShards,
  seen: LeftJournal['seen'] | undefined,
): Promise<readonly Found[]> {
  const { targetInfo } = shardsNow.shown;
  const id = [runIdOf(targetInfo), replicationIdOf(targetInfo), batch.attemptId, batch.position].join();
  const [now, before] = [await shardsNow.find(batch), seen?.get(id)];
  if (before === undefined) seen?.set(id, now);
  return now.map((place, index) => {
    const first = before?.[index] ?? place;
    return first === 'same' || (place === 'absent' && first !== 'unseen') ? first : place;
  });
}

/**
 * Judges a batch by replication offsets. These show only what the target's shard has received, so the result can be
 * "unknown" if the slot has left that shard or was unclaimed.
 */
function fateOf(
  batch: Pick<Batch, 'slot' | 'from' | 'to'>,
  attempt: MoveAttempt,
  shardsNow: PresentShards,
  journal: Journal,
): Fate {
  const { change, targetInfo } = shardsNow.shown;
  const restart = change.cut !== undefined ? journal.restartThatBegan(change.cut.replicationId) : undefined;
  const isBeyondRestart = restart?.cut !== undefined && fateOfWrites(batch, restart) === 'lost';
  const fate = isBeyondRestart ? 'lost' : fateOfWrites(batch, change);
  if (fate === 'lost' && shardsNow.isAway(batch.slot)) return 'unknown';
  // A master deletes the keys of a slot that it loses, and so can a replica that has missed the end of an atomic migration.
  const deletes = attempt.engine === 'atomic' || isIntact(attempt.target, targetInfo);
  return fate === 'kept' && deletes && journal.stateOf(attempt).unclaimed.has(batch.slot) ? 'unknown' : fate;
}

/** By key of a batch. */
interface Judged {
  readonly fates: readonly Fate[];
  readonly uses: readonly (CopyUse | undefined)[];
  readonly places: readonly CopyPlace[];
}

function addKeys(
  sum: KeyFates,
  sighting: Sighting,
  { fates, uses, places }: Judged,
  shardsNow: PresentShards,
): void {
  const { batch, found, activity } = sighting;
  sum.checked.add('names');
  for (const [index, { name, copy }] of batch.keys.entries()) {
    const [fate = 'unknown', use, place] = [fates[index], uses[index], places[index]];
    if (fate === 'kept' || (place === 'target' && use === 'put back')) continue;
    const shownName = nameOfKey({ db: batch.database, key: name.latin1Slice() });
    if (place === 'target') {
      sum.add('unknown', batch.slot, 0, shownName);
      sum.unproven++;
      continue;
    }
    const isGone = fate === 'lost' || found[index] === 'absent';
    sum.add(fate, batch.slot, Number(isGone), shownName);
    // The number of missing keys is approximate: a client may have deleted this one right before its MIGRATE.
    if (copy === undefined && activity.hasWrites && activity.mayHaveRemoved) sum.isExact = false;
    sum.mayHaveOldCopies ||= sighting.mayHaveOldCopies === true;
    sum.hasUnseen ||= found[index] === 'unseen';
    if (place === 'file' && isGone) sum.setAside++;
    if (place !== 'journal') continue;
    const { copies } = sum;
    copies.keys++;
    copies.isExact &&= found[index] === 'absent';
    copies.mayBeDeleted ||= use === 'set aside';
    copies.oldestMs = Math.min(copies.oldestMs, batch.begunMs ?? shardsNow.attempt.begunMs);
  }
}

async function addCounts(sum: KeyFates, shardsNow: PresentShards, journal: Journal): Promise<void> {
  const { attempt } = shardsNow;
  const at = (offset: number | undefined) =>
    offset === undefined ? undefined : { ...attempt.target, offset };
  const atRisk = journal
    .unnamedOf(attempt)
    // The source keeps all keys of an atomic migration until its end.
    .filter(({ slot }) => attempt.engine !== 'atomic' || shardsNow.stateOf(slot) !== 'stable')
    .map((entry) => ({
      entry,
      fate: fateOf(
        { slot: entry.slot, from: at(entry.fromOffset), to: at(entry.toOffset) },
        attempt,
        shardsNow,
        journal,
      ),
    }))
    .filter(({ fate }) => fate !== 'kept');
  if (atRisk.length === 0) return;
  sum.checked.add('counts');
  const counts = await shardsNow.count(atRisk.map(({ entry }) => entry.slot));
  const activity = await shardsNow.activity();
  if (activity.hasWrites) sum.isExact = false;
  for (const { entry, fate: ofReadings } of atRisk) {
    const found = (counts.get(entry.slot) ?? 0) + sum.missingIn(entry.slot);
    const { fate, missing } = judgeCount(entry, ofReadings, found, activity);
    sum.add(fate, entry.slot, missing);
    sum.examined++;
    sum.hasSignOfLoss ||= missing > 0 || ofReadings === 'lost';
  }
}

/** Judges by their counts the slots of which the journal lacks batches. */
async function addShortSlots(
  sum: KeyFates,
  failed: readonly PresentShards[],
  journal: Journal,
): Promise<void> {
  for (const { shardsNow, entries, isWhole } of await findShortSlots(failed, journal)) {
    const { attempt } = shardsNow;
    const from = attempt.isContinued === true ? undefined : attempt.target;
    const counts = await shardsNow.count(entries.map(({ slot }) => slot));
    const activity = await shardsNow.activity();
    for (const entry of entries) {
      const found = (counts.get(entry.slot) ?? 0) + sum.missingIn(entry.slot);
      const ofReadings = fateOf({ slot: entry.slot, from }, attempt, shardsNow, journal);
      const { fate, missing } = judgeCount(entry, ofReadings, found, activity);
      if (fate === 'kept' || (isWhole && missing === 0)) continue;
      sum.add(fate, entry.slot, missing);
      sum.checked.add('counts');
      sum.incompleteIds.add(attempt.id);
      sum.isExact &&= !activity.hasWrites;
      sum.hasSignOfLoss = true;
    }
  }
}
