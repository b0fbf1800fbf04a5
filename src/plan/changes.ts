/** Compares the cluster for which a plan was approved with the cluster just before its first step. Pure. */

import { describeState } from '../cluster/model/node-state.ts';
import { type ClusterNode, nameOfId, nodeById, type Topology } from '../cluster/model/topology.ts';
import { isDemoted } from '../cluster/outages/broken-moves.ts';
import { adviceKey } from '../core/advice.ts';
import { distinctTexts, say, type Text } from '../core/text.ts';
import { formatRanges, SlotSet } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import { whyStale } from './assess.ts';
import { followFailovers, withSuccessions } from './follow-failovers.ts';
import { operationTraits } from './operation-traits.ts';
import type { Plan, Step } from './plan.ts';
import { masterNow, shardsIn } from './shards.ts';
import { slotsOfPlan } from './slots-of-plan.ts';
import { kindOf, stepsOf } from './steps/kinds.ts';

/** A sentence for each node that has changed. */
export function changesBetween(before: Topology, now: Topology): Text[] {
  const gone = before.nodes.filter(({ id }) => nodeById(now, id) === undefined);
  return [
    ...gone.map((node) => say`${mention(node)} has left the cluster.`),
    ...now.nodes.flatMap((node) => {
      const old = nodeById(before, node.id);
      // For a plan, a master that is cut off and was replaced counts as unreachable.
      if (old?.view === undefined && isDemoted(now, node.id)) return [];
      const change = changeOf(old, node, now);
      return change === undefined ? [] : [say`${mention(node)} ${change}.`];
    }),
  ];
}

function changeOf(old: ClusterNode | undefined, node: ClusterNode, now: Topology): Text | undefined {
  if (old === undefined) return 'has joined the cluster';
  if (node.refusal !== undefined && node.refusal !== old.refusal) return describeState(now, node);
  if (node.view === undefined && old.view === undefined) return undefined;
  if (node.view === undefined)
    return `no longer answers${node.silenceKind === 'displaced' ? ` (${node.silence})` : ''}`;
  if (old.view === undefined) return 'answers again';
  if (old.view.runId !== node.view.runId) return 'was restarted';
  if (old.masterId !== node.masterId)
    return node.masterId === undefined
      ? 'is a master now'
      : say`replicates ${mention(nameOfId(now, node.masterId))} now`;
  if (formatRanges(old.slots) !== formatRanges(node.slots))
    return `has other slots now (${node.slotCount}, before ${old.slotCount})`;
  const countOpen = ({ migrating, importing }: ClusterNode): number => migrating.length + importing.length;
  return countOpen(old) === 0 && countOpen(node) > 0 ? 'has open slots now' : undefined;
}

/** Reasons why the plan would now fail, or do more than what was approved; a sentence each. */
export function whyNotAsApproved(plan: Plan, before: Topology, found: Topology): Text[] {
  const now = withSuccessions(found, plan);
  const known = new Set(whyStale(plan, before).map(adviceKey));
  return [
    ...whyStale(followFailovers(plan, now), now).filter((reason) => !known.has(adviceKey(reason))),
    ...(operationTraits[plan.operation].finishesOtherPlans ? [] : changedSources(plan, before, now)),
    ...(plan.operation !== 'create' && plan.steps.some(takesByForce) ? newOwners(before, now) : []),
  ];
}

/** Such a source could be removed although it has slots, or lose its last slot and become a replica. */
function changedSources(plan: Plan, before: Topology, now: Topology): Text[] {
  const planned = slotsOfPlan(plan);
  const kept = (topology: Topology, id: string): string =>
    [...SlotSet.fromRanges(nodeById(topology, id)?.slots ?? [])].filter((slot) => !planned.has(slot)).join();
  const sentences = stepsOf(plan.steps, 'move-slots')
    .map((step) => step.source)
    .filter((source) => kept(before, source.id) !== kept(now, masterNow(source, now, shardsIn(plan)).id))
    .map((source) => say`${mention(source)} would keep other slots than planned.`);
  return distinctTexts(sentences);
}

/** True if the step gives slots to a node without a hand-over by their master. */
export function takesByForce(step: Step): boolean {
  return kindOf(step)
    .discards(step)
    .some((way) => way.by === 'assignment' || (way.by === 'promotion' && !way.isHandedOver));
}

/** Masters that have returned or were elected may serve slots that the plan considers abandoned. */
function newOwners(before: Topology, now: Topology): Text[] {
  const serves = (node: ClusterNode | undefined): boolean => node?.view !== undefined && node.slotCount > 0;
  return now.nodes
    .filter((node) => serves(node) && !serves(nodeById(before, node.id)))
    .map((node) => say`The plan could take slots from ${mention(node)}.`);
}
