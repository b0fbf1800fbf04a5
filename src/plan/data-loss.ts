/**
 * Finds the keys that a plan discards: those that a reachable node has and no remaining node would have, and the writes
 * that an old copy may lack. Pure.
 */

import { isGone, isUp } from '../cluster/model/node-state.ts';
import { type ClusterNode, nodeById, type Topology } from '../cluster/model/topology.ts';
import {
  hasAllWritesOf,
  hasForeignData,
  keysIn,
  keysLost,
  keysOf,
  rootOf,
} from '../cluster/outages/copies.ts';
import { writesMissed } from '../cluster/outages/copy-age.ts';
import type { Ahead } from '../cluster/outages/detached-replicas.ts';
import { planRecovery, type Recovery, strandedKeys, writesAtRisk } from '../cluster/outages/recovery.ts';
import type { Text } from '../core/text.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { operationTraits } from './operation-traits.ts';
import type { Plan, Step } from './plan.ts';
import { kindOf } from './steps/kinds.ts';
import type { Discard } from './steps/step-kind.ts';

export interface DataLoss {
  readonly step: Step;
  /** The node that has the keys. */
  readonly node: ClusterNode;
  /** Undefined if they cannot be counted. */
  readonly keys: number | undefined;
  /** Present if the step replaces the node by a copy that may be old. `writes` names what that may lack. */
  readonly oldCopy?: { readonly node: ClusterNode; readonly writes: Text };
  /** Present if the step overwrites a replica that has more than its master. */
  readonly ahead?: Ahead;
}

type Loss = Omit<DataLoss, 'step'>;

/** The nodes of a new cluster are empty. */
export function mayDiscardKeys({ operation, steps }: Plan): boolean {
  return operation !== 'create' && steps.some((step) => kindOf(step).discards(step).length > 0);
}

/** One entry for each node that loses keys, with the first step that causes it. */
export function findDataLoss(plan: Plan, topology: Topology): DataLoss[] {
  const recovery = planRecovery(topology);
  const byNode = new Map<string, DataLoss>();
  for (const step of plan.steps)
    for (const loss of kindOf(step)
      .discards(step)
      .flatMap((way) => lossesOf(way, plan, topology, recovery)))
      if (loss.keys !== 0 && !byNode.has(loss.node.id)) byNode.set(loss.node.id, { step, ...loss });
  return [...byNode.values()];
}

function lossesOf(way: Discard, { operation, steps }: Plan, topology: Topology, recovery: Recovery): Loss[] {
  switch (way.by) {
    case 'promotion':
      if (way.isHandedOver) return [];
      return [...byPromotion(way.id, topology, recovery), ...byAge(way.id, operation, topology, recovery)];
    case 'assignment':
      return [
        ...byAssignment(way.id, SlotSet.fromRanges(way.slots), recovery),
        ...(way.isCopy ? byAge(way.id, operation, topology, recovery) : []),
      ];
    case 'overwriting':
      return byOverwriting(way.id, steps, topology, recovery);
    case 'meeting':
      return byMeeting(way.reconnects, recovery);
  }
}

/** The master and the other replicas copy the promoted one. Reports the greatest loss, as they have the same keys. */
function byPromotion(id: string, topology: Topology, { outages }: Recovery): Loss[] {
  const promotedReplica = nodeById(topology, id);
  if (promotedReplica?.role !== 'replica') return [];
  const master = rootOf(topology, promotedReplica);
  const outage = outages.find((one) => one.master === master);
  const isForeign = hasForeignData(topology, promotedReplica);
  const shard = topology.nodes.filter((node) => rootOf(topology, node) === master);
  // A master that is up and has lost nothing is the best copy: other replicas may have keys that it has deleted.
  const others =
    outage === undefined && master !== undefined && isUp(master)
      ? [master]
      : [...shard, ...(outage?.copies ?? [])];
  const losses = others
    .filter((node) => node !== promotedReplica && !isGone(topology, node) && !hasForeignData(topology, node))
    .map((node): Loss => {
      if (!isUp(node))
        return {
          node,
          keys:
            isForeign || (keysOf(promotedReplica) === 0 && promotedReplica.view?.masterLinkUp !== true)
              ? undefined
              : 0,
        };
      const hasDiverged = node === master && outage !== undefined;
      return { node, keys: isForeign || hasDiverged ? keysOf(node) : keysLost(promotedReplica, node) };
    });
  return greatest(losses);
}

