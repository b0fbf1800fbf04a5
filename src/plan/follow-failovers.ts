/**
 * Updates the steps of a plan after failovers, so that they name the present masters of the shards. Steps that mean
 * one machine, such as a node that leaves the cluster, stay unchanged. Pure.
 */

import { withViews } from '../cluster/model/merge.ts';
import { isGone } from '../cluster/model/node-state.ts';
import {
  type ClusterNode,
  lineIn,
  type NodeView,
  nodeById,
  replicasOf,
  type Topology,
  viewsOf,
} from '../cluster/model/topology.ts';
import { isDemoted } from '../cluster/outages/broken-moves.ts';
import { say, type Text } from '../core/text.ts';
import { rangesOf, type SlotRange, SlotSet } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import type { NodeLine, OpenSlot } from '../protocol/text/nodes.ts';
import { hasTrait } from '../protocol/text/releases.ts';
import { versionFrom } from '../protocol/text/server-replies.ts';
import { withMissedClaims } from './missed-claims.ts';
import { futureMaster } from './new-masters.ts';
import type { Plan } from './plan.ts';
import { masterNow, ownsSlots, replicasBeforeMoves, shardsIn } from './shards.ts';
import { followStep, mastersIn, type Step, stepsOf } from './steps/kinds.ts';
import type { MoveSlots } from './steps/move-slots.ts';
import { type Replicate, substitutesOf } from './steps/replicate.ts';
import { distinctNodes, type NodeRef } from './steps/step-kind.ts';

/** A replica that replaced a master which the plan names. */
export interface Succession {
  readonly former: NodeRef;
  readonly master: NodeRef;
}

/** A plan in the present cluster. */
interface Situation {
  readonly plan: Plan;
  readonly topology: Topology;
  /** The present master for one that the plan names. */
  readonly now: (node: NodeRef) => NodeRef;
}

/** Updates a plan before it is executed or resumed. */
export function followFailovers(plan: Plan, topology: Topology): Plan {
  if (plan.operation === 'create') return plan;
  const now = mastersOfToday(plan, topology);
  const replaced = replicasBeforeMoves(plan.steps)
    .map(({ master }) => master)
    .filter((master) => nodeById(topology, master.id)?.view === undefined && now(master).id !== master.id)
    .map(({ id }) => id);
  // IDs of replicas that earlier steps promote, before later steps name them as masters.
  const promoted = new Set<string>();
  const unlessPromoted = (node: NodeRef): NodeRef => (promoted.has(node.id) ? node : now(node));
  const steps = plan.steps.flatMap((step): readonly Step[] => {
    if (isLostPromotion(step, { plan, topology, now }) || rehomesNeedlessly(step, plan, topology)) return [];
    const promotes = promotedBy(step) ?? futureMaster(step, topology)?.id;
    if (promotes !== undefined && nodeById(topology, promotes)?.role !== 'master') promoted.add(promotes);
    const followed = follow(step, { plan, topology, now: unlessPromoted });
    return followed === undefined
      ? []
      : [...withoutNodes(followed, replaced), ...unpinFormer(step, followed)];
  });
  return { ...plan, steps };
}

/** What `followFailovers` has left out of the plan for a topology file. A saved plan does not have that file to show the difference. */
export function describeDropped(given: Plan, { steps }: Plan, topology: Topology): Text[] {
  if (given.operation !== 'topology') return [];
  const following = stepsOf(steps, 'replicate').map(({ node }) => node.id);
  const promoted = stepsOf(steps, 'failover').map(({ replica }) => replica.id);
  return [
    ...stepsOf(given.steps, 'replicate')
      .filter(({ node }) => !following.includes(node.id) && nodeById(topology, node.id)?.slotCount)
      .map(
        ({ node, master }) =>
          say`${mention(node)} has been elected master, so it does not become a replica of ${mention(master)}.`,
      ),
    ...stepsOf(given.steps, 'failover')
      .filter(({ replica }) => !promoted.includes(replica.id))
      .map(({ replica }) => say`${mention(replica)} has failed, so another node is the master of its shard.`),
  ].map((sentence) => say`${sentence} The cluster will still differ from the topology file.`);
}

/**
 * Restores the setting on a master that has been replaced, since the step itself now goes to its successor.
 */
function unpinFormer(step: Step, followed: Step): Step[] {
  if (step.kind !== 'replica-migration' || followed.kind !== 'replica-migration') return [];
  return step.allow && step.node.id !== followed.node.id ? [{ ...step, emptiedId: step.node.id }] : [];
}

/** A new master that its replica has replaced had joined before, so the plan no longer needs it. */
function withoutNodes(step: Step, ids: readonly string[]): Step[] {
  if (ids.length === 0) return [step];
  if (step.kind === 'wait-joined' || step.kind === 'wait-serving')
    return [{ ...step, nodes: step.nodes.filter(({ id }) => !ids.includes(id)) }];
  if (step.kind === 'join' || step.kind === 'release') return ids.includes(step.node.id) ? [] : [step];
  const isCopy = step.kind === 'copy-functions' || step.kind === 'copy-setup';
  return isCopy && ids.includes(step.target.id) ? [] : [step];
}

