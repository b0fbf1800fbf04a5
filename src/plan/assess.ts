/**
 * Checks whether a plan still fits the cluster. Each step is done, to do or half done; the plan is stale if the
 * cluster has changed so that a step cannot be executed. Pure.
 */

import { explainInParts } from '../cluster/findings/diagnosis.ts';
import { findProblems } from '../cluster/findings/health.ts';
import { nameOfNode, nodeById, replicasOf, type Topology } from '../cluster/model/topology.ts';
import { seedsOf } from '../cluster/remedies/remedy.ts';
import { advice, adviceKey, asAlternative, distinctAdvice, type Hint } from '../core/advice.ts';
import { counted } from '../core/counted.ts';
import { say, type Text } from '../core/text.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import { doneMovesOf } from './earlier/half-done.ts';
import { withNewMaster } from './new-masters.ts';
import { whyNotMoved } from './obstacles.ts';
import { operationTraits } from './operation-traits.ts';
import type { Plan, Step } from './plan.ts';
import { whyPointless } from './purpose.ts';
import { withoutSlots } from './slots-of-plan.ts';
import { kindOf, stepsOf } from './steps/kinds.ts';
import { containsKeys, distinctNodes, idsOf, type NodeRef } from './steps/step-kind.ts';
import { wipedBy } from './steps/wipe.ts';

/** Reasons why the rest of the plan cannot be executed, a sentence each; empty if it can. */
export function whyStale(plan: Plan, topology: Topology): Text[] {
  const missing = needed(plan.steps, topology).filter(({ id }) => nodeById(topology, id)?.view === undefined);
  if (missing.length > 0) {
    if (plan.standalone) return [say`${mention(plan.seed)} has restarted, or is another server now.`];
    return missing.map((node) => say`Node ${node.id.slice(0, 8)} no longer answers at ${mention(node)}.`);
  }
  if (
    plan.operation === 'restart' &&
    plan.steps.length > 0 &&
    nodesInPlan(plan).every(({ id }) => nodeById(topology, id) === undefined)
  )
    return [say`No node of the plan is in the cluster of ${mention(topology.seed)}.`];
  // The other steps are for the nodes as this one leaves them.
  const [wipe] = stepsOf(plan.steps, 'wipe');
  if (wipe !== undefined) return [...strangers(plan, topology), ...kindOf(wipe).whyNot(wipe, topology)];
  const reasons = [...whyNotSteps(plan, topology), ...whyPointless(plan, topology)];
  if (plan.operation === 'create') return [...strangers(plan, topology), ...reasons];
  return operationTraits[plan.operation].worksOnProblems
    ? reasons
    : distinctAdvice([...reasons, ...problems(plan, topology)]);
}

function whyNotSteps({ operation, steps }: Plan, topology: Topology): Text[] {
  const settled = slotsSettledIn(steps);
  const reasons: Text[] = [];
  let expected = topology;
  for (const step of steps) {
    reasons.push(...kindOf(step).whyNot(unsettledPart(step, settled), expected));
    // The later steps for a topology file are planned for the masters that the earlier ones make.
    if (operation === 'topology') expected = withNewMaster(step, expected);
  }
  return [...reasons, ...promotedLeavers(steps, expected)];
}

/** A source without slots may have left the cluster, so no later step should wait for it. */
export function withoutDoneMoves(plan: Plan, topology: Topology): Plan {
  const steps = plan.steps.filter(
    (step) => step.kind !== 'move-slots' || kindOf(step).needs(step, topology).length > 0,
  );
  const dropped = plan.steps.filter((step) => !steps.includes(step));
  return { ...plan, ...doneMovesOf(plan, topology, dropped), steps };
}

