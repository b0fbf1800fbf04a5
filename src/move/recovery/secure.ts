/** Ends the journal of a run: finds out whether a failure has cost keys, and has the targets save the others. */

import { ConnectionLost, ifFailed } from '../../client/command.ts';
import { peerOfLine } from '../../client/peer.ts';
import { redisCli } from '../../cluster/remedies/remedy.ts';
import { type StepOutcome, uninterruptible } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { within } from '../../core/clock.ts';
import { filterAsync } from '../../core/collections.ts';
import { TribError, wholeHint } from '../../core/errors.ts';
import { say, sentences } from '../../core/text.ts';
import { unavoidable } from '../../core/unavoidable.ts';
import { warning } from '../../events/events.ts';
import { type MasterInventory, type MoveAttempt, membersOf } from '../../losses/evidence/records.ts';
import { operationTraits } from '../../plan/operation-traits.ts';
import { type NodeRef, nameOfRef, skipsSave } from '../../plan/plan.ts';
import { masterNow, shardsIn } from '../../plan/shards.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import type { DeleteOldCopies, PutBack } from '../../plan/steps/recovery.ts';
import { distinctNodes } from '../../plan/steps/step-kind.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { isIntact, isSameRun } from '../../protocol/text/history.ts';
import { hasAppendOnlyFile } from '../../protocol/text/info.ts';
import { isMaster, ownLineOf } from '../../protocol/text/nodes.ts';
import { askSettings } from '../../survey/ask-settings.ts';
import { fetchNodes, fetchOwnNode } from '../../survey/cluster-nodes.ts';
import { survey } from '../../survey/survey.ts';
import type { MoveContext } from '../context.ts';
import { EndChanged } from '../ends.ts';
import { inventoryInInfo } from '../journal/inventories.ts';
import { failedAttempts } from '../observe/target.ts';
import { findOldCopies, oldCopiesLeft, recordTransfers } from './old-copies.ts';
import { reviewElections, reviewMasters, reviewMigrations, reviewOwners, reviewTargets } from './review.ts';
import { Disk, NotSaved, type Saving, saveTarget, WritesStopped } from './save-target.ts';

/** Limits the rounds of judging and saving. If a target fails while it saves, its successor needs another round. */
const maxRounds = 3;
const answering = { timeoutMs: 1000 };
/** Timeout for the CLUSTER NODES of a replica: one that hangs must not delay the move. */
const replicasWithinMs = 200;

/**
 * Runs a `put-back` step: allows restoring the lost keys of its attempts, and restores those of finished ones now. The
 * others follow when their move continues, right before the source redirects clients. Throws a TribError.
 */
export async function putBack(step: PutBack, context: MoveContext): Promise<StepOutcome> {
  // Allow this for all put-back steps of the plan. The review judges all failed targets at once, and would otherwise
  // leave those of the later steps to another run.
  for (const { legIds } of [step, ...stepsOf(context.plan.steps, 'put-back')])
    for (const id of legIds) context.journal.allowPutBack(id);
  await reviewTargets(context, 'finished');
  return 'done';
}

/**
 * Judges all failures so far, has the targets save, and ends the attempts that are settled. `erasesFiles`: the plan is
 * about to empty a node and its replicas, whose files may be the last copy, so any loss or doubt stops it. Throws a TribError.
 */
export async function secureMoves(context: MoveContext, erasesFiles: boolean): Promise<void> {
  const { journal } = context;
  let [unjudged, settled, unsaved]: [MoveAttempt[], MoveAttempt[], MasterInventory[]] = [[], [], []];
  await reviewMigrations(context, { isLast: true });
  await reviewEarlierElections(context);
  await reviewOwners(context, true);
  for (let round = 1; journal.attempts.length + journal.earlierTargets.length > 0; round++) {
    try {
      unjudged = await reviewTargets(context);
      await followEarlierTargets(context, round > 1);
      ({ settled, unsaved } = await settleAll(context, unjudged, erasesFiles));
      break;
    } catch (error) {
      if (round === maxRounds || !(await isOfFailedTarget(error, context))) throw error;
    }
  }
  await reviewMasters(context);
  journal.addUnsaved(unsaved);
  const oldCopies = await oldCopiesOf(context, unjudged);
  // Keep the attempts open if old copies remain: the run that deletes those must check that the targets still have the
  // keys.
  if (oldCopies.length > 0) await recordTransfers(journal, context.pool);
  else for (const attempt of settled) journal.end(attempt);
  if (erasesFiles && journal.lossReports.length > 0)
    throw new TribError(
      'failed',
      'No further node is removed or reset, because its files may have keys that are missing now.',
    );
  if (oldCopies.length > 0) throw oldCopiesLeft(oldCopies);
}

