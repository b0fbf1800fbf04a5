/**
 * Distinguishes open slots that are being moved from those that an interrupted move left behind. trib jobs report
 * their slots; for other tools the slots are observed briefly. Changes nothing.
 */

import { ifFailed } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import { type OpenSlots, openSlotsIn } from '../../cluster/open-slots.ts';
import { answeringMasters } from '../../cluster/slot-facts.ts';
import { nodeById, type Topology } from '../../cluster/topology.ts';
import type { Clock } from '../../core/clock.ts';
import { rangesOf, type SlotRange, SlotSet } from '../../protocol/slots/slot-set.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import type { RunningJob } from './messages.ts';
import { keepsMoving } from './other-tools.ts';
import { askJobs } from './running-jobs.ts';

export interface MovingSlots {
  readonly source: Address;
  readonly target: Address;
  readonly slots: readonly SlotRange[];
  /** null: another tool moves them. */
  readonly job: RunningJob | null;
}

export async function movingSlots(
  { pool, clock }: { readonly pool: ClientPool; readonly clock: Clock },
  topology: Topology,
): Promise<MovingSlots[]> {
  const open = openSlotsIn(topology);
  if (open.length === 0) return [];
  const masters = answeringMasters(topology);
  const answers = await askJobs(pool, masters, clock);
  const found: MovingSlots[] = [];
  const unknown: OpenSlots[] = [];
  for (const group of open) {
    const answer = answers.find(({ slots }) => {
      const left = SlotSet.fromRanges(slots);
      return group.slots.some((slot) => left.has(slot));
    });
    if (answer === undefined) unknown.push(group);
    else found.push(...described(group, topology, answer.job));
  }
  // A job may have finished these slots while it was queried.
  const watching = unknown.map(async (group) => {
    const ends = [group.sourceId, group.targetId]
      .flatMap((id) => nodeById(topology, id) ?? [])
      .filter(({ view }) => view);
    const isMoving = ends.length === 2 && (await keepsMoving(pool, ends, group.slots).catch(ifFailed(false)));
    return isMoving ? described(group, topology, null) : [];
  });
  return [...found, ...(await Promise.all(watching)).flat()];
}

function described(
  { sourceId, targetId, slots }: OpenSlots,
  topology: Topology,
  job: RunningJob | null,
): MovingSlots[] {
  const [source, target] = [sourceId, targetId].map((id) => nodeById(topology, id)?.address);
  return source === undefined || target === undefined
    ? []
    : [{ source, target, slots: rangesOf(slots), job }];
}
