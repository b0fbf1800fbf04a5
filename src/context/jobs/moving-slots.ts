/**
 * Distinguishes open slots that are being moved from those that an interrupted move left behind. trib jobs report
 * their slots; for other tools the slots are observed briefly. Changes nothing.
 */
import { ifExpected, isTemporary } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import { type OpenSlots, openSlotsIn } from '../../cluster/open-slots.ts';
import { answeringMasters } from '../../cluster/slot-facts.ts';
import { nodeById, type Topology } from '../../cluster/topology.ts';
import { type Clock, delay } from '../../core/clock.ts';
import { rangesOf, type SlotRange, SlotSet } from '../../protocol/slots/slot-set.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { countKeys } from '../../survey/slot-keys.ts';
import { survey } from '../../survey/survey.ts';
import type { RunningJob } from './messages.ts';
import { askJobs } from './running-jobs.ts';

export interface MovingSlots {
  readonly source: Address;
  readonly target: Address;
  readonly slots: readonly SlotRange[];
  /** null: another tool moves them. */
  readonly job: RunningJob | null;
}

/** redis-cli moves ten keys at a time, so a move shows well within this time. */
const watchMs = 1000;
const pauseMs = 100;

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
  const reachable = unknown.filter(({ sourceId, targetId }) =>
    [sourceId, targetId].every((id) => nodeById(topology, id)?.view !== undefined),
  );
  // A job may have finished these slots while it was queried.
  const moving = await watched(reachable, topology, { pool, clock });
  return [...found, ...moving.flatMap((group) => described(group, topology, null))];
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

/** A node may fail while slots move; then they do not move any more. */
const noneIfUnreachable = ifExpected<number[]>(isTemporary, []);

/** The groups that change within the observation time: a slot is closed, or keys move from source to target. */
async function watched(
  groups: readonly OpenSlots[],
  topology: Topology,
  { pool, clock }: { readonly pool: ClientPool; readonly clock: Clock },
): Promise<OpenSlots[]> {
  const moving = new Set<OpenSlots>();
  const left = new Set(groups);
  const keysOf = ({ sourceId, targetId, slots }: OpenSlots): Promise<number[]> =>
    Promise.all(
      [sourceId, targetId].map(async (id) => {
        const node = nodeById(topology, id);
        const counts =
          node === undefined ? [] : await countKeys(pool.at(node), slots).catch(noneIfUnreachable);
        return counts.reduce((sum, count) => sum + count, 0);
      }),
    );
  const before = new Map<OpenSlots, number[]>();
  for (const group of left) before.set(group, await keysOf(group));
  const startMs = clock.monotonicMs();
  while (left.size > 0 && clock.monotonicMs() - startMs < watchMs) {
    await delay(clock, pauseMs);
    const now = openSlotsIn(await survey(pool, [topology.seed]));
    for (const group of left) {
      const [sourceKeys = 0, targetKeys = 0] = await keysOf(group);
      const [sourceBefore = 0, targetBefore = 0] = before.get(group) ?? [];
      const isFlowing = sourceKeys < sourceBefore && targetKeys > targetBefore;
      const isClosing = !group.slots.every((slot) =>
        now.some(({ sourceId, slots }) => sourceId === group.sourceId && slots.includes(slot)),
      );
      if (!isFlowing && !isClosing) continue;
      moving.add(group);
      left.delete(group);
    }
  }
  return [...moving];
}