/**
 * Replaces each target of an earlier run that has failed over by its successor, which has the keys now and must save
 * them. `hasFailure`: a target has not answered, so all are checked.
 */
async function followEarlierTargets(context: MoveContext, hasFailure: boolean): Promise<void> {
  const { journal, failovers, plan, learned } = context;
  if (stepsOf(plan.steps, 'take-over').length > 0) return;
  for (const [at, target] of journal.earlierTargets.entries()) {
    if (!hasFailure && !learned.replaced.has(target.id)) continue;
    const topology = await failovers.surveyFor(
      { kind: 'move-slots', source: target, target, slots: [] },
      context,
    );
    journal.replaceEarlierTarget(at, masterNow(target, topology, shardsIn(plan)));
  }
}

/** Looks for undone elections if this run continues an earlier one: a master that was replaced before may have returned since. */
async function reviewEarlierElections({ journal, pool }: MoveContext): Promise<void> {
  const inherited = journal.allAttempts.filter((attempt) => !journal.isOwn(attempt));
  if (inherited.length === 0) return;
  const seeds = distinctNodes(inherited.flatMap(membersOf)).map(({ address }) => address);
  const quickPool = pool.withoutRetries();
  reviewElections(journal, await survey(quickPool, seeds, answering).finally(() => quickPool.close()));
}

/** True if the error may mean that a target has failed. A timeout can too, because a machine that dies closes no connection. */
async function isOfFailedTarget(error: unknown, context: MoveContext): Promise<boolean> {
  if (error instanceof ConnectionLost) return true;
  const isSilence = error instanceof TribError && error.code === 'timeout';
  return isSilence && (await failedAttempts(context.journal.attempts, context)).length > 0;
}

/**
 * Has each target save, and checks it. Returns the attempts that may end, and the targets that have their keys only in
 * memory.
 */
async function settleAll(
  context: MoveContext,
  unjudged: readonly MoveAttempt[],
  erasesFiles: boolean,
): Promise<{ settled: MoveAttempt[]; unsaved: MasterInventory[] }> {
  const { journal } = context;
  const [settled, unsaved]: [MoveAttempt[], MasterInventory[]] = [[], []];
  // Only `trib fix` goes on beside an unjudged attempt, because it may still have to give that target a successor.
  if (unjudged[0] !== undefined && !operationTraits[context.plan.operation].followsLosses)
    throw notCounted(unjudged[0]);
  const attempts = journal.attempts.filter(
    (attempt) => !journal.isLeftToResume(attempt) && !unjudged.includes(attempt),
  );
  const targets = distinctNodes([...journal.earlierTargets, ...attempts.map(({ target }) => target)]);
  const disks = new Map<string, Disk>();
  const settleOne = async (target: NodeRef): Promise<void> => {
    const own = attempts.filter((attempt) => attempt.target.id === target.id);
    const disk = disks.getOrInsertComputed(target.address.host, () => new Disk());
    const hasKeys =
      (own.some((attempt) => journal.hasSent(attempt)) && !(await areCancelled(own, target, context))) ||
      journal.earlierTargets.some(({ id }) => id === target.id);
    // Read the inventory before `settle` checks that the target is unchanged, so that no restart goes unnoticed in
    // between.
    const saving = hasKeys ? await save(target, { erasesFiles, disk }, context) : 'saved';
    // Ctrl-C does not wait for the save, so the copies stay for the run that finishes the move.
    const keepsCopies =
      saving === 'interrupted' &&
      own.some((attempt) => attempt.engine === 'durable' && journal.isOnDisk(attempt));
    if (saving !== 'saved' && !keepsCopies) unsaved.push(...(await volatileHoldingOf(target, context)));
    const ended = own.length > 0 ? await settle(target, own, context) : [];
    if (keepsCopies) journal.keepCopiesForResume();
    else settled.push(...ended);
  };
  // The owners of rolled-back slots save first. Until then, only the snapshot of the former target has those keys.
  const owners = targets.filter(({ id }) =>
    attempts.some((attempt) => attempt.isReturn === true && attempt.target.id === id),
  );
  for (const some of [owners, targets.filter((target) => !owners.includes(target))])
    await allReported(some.map(settleOne), context);
  journal.clearEarlierTargets();
  return { settled, unsaved };
}

