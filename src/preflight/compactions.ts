/** Checks that time series keep their compaction rules, and records these in the plan. Pure. */

import { nodeById, slotOwners } from '../cluster/model/topology.ts';
import { slotsInDoubt } from '../cluster/slots/slot-facts.ts';
import { type Hint, orWithFlag } from '../core/advice.ts';
import { inChunks } from '../core/collections.ts';
import type { Text } from '../core/text.ts';
import { unavoidable } from '../core/unavoidable.ts';
import { type Plan, refTo } from '../plan/plan.ts';
import type { PreflightResult } from '../plan/reports.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { selectionOfStep } from '../plan/steps/restore-files.ts';
import { type CompactionRule, crossesSlots, idOfRule } from '../protocol/modules/compaction.ts';
import { keySlot } from '../protocol/slots/key-slot.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { Scope } from '../transfer/live/scope.ts';
import { aboutRules, lossesOf, maxRulesShown } from '../transfer/series/texts.ts';
import type { Facts, Flow } from './facts.ts';
import { mayHaveRules } from './find-rules.ts';
import { type Rule, refusedUnless, unknown, warning } from './rule.ts';

/** The commands that the script in transfer/series/create-rules.ts needs. */
const commandsOfTarget = 'eval type ts.info ts.get ts.range ts.add ts.del ts.createrule ts.deleterule'.split(
  ' ',
);

/** Both engines drop them. */
function droppedBy({ compactions }: Flow): readonly CompactionRule[] {
  return compactions?.rules ?? [];
}

export function needsOfRules(flow: Flow) {
  const keys = droppedBy(flow).flatMap((rule) => (crossesSlots(rule) ? [] : rule.source));
  if (keys[0] === undefined || !mayHaveRules(flow.target)) return [];
  return [{ node: flow.target, commands: commandsOfTarget, keys: [Buffer.from(keys[0], 'latin1')] }];
}

/** Series with rules move by MIGRATE, because trib then creates each rule as soon as its series have moved. */
export function hasRules(flow: Flow): boolean {
  return droppedBy(flow).length > 0;
}

const lateRules = warning(
  unavoidable(
    'module-data',
    'Atomic migration drops the compaction rules of time series. They are missing until the last step of the plan, and rules that clients create meanwhile are lost.',
  ),
  'To keep them throughout, use --engine migrate.',
);

export const compactionsRule: Rule = {
  name: 'compactions',
  reason: 'data-at-risk',
  holds: 'Time series keep their compaction rules.',
  judge({ plan, flows, options }) {
    const [restore] = stepsOf(plan.steps, 'restore-files');
    const all = restore === undefined ? flows.flatMap(droppedBy) : rulesOf(plan);
    const unread = flows.flatMap(({ compactions }) => compactions?.unread ?? []);
    if (all.length + unread.length === 0) return undefined;
    const scope = new Scope(restore ? selectionOfStep(restore) : (stepsOf(plan.steps, 'sync-keys')[0] ?? {}));
    const isWhole = ({ source, destination }: CompactionRule) =>
      scope.hasKey(source) && scope.hasKey(destination);
    const split = all.filter((rule) => !isWhole(rule));
    const leftOut = aboutRules(split, 'may be left out, because only one of the two time series is selected');
    const loss = ({ message, remedy }: { message: Text; remedy: Hint }): PreflightResult =>
      refusedUnless(options.allowDataLoss, message, remedy);
    return [
      ...unread.map(({ reason, losesRules }): PreflightResult => {
        const message = `It is unknown whether time series have compaction rules, which a copy would lack: ${reason}`;
        const remedy = orWithFlag(
          'Allow TS.INFO on the source. To copy the series without their rules, add --allow-data-loss.',
          '--allow-data-loss',
        );
        return losesRules ? loss({ message, remedy }) : unknown('rules', message);
      }),
      ...lossesOf(all.filter(isWhole), restore === undefined).map(loss),
      ...(split.length === 0 ? [] : [warning(leftOut)]),
      ...(flows.some((flow) => flow.way === 'atomic' && hasRules(flow)) ? [lateRules] : []),
    ];
  },
};

function rulesOf({ steps }: Plan): CompactionRule[] {
  return stepsOf(steps, 'keep-rules').flatMap(({ rules }) => rules);
}

/** The plan with a last step that lists the rules of its series. A resumed plan keeps those that may be gone. */
export function withRules(plan: Plan, facts: Facts): Plan {
  const flows = facts.flows.filter((flow) => flow.way !== 'sync' && droppedBy(flow).length > 0);
  const earlier = stepsOf(plan.steps, 'keep-rules');
  if (flows.length + earlier.length === 0) return plan;
  const untouched = untouchedSlots(facts);
  const rules = rulesOf(plan)
    .filter(({ source }) => !untouched.has(keySlot(source)))
    .concat(flows.flatMap(droppedBy).filter((rule) => !crossesSlots(rule)));
  const steps = plan.steps.filter(({ kind }) => kind !== 'keep-rules');
  if (rules.length === 0) return { ...plan, steps };
  const targets = flows.flatMap(({ target }) => nodeById(facts.topology, target.id) ?? []).map(refTo);
  const masters = [...earlier.flatMap((step) => step.masters), ...targets];
  steps.push({
    kind: 'keep-rules',
    masters: [...new Map(masters.map((master) => [master.id, master])).values()],
    rules: [...new Map(rules.map((rule) => [idOfRule(rule), rule])).values()],
  });
  return { ...plan, steps };
}

/** Slots whose move has not begun, so that their source has just told their present rules. */
function untouchedSlots({ flows, topology }: Facts): SlotSet {
  const [owners, open] = [slotOwners(topology), slotsInDoubt(topology)];
  return new SlotSet(
    flows.flatMap(({ step, compactions }) => {
      if (step.kind !== 'move-slots' || compactions?.unread !== undefined) return [];
      return [...SlotSet.fromRanges(step.slots)].filter(
        (slot) => owners[slot]?.id === step.source.id && !open.has(slot),
      );
    }),
  );
}

/** The warnings for rules that were still in transit when a plan ended. Those that only this process knows are all named. */
export function unsettledRules(pending: readonly CompactionRule[], plan: Plan): Text[] {
  const planned = new Set(rulesOf(plan).map(idOfRule));
  const known = pending.filter((rule) => planned.has(idOfRule(rule)));
  const newer = pending.filter((rule) => !planned.has(idOfRule(rule)));
  return [
    ...(known.length === 0 ? [] : [aboutRules(known, 'may be missing until trib resume finishes this plan')]),
    ...inChunks(newer, maxRulesShown).map((some) =>
      aboutRules(some, 'may be missing, and must then be created by hand'),
    ),
  ];
}
