/**
 * Finds nodes that a plan makes replicas of a master whose data they lack, and keeps them from being elected until
 * they are synchronized. Pure.
 *
 * Until its first synchronization ends, such a replica reports the replication offset of its former shard. If that
 * exceeds the offset of an up-to-date replica and the master fails meanwhile, the empty replica wins the election,
 * and the other one replicates from it. Source: Redis 7.0 cluster.c clusterGetSlaveRank, replication.c
 * replicationSetMaster. On any release, it also wins if the master has no other replica.
 */

import { type ClusterNode, nodeById, replicasOf, type Topology } from '../cluster/model/topology.ts';
import { misledReplicas } from '../cluster/outages/detached-replicas.ts';
import { groupBy, sumOf } from '../core/collections.ts';
import { joinText, say, type Text } from '../core/text.ts';
import { rangesOf, SlotSet } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import { promotedBy } from './follow-failovers.ts';
import type { Plan } from './plan.ts';
import { replicasBeforeMoves } from './shards.ts';
import { type Step, type StepOf, stepsOf } from './steps/kinds.ts';
import { idsOf, type NodeRef, refTo } from './steps/step-kind.ts';

/** Nodes that become replicas in another shard by this plan, whatever their present role. */
export function newFollowers({ operation, steps }: Plan, topology: Topology): NodeRef[] {
  // Nodes of a new cluster have no replication history. A resumed plan has these steps already.
  if (operation === 'create' || steps.some(({ kind }) => kind === 'replica-failover')) return [];
  const found = new Map(emptiedShards(steps, topology).map(({ node }) => [node.id, node]));
  for (const { node } of newFollowerSteps(steps)) found.set(node.id, node);
  return [...found.values()];
}

/** Replicas that must not be elected while this plan reconnects their master. */
export function misledFollowers({ steps }: Plan, topology: Topology): NodeRef[] {
  const kinds = steps.map(({ kind }) => kind);
  const holds = kinds.includes('reconnect') && !kinds.includes('replica-failover');
  return holds ? misledReplicas(topology).map(refTo) : [];
}

/** True if a master that can get new followers has no replica that would win an election against them. */
export function hasLoneReceiver({ steps }: Plan, topology: Topology): boolean {
  const receivers = steps.flatMap((step) => {
    if (step.kind === 'move-slots') return step.target;
    return isNewFollower(step, steps) ? step.master : [];
  });
  const leaves = (id: string): boolean =>
    steps.some((step) => (step.kind === 'release' || isNewFollower(step, steps)) && step.node.id === id);
  const canWin = ({ id, view, flags }: ClusterNode) =>
    view?.masterLinkUp === true && !flags.includes('nofailover') && !leaves(id);
  return receivers.some(({ id }) => !replicasOf(topology, id).some(canWin));
}

/** The nodes that still have the bar of a plan. */
export function barredBy(plan: Plan | undefined, topology: Topology): NodeRef[] {
  const held = idsOf(stepsOf(plan?.steps ?? [], 'replica-failover').flatMap(({ nodes }) => nodes));
  return topology.nodes
    .filter(({ id, flags }) => held.includes(id) && flags.includes('nofailover'))
    .map(refTo);
}

/** A sentence for a plan that has not been finished, if nodes still have its bar. */
export function describeBarred(plan: Plan, topology: Topology): Text | undefined {
  const barred = barredBy(plan, topology);
  if (barred.length === 0) return undefined;
  return say`An unfinished plan has left cluster-replica-no-failover yes on ${joinText(barred.map(mention), ', ')}. If their master is down, resume that plan. Otherwise, once they are in sync, send each: CONFIG SET cluster-replica-no-failover no`;
}

