/** Takes the batches and counts of attempts from the journal, and has judge-batches.ts compare them with the present masters. */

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
import type { Batch, Found, MoveAttempt } from '../journal/records.ts';
import { type Evident, Gaps, withDoubts } from './doubts.ts';
import { isKeyAbsent, judgeCount, judgeKeys, mayBeWhole, type Sighting, Survivors } from './judge-batches.ts';
import { KeyFates } from './key-fates.ts';
import type { Scene } from './scene.ts';

/** The number of keys or batches that are looked up concurrently. */
const atOnce = { keys: 2000, batches: 64 };

/** Caches the survivors of each failure. A second search would mistake keys that were put back for survivors. */
const knownSurvivors = new WeakMap<Journal, Map<string, Evident>>();

/** Puts back the lost keys of a batch, if this run may. Returns how they stand afterwards. */
export type Restore = (
  sighting: Sighting,
  fates: readonly Fate[],
  scene: Scene,
) => Promise<{ readonly fates: readonly Fate[]; readonly found: readonly Found[] }>;

/**
 * Finds out which keys of the attempts were kept, lost or are in doubt. `scenes`: of attempts between the same two
 * shards, oldest first. Changes nothing, except through `restore`. Throws a TribError.
 */
export async function examine(
  scenes: readonly Scene[],
  journal: Journal,
  restore?: Restore,
): Promise<KeyFates> {
  const sum = new KeyFates();
  if (scenes.some(({ shown }) => shown.change.cut !== undefined)) sum.checked.add('offsets');
  const failed = scenes.filter(
    ({ attempt, shown }) => !keepsAllWrites(shown.change) || journal.stateOf(attempt).unclaimed.size > 0,
  );
  for (const scene of failed) await addOldCopies(sum, scene, journal);
  const survivors: Evident[] = [];
  for (const scene of failed) survivors.push(await survivorsOf(scene, journal));
  // Take the newest attempt first: a key that one attempt has left on the source has a newer copy in the next.
  for (const [at, scene] of [...failed.entries()].reverse()) {
    const evident = survivors[at] as Evident;
    const last = evident.proven;
    const isProven = (batch: Batch, fate: Fate): boolean =>
      fate === 'unknown' && last.follow(batch, batch.keys.length - 1);
    for await (const seen of sightings(scene.attempt, scene, journal, isProven)) {
      const sighting = withDoubts(seen, evident);
      const fates = judgeKeys(sighting, last);
      sum.examined += fates.length;
      sum.hasSignOfLoss ||= fates.some(
        (fate, index) => fate !== 'kept' && (seen.fate === 'lost' || seen.found[index] !== 'present'),
      );
      const after = scene.attempt.engine === 'durable' ? await restore?.(sighting, fates, scene) : undefined;
      addKeys(sum, { ...sighting, found: after?.found ?? sighting.found }, after?.fates ?? fates, scene);
    }
  }
  for (const scene of scenes) await addCounts(sum, scene, journal);
  return sum;
}

/**
 * Marks the target's served, non-empty slots as in doubt if it may have loaded an old snapshot of them. That can also
 * bring back keys that were never sent.
 */
async function addOldCopies(sum: KeyFates, scene: Scene, journal: Journal): Promise<void> {
  const { attempt, masters } = scene;
  if (!scene.mayHaveOldCopies(attempt)) return;
  const served = [...journal.stateOf(attempt).slots].filter(
    (slot) => scene.isServed(slot) && !scene.isAway(slot),
  );
  for (const slot of (await countKeysBySlot(masters.target, served)).keys()) {
    sum.add('unknown', slot, 0);
    sum.mayHaveOldCopies = true;
  }
}

