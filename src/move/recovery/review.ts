/**
 * The one path after a failure: observe the shards, have verdict/assess.ts decide, and record that in the journal. Each
 * kind of observation has its own function, so that a caller can run only the one that it needs while clients are
 * waiting.
 */

import { ifFailed } from '../../client/command.ts';
import type { Topology } from '../../cluster/model/topology.ts';
import { say, type Text } from '../../core/text.ts';
import { doubtWarning, warning } from '../../events/events.ts';
import type { HandOver, MoveAttempt } from '../../losses/evidence/records.ts';
import { assess, looksLikeCleanRestart } from '../../losses/judge/assess.ts';
import type { FailureVerdict } from '../../losses/judge/verdict.ts';
import { copyFilesNow, inWords } from '../../losses/words/failures.ts';
import { rangesOf, SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { hasRestarted, keepsAllWrites, readingOf, runIdOf } from '../../protocol/text/history.ts';
import type { InfoFields } from '../../protocol/text/info.ts';
import type { MoveContext } from '../context.ts';
import type { Ends } from '../ends.ts';
import { EndChanged } from '../ends.ts';
import type { Masters } from '../journal/attempt.ts';
import { beginAttempt } from '../journal/attempt.ts';
import type { Journal } from '../journal/journal.ts';
import { examine } from '../observe/examine.ts';
import { observeMaster } from '../observe/master.ts';
import { observeMigration } from '../observe/migration.ts';
import { observeOwners } from '../observe/owners.ts';
import { PresentShards } from '../observe/present-shards.ts';
import {
  byShards,
  failedAttempts,
  failedIn,
  isCutOff,
  lacksCopies,
  mastersOf,
  observeTarget,
} from '../observe/target.ts';
import type { SlotState } from '../protocol.ts';
import { isTaken } from '../protocol.ts';
import { Restorer } from './put-back.ts';

const answering = { timeoutMs: 1000 };

export function recordVerdicts(journal: Journal, verdicts: readonly FailureVerdict[]): void {
  for (const verdict of verdicts) journal.recordLossReport(inWords(verdict));
}

/** False for the states in which servers hide or refuse a slot's keys. Such attempts are judged once the move continues. */
const isVisible = (state: SlotState): boolean => state !== 'half-open' && state !== 'unclaimed';

/**
 * Notes which targets are as the journal has last seen them. If one of these fails from now on, this run has seen it, and
 * puts back the keys that it can prove to be lost.
 */
export async function watchTargets(context: MoveContext): Promise<void> {
  const { journal } = context;
  const failed = await failedAttempts(journal.attempts, context);
  journal.watch(journal.attempts.filter((attempt) => !failed.includes(attempt)));
}

/**
 * Judges the failed attempts that have sent these slots to this target, before a move continues or after it ends. Takes
 * the masters from `ends` without a survey, because clients are waiting. Throws a TribError.
 */
export async function reviewSlots(ends: Ends, slots: SlotSet, context: MoveContext): Promise<void> {
  const attempts = failedIn(ends, context.journal.attemptsOf(slots), context);
  if (attempts.length > 0) await reviewTarget(attempts, ends, () => true, context);
}

/**
 * Judges the attempts whose target has failed; with "finished", only those whose slots have all changed their owner.
 * Returns the attempts that cannot be judged yet. Throws a TribError.
 */
export async function reviewTargets(
  context: MoveContext,
  which: 'all' | 'finished' = 'all',
): Promise<MoveAttempt[]> {
  const { journal, failovers } = context;
  const isReady = (state: SlotState): boolean => isVisible(state) && (which === 'all' || isTaken(state));
  const failed = await failedAttempts(journal.attempts, context);
  for (const attempts of byShards(failed)) {
    const [{ source, target }] = attempts;
    const topology = await failovers.surveyFor({ kind: 'move-slots', source, target, slots: [] }, context);
    const masters = mastersOf(attempts[0], topology, context.pool);
    if (masters !== undefined) await reviewTarget(attempts, masters, isReady, context);
  }
  return failed.filter((attempt) => isOpen(attempt, context));
}

/**
 * Warns of the targets whose keys cannot be checked after a refused login. The refusal may mean a restart, which erases
 * the users that were in no file.
 */
export async function warnOfUnjudged(context: MoveContext): Promise<void> {
  for (const [{ source, target }] of byShards(await failedAttempts(context.journal.attempts, context)))
    context.emit(
      doubtWarning(
        'unchecked-target',
        say`trib cannot check the keys that ${mention(target)} has received. If it has restarted, some may be lost: copy the RDB or append only file of ${mention(source)} now. trib resume checks them.`,
      ),
    );
}

/** True if the attempt has not been ended, continued or left to `trib resume`. */
function isOpen(attempt: MoveAttempt, { journal }: MoveContext): boolean {
  return journal.attempts.includes(attempt) && !journal.isLeftToResume(attempt);
}

/**
 * Judges attempts between two shards: looks up their keys and puts back what it may. Then records the verdicts and
 * continues the attempts, or leaves them to `trib resume`.
 */
function reviewTarget(
  given: readonly MoveAttempt[],
  masters: Masters,
  isReady: (state: SlotState) => boolean,
  context: MoveContext,
): Promise<void> {
  const { journal, failovers, plan, emit } = context;
  return journal.reviewInTurn(async () => {
    // Another step may have judged them meanwhile.
    const attempts = given.filter((attempt) => isOpen(attempt, context));
    const shardsOfAttempts = (
      await Promise.all(attempts.map((attempt) => PresentShards.of(attempt, masters, context)))
    ).filter(({ attempt, stateOf }) =>
      [...journal.stateOf(attempt).slots].every((slot) => isReady(stateOf(slot))),
    );
    const shardsNow =
      shardsOfAttempts.find(({ shown }) => !keepsAllWrites(shown.change)) ?? shardsOfAttempts[0];
    if (shardsNow === undefined) return;
    // A master that has just restarted may be about to give way to a replica that has the keys.
    const runId = runIdOf(shardsNow.shown.targetInfo);
    if (runId !== undefined && (await failovers.demotes(masters.step.target, runId)))
      throw new EndChanged(say`${mention(masters.step.target)} has failed over.`);

    // The copies can take gigabytes, so each batch is put back as it is looked up.
    const restorer = new Restorer(shardsNow, context);
    const fates = await examine(shardsOfAttempts, journal, restorer.useCopies)
      .then(async (found) => {
        await shardsNow.refuseChanged();
        const isClean = looksLikeCleanRestart({
          ...shardsNow.shown,
          attempt: shardsNow.attempt,
          fates: found,
        });
        if (isClean || found.copies.keys > 0) restorer.dropFiles();
        return found;
      })
      .catch((error: unknown) => {
        // The next review finds these copies in the journal again.
        restorer.dropFiles();
        throw error;
      })
      .finally(() => restorer.end())
      .catch(journal.unreadable);
    const incomplete = shardsOfAttempts.filter(({ attempt }) => fates.incompleteIds.has(attempt.id));
    const files = [
      ...restorer.describeFiles(),
      ...incomplete.map(({ attempt }) => keepIncomplete(attempt, journal)),
    ];
    const seen = await observeTarget(shardsNow, fates, files, context);
    if (lacksCopies(seen) && plan.steps.length > 0)
      emit(warning(copyFilesNow(shardsNow.attempt, isCutOff(shardsNow.attempt, context))));

    const { verdicts, next } = assess(journal, seen);
    if (next === 'leave to resume') return leaveToResume(journal, shardsOfAttempts, verdicts);
    recordVerdicts(journal, verdicts);
    for (const one of shardsOfAttempts) await continueAttempt(one, context);
  });
}

/** Keeps what is left of an attempt's batches, and returns the sentence that says so. */
function keepIncomplete(attempt: MoveAttempt, journal: Journal): Text {
  const path = journal.keepBatches(attempt);
  const lacks = say`The journal lacks some of the keys that went to ${mention(attempt.target)}, so trib could only count those`;
  return path === undefined ? say`${lacks}.` : say`${lacks}. Its damaged file is kept as ${path}.`;
}

function leaveToResume(
  journal: Journal,
  failed: readonly { readonly attempt: MoveAttempt }[],
  verdicts: readonly FailureVerdict[],
): void {
  const lossReports = verdicts.map(inWords);
  for (const { attempt } of failed) journal.leaveToResume(attempt, lossReports);
}

/**
 * Records a judged attempt anew, with the present master as its target and the keys that are left. That master can fail
 * too before it has saved, and is then judged from this point. Ends the attempt if the target's shard is gone.
 */
async function continueAttempt(shardsNow: PresentShards, context: MoveContext): Promise<void> {
  const { journal } = context;
  const { attempt, masters } = shardsNow;
  if (masters.isGone === true) return journal.end(attempt);
  const entries = journal.unnamedOf(attempt).filter(({ slot }) => !shardsNow.isAway(slot));
  const counts = await shardsNow.count(entries.map(({ slot }) => slot));
  const { target, targetReplicas } = await beginAttempt(masters, attempt.engine, context);
  // Leave the counters of an inherited attempt unknown: the former master may have sent keys while no run was watching.
  const transfers = journal.isOwn(attempt) ? target.transfers : undefined;
  const continued = { ...attempt, target: { ...target, transfers }, targetReplicas, isContinued: true };
  journal.renewAttempt(continued);
  const renewed = journal
    .unnamedOf(attempt)
    .map(({ slot, keys }) =>
      shardsNow.isAway(slot)
        ? { slot, keys }
        : { slot, keys: Math.min(keys, counts.get(slot) ?? 0), fromOffset: 0, toOffset: target.offset },
    );
  journal.record(continued, renewed);
}

/**
 * Records moved slots without an owner as unclaimed, so that their keys are looked up once they have one again.
 * `isFinal`: this run assigns none, so it leaves them to `trib resume`. Throws no TribError.
 */
export async function reviewOwners(context: MoveContext, isFinal: boolean): Promise<void> {
  const { journal } = context;
  const review = async (attempt: MoveAttempt): Promise<void> => {
    const seen = await observeOwners(attempt, context).catch(ifFailed(undefined));
    if (seen === undefined) return;
    const { verdicts, unclaimed = [] } = assess(journal, seen);
    journal.recordUnclaimed(rangesOf(unclaimed));
    if (isFinal) leaveToResume(journal, [seen], verdicts);
  };
  await Promise.all(journal.attempts.filter(({ isReturn }) => isReturn !== true).map(review));
}

/** Runs the final `reviewMaster` for each master of the plan that had keys and answers. Throws a TribError. */
export async function reviewMasters(context: MoveContext): Promise<void> {
  const { journal, pool } = context;
  const inventories = journal.inventories.filter(({ keys }) => keys > 0);
  const infos = await Promise.all(
    inventories.map((node) => pool.at(node).info('default', answering).catch(ifFailed(undefined))),
  );
  for (const [at, { id }] of inventories.entries()) await reviewMaster(id, infos[at], context, true);
}

/**
 * If the master has restarted, counts its keys and records any loss. `info`: its present INFO. `isFinal`: its slots
 * have moved, so this restart is not examined again. Throws a TribError.
 */
export async function reviewMaster(
  id: string,
  info: InfoFields | undefined,
  context: MoveContext,
  isFinal = false,
): Promise<void> {
  const { journal, failovers } = context;
  const before = journal.inventories.find((inventory) => inventory.id === id);
  if (before === undefined || info === undefined || !hasRestarted(before, info)) return;
  const renewed = { ...before, ...readingOf(info) };
  if (journal.isUnsaved(id) && info.get('role') !== 'slave') await failovers.demotes(before, renewed.runId);
  const seen = await observeMaster(before, info, context);
  // Another step may have examined it meanwhile.
  if (seen === undefined || !journal.inventories.includes(before)) return;
  if (seen !== 'replaced') journal.markRestarted(id);
  if (typeof seen === 'string') return isFinal ? journal.setInventories([renewed]) : undefined;
  const { verdicts } = assess(journal, seen);
  recordVerdicts(journal, verdicts);
  // Without a finding, keep the old inventory and count again at the end: old copies in open slots can hide a small loss.
  if (verdicts.length > 0 || seen.isUnsaved || isFinal)
    journal.setInventories([{ ...renewed, keys: seen.found }]);
}

/**
 * Judges how atomic migrations have ended, and records the verdicts. Those that cannot be judged yet stay in the
 * journal. `isLast`: the journal is about to end, so no later review can decide.
 */
export async function reviewMigrations(
  context: MoveContext,
  { handOvers = context.journal.handOvers, isLast = false } = {},
): Promise<void> {
  const { journal } = context;
  using pool = context.pool.withoutRetries();
  const review = async (handOver: HandOver): Promise<void> => {
    const {
      verdicts,
      next,
      unclaimed = [],
    } = assess(journal, await observeMigration(handOver, isLast, { ...context, pool }));
    const unjudged = journal.markSent(unclaimed);
    if (unjudged.length > 0) journal.recordUnclaimed(new SlotSet(unjudged).ranges());
    // Another step may have judged it meanwhile.
    if (next !== 'go on' || !journal.handOvers.some(({ id }) => id === handOver.id)) return;
    recordVerdicts(journal, verdicts);
    journal.endHandOver(handOver.id);
  };
  await Promise.all(handOvers.map(review));
}

export function reviewElections(journal: Journal, topology: Topology): void {
  for (const before of journal.inventories) {
    const { verdicts } = assess(journal, { of: 'election', before, topology });
    recordVerdicts(journal, verdicts);
    if (verdicts.length > 0) journal.dropStatistics(before.id);
  }
}
