/**
 * What a run does before its steps, and at each of its three ends. The order within each sequence matters,
 * and its comments say why.
 */

import { ifFailed } from '../client/command.ts';
import { uninterruptible } from '../context/context.ts';
import { advice } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { note } from '../events/events.ts';
import { leaveHandOvers } from '../move/atomic/hand-overs.ts';
import type { MoveContext } from '../move/context.ts';
import { markLeftAlone } from '../move/journal/inventories.ts';
import { recordTransfers } from '../move/recovery/old-copies.ts';
import {
  reviewMasters,
  reviewMigrations,
  reviewOwners,
  reviewTargets,
  warnOfUnjudged,
  watchTargets,
} from '../move/recovery/review.ts';
import { secureMoves } from '../move/recovery/secure.ts';
import type { Plan, Step } from '../plan/plan.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { nameOfRef } from '../plan/steps/step-kind.ts';
import { mention } from '../protocol/text/addresses.ts';
import { confirmPromotions } from '../steps/failover/confirm.ts';
import { confirmNewMembers } from '../steps/new-members.ts';
import type { TemporarySettings } from '../steps/temporary-settings.ts';
import { untilSlotsServed } from '../steps/waits/until-slots-served.ts';
import type { MasterTracker } from './failovers/master-tracker.ts';
import { FailoverUndone } from './failovers/undone-failovers.ts';
import { runStep } from './step-runners.ts';

export type ExecutionContext = MoveContext & { readonly failovers: MasterTracker };

/** These can overwrite or empty the files of a source, so the moved keys must be safe before them. */
const afterMoves: readonly Step['kind'][] = ['replicate', 'release', 'forget', 'reset'];

/** Records the state of the cluster that the steps would overwrite. Throws a TribError. */
export async function beforeFirstStep(context: ExecutionContext): Promise<void> {
  await watchTargets(context);
  await markLeftAlone(context);
  // A step can make a source forget its migrations.
  await reviewMigrations(context);
  await reviewOwners(context, false);
}

/**
 * Has the targets save before a step can destroy the older copy of their keys. Ctrl-C does not cut that
 * short.
 */
export async function beforeSteps(
  steps: readonly Step[],
  plan: Plan,
  context: ExecutionContext,
): Promise<void> {
  if (steps.some(({ kind }) => afterMoves.includes(kind)))
    await secureMoves(uninterruptible(context), stepsOf(plan.steps, 'reset').length > 0);
}

/** Ends a run whose steps are all done. Throws a TribError. */
export async function afterLastStep(changed: TemporarySettings, context: ExecutionContext): Promise<void> {
  // Settings come first, because a barred replica cannot replace a master that fails during the waits below.
  // Some are left after a failover, when the last step has restored them on another node.
  await changed.setBack(context);
  // Reuniting a split shard moves keys, so it comes before the save.
  await reuniteShards(context);
  // Keys can be looked up and counted only on masters that serve their slots.
  await untilSlotsServed(context);
  await confirmPromotions(context);
  // The save comes before the check of the new members, so that a lost replica cannot leave keys unsaved.
  await secureMoves(context, false);
  // A new member can fail during a long save, so it is checked last.
  await confirmNewMembers(uninterruptible(context));
}

/** Ends a run that was interrupted between its steps or slots. */
export async function afterInterruption(
  changed: TemporarySettings,
  context: ExecutionContext,
): Promise<void> {
  await changed.setBack(context);
  // This also judges the migrations, so the next call leaves only those in doubt whose end is unknown.
  await secureMoves(context, false).catch(ifFailed(undefined));
  leaveHandOvers(context);
}

/** Ends a run that has failed, and records what the next run needs to judge the keys. It starts no save. */
export async function afterFailure(
  error: unknown,
  changed: TemporarySettings,
  context: ExecutionContext,
): Promise<void> {
  // The lock is checked first, because a run that has lost it would record every node as not answering.
  refuseExpired(context);
  // The counters of the returned master are dropped before the reviews, because they no longer cover the
  // move.
  if (error instanceof FailoverUndone) context.journal.dropStatistics(error.winner.id);
  // The cluster may need its barred replicas now, and the reviews can take long.
  await changed.setBack(context);
  // The review comes first, so that only the migrations that it cannot judge are left in doubt.
  await reviewMigrations(context);
  leaveHandOvers(context);
  await reviewOwners(context, true);
  await reviewKeysAtOnce(context);
  if (error instanceof TribError && error.code === 'auth') await warnOfUnjudged(context);
}

/** Leaves to the next run what cannot be examined without waiting. */
async function reviewKeysAtOnce(context: ExecutionContext): Promise<void> {
  using quickPool = context.pool.withoutRetries();
  await reviewTargets({ ...context, joinTimeoutMs: 0 })
    .then(() => reviewMasters(context))
    // The next run compares with these counters, so they are read after this run's last command.
    .then(() => recordTransfers(context.journal, quickPool))
    .catch(ifFailed(undefined));
}

/** A former target can return as a master beside its promoted replica. Throws a TribError. */
async function reuniteShards(context: ExecutionContext): Promise<void> {
  const { failovers, moveOptions, emit } = context;
  const steps = await failovers.reunions(context);
  for (const { node, master } of stepsOf(steps, 'replicate')) {
    const split = say`${mention(node)} has returned as a master beside its promoted replica ${mention(master)}.`;
    if (moveOptions.noPromote === true)
      throw new TribError('failed', split, {
        hint: say`With --no-promote, trib changes no role by itself. This makes them one shard again: ${advice`trib resume ${nameOfRef(master)}`}`,
      });
    emit(note(say`${split} trib moves its keys there, and makes it a replica.`));
  }
  for (const step of steps) {
    const finish = failovers.addedSteps.start(step);
    const outcome = await runStep(step, { ...context, atomic: undefined });
    if (typeof outcome === 'string') finish(outcome);
  }
}

/** A run without its claim reaches no node, and must not record that as a doubt. */
export function refuseExpired({ pool }: ExecutionContext): void {
  const expiry = pool.gateway.gate?.expiry;
  if (expiry !== undefined) throw expiry;
}
