/**
 * Orders the stages of a move between two masters: first slots that are open or taken, then empty slots in large
 * batches, full ones in a stream of MIGRATE commands, and one last slot whose new owner the source learns from
 * gossip.
 */

import { type StepContext, uninterruptible } from '../../context/context.ts';
import { allEnded } from '../../core/all-ended.ts';
import { minBy, sumOf } from '../../core/collections.ts';
import type { MoveSlots } from '../../plan/plan.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { databasesOf } from '../../survey/databases.ts';
import { countKeys, keysIn, listKeys } from '../../survey/slot-keys.ts';
import type { SlotKeys } from '../../transfer/keys-differ.ts';
import { SizeGuard } from '../../transfer/migrate/size-guard.ts';
import { SlotDrainer } from '../../transfer/migrate/slot-drainer.ts';
import { type Closer, closingCommands } from './close.ts';
import { type Ends, refuseUnfitTarget, type Stages } from './ends.ts';
import { closeLeftOpen, notifyOthers, openSlots, retakeLostSlots } from './set-slot.ts';
import { isIdle, lookAtTraffic, type MoveParts, moveFullSlots } from './slot-rounds.ts';
import type { Moved, OpenableSlot } from './slot-stream.ts';
import { keysLost, keysRefused, whyStuck } from './stuck.ts';

/** SETSLOT itself is cheap, but writing nodes.conf is not: a node writes it once per batch. */
const emptyBatchSlots = 512;
/** Opens the next batch while one is being closed. */
const emptyBatchesAtOnce = 2;

type CountedSlot = Pick<OpenableSlot, 'slot' | 'keys'>;

/** Returns the rest of the step after an interruption. Throws a TribError. */
export async function moveStages(
  ends: Ends,
  stages: Stages,
  closer: Closer,
  context: StepContext,
): Promise<'done' | MoveSlots> {
  const left = new SlotSet([...stages.toMove, ...stages.toClose]);
  /** Number of keys of each moved slot. */
  const done = new Map<number, number>();
  const moved: Moved = (slot, keys) => {
    left.delete(slot);
    done.set(slot, keys);
    const { source, target } = ends;
    context.emit({ type: 'slot-moved', slot, source: source.address, target: target.address, keys });
  };

  /** Shared by the whole move, since it learns from the keys; not needed for empty slots. */
  let drainer: Promise<SlotDrainer> | undefined;
  const drainerOf = (): Promise<SlotDrainer> => {
    drainer ??= SizeGuard.of(ends, context).then((guard) => new SlotDrainer(ends, guard, context));
    return drainer;
  };

  const parts: MoveParts = { ends, closer, notify: 'setslot', drainerOf, moved };

  const late = await closer.closeTaken(stages.toClose, 'setslot');
  for (const slot of stages.toClose) if (!late.includes(slot)) moved(slot, 0);

  const [counts] = await Promise.all([
    countSlots(ends, stages.toMove, context),
    lookAtTraffic(ends, context),
  ]);
  const counted = Array.from(counts, ([slot, keys]) => ({ slot, keys }));
  if (counted.some(({ keys }) => keys > 0)) await refuseUnfitTarget(ends);
  if (context.moveOptions.bigKeys === 'refuse') await refuseBigKeys(ends, counted, context);
  const untilReplicated = async (): Promise<void> =>
    context.guards.of(ends.target).settle({ ...context, lost: ends.lost });
  // A replica that is behind already stops the move before a slot is open.
  if (counted.some(({ keys }) => keys > 0)) await untilReplicated();
  // The source learns the owner of the last slot from gossip (see set-slot.ts), so it stays open longest.
  const last = minBy(counted, ({ keys }) => keys);
  const others = counted.filter((entry) => entry !== last);
  const empty = others.filter(({ keys }) => keys === 0).map(({ slot }) => slot);
  const unmoved = await moveEmptySlots(parts, empty, context);
  const full: OpenableSlot[] = [
    ...late.map((slot) => ({ slot, keys: 1, state: 'late' as const })),
    ...unmoved,
    ...others.filter(({ keys }) => keys > 0).map((entry) => ({ ...entry, state: 'closed' as const })),
  ];
  const stuck = await moveFullSlots(parts, full, context);
  // If any slot was moved, the last one is moved too, even after an interruption.
  if (last !== undefined && (done.size > 0 || !context.signal.aborted)) {
    const unsignalled = uninterruptible(context);
    const slots = [{ ...last, state: 'closed' as const }];
    stuck.push(...(await moveFullSlots({ ...parts, notify: 'gossip' }, slots, unsignalled)));
  }
  const lost = (await retakeLostSlots(ends, [...done.keys()])).filter((slot) => (done.get(slot) ?? 0) > 0);
  await allEnded([
    notifyOthers(ends, [...done.keys()], context),
    closeLeftOpen(ends, new SlotSet(done.keys()), context),
  ]);
  if (lost.length > 0) throw keysLost(ends, lost);
  if ([...done.values()].some((keys) => keys > 0)) await untilReplicated();
  if (stuck.length > 0) throw whyStuck(ends, stuck);
  return left.size === 0 ? 'done' : { ...ends.step, slots: left.ranges() };
}

