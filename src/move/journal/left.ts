/** Compares the journal that an earlier run has left with a plan and with the cluster. */

import { ifFailed } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import type { Topology } from '../../cluster/model/topology.ts';
import { nodeById, slotOwners } from '../../cluster/model/topology.ts';
import { slotsInDoubt } from '../../cluster/slots/slot-facts.ts';
import { sumOf } from '../../core/collections.ts';
import type { MoveAttempt } from '../../losses/evidence/records.ts';
import { attemptsIn, lossReportsIn } from '../../losses/evidence/records.ts';
import type { Entry } from '../../losses/evidence/state.ts';
import type { Plan } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import type { NodeRef } from '../../plan/steps/step-kind.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { isSameRun } from '../../protocol/text/history.ts';
import { askPresence, unseen } from '../../survey/key-presence.ts';
import { countKeys } from '../../survey/slot-keys.ts';
import { readBatches } from './batches.ts';
import type { JournalFolder, LeftJournal } from './folder.ts';
import { Journal } from './journal.ts';

/** Returns the slots that the journal records: of the attempt `attemptId`, or else of all attempts. */
export function slotsOf({ records }: LeftJournal, attemptId?: string): SlotSet {
  return new SlotSet(
    records.flatMap((record) =>
      record.type === 'slots' && (attemptId ?? record.legId) === record.legId
        ? record.slots.map(({ slot }) => slot)
        : [],
    ),
  );
}

/** True if the journal is from a run of these moves. */
export function isOfPlan(left: LeftJournal, { steps }: Plan): boolean {
  const [attempts, slots] = [attemptsIn(left.records), slotsOf(left)];
  const has = (nodes: readonly NodeRef[], { id }: NodeRef): boolean => nodes.some((node) => node.id === id);
  return stepsOf(steps, 'move-slots').some(
    (step) =>
      slots.within(step.slots).size > 0 &&
      attempts.some(
        (attempt) =>
          has([attempt.source, ...attempt.sourceReplicas], step.source) &&
          has([attempt.target, ...attempt.targetReplicas], step.target),
      ),
  );
}

/** Merges the journals into one Journal, which writes no file. */
export async function readJournal(folder: JournalFolder, left: readonly LeftJournal[]): Promise<Journal> {
  const journal = new Journal({ folder, path: undefined });
  await journal.takeOver(left);
  return journal;
}

/**
 * True if all slots of the journal have reached their targets, although its run has not given them all. The other tool or
 * machine has then seen to their keys, so the copies have no further use. Pure.
 */
export function isFinishedElsewhere(left: LeftJournal, topology: Topology): boolean {
  const { records } = left;
  const attempts = attemptsIn(records);
  // A journal that lacks records would look the same, and a verdict has to be repeated.
  if (records.some(({ type }) => type === 'incomplete' || type === 'damage')) return false;
  if (attempts.some(({ isReturn }) => isReturn === true)) return false;
  const [owners, open] = [slotOwners(topology), slotsInDoubt(topology)];
  const hasArrived = ({ id, target, targetReplicas }: MoveAttempt): boolean =>
    [...slotsOf(left, id)].every(
      (slot) => !open.has(slot) && [target, ...targetReplicas].some((node) => node.id === owners[slot]?.id),
    );
  const given = takenSlots(left);
  // An atomic migration ends by itself, without such a record.
  for (const { id, engine } of attempts) if (engine === 'atomic') given.addAll(slotsOf(left, id));
  return [...slotsOf(left)].some((slot) => !given.has(slot)) && attempts.every(hasArrived);
}

function takenSlots({ records }: LeftJournal): SlotSet {
  return SlotSet.fromRanges(records.flatMap((record) => (record.type === 'taking' ? record.slots : [])));
}

/**
 * True if somebody else has finished or undone the move: no slot is open, and one that the run has begun is back with its keys, or has left
 * its source without the run's command. Throws the errors of the system.
 */
