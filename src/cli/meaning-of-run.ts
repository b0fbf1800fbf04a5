/** Says what an earlier run of this machine means now, for every command that asks. */

import { nodeById, type Topology, viewsOf } from '../cluster/topology.ts';
import { systemClock } from '../core/clock.ts';
import type { ReportedLoss } from '../move/journal/losses.ts';
import { leavesEvidence } from '../move/journal/open.ts';
import { splitShardsOf } from '../move/recovery/plan-shards.ts';
import { withNewIds } from '../plan/after-wipe.ts';
import { nodesInPlan, whyStale } from '../plan/assess.ts';
import { describeDropped, followFailovers, withSuccessions } from '../plan/follow-failovers.ts';
import type { NodeRef, Plan } from '../plan/plan.ts';
import { masterNow, shardsIn } from '../plan/shards.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import type { Journal, Unfinished } from './journal.ts';
import { type Left, leftOf, unmovedSlots } from './left-of-plan.ts';

/** A saved plan beside its cluster. */
export interface EarlierRun extends Unfinished {
  /** Both are missing if the cluster could not be asked. */
  readonly topology?: Topology;
  readonly left?: Left;
  /** Why not: a sentence. */
  readonly failure?: string;
}

export type Obstacle =
  | { readonly why: 'loss'; readonly losses: readonly ReportedLoss[] }
  | { readonly why: 'master-failed'; readonly master: NodeRef }
  | { readonly why: 'stale'; readonly reasons: readonly string[] };

type Neglect = 'old' | 'other-slots-moved';

export type Meaning =
  /** By anyone, and its keys are checked. */
  | { readonly is: 'finished' }
  | { readonly is: 'to-continue' }
  /** The operator may have given it up, so it runs only after a new confirmation. */
  | { readonly is: 'abandoned'; readonly why: Neglect }
  /** Only `trib resume` takes it up, or deletes it. */
  | ({ readonly is: 'in-the-way' } & Obstacle);

const dayMs = 24 * 3600 * 1000;

/** Servers round their uptime to seconds. */
const uptimeSlackMs = 2000;

/** The first row that holds decides. `isRetry`: the same request asks, and a new plan for it would do the work twice. */
export function meaningOf(run: EarlierRun, journal: Journal, { isRetry = false } = {}): Meaning {
  const losses = isRetry ? journal.lossesOf(run) : [];
  const isDone = areStepsDone(run);
  const isFinished = isDone && areKeysChecked(run, journal);
  const neglect = isRetry && isRecent(run.failed?.atMs) ? undefined : neglectOf(run);

  if (losses.length > 0) return { is: 'in-the-way', why: 'loss', losses };
  // The request has not had its success yet.
  if (isFinished && isRetry && !neglect) return { is: 'to-continue' };
  if (isFinished) return { is: 'finished' };
  // A mere check of the keys needs no confirmation, but cannot stand for a new request.
  if (neglect && (isRetry || !isDone)) return { is: 'abandoned', why: neglect };
  const obstacle = obstacleToMoves(run, journal);
  return obstacle ? { is: 'in-the-way', ...obstacle } : { is: 'to-continue' };
}

/** The runs in this cluster that nobody has finished, latest first. */
export function unfinishedIn(topology: Topology, journal: Journal): EarlierRun[] {
  return runsIn(topology, journal.unfinished()).filter((run) => meaningOf(run, journal).is !== 'finished');
}

/** The plans of this cluster, matched by node ID, since addresses may be reused. */
export function runsIn(topology: Topology, plans: readonly Unfinished[]): EarlierRun[] {
  const isMember = ({ id }: NodeRef): boolean => nodeById(topology, id) !== undefined;
  return plans
    .filter(({ plan }) => nodesInPlan(withNewIds(plan, viewsOf(topology))).some(isMember))
    .map((entry) => {
      // Restarted nodes may have left all addresses of the plan.
      const plan = entry.plan.operation === 'restart' ? { ...entry.plan, seed: topology.seed } : entry.plan;
      const left = leftOf(followFailovers(plan, topology), withSuccessions(topology, plan));
      return { ...entry, plan, topology, left };
    });
}

function areStepsDone({ plan, topology, left, failed }: EarlierRun): boolean {
  // A target has returned as a master beside its promoted replica.
  if (topology !== undefined && splitShardsOf(plan, topology).length > 0) return false;
  if (failed?.isOver) return true;
  if (topology === undefined || left?.steps !== 0 || hasUnseenSteps(plan)) return false;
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

function areKeysChecked({ plan, topology, failed }: EarlierRun, journal: Journal): boolean {
  if (failed?.isOver) return true;
  if (leavesEvidence(plan) && journal.hasEvidenceOf(nodesInPlan(plan))) return false;
  return topology === undefined || !journal.hasRestartIn(plan, topology);
}

function neglectOf({ plan, topology, left, begunMs, otherSlots }: EarlierRun): Neglect | undefined {
  // Finishing half-moved slots is a repair, which is always expected.
  if (left?.isHalfDone) return undefined;
  if (topology && otherSlots && otherSlots.join() !== unmovedSlots(plan, topology).join())
    return 'other-slots-moved';
  return begunMs === undefined || isRecent(begunMs) ? undefined : 'old';
}

function isRecent(ms: number | undefined): boolean {
  return ms !== undefined && systemClock.nowMs() - ms <= dayMs;
}

function obstacleToMoves(
  { plan, topology, begunMs = 0 }: EarlierRun,
  journal: Journal,
): Obstacle | undefined {
  const ends = stepsOf(plan.steps, 'move-slots').flatMap(({ source, target }) => [source, target]);
  if (topology === undefined || ends.length === 0) return undefined;
  const restarted = journal.restartedIn(topology);
  const master = ends.find((end) => {
    const view = nodeById(topology, end.id)?.view;
    if (view === undefined || restarted.includes(end.id)) return true;
    // Ctrl-C leaves no run IDs.
    const upMs = (view.uptimeSeconds ?? Number.POSITIVE_INFINITY) * 1000 + uptimeSlackMs;
    return masterNow(end, topology, shardsIn(plan)).id !== end.id || upMs < systemClock.nowMs() - begunMs;
  });
  if (master !== undefined) return { why: 'master-failed', master };
  const reasons = whyStale(plan, topology);
  return reasons.length > 0 ? { why: 'stale', reasons } : undefined;
}
