/**
 * Decides how many slots are open at a time. While a slot is open, a command with several keys gets TRYAGAIN if one of
 * them is missing, and every miss is redirected. So only idle masters get a stream of open slots. Beside other clients,
 * slots move in rounds of a few milliseconds, and trib rests between them, when none is open.
 */
import { ifFailed } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { StepContext } from '../../context/context.ts';
import { hasServedReads, type Traffic } from '../../context/throttle/client-load.ts';
import { within } from '../../core/clock.ts';
import { outcomeIgnored } from '../../core/expected-errors.ts';
import { parseInfo } from '../../protocol/text/info.ts';
import type { SlotDrainer } from '../../transfer/migrate/slot-drainer.ts';
import type { StuckSlot } from '../../transfer/stuck-slot.ts';
import type { Ends } from './ends.ts';
import { type Moved, type OpenableSlot, SlotStream, type StreamParts } from './slot-stream.ts';
import { TakenSlots } from './taken-slots.ts';

interface Size {
  readonly slots: number;
  readonly keys: number;
}

/** The most that is opened at once. A node writes nodes.conf each time, which takes longer than a small MIGRATE. */
const limits: Readonly<Record<Exclude<Traffic, 'none'>, Size>> = {
  'single keys': { slots: 128, keys: 500 },
  'several keys': { slots: 32, keys: 150 },
};
/** Where commands fail on open slots, at most one in this many slots of a move is open at a time. */
const slotsForEachOpen = 250;
/** A slot that takes its source longer stays open while trib rests, or the clients of all other slots would starve. */
const longestRoundMs = 50;
/** The same for the slots of a stream, when clients appear or the operator pauses. */
const longestEndOfStreamMs = 1500;

/** A replica that hangs must not delay the move. */
const replicasWithinMs = 200;

export interface MoveParts extends Omit<StreamParts, 'drainer' | 'stuck'> {
  readonly drainerOf: () => Promise<SlotDrainer>;
}

function trafficOn({ source, target }: Ends, { pace }: StepContext): Traffic {
  return pace?.throttle.trafficOn([source, target]) ?? 'none';
}

/** Clients may come during a pause, so that must not leave slots open either. */
export function isIdle(ends: Ends, context: StepContext): boolean {
  return trafficOn(ends, context) === 'none' && context.pace?.limits.paused !== true;
}

function roundLimit(ends: Ends, context: StepContext): Size {
  const traffic = trafficOn(ends, context);
  const { slots, keys } = limits[traffic === 'none' ? 'single keys' : traffic];
  const moving = ends.step.slots.reduce((sum, { first, last }) => sum + last - first + 1, 0);
  const harmless = traffic === 'several keys' ? Math.max(1, Math.floor(moving / slotsForEachOpen)) : slots;
  return { slots: Math.min(slots, harmless), keys: Math.min(keys, context.pace?.portionKeys ?? keys) };
}

/** Resolves when the traffic is known. A replica of Redis replies nil for a key that has left an open slot. */
export async function lookAtTraffic(
  { source, target, sourceReplicas }: Ends,
  { pace, clock }: StepContext,
): Promise<void> {
  const questions = ['commandstats', 'stats'].map((section) => ['INFO', section]);
  const ask = async (replica: NodeClient): Promise<void> => {
    const replies = await replica.pipeline(questions, { repeatable: true }).catch(ifFailed([]));
    if (hasServedReads(parseInfo(replies.join('\n')))) pace?.throttle.noteReaders(source);
  };
  const asking = Promise.all(sourceReplicas.map(ask));
  await Promise.all([pace?.throttle.lookAt([source, target]), within(clock, replicasWithinMs, asking)]);
}

/**
 * Moves the slots and calls `moved` for each. After an interruption, unopened slots are left. Returns stuck slots,
 * which stay open. Throws a TribError for other failures.
 */
export async function moveFullSlots(
  { drainerOf, ...given }: MoveParts,
  slots: readonly OpenableSlot[],
  context: StepContext,
): Promise<StuckSlot[]> {
  if (slots.length === 0) return [];
  const stuck: StuckSlot[] = [];
  const parts = { ...given, drainer: await drainerOf(), stuck };
  const { ends, closer, drainer } = parts;
  const { signal, pace } = context;
  const taken = new TakenSlots(closer, parts.moved);

  /** Returns the slots that it has not opened, because the masters are no longer idle. */
  const stream = async (all: readonly OpenableSlot[]): Promise<OpenableSlot[]> => {
    let isOver = false;
    const mayOpen = (): boolean => {
      isOver ||= !isIdle(ends, context);
      return !isOver && !signal.aborted;
    };
    const mustEnd = (): boolean =>
      pace?.limits.paused === true || (pace?.limits.keysPerSecond === null && !mayOpen());
    drainer.hurry(longestEndOfStreamMs, mustEnd);
    return new SlotStream(parts, all, mayOpen).run();
  };

  const round = async (closed: readonly OpenableSlot[]): Promise<OpenableSlot[]> => {
    const { slots: count, keys } = firstRound(closed, roundLimit(ends, context));
    await Promise.all([closer.ready, taken.untilRoom()]);
    await drainer.restBefore(keys, longestRoundMs);
    // The source learns of the last slot from gossip, and that cannot be left for later.
    const own = parts.notify === 'gossip' ? parts : { ...parts, notify: 'later' as const, moved: taken.add };
    const unopened = await new SlotStream(own, closed.slice(0, count), () => !signal.aborted).run();
    return [...unopened, ...closed.slice(count)];
  };

  try {
    let left = await stream(slots);
    while (left.length > 0 && !signal.aborted)
      left = await (isIdle(ends, context) ? stream(left) : round(left));
  } finally {
    await outcomeIgnored(taken.untilClosed());
  }
  const late = await taken.untilClosed();
  if (late.size > 0) {
    const moved: Moved = (slot, keys) => parts.moved(slot, keys + (late.get(slot) ?? 0));
    const states = Array.from(late.keys(), (slot) => ({ slot, keys: 1, state: 'late' as const }));
    await new SlotStream({ ...parts, moved }, states, () => false).run();
  }
  return stuck;
}

/** How many of the first slots fit into a round: at least one, whatever its size. */
function firstRound(closed: readonly OpenableSlot[], limit: Size): Size {
  let [slots, keys] = [0, 0];
  for (const slot of closed) {
    if (slots === limit.slots || (slots > 0 && keys + slot.keys > limit.keys)) break;
    slots++;
    keys += slot.keys;
  }
  return { slots, keys };
}