/** The plan with `nodes` barred from elections between its first and last step that concerns them. */
export function withHeldFollowers(plan: Plan, nodes: readonly NodeRef[]): Plan {
  if (plan.operation === 'replicate') return { ...plan, steps: heldByRound(plan.steps, idsOf(nodes)) };
  const early: readonly Step[] = replicasBeforeMoves(plan.steps);
  const concerns = plan.steps.map(
    (step) =>
      ['move-slots', 'replicate', 'take-over', 'reconnect'].includes(step.kind) && !early.includes(step),
  );
  const last = concerns.lastIndexOf(true);
  if (nodes.length === 0 || last < 0) return plan;
  // A replica that waits for its substitute must be able to replace its own master.
  const needed = plan.steps.findIndex(
    (step, at) => concerns[at] && (step.kind !== 'replicate' || idsOf(nodes).includes(step.node.id)),
  );
  const waited = plan.steps.findLastIndex(({ kind }, at) => kind === 'wait-replica-sync' && at < needed);
  const first = concerns.indexOf(true, waited + 1);
  const step = (held: readonly NodeRef[], allow: boolean): Step[] =>
    held.length === 0 ? [] : [{ kind: 'replica-failover', nodes: held, allow }];
  const { steps } = plan;
  // After its reset a node may have another ID, so its setting is restored before any node leaves.
  const leaving = steps.findIndex(({ kind }, index) => kind === 'forget' && index > first && index < last);
  const middle = leaving < 0 ? last + 1 : leaving;
  const removed = new Set(stepsOf(steps.slice(middle, last + 1), 'forget').map(({ id }) => id));
  const leavers = nodes.filter(({ id }) => removed.has(id));
  const stayers = nodes.filter(({ id }) => !removed.has(id));
  const withBars = steps
    .toSpliced(last + 1, 0, ...step(stayers, true))
    .toSpliced(middle, 0, ...step(leavers, true))
    .toSpliced(first, 0, ...step(nodes, false));
  return { ...plan, steps: withBars };
}

/** Bars replicas that move together only until they have their copies: in the next round, they may be the only ones of their masters. */
function heldByRound(steps: readonly Step[], ids: readonly string[]): Step[] {
  const round: StepOf<'replicate'>[] = [];
  return steps.flatMap((step, at): Step[] => {
    if (step.kind !== 'replicate') return [step];
    round.push(step);
    if (steps[at + 1]?.kind === 'replicate') return [];
    const moves = round.splice(0);
    const nodes = moves.map(({ node }) => node).filter(({ id }) => ids.includes(id));
    const bar = (allow: boolean): Step => ({ kind: 'replica-failover', nodes, allow });
    return nodes.length === 0 ? moves : [bar(false), ...moves, bar(true)];
  });
}

/** Where to insert steps that prepare a move or import. The bar on elections must stay next to the moves (`inPieces`). */
export function indexBeforeMoves(steps: readonly Step[]): number {
  const first = steps.findIndex(({ kind }) => kind === 'move-slots' || kind === 'import-keys');
  return steps[first - 1]?.kind === 'replica-failover' ? first - 1 : first;
}

/** A master that gives up all its slots and gets none, or one of its replicas. */
export interface EmptiedMember {
  readonly node: NodeRef;
  /** ID of that master. */
  readonly emptiedId: string;
}

/** The members that answer. By default they follow the master that takes the last slot. */
export function emptiedShards(steps: readonly Step[], topology: Topology): EmptiedMember[] {
  return emptiedMasters(steps, topology).flatMap((emptiedId) =>
    [nodeById(topology, emptiedId), ...replicasOf(topology, emptiedId)].flatMap((node) =>
      node?.view === undefined ? [] : { node: refTo(node), emptiedId },
    ),
  );
}

function emptiedMasters(steps: readonly Step[], topology: Topology): string[] {
  const moves = stepsOf(steps, 'move-slots');
  return [...groupBy(moves, ({ source }) => source.id)].flatMap(([id, own]) => {
    const master = nodeById(topology, id);
    if (master === undefined || moves.some(({ target }) => target.id === id)) return [];
    // An earlier run of the plan may have moved some of them.
    const owned = SlotSet.fromRanges(master.slots);
    return sumOf(own, ({ slots }) => owned.within(slots).size) >= master.slotCount ? id : [];
  });
}

