/** Plans the steps that the journals of earlier runs call for: putting keys back, and deleting old copies. */

import { nodeById, type Topology } from '../../cluster/model/topology.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import type { Context } from '../../context/context.ts';
import { advice, asAlternative, withFlag } from '../../core/advice.ts';
import { filterAsync, sumOf } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { ifSystemError, unlessSystemError } from '../../core/expected-errors.ts';
import { say } from '../../core/text.ts';
import type { TribEvent } from '../../events/events.ts';
import {
  attemptsIn,
  handOversIn,
  inventoriesIn,
  type Leftover,
  lossReportsIn,
  type MoveAttempt,
  type ServerStats,
} from '../../losses/evidence/records.ts';
import { undoneElectionOf } from '../../losses/judge/undone-elections.ts';
import { operationTraits } from '../../plan/operation-traits.ts';
import type { Plan } from '../../plan/plan.ts';
import { slotsOfPlan } from '../../plan/slots-of-plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import type { DeleteOldCopies, PutBack } from '../../plan/steps/recovery.ts';
import type { NodeRef } from '../../plan/steps/step-kind.ts';
import { type SlotRange, SlotSet } from '../../protocol/slots/slot-set.ts';
import { isSameRun } from '../../protocol/text/history.ts';
import type { JournalFolder, LeftJournal } from '../journal/folder.ts';
import type { Journal } from '../journal/journal.ts';
import { isEndedByAnother, isOfPlan, readJournal, slotsOf } from '../journal/left.ts';
import { blockedByUnfinished, folderOf, leftJournals, unfinishedMove } from '../journal/open.ts';
import { examine } from '../observe/examine.ts';
import { PresentShards } from '../observe/present-shards.ts';
import { byShards, failedAttempts, mastersOf } from '../observe/target.ts';
import { discardJournal } from './discard.ts';
import { doubtsOfIncomplete } from './incomplete.ts';
import { findOldCopies, oldCopiesLeft } from './old-copies.ts';
import { foreseeCopies } from './put-back.ts';
import { recordVerdicts } from './review.ts';
import { erasedBy, refuseBesideUnsaved } from './unsaved-masters.ts';

export interface EarlierRuns {
  /** The journals of earlier runs that this one continues. Without them, such journals are only mentioned. */
  readonly left?: readonly LeftJournal[];
  /** The masters to which an earlier run of the plan has moved slots. */
  readonly earlierTargets?: readonly NodeRef[];
  /** The plan that an earlier run of the request has left. This run restores its temporary settings. */
  readonly earlierPlan?: Plan;
  /** Journals of that run whose slots this plan moves again, and whose keys have just been found in place. */
  readonly checked?: readonly LeftJournal[];
}

/** The journals of earlier runs that a run continues, and those that it replaces. */
export interface Inherited {
  readonly left: LeftJournal[];
  readonly superseded: LeftJournal[];
}

/** Loads what earlier runs have left into the journal of an approved plan. */
export async function inheritJournal(
  journal: Journal,
  plan: Plan,
  topology: Topology,
  context: Context,
  earlier: EarlierRuns,
): Promise<Inherited> {
  // Read the journals again: another run may have used them while this one waited for its approval.
  const found = earlier.left?.length === 0 ? [] : leftJournals(plan, topology, context);
  const left = asPlanned(found, earlier.left ?? []);
  const others = found.filter((one) => left.every(({ path }) => path !== one.path));
  const superseded = others.filter(
    (one) => (!earlier.left || isChecked(one, earlier)) && isSuperseded(one, plan, topology, earlier),
  );
  inheritLeftovers(found, plan, journal);
  for (const handOver of superseded.flatMap(({ records }) => handOversIn(records)))
    journal.setHandOver(handOver);
  await journal.takeOver(left);
  recordVerdicts(journal, doubtsOfIncomplete(left, topology));
  const finished = others.filter((one) => one.isFinishedElsewhere === true && !superseded.includes(one));
  // The other tool has not made its target save, and the copies of those keys are deleted below.
  const needsSave = (one: LeftJournal): boolean =>
    superseded.includes(one) || finished.includes(one) || emptiesSource(plan, one, topology);
  journal.addEarlierTargets(
    ...(earlier.earlierTargets ?? []),
    ...others
      .filter(needsSave)
      .flatMap(({ records }) => attemptsIn(records).map(({ target }) => target))
      .filter(({ id }) => nodeById(topology, id)?.role === 'master'),
  );
  // Delete the superseded journals of other moves now. By them, keys that this plan moves back would look like old
  // copies.
  journal.folder?.forget(superseded.filter((one) => !isOfPlan(one, plan)));
  for (const one of finished) await discardJournal(one, journal.folder as JournalFolder, topology, context);
  return { left, superseded };
}

