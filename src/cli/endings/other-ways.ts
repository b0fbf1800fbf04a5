/** Offers the other two ways out of a move that the operator has stopped: to leave the cluster as it is, and to go back. */

import { countSlots, nodeById, slotOwners, type Topology } from '../../cluster/model/topology.ts';
import { redisCli } from '../../cluster/remedies/remedy.ts';
import { openSlotsOf } from '../../cluster/slots/replica-slots.ts';
import { advice, asAlternative, type Remedy } from '../../core/advice.ts';
import { groupBy, sumOf } from '../../core/collections.ts';
import { shortList } from '../../core/short-list.ts';
import { type AdvisedCommand, say, type Text, withDetails } from '../../core/text.ts';
import { PLAN_VERSION, type Plan } from '../../plan/plan.ts';
import { serialisePlan } from '../../plan/plan-file.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import type { MoveSlots } from '../../plan/steps/move-slots.ts';
import { distinctNodes, nameOfRef, refTo } from '../../plan/steps/step-kind.ts';
import { agreementOf } from '../../plan/steps/waits.ts';
import { formatRanges, SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { saveBesideLists } from '../views/long-lists.ts';
import type { RunRecord } from './run-record.ts';

/** Longer commands, or more of them, go into a plan. */
const [maxRangeChars, maxLines] = [40, 3];

interface Journey {
  readonly firstId: string;
  readonly presentId: string;
}

/** Call it only after the run has finished its open slots. Empty if anything is left that only `resume` repairs. */
export function otherWays(record: RunRecord): Remedy[] {
  const { plan, topology, keptFile, slotsAtTarget: moved } = record;
  if (plan === undefined || topology === undefined || keptFile === undefined) return [];
  const isOpen = topology.nodes.flatMap(openSlotsOf).some((slot) => !moved.has(slot));
  const isSafe = record.outcome.data.state === 'safe' || record.outcome.data.state === 'not-moved';
  if (record.slotsIn(record.left) === 0 || isOpen || !isSafe || record.leavesSetting) return [];
  const seeds = record.seeds();
  const saves = record.unsavedTargets.map((address) => redisCli({ address }, 'bgsave'));
  const returns = returnsOf(plan, moved, topology);
  const back = commandsToGoBack(returns, plan, topology, seeds);
  return [
    way('Or leave the cluster as it is', [...saves, advice`trib resume ${seeds} --forget`]),
    ...(back.length === 0
      ? []
      : [way(aimOfReturns(returns, topology), [...back, advice`trib resume ${seeds} --forget --if-exists`])]),
  ];
}

function way(aim: Text, commands: readonly AdvisedCommand[]): Remedy {
  // It is a way on, and must not be shown as a side remark before the advice to continue.
  return { ...asAlternative(withDetails(say`${aim}:`, commands)), isState: false };
}

/** The master that each moved slot has had at first, and the one that has it now. */
function journeysOf(plan: Plan, moved: SlotSet, topology: Topology): Map<number, Journey> {
  const owners = slotOwners(topology);
  const journeys = new Map<number, Journey>();
  for (const { sourceId, slots } of plan.earlierMoves ?? [])
    for (const slot of SlotSet.fromRanges(slots))
      journeys.getOrInsert(slot, { firstId: sourceId, presentId: owners[slot]?.id ?? '' });
  for (const { source, target, slots } of stepsOf(plan.steps, 'move-slots'))
    for (const slot of moved.within(slots))
      journeys.set(slot, { firstId: journeys.get(slot)?.firstId ?? source.id, presentId: target.id });
  return journeys;
}

/**
 * The moves that undo those of this run and of earlier ones. Empty if no slot has moved, or if a source has given away
 * its last slot and may be a replica now.
 */
function returnsOf(plan: Plan, moved: SlotSet, topology: Topology): MoveSlots[] {
  const ends = stepsOf(plan.steps, 'move-slots').flatMap(({ source, target }) => [source, target]);
  const known = [...topology.nodes.map(refTo), ...ends];
  const away = [...journeysOf(plan, moved, topology)].filter(([, one]) => one.firstId !== one.presentId);
  const returns: MoveSlots[] = [];
  for (const own of groupBy(away, ([, { firstId, presentId }]) => `${firstId} ${presentId}`).values()) {
    const [[, { firstId, presentId }]] = own;
    const [source, target] = [presentId, firstId].map((id) => known.find((node) => node.id === id));
    const isEmptied = moved.complement().within(nodeById(topology, firstId)?.slots ?? []).size === 0;
    if (source === undefined || target === undefined || isEmptied) return [];
    returns.push({
      kind: 'move-slots',
      source,
      target,
      slots: new SlotSet(own.map(([slot]) => slot)).ranges(),
    });
  }
  return returns;
}

/** A master that gives away its last slot becomes a replica, which the operator must know before choosing this way. */
function aimOfReturns(returns: readonly MoveSlots[], topology: Topology): Text {
  const returning = SlotSet.fromRanges(returns.flatMap(({ slots }) => slots));
  const emptied = distinctNodes(returns.map(({ source }) => source)).filter(
    ({ id }) =>
      returning.complement().within(nodeById(topology, id)?.slots ?? []).size === 0 &&
      returns.every(({ target }) => target.id !== id),
  );
  if (emptied.length === 0) return 'Or go back';
  return say`Or go back, which can turn ${shortList(emptied.map(mention))} into ${emptied.length === 1 ? 'a replica' : 'replicas'}`;
}

function commandsToGoBack(
  returns: MoveSlots[],
  plan: Plan,
  topology: Topology,
  seeds: string,
): AdvisedCommand[] {
  const bySource = [...groupBy(returns, ({ target }) => target.id).values()].map((own) => ({
    source: own[0].target,
    ranges: SlotSet.fromRanges(own.flatMap(({ slots }) => slots)).ranges(),
  }));
  const lines = bySource.map(
    ({ source, ranges }) =>
      advice`trib reshard ${seeds} --range ${formatRanges(ranges, ',')} --to ${nameOfRef(source)} --yes`,
  );
  if (
    lines.length <= maxLines &&
    bySource.every(({ ranges }) => formatRanges(ranges).length <= maxRangeChars)
  )
    return lines;
  const back: Plan = {
    ...{ version: PLAN_VERSION, operation: 'reshard', seed: plan.seed, options: plan.options },
    slots: sumOf(returns, ({ slots }) => countSlots(slots)),
    steps: [...returns, agreementOf(topology, { roles: false })],
  };
  const file = saveBesideLists(serialisePlan(back), 'json');
  return file === undefined ? lines : [advice`trib apply ${file} ${seeds} --yes`];
}