/** The steps after which a node follows a master whose keys it lacks. */
export function newFollowerSteps(steps: readonly Step[]): StepOf<'replicate' | 'take-over'>[] {
  return steps.filter((step) => isNewFollower(step, steps));
}

function isNewFollower(step: Step, steps: readonly Step[]): step is StepOf<'replicate' | 'take-over'> {
  if (step.kind === 'take-over') return true;
  if (step.kind !== 'replicate' || step.formerMasterId === step.master.id) return false;
  // Its master has no keys yet.
  if (replicasBeforeMoves(steps).includes(step)) return false;
  // Replicas of a replaced master have the data of its successor.
  const promotions = [...stepsOf(steps, 'take-over'), ...stepsOf(steps, 'failover')];
  return !promotions.some(
    (one) => promotedBy(one) === step.master.id && one.master.id === step.formerMasterId,
  );
}

/** A whole step or one of its two parts, in order of execution. */
export interface Piece {
  /** Index of the whole step in the plan. */
  readonly index: number;
  readonly whole: Step;
  /** The whole step or the part. */
  readonly step: Step;
  readonly begins: boolean;
  readonly ends: boolean;
  /** It begins only when the moves before it have ended. */
  readonly isLate?: boolean;
}

/**
 * Splits the plan for execution, so that nodes are barred from elections just before masters give up their last
 * slots. If they were barred earlier, no replica could replace a master that fails while it still has slots.
 *
 * A drained master also keeps its last slot, and so its vote, until its other moves have ended. The replica of a failed target that has
 * missed the last claim of its master still counts on that vote.
 */
export function inPieces({ steps, shards = [] }: Pick<Plan, 'steps' | 'shards'>): Piece[] {
  const whole = steps.map((step, index): Piece => ({ index, whole: step, step, begins: true, ends: true }));
  const hold = steps.findIndex((step) => step.kind === 'replica-failover' && !step.allow);
  const start = hold < 0 ? steps.findIndex(({ kind }) => kind === 'move-slots') : hold + 1;
  if (start < 0 || (hold < 0 && !steps.some(({ kind }) => kind === 'replica-migration'))) return whole;
  const [early, late]: [Piece[], Piece[]] = [[], []];
  const held = new Set([
    ...stepsOf(steps, 'replica-failover').flatMap(({ nodes }) => idsOf(nodes)),
    ...stepsOf(steps, 'replica-migration').map(({ node }) => node.id),
  ]);
  // Sources whose moves stay whole: each part of an atomic migration costs a fork.
  const sources = new Set(
    shards
      .map(({ master, replicas }) => idsOf([master, ...replicas]))
      .filter((ids) => !ids.some((id) => held.has(id)))
      .flat(),
  );
  let end = start;
  while (steps[end]?.kind === 'move-slots') end++;
  // Backwards: the first move found for a source is its last.
  for (const piece of whole.slice(start, end).reverse()) {
    const { step } = piece;
    if (step.kind !== 'move-slots' || sources.has(step.source.id)) {
      early.unshift(piece);
      continue;
    }
    sources.add(step.source.id);
    const slots = [...SlotSet.fromRanges(step.slots)];
    const last = slots.splice(-1);
    const isSplit = slots.length > 0;
    if (isSplit) early.unshift({ ...piece, step: { ...step, slots: rangesOf(slots) }, ends: false });
    late.unshift({ ...piece, step: { ...step, slots: rangesOf(last) }, begins: !isSplit, isLate: true });
  }
  const bar = hold < 0 ? [] : whole.slice(hold, start);
  return [...whole.slice(0, start - bar.length), ...early, ...bar, ...late, ...whole.slice(end)];
}
