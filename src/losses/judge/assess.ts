/**
 * Decides what a failure has cost, for the live run, `trib resume` and `trib fix` alike. Pure.
 *
 * The files of move/observe/ ask the servers, and hand in an observation. Each kind of observation has a table here, and
 * the first row that applies decides. The result is a list of verdicts, which may be empty, and what the run does next.
 *
 * For example, a target dies and its replica is promoted. batches.ts has found that 40 keys of the last batch are lost. If
 * this machine has their copies, the table for targets gives a verdict of 40 lost keys, and leaves them to the put-back.
 * If it has none, and the dead master may still return with the keys, the verdict is only "unknown".
 */

import { sumOf } from '../../core/collections.ts';
import { rangesOf, SlotSet } from '../../protocol/slots/slot-set.ts';
import type { ShardChange } from '../../protocol/text/history.ts';
import { fateOfWrites } from '../../protocol/text/history.ts';
import { isMaster, ownLineOf, ownsAll } from '../../protocol/text/nodes.ts';
import { hasLostSlotsAfterFailure, mayHaveLostWrites } from '../../protocol/text/server-replies.ts';
import { isUnderWay } from '../../protocol/text/slot-migrations.ts';
import type { HandOver, LossReport } from '../evidence/records.ts';
import type { JournalState } from '../evidence/state.ts';
import type {
  MigrationEnd,
  Observation,
  OfElection,
  OfMaster,
  OfMigration,
  OfOwners,
  OfTarget,
} from './observation.ts';
import { undoneElectionOf } from './undone-elections.ts';
import type { FailureVerdict } from './verdict.ts';
import { doubtOfElection } from './verdict.ts';

interface Journal extends Pick<JournalState, 'get' | 'reported'> {
  readonly lossReports: readonly LossReport[];
}

export interface Assessment {
  /** Empty if nothing is lost or in doubt. */
  readonly verdicts: readonly FailureVerdict[];
  /**
   * "go on": the journal continues with the present state. "look again": it is too early to tell. "leave to resume": the operator
   * is told, but a later run can still recover keys.
   */
  readonly next: 'go on' | 'look again' | 'leave to resume';
  /** Slots whose keys may have gone with a claim. They are looked up, whatever the offsets say. */
  readonly unclaimed?: readonly number[];
}

export function assess(journal: Journal, seen: Observation): Assessment {
  switch (seen.of) {
    case 'target':
      return ofTarget(seen);
    case 'owners':
      return ofOwners(seen, journal);
    case 'master':
      return ofMaster(seen, journal);
    case 'migration':
      return ofMigration(seen);
    case 'election':
      return ofElection(seen);
  }
}

const goOn = (...verdicts: FailureVerdict[]): Assessment => ({ verdicts, next: 'go on' });
const leaveToResume = (...verdicts: FailureVerdict[]): Assessment => ({ verdicts, next: 'leave to resume' });
const harmless = goOn();
const tooEarly: Assessment = { verdicts: [], next: 'look again' };

function firstOf(
  rows: readonly (readonly [applies: boolean, Assessment])[],
  otherwise: Assessment,
): Assessment {
  return rows.find(([applies]) => applies)?.[1] ?? otherwise;
}

function ofTarget(failure: OfTarget): Assessment {
  const { fates, holder, mayReturnWithKeys } = failure;
  const verdicts = (['lost', 'unknown'] as const).flatMap((is) => {
    const share = fates.of(is);
    const cause = 'target-failed' as const;
    return share === undefined
      ? []
      : {
          is,
          cause,
          slots: share.slots,
          keys: share.missing,
          names: share.names,
          checked: [...fates.checked],
          failure,
        };
  });
  const elsewhere = verdicts.map((one): FailureVerdict => {
    if (one.keys === 0) return one;
    return holder === undefined
      ? { ...one, is: 'unknown', cause: 'keys-on-former-target' }
      : { ...one, is: 'unknown', cause: 'keys-on-former-replica', holder };
  });
  return firstOf(
    [
      [looksLikeCleanRestart(failure), harmless],
      // Only a run whose plan says so puts the copies back.
      [fates.copies.keys > 0, leaveToResume(...verdicts)],
      [mayReturnWithKeys, leaveToResume(...elsewhere)],
      [holder !== undefined, goOn(...elsewhere)],
    ],
    goOn(...verdicts),
  );
}

