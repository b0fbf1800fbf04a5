/**
 * Distinguishes open slots that are being moved from those that an interrupted move left behind. trib jobs report
 * their slots; for other tools the slots are observed briefly. Changes nothing.
 */

import { ifFailed } from '../client/command.ts';
import type { ClientPool } from '../client/pool.ts';
import { nodeById, ownersSeenBy, slotOwners, type Topology, viewsOf } from '../cluster/model/topology.ts';
import { findDisagreements } from '../cluster/slots/disagreement.ts';
import { openSlotsIn } from '../cluster/slots/open-slots.ts';
import { answeringMasters } from '../cluster/slots/slot-facts.ts';
import type { MovingSlots } from '../plan/job-reports.ts';
import { rangesOf, SlotSet } from '../protocol/slots/slot-set.ts';
import type { Answer } from './messages.ts';
import { keepsMoving } from './other-tools.ts';
import { askJobs } from './running-jobs.ts';

/** Those of jobs first. */
export async function movingSlots(
  { pool }: { readonly pool: ClientPool },
  topology: Topology,
): Promise<MovingSlots[]> {
  const open = openSlotsIn(topology);
  const disputed = SlotSet.fromRanges(findDisagreements(topology).flatMap(({ slots }) => slots));
  if (open.length + disputed.size === 0) return [];
  const answers = await askJobs(pool, answeringMasters(topology));
  if (open.length === 0) return unheardMoves(topology, disputed, answers);
  const moves = open.map(async ({ sourceId, targetId, slots }): Promise<MovingSlots[]> => {
    const [source, target] = [nodeById(topology, sourceId), nodeById(topology, targetId)];
    if (source === undefined || target === undefined) return [];
    const job = answers.find((answer) => new SlotSet(slots).within(answer.slots).size > 0)?.job ?? null;
    const move = { source: source.address, target: target.address, slots: rangesOf(slots), job };
    if (job !== null) return [move];
    // A job may have finished these slots while it was queried.
    const canWatch = source.view !== undefined && target.view !== undefined;
    return canWatch && (await keepsMoving(pool, [source, target], slots).catch(ifFailed(false)))
      ? [move]
      : [];
  });
  return (await Promise.all(moves)).flat().sort((a, b) => Number(a.job === null) - Number(b.job === null));
}

/**
 * Returns the move of a running job that explains the disputed slots. Redis 6.0 announces a moved slot only
 * with its next pings, so the nodes disagree while a job runs.
 */
function unheardMoves(topology: Topology, disputed: SlotSet, answers: readonly Answer[]): MovingSlots[] {
  const [slot = 0] = disputed;
  const { job } = answers.find(({ slots }) => disputed.within(slots).size === disputed.size) ?? {};
  const target = slotOwners(topology)[slot];
  const formerIds = viewsOf(topology).map((view) => ownersSeenBy(view)[slot]);
  const source = topology.nodes.find(({ id }) => id !== target?.id && formerIds.includes(id));
  return job && source && target ? [{ source: source.address, target: target.address, slots: [], job }] : [];
}