/** Updates one step when those before it are done; undefined if nothing is left to do. */
export function followInPlan(step: Step, plan: Plan, topology: Topology): Step | undefined {
  return follow(step, { plan, topology, now: mastersOfToday(plan, topology) });
}

/** Masters in the steps that have been replaced, with their successors. */
export function successionsIn(steps: readonly Step[], plan: Plan, topology: Topology): Succession[] {
  const now = mastersOfToday(plan, topology);
  return distinctNodes(steps.flatMap(mastersIn))
    .map((former) => ({ former, master: now(former) }))
    .filter(({ former, master }) => former.id !== master.id);
}

/**
 * The topology with the slots of replaced masters on their successors. Until a move resumes, a master that imports
 * slots still lists the former master as their owner, or none. A former master that is cut off counts as unreachable.
 */
export function withSuccessions(found: Topology, plan: Plan): Topology {
  if (plan.operation === 'create') return found;
  const successions = [...successionsIn(plan.steps, plan, found), ...followedEarlier(plan, found)];
  const now = mastersOfToday(plan, found);
  const moves = stepsOf(plan.steps, 'move-slots').flatMap((step) => followStep(step, now) ?? []);
  const topology = withMissedClaims(found, stepsOf(moves, 'move-slots'));
  if (successions.length === 0) return topology;
  const promotedReplicas = new Map(successions.map(({ former, master }) => [former.id, master.id]));
  const promotedReplicaOf = ({ slot, nodeId }: OpenSlot): OpenSlot => ({
    slot,
    nodeId: promotedReplicas.get(nodeId) ?? nodeId,
  });
  const connected = viewsOf(topology).filter(
    ({ id }) => !promotedReplicas.has(id) || !isDemoted(topology, id),
  );
  const views = connected.map((view) => ({
    ...view,
    lines: view.lines.map((line): NodeLine => {
      const inherited = successions
        .filter(({ master }) => master.id === line.id)
        .flatMap(({ former }) => [
          ...(lineIn(view, former.id)?.slots ?? []),
          ...unownedImports(view, former),
        ]);
      const slots = promotedReplicas.has(line.id) ? [] : [...line.slots, ...inherited];
      return {
        ...line,
        slots: SlotSet.fromRanges(slots).ranges(),
        migrating: line.migrating.map(promotedReplicaOf),
        importing: line.importing.map(promotedReplicaOf),
      };
    }),
  }));
  return withViews(topology, views);
}

/** The plan names their successors already, but open slots still name these masters, which are down. */
function followedEarlier({ steps }: Plan, topology: Topology): Succession[] {
  return stepsOf(steps, 'move-slots').flatMap(({ source, target, formerIds = [] }) =>
    formerIds.flatMap((id) => {
      const former = nodeById(topology, id);
      const isNamedIn = (open: readonly OpenSlot[] = []) => open.some(({ nodeId }) => nodeId === id);
      if (former === undefined || former.view !== undefined) return [];
      if (isNamedIn(nodeById(topology, source.id)?.migrating)) return { former, master: target };
      return isNamedIn(nodeById(topology, target.id)?.importing) ? { former, master: source } : [];
    }),
  );
}

/** Redis 7.2.0 drops the owner of an importing slot when that becomes a replica. */
function unownedImports(view: NodeView, from: NodeRef): SlotRange[] {
  const importing = (lineIn(view, view.id)?.importing ?? []).filter(({ nodeId }) => nodeId === from.id);
  const owned = SlotSet.fromRanges(view.lines.flatMap(({ slots }) => slots));
  return rangesOf(importing.map(({ slot }) => slot).filter((slot) => !owned.has(slot)));
}

/** Masters in the steps that do not answer but still own slots and have a replica: expect an election. */
export function awaitingElection(steps: readonly Step[], plan: Plan, topology: Topology): ClusterNode[] {
  const now = mastersOfToday(plan, topology);
  const ids = new Set(steps.flatMap(mastersIn).map((node) => now(node).id));
  const targets = new Set(stepsOf(steps, 'move-slots').map(({ target }) => now(target).id));
  return topology.nodes.filter(
    (node) =>
      ids.has(node.id) &&
      node.view === undefined &&
      replicasOf(topology, node.id).some(
        ({ view, flags }) =>
          view !== undefined &&
          // A replica that has not heard of the first slot of its master does not stand for election.
          ((ownsSlots(node, topology) && lineIn(view, node.id)?.slots.length !== 0) ||
            (hasTrait(versionFrom(view), 'elects-without-slots') &&
              !flags.includes('nofailover') &&
              targets.has(node.id))),
      ),
  );
}