/** Selects the journals for which the plan was made, with the lookups of that time: clients may have deleted keys since. */
function asPlanned(found: readonly LeftJournal[], planned: readonly LeftJournal[]): LeftJournal[] {
  return found.flatMap((one) =>
    planned.filter(({ path }) => path === one.path).map(({ seen }) => ({ ...one, seen })),
  );
}

/** True if the plan erases the files of a source in this journal. They may have the only copy of unsaved keys. */
function emptiesSource(plan: Plan, { records }: LeftJournal, topology: Topology): boolean {
  const ids = erasedBy(plan, topology);
  return attemptsIn(records).some(({ source }) => ids.includes(source.id));
}

/** The keys that broken MIGRATE commands may have left on both masters, by slot. */
function leftoversOf({ records }: LeftJournal): [number, readonly Leftover[]][] {
  const latest = new Map(
    records.flatMap((record) => (record.type === 'leftovers' ? [[record.slot, record.keys] as const] : [])),
  );
  return [...latest].filter(([, keys]) => keys.length > 0);
}

/** Copies the leftovers in the plan's slots from earlier journals, also from those that the plan does not continue. */
function inheritLeftovers(others: readonly LeftJournal[], plan: Plan, journal: Journal): void {
  const planned = slotsOfPlan(plan);
  for (const [slot, keys] of others.flatMap(leftoversOf))
    if (planned.has(slot)) journal.setLeftovers(slot, keys);
}

/**
 * True if no later run needs this journal: the plan moves some of its slots again, and no failure has cost
 * keys since.
 */
function isSuperseded(left: LeftJournal, plan: Plan, topology: Topology, earlier: EarlierRuns): boolean {
  const stands = ({ id, runId, replicationId }: ServerStats): boolean => {
    const { role, view } = nodeById(topology, id) ?? {};
    const isSameStream = view?.replication.id === replicationId || view?.replication.former === undefined;
    return role === 'master' && isSameRun({ runId }, view) && isSameStream;
  };
  return (
    slotsOf(left).within(slotsOfPlan(plan).ranges()).size > 0 &&
    leftoversOf(left).every(([slot]) => slotsOfPlan(plan).has(slot)) &&
    left.records.every(({ type }) => type !== 'damage' && type !== 'unclaimed') &&
    inventoriesIn(left.records).every((inventory) => undoneElectionOf(inventory, topology) === undefined) &&
    (isChecked(left, earlier) ||
      attemptsIn(left.records).every(({ source, target }) => stands(source) && stands(target)))
  );
}

function isChecked({ path }: LeftJournal, { checked = [] }: EarlierRuns): boolean {
  return checked.some((one) => one.path === path);
}

/**
 * Warns of unfinished moves from this machine that the plan does not continue, without judging them. Throws a TribError
 * ("unsafe") if one of them lacks keys and the plan would move its slots or erase the files of its source, or if the
 * plan moves a slot to a master that has old copies in it: deleted keys would be back.
 */
export async function* refuseBesideUnfinished(
  plan: Plan,
  topology: Topology,
  context: Context,
  earlier: EarlierRuns = {},
): AsyncGenerator<TribEvent, void> {
  await refuseBesideUnsaved(plan, topology, context, earlier);
  if (operationTraits[plan.operation].followsLosses) return;
  const left = leftJournals(plan, topology, context).filter(
    (one) =>
      !earlier.left?.some(({ path }) => path === one.path) && !isSuperseded(one, plan, topology, earlier),
  );
  const unfinished = await stillUnfinished(left, plan, topology, context);
  if (unfinished.length > 0) yield unfinishedMove(topology);
  const moves = stepsOf(plan.steps, 'move-slots');
  const movesSlots = (one: LeftJournal): boolean =>
    moves.some(({ slots }) => slotsOf(one).within(slots).size > 0);
  // A reshard that is repeated finds its slots on the target, and must not call that a success.
  const isRepeated = plan.operation === 'reshard' && plan.steps.length === 0;
  const atStake = unfinished.filter(
    (one) => isRepeated || movesSlots(one) || emptiesSource(plan, one, topology),
  );
  const { lostKeys, missingKeys, copiedKeys } = await recoverySteps(atStake, plan, topology, context);
  // Add the losses of earlier verdicts. The journal has continued from the remaining keys, so they are not found again.
  const judged = sumOf(
    atStake.flatMap(({ records }) => lossReportsIn(records)),
    ({ keys }) => keys,
  );
  if ((isRepeated ? lostKeys : missingKeys + judged) > 0)
    throw blockedByUnfinished(missingKeys + judged, topology, copiedKeys > 0);
  const { deletions } = await recoverySteps(left.filter(movesSlots), plan, topology, context);
  const revived = deletions.filter(({ node, slots, keys }) =>
    moves.some(
      (move) =>
        keys > 0 && move.target.id === node.id && SlotSet.fromRanges(slots).within(move.slots).size > 0,
    ),
  );
  if (revived.length > 0) throw oldCopiesLeft(revived, true);
}

