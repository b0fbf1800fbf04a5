/** Offers the other two ways out of a move that the operator has stopped: to leave the cluster as it is, and to go back. */

import { countSlots, nodeById, type Topology } from '../../cluster/model/topology.ts';
import { redisCli } from '../../cluster/remedies/remedy.ts';
import { openSlotsOf } from '../../cluster/slots/replica-slots.ts';
import { type AdvisedCommand, advice, asAlternative, joinText, type Remedy } from '../../core/advice.ts';
import { groupBy, sumOf } from '../../core/collections.ts';
import { PLAN_VERSION, type Plan } from '../../plan/plan.ts';
import { serialisePlan } from '../../plan/plan-file.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import type { MoveSlots } from '../../plan/steps/move-slots.ts';
import { nameOfRef } from '../../plan/steps/step-kind.ts';
import { agreementOf } from '../../plan/steps/waits.ts';
import { formatRanges, SlotSet } from '../../protocol/slots/slot-set.ts';
import { saveBesideLists } from '../views/long-lists.ts';
import type { RunRecord } from './run-record.ts';

/** Longer commands, or more of them, go into a plan. */
const [maxRangeChars, maxLines] = [40, 3];

/** Call it only after the run has finished its open slots. Empty if anything is left that only `resume` repairs. */
export function otherWays(record: RunRecord): Remedy[] {
  const { plan, topology, keptFile, slotsAtTarget: moved } = record;
  if (plan === undefined || topology === undefined || keptFile === undefined) return [];
  const isOpen = topology.nodes.flatMap(openSlotsOf).some((slot) => !moved.has(slot));
  const isSafe = record.outcome.data.state === 'safe' || record.outcome.data.state === 'not-moved';
  if (record.slotsIn(record.left) === 0 || isOpen || !isSafe || record.leavesSetting) return [];
  const seeds = record.seeds();
  const saves = record.unsavedTargets.map((address) => redisCli({ address }, 'bgsave'));
  const back = commandsToGoBack(plan, moved, topology, seeds);
  return [
    way('Or leave the cluster as it is', [...saves, advice`trib resume ${seeds} --forget`]),
    ...(back.length === 0
      ? []
      : [way('Or go back', [...back, advice`trib resume ${seeds} --forget --if-exists`])]),
  ];
}

function way(aim: string, commands: readonly AdvisedCommand[]): Remedy {
  return asAlternative(joinText([`${aim}:`, ...commands], '\n  '));
}

/** Empty if no slot has moved, or if a source has given away its last slot and may be a replica now. */
function commandsToGoBack(plan: Plan, moved: SlotSet, topology: Topology, seeds: string): AdvisedCommand[] {
  const returns = stepsOf(plan.steps, 'move-slots')
    .map(
      ({ source, target, slots }): MoveSlots => ({
        kind: 'move-slots',
        source: target,
        target: source,
        slots: moved.within(slots).ranges(),
      }),
    )
    .filter(({ slots }) => slots.length > 0);
  const bySource = [...groupBy(returns, ({ target }) => target.id).values()].map((own) => ({
    source: own[0].target,
    ranges: SlotSet.fromRanges(own.flatMap(({ slots }) => slots)).ranges(),
  }));
  const isEmptied = ({ id }: { readonly id: string }): boolean =>
    moved.complement().within(nodeById(topology, id)?.slots ?? []).size === 0;
  if (bySource.some(({ source }) => isEmptied(source))) return [];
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
