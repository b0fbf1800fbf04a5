/** Recognizes a reshard that repeats an unfinished one, as a retry in a script does. A new plan would move further slots. */

import { Journal } from '../../cli/journal.ts';
import { seedsOf } from '../../cluster/remedy.ts';
import type { Topology } from '../../cluster/topology.ts';
import { nodeById, slotOwners } from '../../cluster/topology.ts';
import { advice } from '../../core/advice.ts';
import { systemClock } from '../../core/clock.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { nothingChanged } from '../../core/hint.ts';
import { whyStale } from '../../plan/assess.ts';
import type { MoveOptions, Plan } from '../../plan/plan.ts';
import { masterNow, shardsIn } from '../../plan/shards.ts';
import { slotsOfPlan } from '../../plan/slots-of-plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import type { NodeRef } from '../../plan/steps/step-kind.ts';
import { nameOfRef } from '../../plan/steps/step-kind.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import type { Candidate } from '../resume/candidates.ts';
import { beside, isExpected, needsResume } from '../resume/candidates.ts';
import { describeCandidate, nameOfCandidate } from '../resume/lines.ts';

import type { Request } from './run.ts';

/** Servers round their uptime to seconds. */
const uptimeSlackMs = 2000;

/** Ends the planning of a reshard, so that its command continues this plan instead. */
export class Repeated extends Error {
  readonly earlier: Candidate;

  constructor(earlier: Candidate, options: MoveOptions) {
    super(`Continuing the unfinished ${describeCandidate(earlier)}.`);
    const durable = earlier.plan.options.durable === true && { durable: true, engine: 'migrate' as const };
    // The operator may have changed a flag that has stopped the first run.
    this.earlier = { ...earlier, plan: { ...earlier.plan, options: { ...options, ...durable } } };
  }
}

/**
 * Returns the warning if the request gets a plan of its own beside an earlier one. Throws `Repeated`, or a TribError ("unsafe").
 * `request` names its nodes by their IDs. `wantsNewPlan`: with --plan.
 */
export function checkRepetition(
  request: Request,
  topology: Topology,
  wantsNewPlan: boolean,
): string | undefined {
  const journal = new Journal();
  const found = journal.unfinished().find(({ plan }) => isPlanOf(request, plan, topology));
  if (found === undefined) return undefined;
  const earlier = beside(found, topology);
  const isRange = 'ranges' in request;
  if (!needsResume(earlier, journal))
    return isRange || !isExpected(earlier)
      ? undefined
      : `The slots of an earlier ${nameOfCandidate(earlier)}, have all moved. This run moves further ones.`;
  const isCurrent = isExpected(earlier) && !wantsNewPlan;
  const failed = failedMaster(earlier, topology, journal);
  if (isCurrent && failed === undefined && whyStale(earlier.plan, topology).length === 0)
    throw new Repeated(earlier, request.options);
  const unfinished = `There is an unfinished ${describeCandidate(earlier)}.`;
  const resume = advice`trib resume ${seedsOf(topology)}`;
  if (isRange) return `${unfinished} This checks its keys too: ${resume}`;
  if (!isCurrent || failed === undefined)
    return `${unfinished} This run makes a new plan for ${counted(request.slots, 'slot')}. To finish the old one instead: ${resume}`;
  throw new TribError(
    'unsafe',
    `${unfinished} Since then, ${nameOfRef(failed)} has failed, restarted or been replaced.`,
    {
      hint: [
        `${nothingChanged} This checks the keys, and finishes that reshard: ${resume}`,
        `To give it up: ${advice`trib resume ${seedsOf(topology)} --forget`}`,
      ].join('\n'),
    },
  );
}

function isPlanOf(request: Request, plan: Plan, topology: Topology): boolean {
  if (plan.operation !== 'reshard') return false;
  const isAmong = (ids: readonly string[], node: NodeRef): boolean =>
    ids.includes(node.id) || ids.includes(masterNow(node, topology, shardsIn(plan)).id);
  const moves = stepsOf(plan.steps, 'move-slots');
  if (moves.length === 0 || !moves.every(({ target }) => isAmong([request.targetId], target))) return false;
  if ('ranges' in request) {
    const [planned, owners] = [slotsOfPlan(plan), slotOwners(topology)];
    const isCovered = (slot: number): boolean => planned.has(slot) || owners[slot]?.id === request.targetId;
    return (
      planned.within(request.ranges).size === planned.size &&
      [...SlotSet.fromRanges(request.ranges)].every(isCovered)
    );
  }
  const { slots, sourceIds } = request;
  return (
    slots === plan.slots && (sourceIds === 'all' || moves.every(({ source }) => isAmong(sourceIds, source)))
  );
}

function failedMaster(
  { plan, begunMs = 0 }: Candidate,
  topology: Topology,
  journal: Journal,
): NodeRef | undefined {
  const ends = stepsOf(plan.steps, 'move-slots').flatMap(({ source, target }) => [source, target]);
  return ends.find((end) => {
    const node = nodeById(topology, end.id);
    if (node?.view === undefined || journal.hasOtherRunOf(node)) return true;
    // Ctrl-C leaves no run IDs.
    const upMs = (node.view.uptimeSeconds ?? Number.POSITIVE_INFINITY) * 1000 + uptimeSlackMs;
    const isReplaced = masterNow(end, topology, shardsIn(plan)).id !== end.id;
    return isReplaced || upMs < systemClock.nowMs() - begunMs;
  });
}