/** The fewest keys or slots that show a clean restart. With fewer, clients could have written all of them anew. */
const enoughExamined = 4;

/**
 * True if the target has restarted and still has all that was sent. That counts as a clean shutdown, which no server
 * reports directly.
 */
export function looksLikeCleanRestart({
  attempt,
  change,
  fates,
}: Pick<OfTarget, 'attempt' | 'change' | 'fates'>): boolean {
  if (fates.hasSignOfLoss || fates.mayHaveOldCopies) return false;
  // If the snapshot's offset is known, only a batch that spans it is in question, so no minimum of keys applies.
  if (
    change.is === 'restarted' &&
    change.cut?.replicationId === attempt.target.replicationId &&
    attempt.engine !== 'atomic'
  )
    return true;
  const restarts: ShardChange['is'][] = ['restarted', 'restarted without history', 'changed more than once'];
  return restarts.includes(change.is) && fates.examined >= enoughExamined;
}

/**
 * Reports the keys of moved slots without an owner as in doubt, and leaves them to `trib resume`. A master deletes a
 * slot's keys when it sees a claim with a higher epoch, and a returning node can spread a claim that no master holds
 * any more.
 */
function ofOwners({ attempt, slots, hasCopies }: OfOwners, journal: Journal): Assessment {
  const keys = sumOf(slots, (slot) => journal.get(slot)?.keys ?? 0);
  const doubt: FailureVerdict = {
    is: 'unknown',
    cause: 'slots-without-owner',
    slots: rangesOf(slots),
    keys,
    checked: ['counts'],
    attempt,
    hasCopies,
  };
  return { ...leaveToResume(doubt), unclaimed: slots };
}

/**
 * Judges whether a restart has cost a master keys that it had before. The plan is not the cause, but must neither hide
 * the loss nor overwrite the last files that have these keys.
 */
function ofMaster(
  { before, change, hasAppendOnlyFile, isUnsaved, found, slots }: OfMaster,
  journal: Journal,
): Assessment {
  const held = SlotSet.fromRanges(before.slots);
  const told = [...journal.reported, ...journal.lossReports].filter(
    (one) => !isUnsaved && held.within(one.slots).size > 0,
  );
  const keys = Math.max(0, before.keys - found - sumOf(told, (one) => one.keys));
  const harm = (is: FailureVerdict['is']) =>
    goOn({ is, cause: 'master-restarted', slots, keys, checked: ['counts'], master: before });
  const isEmptied = change.is === 'restarted empty';
  return firstOf(
    [
      [before.keys + found === 0, harmless],
      // An append only file has all but the latest writes, which any failure can cost.
      [hasAppendOnlyFile && found > 0, harmless],
      [isUnsaved && isEmptied && found === 0, harm('lost')],
      // Even a full count is a doubt: the snapshot lacks the later keys, and new keys of clients can make up the
      // number.
      [isUnsaved, harm('unknown')],
      [keys === 0 || fateOfWrites({ to: before }, change) === 'kept', harmless],
      [isEmptied, harm('lost')],
    ],
    harm('unknown'),
  );
}

/**
 * Judges whether an atomic migration has undone writes. That happens if the target takes the slots after its source has
 * resumed serving them, or was replaced.
 */
function ofMigration(seen: OfMigration): Assessment {
  const { handOver, source, target } = seen;
  if (target === undefined) return mayStillTake(seen) ? tooEarly : harmless;
  if (target.task === undefined) return ofForgottenMigration(seen);
  return firstOf(
    [
      [isUnderWay(target.task), tooEarly],
      [target.task.progress !== 'done', harmless],
      [isAfterElection(seen, target), undoneWrites(handOver, 'late-import')],
      [source === undefined, withoutSource(seen)],
      [source?.task?.progress === 'done', harmless],
      [source?.task === undefined && handOver.isInDoubt !== true, harmless],
    ],
    onceYielded(seen, byWrites(seen)),
  );
}