/** What the operator can do about a stale plan. */
export function remedyFor(plan: Plan, topology: Topology): Hint {
  const seed = seedsOf(topology);
  if (plan.standalone)
    return say`Drop the plan with ${advice`trib resume ${seed} --forget`}, and repeat the command that made it. That skips the keys that are there.`;
  const silent = topology.nodes.filter(({ view, slotCount }) => view === undefined && slotCount > 0);
  const needs = new Set(needed(plan.steps, topology).map(({ id }) => id));
  const lost = silent.filter(({ id }) => needs.has(id));
  const passing = [...promotedLeavers(plan.steps, topology), ...problems(plan, topology)].map(adviceKey);
  const hasOnlyProblems = whyStale(plan, topology).every((reason) => passing.includes(adviceKey(reason)));
  const absent = stepsOf(plan.steps, 'join').find(
    ({ node }) => needs.has(node.id) && nodeById(topology, node.id)?.view === undefined,
  );
  // The journal of a move may have the only copies of keys, and --forget deletes it.
  if (lost.length === 0 && absent !== undefined && stepsOf(plan.steps, 'move-slots').length === 0)
    return [
      say`If ${mention(absent.node)} can be started again, do that and run this command again.`,
      asAlternative(
        say`Otherwise drop the plan with ${advice`trib resume ${seed} --forget`}, and see ${advice`trib check ${seed}`}.`,
      ),
    ];
  if (lost.length === 0)
    return hasOnlyProblems ? 'Once that is resolved, run this command again.' : 'Make a new plan.';
  return [
    ...explainInParts(topology, findProblems(topology)),
    say`If no shard was given up, continue with: ${advice`trib resume ${seed}`}`,
  ];
}

/** Slots for which the plan itself settles the owner. */
function slotsSettledIn(steps: readonly Step[]): SlotSet {
  return SlotSet.fromRanges(
    steps.flatMap((step) => (step.kind === 'take-slots' || step.kind === 'drop-claim' ? step.slots : [])),
  );
}

/** The step; for a move, without slots whose present owner is about to change. */
function unsettledPart(step: Step, settled: SlotSet): Step {
  if (step.kind !== 'move-slots' || settled.size === 0) return step;
  return withoutSlots(step, settled) ?? { ...step, slots: [] };
}

/** Every node that the plan needs if none of it is done. */
export function nodesInPlan({ steps }: Plan): NodeRef[] {
  return needed(steps, { seed: { host: '', port: 0 }, nodes: [] });
}

function needed(steps: readonly Step[], topology: Topology): NodeRef[] {
  return distinctNodes(steps.flatMap((step) => kindOf(step).needs(step, topology)));
}

/** Replicas that are to leave the cluster, but have become masters with slots. */
function promotedLeavers(steps: readonly Step[], topology: Topology): Text[] {
  const givers = new Set(
    steps.flatMap((step) => {
      if (step.kind === 'move-slots') return [step.source.id];
      return step.kind === 'take-over' ? [step.master.id] : [];
    }),
  );
  return steps.flatMap((step) => {
    const node = step.kind === 'forget' && step.superseded !== true ? nodeById(topology, step.id) : undefined;
    if (node?.role !== 'master' || node.slotCount === 0 || givers.has(node.id)) return [];
    const promotedReplica = replicasOf(topology, node.id).find(({ view }) => view?.masterLinkUp === true);
    const way =
      promotedReplica === undefined
        ? 'give it a replica and use trib failover, or move them to other masters with trib del-node --drain.'
        : say`let its replica take over: ${advice`trib failover ${seedsOf(topology)} ${nameOfNode(promotedReplica)}`}`;
    return [say`${mention(node)} has ${counted(node.slotCount, 'slot')} now. Before it can leave, ${way}`];
  });
}

/** Nodes that joined the new cluster without being in the plan, and nodes that hold keys before they have slots. */
function strangers(plan: Plan, topology: Topology): Text[] {
  const ids = new Set(needed(plan.steps, topology).map(({ id }) => id));
  const wiped = idsOf(stepsOf(plan.steps, 'wipe').flatMap(wipedBy));
  return topology.nodes.flatMap((node) => {
    if (!ids.has(node.id)) return [say`${mention(node)} has joined the nodes, but is not in the plan.`];
    return node.slotCount === 0 && node.role === 'master' && !wiped.includes(node.id)
      ? containsKeys(node)
      : [];
  });
}

function problems(plan: Plan, topology: Topology): Text[] {
  const moves = plan.steps.flatMap((step) => {
    if (step.kind !== 'move-slots' || kindOf(step).needs(step, topology).length === 0) return [];
    const [source, target] = [nodeById(topology, step.source.id), nodeById(topology, step.target.id)];
    // A source without slots may have left the cluster.
    return source === undefined || target === undefined ? [] : [{ source, target }];
  });
  return moves.length === 0 ? [] : whyNotMoved(topology, moves);
}
