/** Says what an earlier run of this machine means now, for every command that asks. */

import { nodeById, type Topology, viewsOf } from '../../cluster/model/topology.ts';
import { systemClock } from '../../core/clock.ts';
import type { Text } from '../../core/text.ts';
import { leavesJournal } from '../../move/journal/open.ts';
import { splitShardsOf } from '../../move/recovery/plan-shards.ts';
import { withNewIds } from '../../plan/after-wipe.ts';
import { nodesInPlan } from '../../plan/assess.ts';
import { restartedNewNodes } from '../../plan/earlier/new-nodes.ts';
import { describeDropped, followFailovers, withSuccessions } from '../../plan/follow-failovers.ts';
import type { NodeRef, Plan } from '../../plan/plan.ts';
import { nodesNamedIn } from '../../plan/relocate.ts';
import { type Left, leftOf, unmovedSlots } from './left-of-plan.ts';
import type { SavedPlans, Unfinished } from './saved-plans.ts';

/** A saved plan beside its cluster. */
export interface EarlierRun extends Unfinished {
  /** Both are missing if the cluster could not be asked. */
  readonly topology?: Topology;
  readonly left?: Left;
  /** Why not: a sentence. */
  readonly failure?: Text;
}

export interface Meaning {
  /** "finished": by anyone, and its keys are checked. "abandoned": it runs only after a new confirmation. */
  readonly is: 'finished' | 'abandoned' | 'to-continue';
  /** Why the operator may have given it up. Its request then gets a new plan. */
  readonly neglect: 'old' | 'other-slots-moved' | undefined;
}

const dayMs = 24 * 3600 * 1000;

/** `keepsFailed`: a plan counts as wanted for a day after its last error, whatever else has happened. */
export function meaningOf(run: EarlierRun, savedPlans: SavedPlans, { keepsFailed = false } = {}): Meaning {
  const isDone = areStepsDone(run);
  const neglect = keepsFailed && isRecent(run.failed?.atMs) ? undefined : neglectOf(run);
  if (isDone && areKeysChecked(run, savedPlans)) return { is: 'finished', neglect };
  // A mere check of the keys needs no confirmation.
  return { is: neglect && !isDone ? 'abandoned' : 'to-continue', neglect };
}

/** The runs in this cluster that nobody has finished, latest first. */
export function unfinishedIn(topology: Topology, savedPlans: SavedPlans): EarlierRun[] {
  return runsIn(topology, savedPlans.unfinished()).filter(
    (run) => meaningOf(run, savedPlans).is !== 'finished',
  );
}

/** The plans of this cluster, matched by node ID, since addresses may be reused. */
export function runsIn(topology: Topology, plans: readonly Unfinished[]): EarlierRun[] {
  const isMember = ({ id }: NodeRef): boolean => nodeById(topology, id) !== undefined;
  return plans
    .filter(({ plan }) => nodesOf(withNewIds(plan, viewsOf(topology))).some(isMember))
    .map((entry) => {
      // Restarted nodes may have left all addresses of the plan.
      const plan = entry.plan.operation === 'restart' ? { ...entry.plan, seed: topology.seed } : entry.plan;
      const left = leftOf(followFailovers(plan, topology), withSuccessions(topology, plan));
      return { ...entry, plan, topology, left };
    });
}

/**
 * Returns the nodes that the plan needs, or else all that it mentions. The plan of a repeated command may
 * need none, because it may only wait or restore settings.
 */
function nodesOf(plan: Plan): NodeRef[] {
  const needed = nodesInPlan(plan);
  return needed.length > 0 ? needed : nodesNamedIn(plan);
}

function areStepsDone({ plan, topology, left, failed }: EarlierRun): boolean {
  // A target has returned as a master beside its promoted replica.
  if (topology !== undefined && splitShardsOf(plan, topology).length > 0) return false;
  // A source that has restarted with old keys opens their slots again.
  if (failed?.isOver) return left?.isHalfDone !== true;
  if (topology === undefined || left?.steps !== 0 || hasUnseenSteps(plan)) return false;
  if (restartedNewNodes(plan, topology).length > 0) return false;
  // Failovers can make steps of a topology file impossible. `apply` says which.
  return describeDropped(plan, followFailovers(plan, topology), topology).length === 0;
}

/** The cluster does not show whether settings are restored, or whether a node with a new run ID has loaded its keys. */
function hasUnseenSteps({ operation, steps }: Plan): boolean {
  return (
    operation === 'restart' ||
    steps.some(({ kind }) => kind === 'replica-failover' || kind === 'replica-migration')
  );
}

function areKeysChecked({ plan, topology, failed }: EarlierRun, savedPlans: SavedPlans): boolean {
  if (failed?.isOver) return true;
  if (leavesJournal(plan) && savedPlans.hasJournalOf(nodesInPlan(plan))) return false;
  return topology === undefined || !savedPlans.hasRestartIn(plan, topology);
}

function neglectOf({ plan, topology, left, begunMs, otherSlots }: EarlierRun): Meaning['neglect'] {
  // Finishing half-moved slots is a repair, which is always expected.
  if (left?.isHalfDone) return undefined;
  if (topology && otherSlots && otherSlots.join() !== unmovedSlots(plan, topology).join())
    return 'other-slots-moved';
  return begunMs === undefined || isRecent(begunMs) ? undefined : 'old';
}

function isRecent(ms: number | undefined): boolean {
  return ms !== undefined && systemClock.nowMs() - ms <= dayMs;
}