/**
 * Judges a migration that its target no longer lists. If the slots have moved, their keys must be checked: a restarted
 * target keeps the slots that it has taken, but perhaps not their keys.
 */
function ofForgottenMigration(seen: OfMigration): Assessment {
  const { handOver, source, target } = seen;
  if (lists(target, handOver.source.id, handOver) || source?.task === undefined || source.isRepeated)
    return harmless;
  const isLate = mayHaveLostWrites(source.task.message) || hasLostSlotsAfterFailure(source.task.message);
  return onceYielded(seen, {
    ...(isLate ? byWrites(seen) : harmless),
    unclaimed: [...SlotSet.fromRanges(handOver.slots)],
  });
}

/** Returns `then` if the source has yielded the slots to the target's shard. Otherwise decides whether it still may. */
function onceYielded({ handOver, source, target }: OfMigration, then: Assessment): Assessment {
  const promotedId = ownLineOf(target?.lines ?? [])?.masterId;
  return firstOf(
    [
      [source?.task !== undefined && isUnderWay(source.task), tooEarly],
      [lists(source, promotedId ?? handOver.target.id, handOver), then],
      // A target that has become a replica, or has lost its claim, takes no more slots.
      [promotedId !== undefined || lists(target, handOver.source.id, handOver), harmless],
    ],
    // The target is cut off, and owns the slots only in its own view.
    tooEarly,
  );
}

function byWrites(seen: OfMigration): Assessment {
  if (seen.hasSourceWritten === undefined) return withoutSource(seen);
  return seen.hasSourceWritten
    ? undoneWrites(seen.handOver, 'late-hand-over', seen.source?.task !== undefined)
    : harmless;
}

function withoutSource({ handOver, isLast }: OfMigration): Assessment {
  return isLast && handOver.isInDoubt === true ? undoneWrites(handOver, 'late-hand-over') : tooEarly;
}

function undoneWrites(
  handOver: HandOver,
  cause: 'late-import' | 'late-hand-over',
  isSeen = false,
): Assessment {
  return goOn({
    is: 'unknown',
    cause,
    slots: handOver.slots,
    keys: 0,
    checked: ['migrations'],
    handOver,
    isSeen,
  });
}

/** True if that end lists the node as the owner of all slots of the migration. */
export function lists(end: MigrationEnd | undefined, ownerId: string, { slots }: HandOver): boolean {
  return end !== undefined && ownsAll(end.lines, ownerId, SlotSet.fromRanges(slots));
}

/**
 * True if a target that does not answer may still take the slots: it has not been removed, and they have not all gone
 * to a third master.
 */
function mayStillTake({ handOver, source }: OfMigration): boolean {
  const ends = source?.lines.filter(({ id }) => id === handOver.source.id || id === handOver.target.id);
  if (ends === undefined) return true;
  return (
    ends.length === 2 &&
    SlotSet.fromRanges(ends.flatMap(({ slots }) => slots)).within(handOver.slots).size > 0
  );
}

/**
 * True if the target has taken the slots from a source that had been replaced. Both that and an election take the highest epoch,
 * so the epochs show their order. Valkey ends an import when its slots change their owner.
 */
function isAfterElection({ handOver, isSourceReplaced }: OfMigration, { lines }: MigrationEnd): boolean {
  if (handOver.brand !== 'redis') return false;
  const promoted = lines.find(
    (line) => isMaster(line) && handOver.sourceReplicas.some(({ id }) => id === line.id),
  );
  // A promoted replica that has lost its last slots is a replica again, so rely on what this run has seen.
  if (promoted === undefined) return isSourceReplaced;
  return promoted.configEpoch < (ownLineOf(lines)?.configEpoch ?? 0);
}

function ofElection({ before, topology }: OfElection): Assessment {
  const election = undoneElectionOf(before, topology);
  return election === undefined ? harmless : goOn(doubtOfElection('undone-election', election));
}