function mastersOfToday(plan: Plan, topology: Topology): Situation['now'] {
  // A new target has no shard in the plan. It is no successor of a source whose replicas follow it.
  const targets = stepsOf(plan.steps, 'move-slots').map(({ target }) => ({ master: target, replicas: [] }));
  const shards = [...shardsIn(plan), ...targets];
  // A master that the plan has replaced, or its replicas, may have migrated to another shard since.
  const hasSlots = ({ id }: NodeRef): boolean => (nodeById(topology, id)?.slotCount ?? 0) > 0;
  const done = stepsOf(plan.steps, 'take-over').filter(
    ({ node, master }) => hasSlots(node) && !hasSlots(master),
  );
  return (node) =>
    done.find(({ master }) => master.id === node.id)?.node ?? masterNow(node, topology, shards);
}

function follow(step: Step, situation: Situation): Step | undefined {
  const followed = followStep(step, situation.now);
  if (followed?.kind === 'move-slots') return withPassingMasters(followed, situation.topology);
  return followed?.kind === 'replicate' ? afterPromotion(followed, situation) : followed;
}

/** Open slots can name a replica that was the master of its shard for a moment. */
function withPassingMasters(step: MoveSlots, topology: Topology): MoveSlots {
  const [source, target] = [nodeById(topology, step.source.id), nodeById(topology, step.target.id)];
  const named = (open: readonly OpenSlot[] = [], master: NodeRef): string[] =>
    open.map(({ nodeId }) => nodeId).filter((id) => nodeById(topology, id)?.masterId === master.id);
  const ids = [...named(source?.migrating, step.target), ...named(target?.importing, step.source)];
  return ids.length === 0 ? step : { ...step, formerIds: [...new Set([...(step.formerIds ?? []), ...ids])] };
}

/**
 * True for a dead replica, which a new plan would leave out too: the step that forgets its master warns of it. And for one that has
 * migrated on since its master was replaced.
 */
function rehomesNeedlessly(step: Step, { operation, steps }: Plan, topology: Topology): boolean {
  if (step.kind !== 'replicate' || !stepsOf(steps, 'forget').some(({ id }) => id === step.formerMasterId))
    return false;
  const isSubstitute = stepsOf(steps, 'forget').some(
    ({ id }) => nodeById(topology, id)?.masterId === step.master.id,
  );
  // The replica that it is to replace may leave only once it has the data.
  if (operation === 'topology' && isSubstitute) return false;
  const node = nodeById(topology, step.node.id);
  if (node?.masterId === undefined) return node === undefined;
  const hasMigrated = ![step.master.id, step.formerMasterId].includes(node.masterId);
  return (
    isGone(topology, node) || (hasMigrated && nodeById(topology, step.formerMasterId)?.role !== 'master')
  );
}

/** ID of the node that a step makes a master. */
export function promotedBy(step: Step): string | undefined {
  if (step.kind === 'failover') return step.replica.id;
  return step.kind === 'take-over' ? step.node.id : undefined;
}

/**
 * True if a topology file wants this replica as master, but the replica was promoted before, has failed since, and
 * another master replaced it.
 */
function isLostPromotion(step: Step, { plan, topology, now }: Situation): boolean {
  if (step.kind !== 'failover' || plan.operation !== 'topology') return false;
  const { replica } = step;
  const node = nodeById(topology, replica.id);
  return node?.role !== 'replica' && node?.view === undefined && now(replica).id !== replica.id;
}

/**
 * The step if the cluster failed over from the former master of the node. If the node itself was promoted, it becomes
 * a replica only after its slots have moved away; if they stay, it must remain the master of its shard.
 */
function afterPromotion(step: Replicate, situation: Situation): Replicate | undefined {
  const { plan, now } = situation;
  const { node, formerMasterId } = step;
  const former = shardsIn(plan).find(({ master }) => master.id === formerMasterId)?.master;
  const successor = former === undefined ? undefined : now(former);
  if (successor === undefined || successor.id === formerMasterId) return step;
  if (successor.id !== node.id) {
    // Replicas follow the successor of their master by themselves.
    const passing = new Set([...(step.passingMasterIds ?? []), successor.id]);
    return { ...step, passingMasterIds: [...passing] };
  }
  if (losesAllSlots(node, situation)) return { ...step, drainedBefore: true };
  // Without this step, another one would leave its shard with too few replicas. So it stays, and makes the plan stale.
  const all = stepsOf(plan.steps, 'replicate');
  const isAwaited = all.some((other) => substitutesOf(other, all).some((one) => one.node.id === node.id));
  return (isAwaited && plan.operation === 'topology') || plan.operation === 'replicate' ? step : undefined;
}

function losesAllSlots({ id }: NodeRef, { plan, topology, now }: Situation): boolean {
  const given = plan.steps.flatMap((step) => {
    if (step.kind === 'take-over' && now(step.master).id === id) return nodeById(topology, id)?.slots ?? [];
    return step.kind === 'move-slots' && now(step.source).id === id ? step.slots : [];
  });
  const owned = SlotSet.fromRanges(nodeById(topology, id)?.slots ?? []);
  return owned.within(given).equals(owned);
}
