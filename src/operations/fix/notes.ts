/** Words what a repair does, what it leaves, and what it cannot know. */

import { ifFailed } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import { writeRefusalsOf, writeSettings } from '../../cluster/checks/refused-writes.ts';
import { isUp } from '../../cluster/model/node-state.ts';
import { type ClusterNode, nodeById, slotHolders, type Topology } from '../../cluster/model/topology.ts';
import { continuesStream } from '../../cluster/outages/broken-moves.ts';
import { planRecovery } from '../../cluster/outages/recovery.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { openSlotsIn } from '../../cluster/slots/open-slots.ts';
import { openSlotsOf } from '../../cluster/slots/replica-slots.ts';
import type { Context } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { say, type Text } from '../../core/text.ts';
import { deletedKeysWarning, doubtWarning, type TribEvent, warning } from '../../events/events.ts';
import { leftJournals } from '../../move/journal/open.ts';
import type { Plan } from '../../plan/plan.ts';
import { slotsOfPlan } from '../../plan/slots-of-plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { nameSlots, rangesOf, SlotSet, slotList } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { askSettings } from '../../survey/ask-settings.ts';

/** Names the shards that the repair gives up, in this round or a later one. */
export function lossNotes(topology: Topology): TribEvent[] {
  return planRecovery(topology).outages.flatMap(({ decision, slots }): TribEvent[] => {
    if (decision.action !== 'give-up') return [];
    const message = say`No node that answers has the data of ${mention(decision.master)}. This repair gives up the keys of slots ${slotList(slots.ranges())}.`;
    return [doubtWarning('shard-given-up', message)];
  });
}

/** Describes the slots that the plan repairs. */
export function fixingEvent(topology: Topology, plan: Plan): TribEvent {
  const touched = slotsOfPlan(plan);
  const inSteps = (kind: 'take-slots' | 'drop-claim'): SlotSet =>
    SlotSet.fromRanges(plan.steps.flatMap((step) => (step.kind === kind ? step.slots : [])));
  const open = new SlotSet(topology.nodes.flatMap(openSlotsOf).filter((slot) => touched.has(slot)));
  return {
    type: 'fixing',
    open: open.ranges(),
    uncovered: inSteps('take-slots').ranges(),
    claimed: inSteps('drop-claim').ranges(),
  };
}

/** `wereToGo`: the operator has given --delete-old-copies. */
export function strayNote(slots: readonly number[], wereToGo: boolean): TribEvent {
  const ways = wereToGo
    ? say`They were not deleted, because nothing suggests that they are old copies. To move them to the owners, use --search-multiple-owners instead.`
    : say`To move them to the owners, add --search-multiple-owners; if they are old copies, that brings deleted keys back, and --delete-old-copies removes them.`;
  return warning(
    say`Keys of slots ${slotList(rangesOf(slots))} are on masters that do not own them. ${ways}`,
  );
}

/** `cautions`: the hints of conflicts that --replace would resolve wrongly. */
export function leftNotes(slots: SlotSet, cautions: readonly Text[], searched: boolean): TribEvent[] {
  const left = say`Slots ${slotList(slots.ranges())} were not repaired, to avoid overwriting keys.`;
  const again = searched ? advice`trib fix --search-multiple-owners --replace` : advice`trib fix --replace`;
  const usual = say`Delete the wrong copies, or run ${again} to keep the values of the node that serves the slot.`;
  return (cautions.length === 0 ? [say`${left} ${usual}`] : [left, ...cautions]).map(warning);
}

/** Warns of masters that refuse writes. A repair of slots does not change that, and must not look as if all were well. */
export async function refusalNotes(pool: ClientPool, topology: Topology): Promise<TribEvent[]> {
  const seeds = seedsOf(topology);
  const ask = async (master: ClusterNode): Promise<TribEvent[]> => {
    const client = pool.at(master);
    const [info, settings] = await Promise.all([client.info(), askSettings(client, writeSettings)]);
    return writeRefusalsOf(info, settings ?? new Map(), master.address, seeds).map(({ reason }) =>
      warning(say`${mention(master)} refuses writes: ${reason}. See ${advice`trib check ${seeds}`}`),
    );
  };
  const notes = slotHolders(topology)
    .filter(isUp)
    .map((master) => ask(master).catch(ifFailed([])));
  return (await Promise.all(notes)).flat();
}

/** Returns the notes about open slots whose target may have failed, unless this machine has the journal of their move. */
export function unknownLossNotes(plan: Plan, topology: Topology, context: Context): TribEvent[] {
  // A former source imports the slots of its old copies, which have their own warnings.
  const moving = SlotSet.fromRanges(
    [...stepsOf(plan.steps, 'move-slots'), ...stepsOf(plan.steps, 'roll-back')].flatMap(({ slots }) => slots),
  );
  const slots = openSlotsIn(topology).flatMap(({ targetId, ends, slots }) => {
    const target = nodeById(topology, targetId);
    if (ends === 'target' && !slots.some((slot) => moving.has(slot))) return [];
    if (target?.view === undefined || continuesStream(target)) return slots;
    // A source that restarts can find a mark in its nodes.conf for a slot that the target has long had.
    const taken = SlotSet.fromRanges(target.slots);
    return ends === 'source' ? slots.filter((slot) => !taken.has(slot)) : [];
  });
  if (slots.length === 0 || leftJournals(plan, topology, context).length > 0) return [];
  const cause = say`trib cannot tell whether keys were lost in ${nameSlots(slots)}, or in slots that moved before them: a master may have failed during the move, and this machine has no journal of it.`;
  return [{ ...deletedKeysWarning(slots, cause), doubt: 'no-journal' }];
}