/** True if Ctrl-C has ended atomic migrations before the target got any slot. */
async function areCancelled(
  attempts: readonly MoveAttempt[],
  target: NodeRef,
  { journal, pool, signal }: MoveContext,
): Promise<boolean> {
  if (!signal.aborted || journal.handOvers.length > 0 || attempts.some(({ engine }) => engine !== 'atomic'))
    return false;
  const own = await fetchOwnNode(pool.at(target));
  return (
    isMaster(own) && attempts.every((attempt) => journal.stateOf(attempt).slots.within(own.slots).size === 0)
  );
}

/** Returns the inventory of a master that would lose keys in a restart, or none if it has an append only file. */
async function volatileHoldingOf(node: NodeRef, { pool }: MoveContext): Promise<MasterInventory[]> {
  const client = pool.at(node);
  const [info, lines] = await Promise.all([client.info(), fetchNodes(client)]);
  if (hasAppendOnlyFile(info)) return [];
  const replicas = lines
    .filter(({ masterId }) => masterId === node.id)
    .map((line) => ({ ...peerOfLine(line), busPort: line.busPort }));
  return [inventoryInInfo(node, info, ownLineOf(lines)?.slots ?? [], replicas)];
}

/** Throws the first error when all tasks have ended. Each other target may need the operator too, so its error is a warning. */
async function allReported(tasks: readonly Promise<void>[], { emit }: MoveContext): Promise<void> {
  const results = await Promise.allSettled(tasks);
  const errors = new Set<unknown>(
    results.flatMap((result) => (result.status === 'rejected' ? [result.reason] : [])),
  );
  const [first, ...others] = errors;
  for (const error of others)
    if (error instanceof TribError && !(error instanceof ConnectionLost))
      emit(warning(sentences(error.text, wholeHint(error))));
  if (errors.size > 0) throw first;
}

function notCounted({ source, target }: MoveAttempt): TribError {
  return new TribError(
    'failed',
    say`${mention(target)} has failed, and the keys that it received cannot be counted yet.`,
    {
      reason: 'keys-in-doubt',
      node: nameOfRef(target),
      hint: say`Start it again if it is down. Then this counts them: ${advice`trib resume ${nameOfRef(source)} --yes`}`,
    },
  );
}

/** Checks that the target is still the same master, and returns the attempts of which it imports no slot any more. */
async function settle(
  node: NodeRef,
  attempts: readonly MoveAttempt[],
  context: MoveContext,
): Promise<MoveAttempt[]> {
  const { journal, pool, guards } = context;
  const target = pool.at(node);
  // Wait for replicas only after continued or inherited attempts. The others have waited before their slots closed.
  if (attempts.some((attempt) => attempt.isContinued === true || !journal.isOwn(attempt)))
    await guards.of(target).settle(context);
  const replicas = distinctNodes(attempts.flatMap(({ targetReplicas }) => targetReplicas));
  const linesOf = (replica: NodeRef) =>
    within(context.clock, replicasWithinMs, fetchNodes(pool.at(replica), { waitMs: 0 }).catch(ifFailed([])));
  const [own, info, ...views] = await Promise.all([
    fetchOwnNode(target),
    target.info(),
    ...replicas.map(linesOf),
  ]);
  // A master that is cut off from the others does not know that its replica has taken its slots.
  const slots = SlotSet.fromRanges(own?.slots ?? []);
  if (views.some((lines) => slots.within(ownLineOf(lines ?? [])?.slots ?? []).size > 0))
    throw new TribError(
      'failed',
      say`${mention(node)} has been replaced by its replica, which may lack moved keys.`,
      {
        reason: 'keys-in-doubt',
        node: nameOfRef(node),
        hint: say`It deletes its keys when it rejoins. Save them now: ${redisCli(node, '--rdb', 'FILE')}\nWhen it has become a replica or is down, this counts them: ${advice`trib resume ${nameOfRef(attempts[0]?.source ?? node)} --yes`}`,
      },
    );
  if (!attempts.every((attempt) => isIntact(attempt.target, info)))
    throw new EndChanged(say`${mention(node)} has failed over or restarted.`);
  return attempts.filter(
    (attempt) => !own?.importing.some(({ slot }) => journal.stateOf(attempt).slots.has(slot)),
  );
}