/** Throws a TribError ("unsafe") if a key is too large for the allowed pause. */
async function refuseBigKeys(ends: Ends, slots: readonly CountedSlot[], context: StepContext): Promise<void> {
  const guard = await SizeGuard.of(ends, context);
  const found: SlotKeys[] = [];
  for (const database of await databasesOf(ends.source)) {
    const client = ends.source.in(database);
    for (const { slot, keys: count } of slots) {
      if (count === 0) continue;
      const listed = await client.callOrFail(listKeys(slot, count), { repeatable: true });
      const big = await guard.tooBig(keysIn(listed), database);
      if (big.length > 0) found.push({ slot, database, keys: big });
    }
  }
  if (found.length > 0) throw keysRefused(ends, found);
}

/** Number of keys by slot. */
export async function countSlots(
  { source, target }: Ends,
  slots: readonly number[],
  { emit }: StepContext,
): Promise<ReadonlyMap<number, number>> {
  const counts = await countKeys(source, slots);
  const fullSlots = counts.filter((count) => count > 0).length;
  emit({
    type: 'slots-counted',
    source: source.address,
    target: target.address,
    emptySlots: slots.length - fullSlots,
    fullSlots,
    keys: sumOf(counts),
  });
  return new Map(slots.map((slot, index) => [slot, counts[index] ?? 0]));
}

/** Only while the masters are idle. Returns the rest, and the slots that are open because they have received keys. */
async function moveEmptySlots(
  parts: MoveParts,
  slots: readonly number[],
  context: StepContext,
): Promise<OpenableSlot[]> {
  const { ends, closer, moved } = parts;
  const refilled: number[] = [];
  let next = 0;
  const moveBatches = async (): Promise<void> => {
    while (next < slots.length) {
      for (const end of [ends.source, ends.target]) await context.pace?.throttle.giveWay(end, context.signal);
      if (context.signal.aborted || !isIdle(ends, context) || next === slots.length) return;
      const batch = slots.slice(next, next + emptyBatchSlots);
      next += batch.length;
      await closer.ready;
      const answers = await openSlots(ends, batch, closingCommands(batch));
      const { held, late } = await closer.close(batch, answers, 'setslot');
      const unclosed = new Set([...held, ...late]);
      refilled.push(...held);
      // The source may accept keys until it learns that the target owns the slot; move these at once.
      const states = late.map((slot) => ({ slot, keys: 1, state: 'late' as const }));
      const stuck = await moveFullSlots(parts, states, context);
      if (stuck.length > 0) throw whyStuck(ends, stuck);
      for (const slot of batch) if (!unclosed.has(slot)) moved(slot, 0);
    }
  };
  await allEnded(Array.from({ length: emptyBatchesAtOnce }, moveBatches));
  return [
    ...refilled.map((slot) => ({ slot, keys: 1, state: 'open' as const })),
    ...slots.slice(next).map((slot) => ({ slot, keys: 0, state: 'closed' as const })),
  ];
}