/** Equal numbers of keys say nothing about their values, and the keys of an absent master cannot be counted. */
function byAge(id: string, operation: Plan['operation'], topology: Topology, { outages }: Recovery): Loss[] {
  const loss = (node: ClusterNode | undefined, copy: ClusterNode, writes: Text | undefined): Loss[] =>
    node === undefined || writes === undefined
      ? []
      : [{ node, keys: undefined, oldCopy: { node: copy, writes } }];
  for (const outage of outages)
    if ('promotedReplica' in outage.decision && outage.decision.promotedReplica.id === id)
      return loss(outage.master, outage.decision.promotedReplica, writesAtRisk(topology, outage));
  const promotedReplica = nodeById(topology, id);
  const master = promotedReplica?.role === 'replica' ? rootOf(topology, promotedReplica) : undefined;
  if (promotedReplica === undefined || master === undefined) return [];
  const decision = outages.find((outage) => outage.master === master)?.decision;
  // That is the purpose of --fix-with-unreachable-masters, and the repair names these slots.
  if (operationTraits[operation].choosesSuccessors && decision?.action === 'give-up') return [];
  if (isUp(master) && (keysOf(master) === 0 || hasAllWritesOf(promotedReplica, master))) return [];
  return loss(master, promotedReplica, writesMissed(topology, promotedReplica, master));
}

function greatest(losses: readonly Loss[]): Loss[] {
  return losses
    .filter(({ keys }) => keys !== 0)
    .sort((a, b) => (b.keys ?? 0) - (a.keys ?? 0))
    .slice(0, 1);
}

function byAssignment(takerId: string, assigned: SlotSet, { outages }: Recovery): Loss[] {
  return outages
    .filter(({ slots }) => [...assigned].some((slot) => slots.has(slot)))
    .flatMap(({ decision, copies, slots }): Loss[] => {
      if (decision.action === 'wait') return [{ node: decision.node, keys: undefined }];
      const taker = copies.find(({ id }) => id === takerId);
      return greatest(
        copies.map((node) => ({
          node,
          keys: taker === undefined ? keysIn(node, slots) || keysOf(node) : keysLost(taker, node),
        })),
      );
    });
}

/** Servers refuse to reset or demote a master with keys, but not a replica. */
function byOverwriting(
  id: string,
  steps: readonly Step[],
  topology: Topology,
  { outages }: Recovery,
): Loss[] {
  const node = nodeById(topology, id);
  if (node?.role !== 'replica') return [];
  const outage = outages.find(({ copies }) => copies.includes(node));
  if (outage === undefined) return [{ node, keys: strandedKeys(topology, node) }];
  const overwritten = steps
    .flatMap((step) => kindOf(step).discards(step))
    .flatMap((way) => (way.by === 'overwriting' ? [way.id] : []));
  const remaining = outage.copies.filter((copy) => !overwritten.includes(copy.id));
  return [{ node, keys: Math.min(keysOf(node), ...remaining.map((copy) => keysLost(copy, node))) }];
}

/** `reconnects`: replicas find their masters again, and copy those that have lost data. */
function byMeeting(reconnects: boolean, { rivals, outages, ahead }: Recovery): Loss[] {
  return [
    ...(reconnects ? ahead : []).map((one) => ({ node: one.replica, keys: undefined, ahead: one })),
    ...rivals.filter(({ losesData }) => losesData).map(({ loser }) => ({ node: loser, keys: keysOf(loser) })),
    ...outages.flatMap(({ decision, master }) =>
      reconnects && decision.action === 'save' && master !== undefined && isUp(master)
        ? [{ node: decision.node, keys: keysLost(master, decision.node) }]
        : [],
    ),
  ];
}