/** Finds the last keys that have survived the failure, across all attempts that went to the same target process. */
async function survivorsOf(scene: Scene, journal: Journal): Promise<Evident> {
  const { runId } = scene.attempt.target;
  const failure = `${runId} ${replicationIdOf(scene.shown.targetInfo)}`;
  const byFailure = knownSurvivors.get(journal) ?? new Map<string, Evident>();
  knownSurvivors.set(journal, byFailure);
  const known = byFailure.get(failure);
  if (known !== undefined) return known;
  const survivors = { proven: new Survivors(), apparent: new Survivors(), gaps: new Gaps() };
  // If only a claim was lost, survivors prove nothing: that deletes whole slots, whenever their keys arrived.
  const attempts = keepsAllWrites(scene.shown.change)
    ? []
    : journal.attempts.filter(({ target }) => isSameRun(target, scene.attempt.target));
  for (const attempt of attempts)
    for await (const sighting of sightings(attempt, scene, journal, (_, fate) => fate === 'lost')) {
      if (scene.isAway(sighting.batch.slot)) continue;
      survivors.proven.add(sighting);
      survivors.gaps.add(sighting);
      survivors.apparent.add({ ...sighting, mayHaveOldCopies: false });
    }
  byFailure.set(failure, survivors);
  return survivors;
}

/** Looks up the batches of the attempt that the readings do not show as kept. */
async function* sightings(
  attempt: MoveAttempt,
  scene: Scene,
  journal: Journal,
  skips: (batch: Batch, fate: Fate) => boolean,
): AsyncGenerator<Sighting> {
  if (attempt.engine === 'atomic') return;
  const { position } = journal.stateOf(attempt);
  let [waiting, keys]: [{ batch: Batch; fate: Fate }[], number] = [[], 0];
  const isReloaded = scene.masters.target.id === attempt.target.id;
  const mayHaveOldCopies = scene.mayHaveOldCopies(attempt);
  const mayBeRefilled = transfersOf(scene.shown.targetInfo ?? new Map()).received > 0;
  const lookUp = async (): Promise<Sighting[]> => {
    const found = await Promise.all(waiting.map(({ batch }) => find(batch, scene, journal.seenOf(attempt))));
    const activity = await scene.activity();
    return waiting.map(({ batch, fate }, index) => ({
      ...{ batch, fate, activity, isReloaded, mayHaveOldCopies, mayBeRefilled, found: found[index] ?? [] },
      isServed: scene.isServed(batch.slot),
      isElectedAgain:
        isReloaded &&
        scene.shown.change.cut !== undefined &&
        isSameRun(attempt.target, scene.shown.targetInfo),
      mayBeWhole: (isReloaded || !journal.isOwn(attempt)) && mayBeWhole(batch, scene.shown.change),
      mayHaveSavedEmpty: scene.shown.change.is === 'restarted empty' && !journal.isOwn(attempt),
      isOfFailedRun: !isReloaded || isSameRun(attempt.target, batch.to),
    }));
  };
  for await (const batch of readBatches(attempt, journal.batchesOf(attempt))) {
    const fate = fateOf(batch, attempt, scene, journal);
    if (fate === 'kept' || batch.position < position || batch.keys.length === 0 || skips(batch, fate))
      continue;
    waiting.push({ batch, fate });
    keys += batch.keys.length;
    if (keys < atOnce.keys && waiting.length < atOnce.batches) continue;
    yield* await lookUp();
    [waiting, keys] = [[], 0];
  }
  if (waiting.length > 0) yield* await lookUp();
}

/**
 * Looks up the keys of a batch, and corrects the result by the lookup made for the plan. A key that existed then has
 * survived the failure: if it is gone or differs now, a client has done that.
 */
async function find(
  batch: Batch,
  scene: Scene,
  seen: LeftJournal['seen'] | undefined,
): Promise<readonly Found[]> {
  const { targetInfo } = scene.shown;
  const id = [runIdOf(targetInfo), replicationIdOf(targetInfo), batch.attemptId, batch.position].join();
  const [now, before] = [await scene.find(batch), seen?.get(id)];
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
  scene: Scene,
  journal: Journal,
): Fate {
  const { change, targetInfo } = scene.shown;
  const restart = change.cut !== undefined ? journal.restartThatBegan(change.cut.replicationId) : undefined;
  const isBeyondRestart = restart?.cut !== undefined && fateOfWrites(batch, restart) === 'lost';
  const fate = isBeyondRestart ? 'lost' : fateOfWrites(batch, change);
  if (fate === 'lost' && scene.isAway(batch.slot)) return 'unknown';
  // A master deletes the keys of a slot that it loses, and so can a replica that has missed the end of an atomic migration.
  const deletes = attempt.engine === 'atomic' || isIntact(attempt.target, targetInfo);
  return fate === 'kept' && deletes && journal.stateOf(attempt).unclaimed.has(batch.slot) ? 'unknown' : fate;
}

