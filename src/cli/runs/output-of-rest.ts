/** Adapts the output of an operation to a run that does only the rest of its work. */

import type { Topology } from '../../cluster/model/topology.ts';
import { counted } from '../../core/counted.ts';
import type { Text } from '../../core/text.ts';
import type { Finished, TribEvent } from '../../events/events.ts';
import { doneMovesOf, slotsAtTarget } from '../../plan/earlier/half-done.ts';
import { operationTraits } from '../../plan/operation-traits.ts';
import type { Plan } from '../../plan/plan.ts';
import { countMovedSlots, withoutSlots } from '../../plan/slots-of-plan.ts';
import type { Step } from '../../plan/steps/kinds.ts';
import { kindOf } from '../../plan/steps/kinds.ts';
import { isRecoveryStep } from '../../plan/steps/recovery.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import type { Output, Preview, Settled } from '../views/output.ts';
import { movedText } from '../views/plan-lines.ts';
import { undoneSteps } from './left-of-plan.ts';

const isRepair = ({ operation }: Plan): boolean => operationTraits[operation].finishesOtherPlans;

/**
 * Returns the output for a run that does only the remaining work. `whole` is the saved plan that the run
 * continues, or undefined if the run has planned anew.
 */
export function outputOfRest(
  { pipe = {}, terminal, countsMoves = false, stop }: Output,
  whole: Plan | undefined,
): Output {
  const ofWhole = terminal?.preview;
  // The preview of the operation describes the cluster before the first move.
  const preview = (plan: Plan, topology: Topology): Preview => {
    const [left, all] = [countMovedSlots(plan), countMovedSlots(whole ?? plan)];
    if (isRepair(plan) && (whole === undefined || !isRepair(whole)))
      return {
        heading: `First, ${plan.steps.length === 0 ? 'check the moved keys' : 'repair what a failure has left'}`,
        steps: 'always',
      };
    const isWhole = whole === undefined ? plan.steps.some(isOwnWork) : left === all;
    if (isWhole && ofWhole !== undefined && !plan.steps.some(isRecoveryStep)) {
      // The preview counts the remaining slots as requested. The file of a dry run may have only the rest of
      // a reshard, which must not look as if the sources had too few slots.
      const asked = plan.operation === 'reshard' && whole !== undefined ? { ...plan, slots: left } : plan;
      return ofWhole(asked, topology);
    }
    if (all === 0) return { heading: 'Finish the plan', steps: 'always' };
    return { heading: `Finish the plan: ${left} of ${counted(all, 'slot')} left to move`, steps: 'always' };
  };
  const ending = (event: Finished, steps: readonly Step[], settled?: Settled): Text | undefined => {
    if (whole === undefined && !steps.some(isOwnWork)) return `Finished the ${event.operation} in`;
    const all = countMovedSlots(whole ?? { steps: [] });
    if (event.slots >= all || !['reshard', 'rebalance', 'drain'].includes(event.operation))
      return terminal?.ending?.(event, steps, settled);
    return event.slots === 0
      ? `All ${counted(all, 'slot')} had moved already. Finished the ${event.operation} in`
      : `Moved ${movedText(event)}, the rest of ${counted(all, 'slot')}, in`;
  };
  const shown = { ...terminal, ...(ofWhole && { preview }), ending, on: {}, showsRemaining: true };
  const planned = (plan: Plan, topology: Topology): Text[] | undefined =>
    plan.steps.some(isOwnWork) && !plan.steps.some(isRecoveryStep) && !isRepair(plan)
      ? pipe.planned?.(plan, topology)
      : undefined;
  const lines = { ...pipe, ...(pipe.planned && { planned }) };
  return {
    ...(whole === undefined && { pipe: lines }),
    terminal: shown,
    countsMoves,
    stop,
    listedSteps: undoneSteps,
  };
}

/** False for the steps with which a repeated request only cleans up after its earlier run. */
function isOwnWork(step: Step): boolean {
  const cleansUp = ['replica-failover', 'replica-migration', 'keep-rules'].includes(step.kind);
  return !cleansUp && !isRecoveryStep(step) && kindOf(step).isAuxiliary !== true;
}

/** Hides the slots that an earlier run has moved. The steps themselves keep them, and check them again. */
export async function* withSlotsLeft(
  events: AsyncIterable<TribEvent>,
  hasEarlierRun = () => true,
): AsyncGenerator<TribEvent, void> {
  let moved = new SlotSet();
  const restOf = (step: Step): Step => (step.kind === 'move-slots' && withoutSlots(step, moved)) || step;
  for await (const event of events) {
    if (!hasEarlierRun()) yield event;
    else if (event.type === 'planned') {
      moved = slotsAtTarget(event.plan, event.topology);
      const done = doneMovesOf(event.plan, event.topology);
      yield { ...event, plan: { ...event.plan, ...done, steps: event.plan.steps.map(restOf) } };
    } else if (event.type === 'step-started' || event.type === 'step-finished')
      yield { ...event, step: restOf(event.step) };
    else if (event.type === 'interrupted') yield { ...event, left: event.left.map(restOf) };
    else yield event;
  }
}