export async function isEndedByAnother(
  left: LeftJournal,
  folder: JournalFolder,
  topology: Topology,
  pool: ClientPool,
): Promise<boolean> {
  // After a verdict of missing keys, closed slots are no sign of somebody else: our own `trib fix` closes them.
  const hasVerdict = lossReportsIn(left.records).some(({ keys }) => keys > 0);
  // A journal that lacks records does not show how far its own run has come.
  if (left.records.some(({ type }) => type === 'incomplete')) return false;
  const journal = await readJournal(folder, [left]);
  const [owners, open] = [slotOwners(topology), slotsInDoubt(topology)];
  const entries = [...slotsOf(left)].flatMap((slot) => journal.get(slot) ?? []);
  if (entries.some(({ slot }) => open.has(slot))) return false;
  const attemptOf = ({ attemptId }: Entry): MoveAttempt => journal.stateOf({ id: attemptId }).attempt;
  const sent = new Map<number, number>();
  for (const attempt of journal.attempts)
    for await (const { slot, keys } of readBatches(attempt, journal.batchesOf(attempt)))
      sent.set(slot, (sent.get(slot) ?? 0) + keys.length);

  const hasLeft = (entry: Entry): boolean =>
    [attemptOf(entry).source, ...attemptOf(entry).sourceReplicas].every(
      ({ id }) => id !== owners[entry.slot]?.id,
    );
  const closed = entries.filter((entry) => !hasLeft(entry) && sent.has(entry.slot));
  // A failover or a restart of the source can close its slots too.
  const isSourceSame = closed.every((entry) => isSameRun(attemptOf(entry).source, owners[entry.slot]?.view));
  if (closed.length > 0)
    return (
      !hasVerdict &&
      (isSourceSame || areBack(new SlotSet(closed.map(({ slot }) => slot)), journal, topology, pool))
    );
  const taken = takenSlots(left);
  // Find slots that moved although the run had not finished them. trib 0.5 wrote no "taking" records, so compare its
  // counts instead. Atomic migrations do not count: once begun, they end by themselves.
  const wasUnfinished = ({ slot, keys, fromOffset }: Entry): boolean =>
    fromOffset === undefined &&
    (taken.size > 0 || hasVerdict ? !taken.has(slot) : (sent.get(slot) ?? 0) < keys);
  return entries.filter(hasLeft).some(wasUnfinished);
}

/**
 * True if the slots were rolled back to a source that has failed over since: the target's shard has none of their keys,
 * and the new owner has most of those that were sent. Clients may have deleted the others.
 */
async function areBack(
  closed: SlotSet,
  journal: Journal,
  topology: Topology,
  pool: ClientPool,
): Promise<boolean> {
  const owners = slotOwners(topology);
  let [asked, found] = [0, 0];
  for (const attempt of journal.attempts) {
    const targets = [attempt.target, ...attempt.targetReplicas].flatMap(
      ({ id }) => nodeById(topology, id) ?? [],
    );
    const slots = [...journal.stateOf(attempt).slots.within(closed.ranges())];
    const counts = await Promise.all(
      targets.map((node) => countKeys(pool.at(node), slots).catch(ifFailed([1]))),
    );
    if (sumOf(counts.flat()) > 0) return false;
    for await (const { slot, database, keys } of readBatches(attempt, journal.batchesOf(attempt))) {
      if (!closed.has(slot)) continue;
      const owner = owners[slot];
      // A source that has restarted can have them from a snapshot.
      if (owner === undefined || owner.id === attempt.source.id) return false;
      asked += keys.length;
      found += (
        await askPresence(
          pool.at(owner),
          unseen(
            keys.map(({ name }) => name),
            database,
          ),
          pool.clock,
        )
      ).present.length;
    }
  }
  return found * 2 > asked;
}

/** The slots that the run has begun to move with MIGRATE, and that the shard of their source still owns. */
export function slotsLeftOnSource(left: LeftJournal, topology: Topology): SlotSet {
  const slots = new SlotSet();
  for (const { id, engine, source, sourceReplicas } of attemptsIn(left.records)) {
    const owned = [source, ...sourceReplicas].flatMap((node) => nodeById(topology, node.id)?.slots ?? []);
    if (engine !== 'atomic') slots.addAll(slotsOf(left, id).within(owned));
  }
  return slots;
}