/** Leaves out the moves that somebody else has finished or undone. */
export async function stillUnfinished(
  left: readonly LeftJournal[],
  plan: Plan,
  topology: Topology,
  context: Context,
): Promise<LeftJournal[]> {
  const folder = folderOf(plan, context);
  if (folder === undefined) return [];
  return filterAsync(
    left,
    async (one) => !(await isEndedByAnother(one, folder, topology, context.pool).catch(ifSystemError(false))),
  );
}

/**
 * Throws a TribError ("unsafe") for a roll-back while copies of lost keys wait to be put back. After a roll-back, no
 * server would show whether a missing key was lost, or had returned to its source and was deleted there.
 */
export async function refuseRollBackBeforePutBack(
  left: readonly LeftJournal[],
  plan: Plan,
  topology: Topology,
  context: Context,
): Promise<void> {
  if (stepsOf(plan.steps, 'roll-back').length === 0 || context.options.allowDataLoss === true) return;
  const { putBacks } = await recoverySteps(left, plan, topology, context);
  if (putBacks.length === 0) return;
  const keys = sumOf(putBacks, (step) => step.keys);
  throw new TribError(
    'unsafe',
    `The target has failed since the move, and may lack ${counted(keys, 'key')} of which this machine has copies. After a roll-back, trib could not put all of them back.`,
    {
      unchanged: true,
      reason: 'data-at-risk',
      hint: [
        say`This puts them back and finishes the move, which you can undo afterwards: ${advice`trib resume ${seedsOf(topology)}`}`,
        asAlternative(withFlag('To roll back anyway, add --allow-data-loss.', '--allow-data-loss')),
      ],
    },
  );
}

interface Recovery {
  readonly putBacks: PutBack[];
  readonly deletions: DeleteOldCopies[];
  readonly lostKeys: number;
  readonly missingKeys: number;
  /** Those of the missing keys of which this machine has copies. */
  readonly copiedKeys: number;
}

/** The steps that the journal calls for. `spared`: slots that others are moving. Throws a TribError. */
export async function recoverySteps(
  left: readonly LeftJournal[],
  plan: Plan,
  topology: Topology,
  context: Context,
  spared: readonly SlotRange[] = [],
): Promise<Recovery> {
  const folder = folderOf(plan, context);
  const keys = { lostKeys: 0, missingKeys: 0, copiedKeys: 0 };
  if (left.length === 0 || folder === undefined) return { putBacks: [], deletions: [], ...keys };
  const journal = await readJournal(folder, left);
  const { pool, clock, learned } = context;
  const [putBacks, doubtful]: [PutBack[], SlotRange[]] = [[], [...spared]];
  const slotsIn = (attempts: readonly MoveAttempt[]) =>
    attempts.flatMap((attempt) => journal.stateOf(attempt).slots.ranges());
  for (const attempts of byShards(await failedAttempts(journal.attempts, { journal, pool, learned }))) {
    const masters = mastersOf(attempts[0], topology, pool);
    if (masters === undefined) {
      doubtful.push(...slotsIn(attempts));
      continue;
    }
    const shardsOfAttempts = await Promise.all(
      attempts.map((attempt) => PresentShards.of(attempt, masters, { ...context, isPreview: true })),
    );
    const bytes = sumOf(attempts, (attempt) => unlessSystemError(() => journal.batchesOf(attempt).size) ?? 0);
    const foreseen = foreseeCopies(folder.freeBytes() > bytes);
    const fates = await examine(shardsOfAttempts, journal, foreseen).catch(journal.unreadable);
    doubtful.push(...fates.slots.ranges());
    keys.lostKeys += fates.of('lost')?.missing ?? 0;
    keys.missingKeys += fates.missing;
    keys.copiedKeys += fates.copies.keys + fates.setAside;
    const { oldestMs, ...copies } = fates.copies;
    const node = masters.step[masters.isGone === true ? 'source' : 'target'];
    const ageMs = Math.max(0, Math.round(clock.nowMs() - oldestMs));
    if (copies.keys > 0)
      putBacks.push({ kind: 'put-back', node: node, legIds: attempts.map(({ id }) => id), ...copies, ageMs });
  }
  return { putBacks, deletions: await findOldCopies(journal, doubtful, topology, pool), ...keys };
}