/** Has the target save, unless the options skip that. */
async function save(
  node: NodeRef,
  { erasesFiles, disk }: { readonly erasesFiles: boolean; readonly disk: Disk },
  context: MoveContext,
): Promise<Saving | 'unsaved'> {
  const { pool, plan, moveOptions, emit } = context;
  if (skipsSave(moveOptions)) return 'unsaved';
  // Only --durable still saves after Ctrl-C. A repair without steps starts no save, because it was never approved.
  const { signal } = moveOptions.durable === true ? uninterruptible(context) : context;
  const isUnapproved = operationTraits[plan.operation].finishesOtherPlans && plan.steps.length === 0;
  try {
    const saving = await saveTarget(
      pool.at(node),
      { ...context, signal: isUnapproved ? AbortSignal.abort() : signal },
      disk,
      { keepsSnapshot: context.journal.mayHaveLastCopy(node), erasesFiles },
    );
    if (saving !== 'interrupted') return saving;
    const message = say`${mention(node)} has not saved the moved keys yet, and would lose them in a crash. To save them, run BGSAVE there.`;
    emit({ ...warning(unavoidable('unsaved-target', message)), unsaved: node.address });
    return isUnapproved ? 'unsaved' : saving;
  } catch (error) {
    if (error instanceof WritesStopped || (error instanceof NotSaved && error.hasFailed))
      throw saveAgain(node, error);
    if (!(error instanceof NotSaved) || (erasesFiles && !error.isRefused)) throw error;
    if (erasesFiles) await refuseToEraseFiles(node, error, context);
    emit(warning(unavoidable('unsaved-target', say`${error.text} ${wholeHint(error)}`)));
    return 'unsaved';
  }
}

/** Returns the error that ends the run. Its journal stays, with the copies of the keys, until the target has saved. */
function saveAgain(target: NodeRef, cause: TribError): TribError {
  return new TribError('failed', cause.text, {
    ...{ reason: 'data-at-risk', node: cause.node, cause },
    hint: [...cause.remedies, say`Then this has it save again: ${advice`trib resume ${nameOfRef(target)}`}`],
  });
}

/**
 * Throws a TribError if a node that the plan resets may have data files. The target has not saved, so only those files
 * have the moved keys on disk.
 */
async function refuseToEraseFiles(
  target: NodeRef,
  cause: NotSaved,
  { plan, pool }: MoveContext,
): Promise<void> {
  const leaving = stepsOf(plan.steps, 'reset').map(({ node }) => node);
  const mayHaveFiles = async (node: NodeRef): Promise<boolean> => {
    const client = pool.at(node);
    // A node that became a replica when it lost its last slot overwrites its files with its master's data anyway.
    const masterId = (await fetchOwnNode(client))?.masterId ?? node.id;
    if (!leaving.some(({ id }) => id === masterId)) return false;
    const [info, settings] = await Promise.all([client.info('persistence'), askSettings(client, ['save'])]);
    return hasAppendOnlyFile(info) || settings?.get('save') !== '';
  };
  // A node that does not answer is not reset.
  const [holder] = await filterAsync(leaving, (node) => mayHaveFiles(node).catch(ifFailed(false)));
  if (holder === undefined) return;
  const resume = advice`trib resume ${nameOfRef(target)} --no-save`;
  throw new TribError(
    'failed',
    say`${cause.text} ${mention(holder)} was not removed, because only its files may have these keys on disk.`,
    {
      node: cause.node,
      hint: say`Have the targets save, or wait for their next snapshot. Then this removes the node, and empties its files: ${resume}`,
    },
  );
}

/**
 * Finds old copies on sources that have restarted or failed over, and keeps the journal if there are any: only a step
 * of a later plan may delete them.
 */
async function oldCopiesOf(
  context: MoveContext,
  unjudged: readonly MoveAttempt[],
): Promise<DeleteOldCopies[]> {
  const { journal, pool, failovers } = context;
  const attempts = journal.allAttempts;
  const hasFailed = async (source: NodeRef): Promise<boolean> => {
    const info = await pool.at(source).info('server', answering).catch(ifFailed(undefined));
    return attempts.some(
      (attempt) =>
        (attempt.source.id === source.id && !isSameRun(attempt.source, info)) ||
        attempt.sourceReplicas.some(({ id }) => id === source.id),
    );
  };
  const [source] = await filterAsync(distinctNodes(attempts.map((attempt) => attempt.source)), hasFailed);
  if (source === undefined) return [];
  const topology = await failovers.surveyFor(
    { kind: 'move-slots', source, target: source, slots: [] },
    context,
  );
  const found = await findOldCopies(
    journal,
    unjudged.flatMap((attempt) => journal.stateOf(attempt).slots.ranges()),
    topology,
    pool,
  );
  journal.setHasOldCopies(found.length > 0);
  return found;
}
