/**
 * Takes a run through two stages if an earlier run has left work. It first follows what has happened since,
 * and then recovers the keys before its own steps. This applies both to saved plans and to new ones.
 */

import type { Topology } from '../../cluster/model/topology.ts';
import type { Context } from '../../context/context.ts';
import { asState } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import type { Finished, TribEvent } from '../../events/events.ts';
import { followFailovers, withSuccessions } from '../../plan/follow-failovers.ts';
import type { Plan } from '../../plan/plan.ts';
import { countMovedSlots } from '../../plan/slots-of-plan.ts';
import type { Background, RunContext } from '../approved-run.ts';
import type { SeenFailovers } from '../failovers/undone-failovers.ts';
import { runPlan } from '../run-plan.ts';
import {
  noteSuccessions,
  recoveryOf,
  refuseIfKeysLack,
  refuseReopened,
  repairShards,
  targetsWithSlots,
} from './earlier-failures.ts';

/** An earlier run in the present cluster. */
export interface FollowedRun {
  /** Its plan, with the present masters. */
  readonly plan: Plan;
  /** The cluster as it really is. */
  readonly actual: Topology;
  readonly seenFailovers: SeenFailovers | undefined;
  /** True if a split shard has just been repaired. */
  readonly isRepaired: boolean;
}

interface Following {
  /** Surveys the cluster after a repair. */
  readonly resurvey: () => Promise<Topology>;
  /** The later run makes a new plan, for which only the failovers in the shards of a move matter. */
  readonly plansAnew: boolean;
  /** The later run goes on although moved keys are missing, as `trib resume` does. */
  readonly acceptsMissingKeys: boolean;
}

/** Returns the last event if a repair had to come first, and was not done. Throws a TribError. */
export async function* followEarlier(
  saved: Plan,
  found: Topology,
  { resurvey, plansAnew, acceptsMissingKeys }: Following,
  context: Context,
): AsyncGenerator<TribEvent, FollowedRun | Finished> {
  const repairedTopology = yield* repairShards(saved, found, resurvey, context);
  if ('type' in repairedTopology) return repairedTopology;
  const isRepaired = repairedTopology !== found;
  const follows = !plansAnew || countMovedSlots(saved) > 0;
  const seenFailovers = follows ? yield* noteSuccessions(saved, repairedTopology, !plansAnew) : undefined;
  const actual = follows ? withSuccessions(repairedTopology, saved) : repairedTopology;
  const plan = followFailovers(saved, actual);
  if (!acceptsMissingKeys)
    await refuseIfKeysLack(plan, actual, context).catch((error: unknown) => {
      throw isRepaired ? afterRepair(error) : error;
    });
  return { plan, actual, seenFailovers, isRepaired };
}

/**
 * Runs a plan after the steps that the journals in `background.left` call for, and has the targets of the
 * earlier run save their keys. Returns the last event.
 */
export async function* runAfterEarlier(
  plan: Plan,
  { plan: earlierPlan, actual, seenFailovers }: Omit<FollowedRun, 'isRepaired'>,
  context: RunContext,
  background: Background,
): AsyncGenerator<TribEvent, Finished> {
  const { steps: recovery } = await recoveryOf(background.left ?? [], earlierPlan, actual, context);
  const finished = yield* runPlan({ ...plan, steps: [...recovery, ...plan.steps] }, actual, context, {
    ...background,
    seenFailovers,
    earlierTargets: targetsWithSlots(earlierPlan, actual, plan),
  });
  if (finished.outcome === 'done') await refuseReopened(earlierPlan, actual, context);
  return finished;
}

export const onlyRepaired = asState('Nothing else was changed.');

/** Corrects a refusal which says that nothing was changed, although a repair has come before it. */
export function afterRepair(error: unknown): unknown {
  if (!(error instanceof TribError) || !error.asCause.unchanged) return error;
  const hint = [onlyRepaired, ...error.remedies];
  return new TribError(error.code, error.text, { hint, cause: error });
}
