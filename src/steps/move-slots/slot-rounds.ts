/**
 * Decides how many slots are open at a time. While a slot is open, a command with several keys gets TRYAGAIN if one of
 * them is missing, and every miss is redirected. So only idle masters get a stream of open slots. Beside other clients,
 * slots move in rounds of a few milliseconds, and trib rests between them, when none is open.
 */
import type { StepContext } from '../../context/context.ts';
import type { Traffic } from '../../context/throttle/client-load.ts';
import type { SlotDrainer } from '../../transfer/migrate/slot-drainer.ts';
import type { StuckSlot } from '../../transfer/stuck-slot.ts';
import type { Ends } from './ends.ts';
import { type OpenableSlot, SlotStream, type StreamParts } from './slot-stream.ts';

interface Size {
  readonly slots: number;
  readonly keys: number;
}

/** The most that is opened at once. A node writes nodes.conf each time, which takes longer than a small MIGRATE. */
const limits: Readonly<Record<Traffic, Size>> = {
  none: { slots: 512, keys: Number.POSITIVE_INFINITY },
  'single keys': { slots: 128, keys: 500 },
  'several keys': { slots: 32, keys: 150 },
};
/** Where commands fail on open slots, at most one in this many slots of a move is open at a time. */
const slotsForEachOpen = 250;
/** A slot that takes its source longer stays open while trib rests, or the clients of all other slots would starve. */
const longestRoundMs = 50;
/** The same for the slots of a stream, when clients appear. */
const longestEndOfStreamMs = 500;

export interface MoveParts extends Omit<StreamParts, 'drainer'> {
  readonly drainerOf: () => Promise<SlotDrainer>;
}

export function trafficOn({ source, target }: Ends, { pace }: StepContext): Traffic {
  return pace?.throttle.trafficOn([source, target]) ?? 'none';
}

export function roundLimit(ends: Ends, context: StepContext): Size {
  const traffic = trafficOn(ends, context);
  const { slots, keys } = limits[traffic];
  const moving = ends.step.slots.reduce((sum, { first, last }) => sum + last - first + 1, 0);
  const harmless = traffic === 'several keys' ? Math.max(1, Math.floor(moving / slotsForEachOpen)) : slots;
  return { slots: Math.min(slots, harmless), keys: Math.min(keys, context.pace?.portionKeys ?? keys) };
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
  const parts = { ...given, drainer: await drainerOf() };
  const { ends, closer, drainer } = parts;
  const { signal, pace } = context;
  const isIdle = (): boolean => trafficOn(ends, context) === 'none';
  const stuck: StuckSlot[] = [];

  /** Returns the slots that it has not opened, because clients have appeared. */
  const stream = async (all: readonly OpenableSlot[]): Promise<OpenableSlot[]> => {
    let hasClients = false;
    const mayOpen = (): boolean => {
      if (!hasClients && !isIdle()) {
        hasClients = true;
        if (pace?.limits.keysPerSecond === null) drainer.hurry(longestEndOfStreamMs);
      }
      return !hasClients && !signal.aborted;
    };
    return new SlotStream(parts, all, mayOpen, stuck).run();
  };

  const round = async (closed: readonly OpenableSlot[]): Promise<OpenableSlot[]> => {
    const { slots: count, keys } = firstRound(closed, roundLimit(ends, context));
    await closer.ready();
    await drainer.restBefore(keys, longestRoundMs);
    const unopened = await new SlotStream(parts, closed.slice(0, count), () => !signal.aborted, stuck).run();
    return [...unopened, ...closed.slice(count)];
  };

  let left = await stream(slots);
  while (left.length > 0 && !signal.aborted) left = await (isIdle() ? stream(left) : round(left));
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