function addKeys(sum: KeyFates, sighting: Sighting, fates: readonly Fate[], scene: Scene): void {
  const { batch, found, activity } = sighting;
  sum.checked.add('names');
  for (const [index, { name, copy }] of batch.keys.entries()) {
    const fate = fates[index] ?? 'unknown';
    if (fate === 'kept') continue;
    const isGone = fate === 'lost' || isKeyAbsent(found[index]);
    sum.add(fate, batch.slot, Number(isGone), nameOfKey({ db: batch.database, key: name.latin1Slice() }));
    // The number of missing keys is approximate: a client may have deleted this one right before its MIGRATE.
    if (copy === undefined && activity.hasWrites && activity.mayHaveRemoved) sum.isExact = false;
    sum.mayHaveOldCopies ||= sighting.mayHaveOldCopies === true;
    sum.hasUnseen ||= found[index] === 'unseen';
    if (copy === undefined || isWithheld(batch, found[index], scene)) continue;
    const { copies } = sum;
    copies.keys++;
    copies.isExact &&= found[index] === 'absent';
    copies.mayBeDeleted ||= mayBeDeleted(sighting, fate);
    copies.oldestMs = Math.min(copies.oldestMs, batch.begunMs ?? scene.attempt.begunMs);
  }
}

const withheld = new Set<Found | undefined>(['present', 'elsewhere', 'overtaken', 'unconfirmed']);

/** True if the copy of a key that was not kept for sure must not be put back: the key exists or is in doubt, or its slot has moved on. */
export function isWithheld(batch: Batch, found: Found | undefined, scene: Scene): boolean {
  return withheld.has(found) || scene.mayHaveLeft(batch);
}

/**
 * True if a client may have deleted an absent key. That holds even for a lost key, because deleting it afterwards
 * leaves no trace.
 */
export function mayBeDeleted({ activity, isServed, mayHaveSavedEmpty }: Sighting, fate: Fate): boolean {
  if (mayHaveSavedEmpty === true) return true;
  return fate === 'unknown' || (isServed && activity.sinceFailure !== 'nothing' && activity.mayHaveRemoved);
}

async function addCounts(sum: KeyFates, scene: Scene, journal: Journal): Promise<void> {
  const { attempt } = scene;
  const at = (offset: number | undefined) =>
    offset === undefined ? undefined : { ...attempt.target, offset };
  const atRisk = journal
    .unnamedOf(attempt)
    // The source keeps all keys of an atomic migration until its end.
    .filter(({ slot }) => attempt.engine !== 'atomic' || scene.stateOf(slot) !== 'stable')
    .map((entry) => ({
      entry,
      fate: fateOf(
        { slot: entry.slot, from: at(entry.fromOffset), to: at(entry.toOffset) },
        attempt,
        scene,
        journal,
      ),
    }))
    .filter(({ fate }) => fate !== 'kept');
  if (atRisk.length === 0) return;
  sum.checked.add('counts');
  const counts = await scene.count(atRisk.map(({ entry }) => entry.slot));
  const activity = await scene.activity();
  if (activity.hasWrites) sum.isExact = false;
  for (const { entry, fate: ofReadings } of atRisk) {
    const found = (counts.get(entry.slot) ?? 0) + sum.missingIn(entry.slot);
    const { fate, missing } = judgeCount(entry, ofReadings, found, activity);
    sum.add(fate, entry.slot, missing);
    sum.examined++;
    sum.hasSignOfLoss ||= missing > 0 || ofReadings === 'lost';
  }
}
