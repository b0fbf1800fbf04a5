/** Finds plans whose steps could all run, but would no longer do what the operator asked for. Pure. */

import type { Topology } from '../cluster/model/topology.ts';
import { mastersOf, namesOf, nodeById } from '../cluster/model/topology.ts';
import { planRecovery } from '../cluster/outages/recovery.ts';
import { openSlotsOf } from '../cluster/slots/replica-slots.ts';
import { counted } from '../core/counted.ts';
import { say, type Text } from '../core/text.ts';
import { mention } from '../protocol/text/addresses.ts';
import { operationTraits } from './operation-traits.ts';
import type { Plan } from './plan.ts';
import { slotsOfPlan } from './slots-of-plan.ts';
import { stepsOf } from './steps/kinds.ts';
import { distinctNodes, idsOf } from './steps/step-kind.ts';

/** A sentence for each reason. */
export function whyPointless(plan: Plan, topology: Topology): Text[] {
  return operationTraits[plan.operation].choosesSuccessors
    ? returnedMasters(plan, topology)
    : unplannedSlots(plan, topology);
}

/** A takeover from a master that serves clients loses their latest writes. */
function returnedMasters({ steps }: Plan, topology: Topology): Text[] {
  return stepsOf(steps, 'failover').flatMap(({ master, replica, way }) => {
    const isBack =
      way !== 'manual' &&
      nodeById(topology, replica.id)?.masterId === master.id &&
      nodeById(topology, master.id)?.view !== undefined &&
      planRecovery(topology).outages.every((outage) => outage.master?.id !== master.id);
    return isBack ? say`${mention(master)} is back, and need not be replaced by ${mention(replica)}.` : [];
  });
}

function unplannedSlots(plan: Plan, topology: Topology): Text[] {
  const planned = slotsOfPlan(plan);
  const isHalfMoved = mastersOf(topology)
    .flatMap(openSlotsOf)
    .some((slot) => planned.has(slot));
  // A refusal would leave these slots open.
  return isHalfMoved ? [] : slotsLeftOut(plan, topology);
}

/** What a plan that still runs will not do; a sentence each. */
export function whatIsLeftOut(plan: Plan, topology: Topology): Text[] {
  return [...slotsLeftOut(plan, topology), ...nodesLeftOut(plan, topology)];
}

/** Masters that are to give away all their slots, but have got more. */
function slotsLeftOut(plan: Plan, topology: Topology): Text[] {
  const unplanned = slotsOfPlan(plan).complement();
  return distinctNodes(stepsOf(plan.steps, 'move-slots').map(({ source }) => source))
    .filter(({ id }) => isToBeEmptied(id, plan, topology))
    .flatMap((source) => {
      const { size } = unplanned.within(nodeById(topology, source.id)?.slots ?? []);
      return size === 0
        ? []
        : say`${mention(source)} has got ${counted(size, 'slot')} that the plan does not move.`;
    });
}

function isToBeEmptied(id: string, plan: Plan, topology: Topology): boolean {
  if (operationTraits[plan.operation].emptiesSources) return true;
  if (plan.operation !== 'rebalance') return stepsOf(plan.steps, 'forget').some((step) => step.id === id);
  // The shares name the masters from before any failover.
  const share =
    plan.shares.find(({ node }) => node.id === id) ??
    plan.shares.find(({ node }) => nodeById(topology, node.id)?.masterId === id);
  return share?.weight === 0;
}

/** Nodes that a change of settings or users lacks, such as those that have joined since it was planned. */
function nodesLeftOut({ steps }: Plan, { nodes }: Topology): Text[] {
  const planned = idsOf(
    [
      ...stepsOf(steps, 'set-config').flatMap(({ targets }) => targets),
      ...stepsOf(steps, 'copy-users').flatMap(({ targets }) => targets),
      ...stepsOf(steps, 'set-node-timeout'),
    ].map(({ node }) => node),
  );
  if (planned.length === 0) return [];
  const only = stepsOf(steps, 'set-config')[0]?.only;
  const others = nodes.filter(
    ({ id, role }) => !planned.includes(id) && (only === undefined || only === `${role}s`),
  );
  return others.length === 0 ? [] : [say`The plan leaves out ${namesOf(others)}.`];
}
